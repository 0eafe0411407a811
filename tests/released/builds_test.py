#!/usr/bin/env python3
"""Builds against different RocksDB and ngtcp2 releases, such as those of Debian 12 and 13, read
each other's data directories, snapshots and backups, and work together in one cluster.

usage: builds_test.py                  compares ASPEN_BIN with ASPEN_OTHER_BIN; 77 without it
       builds_test.py write FILE.tar.xz     an archive for released_test.py, written by ASPEN_BIN
ASPEN_OTHER_BIN can be the bin/ of a tarball that docker/tarball made on the other system.
"""
import json
import os
import pathlib
import sys
import tarfile
import tempfile
from unittest import mock

sys.dont_write_bytecode = True
import released_test as released  # noqa: E402
from released_test import NODES, clusters, etcdctl  # noqa: E402
from gateway_client import GatewayClient, coded  # noqa: E402
from verdict import check, must, run_main, say, skip_without  # noqa: E402

MIB = 1 << 20


def fill(binary, cluster):
    """Compressed and uncompressed tables, deleted keys and ranges, history and a lease."""
    client = GatewayClient(cluster.client[0])
    for number in range(30):
        client.call("kv/put", key=coded(f"key/{number % 12}"), value=coded(f"{number} " * 300))
    for batch in range(20):
        client.call("kv/txn", success=[{"request_put": {"key": coded(f"gone/{batch}/{number}")}}
                                       for number in range(100)])
    client.call("kv/deleterange", key=coded("gone/"), range_end=coded("gone0"))
    client.compact(10)
    must(etcdctl.run(binary, cluster.endpoints(), ["--command-timeout=30s", "defrag"]))
    lease = client.call("lease/grant", TTL=10**9)["ID"]
    client.call("kv/put", key=coded("held/by-a-lease"), lease=lease)
    pathlib.Path(cluster.dir, "lease").write_text(f"{int(lease):016x}\n")


def write_archive(binary, programs, archive):
    """What tests/released/README.md describes."""
    with tempfile.TemporaryDirectory(prefix="aspen-builds-") as folder:
        with released.ReleasedCluster(None, folder) as cluster:
            home = pathlib.Path(cluster.dir)
            cluster.binaries = programs
            cluster.bootstrap()
            fill(binary, cluster)
            must(cluster.aspenctl("snapshot", "save", home / "snapshot.db"))
            must(cluster.aspenctl("put", "after-the-snapshot", "x"))
            must(cluster.aspenctl("backup", "key", home / "backup.key"))
            (home / "backups").mkdir()
            with mock.patch.dict(os.environ, ASPEN_BACKUP_KEY_FILE=str(home / "backup.key")):
                must(cluster.aspenctl("backup", "create", home / "backups"))
            for name, revision in (("content.json", 0), ("content-at-20.json", 20)):
                (home / name).write_text(must(etcdctl.run(
                    binary, cluster.endpoints(),
                    ["get", "", "--prefix", "-w", "json", "--rev", str(revision)])))
            cluster.kill(0)
            for node in range(1, NODES):
                cluster.terminate(node)
        for node in range(NODES):
            os.remove(cluster.log_file(node))
        with tarfile.open(archive, "w:xz", preset=1) as tar:
            tar.add(home, "data")


def check_files(binary, writer, reader):
    with tempfile.TemporaryDirectory(prefix="aspen-builds-") as folder:
        archive = os.path.join(folder, "written.tar.xz")
        write_archive(binary, writer, archive)
        with released.ReleasedCluster(archive, folder) as cluster:
            cluster.binaries = reader
            released.check_archive(binary, cluster)


def check_equal(binary, cluster):
    def equal():
        done = etcdctl.run(binary, cluster.endpoints(), ["endpoint", "hashkv", "-w", "json"])
        rows = [row["HashKV"] for row in json.loads(done.stdout)]
        return len(rows) == NODES and len({(r["hash"], r["header"]["revision"]) for r in rows}) == 1

    clusters.wait_until(equal, "all members have the same HashKV")


def udp_sockets(pid):
    """How many connected UDP sockets a process has: one for each QUIC link that it dialled."""
    own = {os.readlink(link) for link in pathlib.Path(f"/proc/{pid}/fd").iterdir()}
    rows = [line.split() for line in pathlib.Path("/proc/net/udp").read_text().splitlines()[1:]]
    return sum(row[3] == "01" and f"socket:[{row[9]}]" in own for row in rows)


def check_transfer(binary, sender, receiver, transport):
    """The last member runs the other build, and falls behind until only a snapshot helps."""
    away = NODES - 1
    with tempfile.TemporaryDirectory(prefix="aspen-builds-") as folder:
        with released.ReleasedCluster(None, folder) as cluster:
            cluster.binaries = sender
            cluster.programs[away] = receiver
            cluster.flags += ["--peer-transport", transport, "--log-keep-bytes", "32MiB"]
            cluster.bootstrap()
            fill(binary, cluster)
            released.check_lead(cluster, 0)
            cluster.kill(away)
            client = GatewayClient(cluster.client[0])
            for number in range(120):
                client.call("kv/put", key=coded(f"big/{number % 7}"), value=coded("v" * MIB))
            clusters.wait_until(
                lambda: all(cluster.metric(node, "aspen_log_size_bytes") < 100 * MIB
                            for node in range(away)), "the log is purged")
            cluster.start(away)
            cluster.wait_ready()
            check_equal(binary, cluster)
            check(cluster.metric(away, "aspen_snapshots_installed_total") >= 1,
                  "the member has installed a snapshot")
            links = NODES * (NODES - 1) // 2 if transport == "quic" else 0
            clusters.wait_until(
                lambda: sum(udp_sockets(cluster.pid(node)) for node in range(NODES)) == links,
                f"all links use {transport}")
            released.check_lead(cluster, away)
            must(cluster.aspenctl("put", "after-the-transfer", "x"))
            # This database has files and manifest records of both builds by now.
            for programs in (sender, receiver):
                released.exchange(cluster, away, programs)
                must(cluster.aspenctl("put", "after-the-restart", programs))
                check_equal(binary, cluster)
            check("corrupt" not in cluster.log(away).lower(), "no member has repaired itself")


def main():
    binary = etcdctl.newest()
    ours, other = os.environ["ASPEN_BIN"], os.environ.get("ASPEN_OTHER_BIN")
    if len(sys.argv) == 3 and sys.argv[1] == "write":
        write_archive(binary, ours, sys.argv[2])
        return 0
    if len(sys.argv) > 1:
        print(__doc__)
        return 2
    skip_without(not other and "ASPEN_OTHER_BIN: aspen-node and aspenctl of another build")
    for first, second in ((ours, other), (other, ours)):
        say(f"from {first} to {second}")
        check_files(binary, first, second)
        for transport in ("tcp", "quic"):
            check_transfer(binary, first, second, transport)
            say(f"a snapshot was transferred over {transport}")


if __name__ == "__main__":
    run_main(main)
