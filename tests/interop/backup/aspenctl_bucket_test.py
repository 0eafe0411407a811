#!/usr/bin/env python3
"""aspenctl keeps backups in a bucket: a server that checks each request, and versitygw where it is
on PATH. They come whole, in several parts, or not at all; the oldest go; a cluster is made anew
from the newest one that is whole, and from the changes behind it."""
import json
import os
import shutil
import subprocess
import tempfile

import search_path  # noqa: F401
from aspenctl import answer, follow_into
from cluster import Cluster, free_ports, wait_until
from damage_test import flip
from gateway_client import GatewayClient, coded
from s3_server import ACCESS, BUCKET, S3Server
from verdict import check, run_main, told

PLACE = f"s3://{BUCKET}/team a/shop"
VALUES = 40  # a megabyte each: more than one part of an upload


def put(cluster, key, value):
    """More than a command line takes."""
    GatewayClient(cluster.client[0]).call("kv/put", key=coded(key), value=coded(value))


def backups(cluster):
    return [each["name"] for each in answer(cluster, "backup", "list", PLACE)["backups"]]


def create(cluster, *flags):
    return answer(cluster, "backup", "create", PLACE, *flags)


def a_row_of_backups(cluster):
    check(backups(cluster) == [], "there is none")
    made = [os.path.basename(create(cluster, "--keep", "3")["file"]) for _ in range(4)]
    check(backups(cluster) == made[1:], f"the last three of {made}: {backups(cluster)}")
    last = f"{PLACE}/{made[-1]}"
    told(cluster.aspenctl("snapshot", "verify", last), 0, "revision")
    told(cluster.aspenctl("snapshot", "save", last), 1, last, "the object already exists")


def names_of_the_future_displace_nothing(cluster):
    """As a machine leaves them whose clock is ahead."""
    place = os.path.join(cluster.dir, "ahead")
    first = answer(cluster, "backup", "create", place)
    check("named_later" not in first, f"nothing is ahead: {first}")
    ahead = ["aspen-29990101T000000Z.db", "aspen-29990102T000000Z.db"]
    for name in ahead:
        shutil.copy(first["file"], os.path.join(place, name))
    made = answer(cluster, "backup", "create", place, "--keep", "1")
    check(made["named_later"] == ahead[-1], f"the one that a restore would take: {made}")
    left = sorted(os.listdir(place))
    check(left == [os.path.basename(made["file"]), *ahead], f"the new one stays: {left}")
    told(cluster.aspenctl("backup", "create", place), 0, ahead[-1], "clock")


def what_is_wrong_is_said(cluster):
    told(cluster.aspenctl("snapshot", "verify", PLACE + "/none.db"), 1, "no such file")
    told(cluster.aspenctl("backup", "list", "s3://other-bucket/x"), 1, "NoSuchBucket")
    told(cluster.aspenctl("snapshot", "save", "s3://No_Bucket/x"), 1, "expected s3://BUCKET/NAME")
    right = os.environ.pop("AWS_SECRET_ACCESS_KEY")
    told(cluster.aspenctl("backup", "list", PLACE), 1, "AWS_SECRET_ACCESS_KEY must be set")
    os.environ["AWS_SECRET_ACCESS_KEY"] = "wrong"
    told(cluster.aspenctl("backup", "create", PLACE), 1, "SignatureDoesNotMatch")
    os.environ["AWS_SECRET_ACCESS_KEY"] = right


def a_cluster_from_the_newest_whole_one(cluster, damage):
    for number in range(VALUES):
        put(cluster, f"large/{number}", os.urandom(1_000_000))
    whole = create(cluster)
    damaged = os.path.basename(create(cluster)["file"])
    damage(damaged)
    told(cluster.aspenctl("snapshot", "verify", f"{PLACE}/{damaged}"), 1, "damaged")
    new = cluster.data_dir(1)
    member = ("--member", cluster.member_argument(1), "--bump-revision", "0")
    told(cluster.aspenctl("backup", "restore", PLACE, "--name", damaged, "--data-dir", new,
                          *member), 1, damaged, "damaged")
    made = answer(cluster, "backup", "restore", PLACE, "--data-dir", new, *member)
    check(made["file"] == whole["file"] and made["damaged"] == [damaged], f"the one before: {made}")
    check(made["revision"] == whole["revision"], f"{made} of {whole}")
    cluster.start_ready(1)
    found = told(cluster.aspenctl("get", "large/", "--prefix", "--keys-only", "-o", "json",
                                  endpoints=cluster.client[1]), 0)
    check(json.loads(found.stdout)["count"] == VALUES, "all keys are there")
    cluster.kill(1)
    shutil.rmtree(new)


