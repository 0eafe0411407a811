#!/usr/bin/env python3
"""Backups on a real Kubernetes, in a bucket, while 16 clients write: a schedule makes them, one is
damaged, the cluster is deleted and made anew from the last good one, equal at its revision. All are
encrypted.

The bucket's store is that of AWS_ENDPOINT_URL, with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, as
pods reach it.
"""
import datetime
import json
import os
import time

import kube
import life_test
from kube import kubectl, run, wait
from verdict import check, run_main, say

NAMESPACE = "aspen-backup"
STORE = ("AWS_ENDPOINT_URL", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")
BUCKET = "aspen-backups"
PLACE = {"s3": {"bucket": BUCKET, "secret": "store", "endpoint": os.environ.get(STORE[0], ""),
                "region": os.environ.get("AWS_REGION", "us-east-1")},
         "encryptionSecret": "backup-key"}
STORAGE = {"size": "1Gi"}


def store(method, path, *flags, check_it=True):
    """What the store itself is asked, past Aspen."""
    region = os.environ.get("AWS_REGION", "us-east-1")
    return run(["curl", "-sS", "--fail", "-X", method, "--aws-sigv4", f"aws:amz:{region}:s3",
                "--user", ":".join(os.environ[name] for name in STORE[1:]),
                "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *flags,
                f"{os.environ[STORE[0]]}/{path}"], check=check_it)


def backup(name):
    return kube.get("aspenbackups", name, NAMESPACE)


def succeeded(name=None):
    """Those that are whole, the oldest first."""
    found = [each for each in kube.get("aspenbackups", space=NAMESPACE)["items"]
             if each.get("status", {}).get("phase") == "Succeeded"]
    found = [each for each in found if name in (None, each["metadata"]["name"])]
    return sorted(found, key=lambda each: each["status"]["startedAt"])


def request_backup(name, cluster):
    kube.apply([kube.aspen_resource("AspenBackup", NAMESPACE, name, {"cluster": cluster.name})])
    wait(f"the backup {name}", lambda: succeeded(name), 120)


def content(cluster, files, *flags):
    answer = json.loads(cluster.etcdctl(files, "get", "", "--prefix", "-w", "json", *flags).stdout)
    return {pair["key"]: pair["value"] for pair in answer["kvs"]}


def pass_a_minute(cluster, files):
    """A time with a value of its own before it and after it."""
    wait("changes are kept", lambda: kube.get("deployments", f"{cluster.name}-changes", NAMESPACE)[
        "status"].get("availableReplicas"), 120)
    wait("the recovery window begins", lambda: cluster.resource()["status"].get(
        "backup", {}).get("restorableFrom"), 180)
    cluster.etcdctl(files, "put", "said", "before")
    time.sleep(3)  # times are known to about a second
    minute = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
    time.sleep(3)
    cluster.etcdctl(files, "put", "said", "after")
    return minute


def begin_with(minute, former, folder):
    """A cluster beside the former one's, with what that had then."""
    cluster = kube.Cluster(NAMESPACE, "then")
    place = {**PLACE, "path": f"{NAMESPACE}/{former.name}"}
    cluster.apply({"storage": STORAGE, "replicas": 1,
                   "bootstrap": {"backup": {"from": place, "until": minute}}})
    say(f"a cluster as of {minute} is ready after {cluster.wait_ready(1, 240):.1f} s")
    files = cluster.credentials(folder)
    cluster.wait_serving(files, "get", "x")
    said = cluster.etcdctl(files, "get", "said", "--print-value-only").stdout.strip()
    check(said == "before", f"at {minute} it had said '{said}'")


def make_backups(cluster, files):
    """Two by the schedule and one by hand; the content at the revision of the second."""
    writers = life_test.Writers(cluster, files)
    minute = pass_a_minute(cluster, files)
    _, took = wait("the first backup", succeeded, 120)
    say(f"the first backup after {took:.1f} s")
    request_backup("by-hand", cluster)
    good = succeeded()[-1]
    before = content(cluster, files, f"--rev={good['status']['revision']}")
    wait("one more by the schedule", lambda: succeeded()[-1]["status"] != good["status"], 150)
    writers.end_without_loss(cluster.name)
    record = cluster.resource()["status"]["backup"]
    check(record["file"] == succeeded()[-1]["status"]["file"], f"the cluster knows it: {record}")
    wait("the window moves on with continuous backup", lambda: window(cluster)[1] > minute, 120)
    check(window(cluster)[0] <= succeeded()[0]["status"]["completedAt"], f"{window(cluster)}")
    return good, before, minute


def window(cluster):
    record = cluster.resource()["status"]["backup"]
    return record["restorableFrom"], record["restorableUntil"]


def apply_again(name):
    """A finished AspenBackup that comes back without its status does not run again."""
    saved = backup(name)
    result = saved.pop("status")
    saved["metadata"] = {key: saved["metadata"][key]
                         for key in ("name", "namespace", "annotations")}
    kubectl("-n", NAMESPACE, "delete", "aspenbackup", name)
    kube.apply([saved])
    wait("its status is back", lambda: succeeded(name), 60)
    check(backup(name)["status"] == result, f"it has run again: {backup(name)['status']}")


def refuse_another_cluster(cluster, former):
    """A cluster that was not restored from a location neither writes nor prunes there."""
    place = {**PLACE, "path": f"{NAMESPACE}/{former.name}"}
    cluster.apply({"storage": STORAGE, "replicas": 1,
                   "backup": {"schedule": "@yearly", "keep": 1, "to": place}})
    wait("the status names the way out", lambda: "spec.backup.to.path" in
         cluster.resource()["status"]["backup"]["message"], 180)
    kubectl("-n", NAMESPACE, "delete", "aspen", cluster.name, "--wait=true")


def damage(folder, file):
    key = file.removeprefix("s3://")
    path = os.path.join(folder, "damaged.db")
    store("GET", key, "-o", path)
    with open(path, "rb") as stored:
        check(stored.read(21) == b"age-encryption.org/v1", "the bucket holds an encrypted file")
    with open(path, "r+b") as content_of_it:
        content_of_it.seek(os.path.getsize(path) // 2)
        byte = content_of_it.read(1)
        content_of_it.seek(-1, os.SEEK_CUR)
        content_of_it.write(bytes([byte[0] ^ 1]))
    store("PUT", key, "--data-binary", "@" + path)


def begin_anew(cluster, folder, good, before, revision):
    """With another number of members."""
    kubectl("-n", NAMESPACE, "delete", "aspen", cluster.name, "--wait=true")
    bootstrap = {"backup": {"from": PLACE, "name": os.path.basename(good["status"]["file"])}}
    cluster.apply({"storage": STORAGE, "replicas": 1, "bootstrap": bootstrap,
                   "backup": {"to": PLACE}})
    wait("the retained volumes hold up the restore", lambda: any(
        each["reason"] == "VolumesExist"
        for each in cluster.resource()["status"].get("conditions", [])), 120)
    kubectl("-n", NAMESPACE, "delete", "pvc", "-l", f"aspen.io/cluster={cluster.name}",
            "--wait=false")
    say(f"a new cluster is ready after {cluster.wait_ready(1, 240):.1f} s")
    files = cluster.credentials(folder)
    cluster.wait_serving(files, "get", "x")
    after = content(cluster, files)
    check(after == before, f"{len(after)} keys, and {len(before)} at revision "
          f"{good['status']['revision']}")
    told = run(["timeout", "20", os.path.join(kube.BINARIES, "aspenctl"), "--endpoints",
                "https://" + cluster.endpoint(), *kube.tls_flags(files), "watch", "", "--prefix",
                "--rev", str(revision)], check=False)
    check("compacted" in told.stderr, f"an old watch is told: {told.stdout}{told.stderr}")
    request_backup("successor", cluster)  # a restored cluster goes on using the location
    cluster.scale(3)
    say(f"three members after {cluster.wait_ready(3, 240):.1f} s")
    check(content(cluster, files) == before, "the others have the same")


def live(cluster, folder):
    kube.install(NAMESPACE)
    store("PUT", BUCKET, check_it=False)  # it may be there
    kubectl("-n", NAMESPACE, "create", "secret", "generic", "store",
            *(f"--from-literal={name}={os.environ[name]}" for name in STORE[1:]))
    key = os.path.join(folder, "backup.key")
    run([os.path.join(kube.BINARIES, "aspenctl"), "backup", "key", key])
    kubectl("-n", NAMESPACE, "create", "secret", "generic", "backup-key", f"--from-file=key={key}")
    cluster.apply({"storage": STORAGE,
                   "backup": {"schedule": "* * * * *", "keep": 10, "keepFor": "1d",
                              "timeZone": "Asia/Kathmandu", "to": PLACE, "changes": True}})
    cluster.wait_ready(3, 300)
    files = cluster.credentials(folder)
    cluster.wait_serving(files, "put", "hello", "world")
    good, before, minute = make_backups(cluster, files)
    apply_again("by-hand")
    refuse_another_cluster(kube.Cluster(NAMESPACE, "stranger"), cluster)
    revision = json.loads(cluster.etcdctl(files, "get", "x", "-w", "json").stdout)
    for each in reversed(succeeded()):
        if each["status"]["revision"] <= good["status"]["revision"]:
            break
        damage(folder, each["status"]["file"])
    begin_anew(cluster, folder, good, before, revision["header"]["revision"] + 1)
    begin_with(minute, cluster, os.path.join(folder, "then"))


def main():
    kube.need(STORE)
    cluster = kube.Cluster(NAMESPACE, "shop")
    with kube.workspace(NAMESPACE) as folder:
        with kube.reporting(lambda: cluster.describe("aspenbackups,jobs")):
            kube.load_images()
            live(cluster, folder)


if __name__ == "__main__":
    run_main(main)
