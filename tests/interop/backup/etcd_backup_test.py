#!/usr/bin/env python3
"""`aspenctl snapshot restore` of a backup of etcd: the new cluster answers as the etcd did, also
about the past, its watches and its leases; a damaged file is refused, and the database of a killed
etcd gets a warning. Exit 77: no etcd or etcdctl.
"""
import base64
import json
import os
import shutil
import sys
import urllib.request

import search_path  # noqa: F401
import aspenctl
import etcdctl
from cluster import Cluster, EtcdCluster

KEYS = 300


def ctl(cluster, *words, text=None):
    done = etcdctl.run(aspenctl.newest_etcdctl(), cluster.endpoints(), list(words), text)
    if done.returncode != 0:
        raise AssertionError(f"{words}: {done.stderr}")
    return done.stdout


def put(etcd, key, value):
    """Without a process for each."""
    body = {"key": base64.b64encode(key.encode()).decode(),
            "value": base64.b64encode(value.encode()).decode()}
    urllib.request.urlopen(f"http://{etcd.client[0]}/v3/kv/put", json.dumps(body).encode(),
                           timeout=10).close()


def fill(etcd):
    """A history with overwritten, deleted and leased keys; its first part is compacted."""
    for number in range(KEYS):
        put(etcd, f"key/{number % 90:03}", f"value {number} " * 20)
        if number == 100:
            ctl(etcd, "del", "key/01", "--prefix")
        if number == 150:
            ctl(etcd, "compaction", "120")
    ctl(etcd, "txn", text="\n\nput txn/a 1\nput txn/b 2\ndel key/020\n\n\n")
    ctl(etcd, "txn", text="\ndel txn/b --from-key\nput txn/b 3\n\n\n")
    ctl(etcd, "txn", text="\nput txn/c 4\ndel txn/c --from-key\n\n\n")
    lease = ctl(etcd, "lease", "grant", "600").split()[1]
    ctl(etcd, "put", "leased", "x", f"--lease={lease}")
    ctl(etcd, "del", "key/021")
    return lease


def without_cluster(text):
    answer = json.loads(text)
    for field in ("cluster_id", "member_id", "raft_term"):
        answer.get("header", {}).pop(field, None)
    return answer


def answers(cluster, lease):
    """What a client sees, revisions included."""
    seen = [without_cluster(ctl(cluster, "get", "", "--prefix", "-w", "json", *more))
            for more in ([], ["--rev=130"], ["--rev=200"])]
    held = json.loads(ctl(cluster, "lease", "timetolive", lease, "--keys", "-w", "json"))
    return [*seen, held["keys"]]


def history(cluster, first, last):
    with aspenctl.Running(cluster.endpoints(), "-o", "json", "watch", "", "--prefix", "--rev",
                          str(first)) as watch:
        watch.wait_for(lambda w: w.rows() and w.rows()[-1]["revision"] >= last, "the history")
        return watch.rows()


def check_databases():
    """`member/snap/db` is completed from its WAL, and gets a warning without one."""
    # This etcd writes to its database only when it stops.
    with EtcdCluster(1, flags=["--backend-batch-interval", "1h"]) as etcd, Cluster(1) as aspen:
        database = os.path.join(etcd.data_dir(0), "member", "snap", "db")

        def report(*words):
            done = aspen.aspenctl("-o", "json", "snapshot", *words)
            assert done.returncode == 0, done.stderr
            return json.loads(done.stdout)

        etcd.bootstrap()
        put(etcd, "key", "only in the WAL")
        assert "etcd is running" in report("verify", database)["warning"]
        etcd.kill(0)
        assert "lacks the last entries" in report("verify", database)["warning"]
        restored = report("restore", database, "--data-dir", aspen.data_dir(0), "--member",
                          aspen.member_argument(0))
        assert restored["replayed_from_wal"] == 1 and "warning" not in restored, restored
        aspen.start(0)
        aspen.wait_ready()
        assert "only in the WAL" in ctl(aspen, "get", "key")
        etcd.bootstrap()
        etcd.terminate(0)
        stopped = report("verify", database)
        assert stopped["revision"] == 2 and "warning" not in stopped, stopped
        assert "could not be read" in report("verify", shutil.copy(database, aspen.dir))["warning"]


def check_commands_that_etcd_lacks(etcd):
    for command in (["backup", "follow", os.path.join(etcd.dir, "backups")], ["standby", "status"],
                    ["prefix", "list"], ["usage"]):
        done = aspenctl.run(etcd.endpoints(), *command)
        assert done.returncode == 1 and "must be Aspen 0.5.0 or newer" in done.stderr, done


def main():
    etcdctl.command_line(against_etcd=False)
    if shutil.which(os.environ.get("ASPEN_ETCD", "etcd")) is None:
        print("etcd is missing: ASPEN_ETCD, or etcd on PATH")
        return etcdctl.EXIT_SKIPPED
    with EtcdCluster(1) as etcd, Cluster(1) as aspen:
        etcd.bootstrap()
        check_commands_that_etcd_lacks(etcd)
        lease = fill(etcd)
        file = os.path.join(aspen.dir, "etcd.db")
        ctl(etcd, "snapshot", "save", file)
        before = answers(etcd, lease)
        revision = before[0]["header"]["revision"]
        events = history(etcd, 121, revision)

        verified = json.loads(aspen.aspenctl("-o", "json", "snapshot", "verify", file).stdout)
        assert verified["revision"] == revision and verified["compacted_revision"] == 120, verified
        assert "warning" not in verified, verified
        with open(file, "rb") as source:
            content = bytearray(source.read())
        content[len(content) // 2] ^= 1
        with open(file + ".damaged", "wb") as damaged:
            damaged.write(content)
        restore = ["snapshot", "restore", "--data-dir", aspen.data_dir(0), "--bump-revision", "0",
                   "--member", aspen.member_argument(0)]
        refused = aspen.aspenctl(*restore, file + ".damaged")
        assert refused.returncode == 1 and "does not match" in refused.stderr, refused
        restored = aspen.aspenctl(*restore, file)
        assert restored.returncode == 0, restored.stderr

        aspen.start(0)
        aspen.wait_ready()
        after = answers(aspen, lease)
        assert after == before, f"etcd:  {before}\nAspen: {after}"
        told = history(aspen, 121, revision)
        assert told == events, f"etcd:  {events}\nAspen: {told}"
        ctl(aspen, "put", "key/022", "goes on")
        ctl(aspen, "compaction", str(revision))
        ctl(aspen, "lease", "revoke", lease)
        assert ctl(aspen, "get", "leased") == "", "a lease ends with its key"
    check_databases()
    print("ok")
    return 0


if __name__ == "__main__":
    sys.exit(main())