def changes_behind_a_backup(cluster):
    place = PLACE + "/followed"
    with follow_into(cluster.client[0], place) as follower:
        follower.wait_for(lambda f: f.rows(), "the first file")
        told(cluster.aspenctl("put", "followed", "yes"), 0)
        follower.wait_for(lambda f: f.rows()[-1]["changes"] > 0, "the change")
        wait_until(lambda: answer(cluster, "backup", "list", place)["backups"], "the backup")
        last = follower.rows()[-1]["revision"]
    new = cluster.data_dir(1)
    made = answer(cluster, "backup", "restore", place, "--revision", str(last), "--data-dir", new,
                  "--member", cluster.member_argument(1))
    check(made["old_revision"] == last, f"{made} as of {last}")
    shutil.rmtree(new)


def busy_servers_are_waited_for(cluster, server):
    server.busy = 3
    create(cluster)
    check(server.busy == 0, "some requests were refused")
    check(server.uploads == {}, f"nothing is left behind: {list(server.uploads)}")


def a_list_without_its_end_is_none(cluster, server):
    """The newest backups stand last: a restore would take an older one for the newest."""
    for token in ("", "0"):
        server.token = token
        told(cluster.aspenctl("backup", "list", PLACE), 1, "has no continuation token")
    server.token = None


def paths_are_signed_as_sent(cluster, paths):
    """Each path is in the URL of uploads, reads and deletes, and in the query of lists."""
    for path in paths:
        place = f"s3://{BUCKET}/{path}"
        for _ in range(2):
            answer(cluster, "backup", "create", place, "--keep", "1")
        listed = answer(cluster, "backup", "list", place)["backups"]
        check(len(listed) == 1, f"one backup stays in {place}: {listed}")
        told(cluster.aspenctl("snapshot", "verify", f"{place}/{listed[0]['name']}"), 0)


def all_cases(cluster, damage):
    with Cluster.formed(1) as empty:
        paths_are_signed_as_sent(empty, ["a b/c+d=e/v1.2/..f/größe/日本", "%2B&?#*~(x):@,;"])
    a_row_of_backups(cluster)
    what_is_wrong_is_said(cluster)
    a_cluster_from_the_newest_whole_one(cluster, damage)
    changes_behind_a_backup(cluster)


def on_our_server(cluster):
    with S3Server() as server:
        os.environ.update(server.environment())

        def damage(name):
            key = next(key for key in server.objects if key.endswith(name))
            content = bytearray(server.objects[key])
            content[len(content) // 2] ^= 1
            server.objects[key] = bytes(content)
        # S3 takes these segments literally. A store on a file system rejects them.
        paths_are_signed_as_sent(cluster, ["dots/./a/../b"])
        check(all(key.startswith("dots/./a/../b/") for key in server.objects),
              f"the path is not normalized: {list(server.objects)}")
        server.objects.clear()
        all_cases(cluster, damage)
        check(max(server.part_sizes) == 32 << 20, f"full parts have 32 MiB: {server.part_sizes}")
        busy_servers_are_waited_for(cluster, server)
        a_list_without_its_end_is_none(cluster, server)


def on_versitygw(cluster, binary):
    with tempfile.TemporaryDirectory() as folder:
        os.makedirs(os.path.join(folder, BUCKET))
        port = free_ports(1)[0]
        os.environ["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{port}"
        with open(os.path.join(cluster.dir, "versitygw.log"), "w", encoding="utf-8") as log:
            server = subprocess.Popen(
                [binary, "--access", ACCESS["AWS_ACCESS_KEY_ID"],
                 "--secret", ACCESS["AWS_SECRET_ACCESS_KEY"], "--region", ACCESS["AWS_REGION"],
                 "--port", f"127.0.0.1:{port}", "posix", folder], stdout=log, stderr=log)

        def damage(name):
            path = os.path.join(folder, PLACE.removeprefix("s3://"), name)
            flip(path, os.path.getsize(path) // 2, 0)
        try:
            wait_until(lambda: cluster.aspenctl("backup", "list", PLACE).returncode == 0,
                       "versitygw answers")
            all_cases(cluster, damage)
        finally:
            server.kill()
            server.wait()


def main():
    with Cluster.formed(2, founders=1) as cluster:
        names_of_the_future_displace_nothing(cluster)
        on_our_server(cluster)
        print("our server: done", flush=True)
        versitygw = shutil.which("versitygw")
        if versitygw:
            on_versitygw(cluster, versitygw)
            print("versitygw: done", flush=True)


if __name__ == "__main__":
    run_main(main)
