"""What the tests of the switch from etcd and back share."""
import hashlib
import json
import os
import shutil
import subprocess
import urllib.request

from members import coded, initial_cluster, start_cluster, wait_until

ETCD = shutil.which(os.environ.get("ASPEN_ETCD", "etcd"))
ASPENCTL = os.path.join(os.environ["ASPEN_BIN"], "aspenctl")
# etcdctl restores snapshots itself up to 3.5.
RESTORER = shutil.which("etcdutl") or shutil.which("etcdctl")
EVERYTHING = {"key": coded("\0"), "range_end": coded("\0")}


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=120,
                          env={**os.environ, "ETCDCTL_API": "3"})
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def can_restore():
    return RESTORER and "restore" in run(RESTORER, "snapshot", "--help").split()


def start_etcd(members, *flags):
    start_cluster(members, *flags, program=ETCD)


def restore_etcd(members, file):
    """Replaces the data directories."""
    for member in members:
        shutil.rmtree(member.data_dir, ignore_errors=True)
        run(RESTORER, "snapshot", "restore", file, "--name", member.name, "--data-dir",
            member.data_dir, "--initial-advertise-peer-urls", member.peer_url,
            initial_cluster(members))


def etcd_hashes(member):
    """Of etcd's files, whether they are in their places or were moved aside."""
    hashes = {}
    for folder in (f"{member.data_dir}/member/snap", f"{member.data_dir}/member/wal"):
        if os.path.exists(f"{folder}/before-aspen"):
            folder += "/before-aspen"
        for name in os.listdir(folder):
            with open(os.path.join(folder, name), "rb") as file:
                hashes[name] = hashlib.sha256(file.read()).hexdigest()
    return hashes


def pairs(member, **options):
    answer = wait_until(lambda: member.call("kv/range", **EVERYTHING, **options), "a range")
    return int(answer["header"]["revision"]), answer.get("kvs", [])


def events(member, first, last):
    """As a watch from revision `first` gets them."""
    body = json.dumps({"create_request": {**EVERYTHING, "start_revision": first}}).encode()
    seen = []
    with urllib.request.urlopen(f"{member.client_url}/v3/watch", body, timeout=60) as answer:
        while not seen or int(seen[-1]["kv"]["mod_revision"]) < last:
            result = json.loads(answer.readline())["result"]
            assert not result.get("canceled"), result
            seen += result.get("events", [])
    return seen
