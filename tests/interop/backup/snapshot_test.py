#!/usr/bin/env python3
"""Snapshot files: saved by etcdctl and by aspenctl from a running cluster, verified, and restored
to a new cluster that grows again. Every etcdctl there is takes part; --version 3.7 takes that one
alone. Exit 77: it is missing. aspen-node and aspenctl are those in $ASPEN_BIN.
"""
import json
import os

import search_path  # noqa: F401
import cluster as clusters
import etcdctl
from verdict import must, run_main

KEYS = 300


def refused(process, *texts):
    """With exit status 1 and a message that says all of that."""
    assert process.returncode == 1, f"{process.args} gave {process.returncode}"
    for text in texts:
        assert text in process.stderr, f"{process.args}: '{text}' is not in: {process.stderr}"


def put(cluster, key, value):
    must(cluster.aspenctl("put", key, value))


def facts(process):
    return json.loads(must(process))


def damage(file, change):
    with open(file, "rb") as source:
        content = bytearray(source.read())
    path = f"{file}.damaged"
    with open(path, "wb") as target:
        target.write(change(content))
    return path


def flipped(at):
    def change(content):
        content[int(at * len(content))] ^= 1
        return content
    return change


def check_damaged(cluster, file):
    empty = os.path.join(cluster.dir, "never")
    for what, change in [("a flipped bit", flipped(0.5)), ("one at the end", flipped(1 - 1e-6)),
                         ("a cut", lambda content: content[:len(content) // 3]),
                         ("no snapshot", lambda content: b"x" * 4096)]:
        path = damage(file, change)
        words = "is not an Aspen snapshot" if what == "no snapshot" else "the file is damaged"
        refused(cluster.aspenctl("snapshot", "verify", path), path, words)
        refused(cluster.aspenctl("snapshot", "restore", path, "--data-dir", empty, "--member",
                                 cluster.member_argument(0)), path, words)
        print(f"  refused: {what}")


def save_with_etcdctl(cluster, version, binary):
    file = os.path.join(cluster.dir, f"etcdctl-{version[0]}.{version[1]}.snap")
    # etcdctl checks the SHA-256 at the end itself.
    saved = etcdctl.output(binary, cluster.client[1], "snapshot", "save", file)
    assert "Snapshot saved at" in saved, saved
    facts(cluster.aspenctl("-o", "json", "snapshot", "verify", file))
    print(f"  saved by etcdctl {version[0]}.{version[1]}")


def hashes(binary, endpoints):
    rows = json.loads(etcdctl.run(binary, endpoints, ["endpoint", "hashkv", "-w", "json"]).stdout)
    return {row["HashKV"]["hash"] for row in rows}


def restore(cluster, file, saved):
    """The first node alone, as a new cluster; then the second joins it."""
    for i in range(len(cluster)):
        cluster.kill(i)
        cluster.wipe(i)
    made = facts(cluster.aspenctl("-o", "json", "snapshot", "restore", file,
                                  *cluster.restore_flags(0), "--bump-revision", "0"))
    assert made["cluster_id"] != saved["cluster_id"], "a restored cluster is another one"
    assert made["revision"] == saved["revision"], "revisions go on"
    refused(cluster.aspenctl("snapshot", "restore", file, *cluster.restore_flags(0)),
            "is not empty")
    cluster.start_ready(0)
    alone = cluster.client[0]
    got = facts(cluster.aspenctl("-o", "json", "get", "key7", endpoints=alone))
    assert got["kvs"][0]["value"] == "value7" * 50, got
    after = facts(cluster.aspenctl("-o", "json", "get", "after", endpoints=alone))
    assert after["count"] == 0, "what came after the snapshot is not in it"
    written = facts(cluster.aspenctl("-o", "json", "put", "again", "1", endpoints=alone))
    assert written["revision"] == saved["revision"] + 1, written
    print("  restored")
    cluster.restart(0)
    cluster.wait_ready([0])
    cluster.start_live(1)
    must(cluster.aspenctl("member", "add", "--learner", "--member", cluster.member_argument(1),
                          endpoints=alone, limit_s=60))

    def joined():
        there = cluster.aspenctl("-o", "json", "get", "again", "--serializable",
                                 endpoints=cluster.client[1])
        return there.returncode == 0 and json.loads(there.stdout)["count"] == 1
    clusters.wait_until(joined, "the second node has what the first has")
    print("  grown again")


def main():
    _, found = etcdctl.command_line(against_etcd=False)
    with clusters.Cluster.formed() as cluster:
        cluster.wait_leader()
        for i in range(KEYS):
            put(cluster, f"key{i}", f"value{i}" * 50)
        for version, binary in found:
            save_with_etcdctl(cluster, version, binary)
        file = os.path.join(cluster.dir, "aspenctl.snap")
        saved = facts(cluster.aspenctl("-o", "json", "snapshot", "save", file))
        assert saved["state_bytes"] > 0 and saved["revision"] == KEYS + 1, saved
        refused(cluster.aspenctl("snapshot", "save", file), "the file already exists")
        verified = facts(cluster.aspenctl("-o", "json", "snapshot", "verify", file))
        assert verified.items() <= saved.items(), verified
        check_damaged(cluster, file)
        put(cluster, "after", "1")
        restore(cluster, file, saved)
        assert len(hashes(found[0][1], ",".join(cluster.client[:2]))) == 1, "the hashes differ"


if __name__ == "__main__":
    run_main(main)
