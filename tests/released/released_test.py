#!/usr/bin/env python3
"""The promises to users of released builds: their data opens whole, their snapshots and backups are
restored, and a cluster rolls from 0.5.0 to today's programs without losing a write.

usage: released_test.py data|roll. ASPEN_BIN: the folder of today's programs; ASPEN_RELEASED: that
of the released ones. Exit status 77: etcdctl or the released programs are missing.
"""
import base64
import contextlib
import json
import os
import pathlib
import shutil
import sys
import tarfile
import tempfile
import threading
from unittest import mock

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
import search_path  # noqa: E402, F401
import cluster as clusters  # noqa: E402
import etcdctl  # noqa: E402
import processes  # noqa: E402
import releases  # noqa: E402
from verdict import check, must, run_main, say, skip_without  # noqa: E402

NODES = 3
HISTORY_AT = 20
WRITES_IN_EACH_STATE = 5


class ReleasedCluster(clusters.Cluster):
    """The nodes of an archive, at the addresses that its members have. Without an archive the nodes
    are new."""

    def __init__(self, archive, folder):
        if archive is not None:
            with tarfile.open(archive) as tar:
                tar.extractall(folder)
        super().__init__(NODES, os.path.join(folder, "data"), flags=["--memory-limit", "300MiB"])
        self.client, self.peer, self.http = (
            [f"127.0.0.1:170{node}{port}" for node in range(1, NODES + 1)] for port in range(3))

    def written(self, name):
        with open(os.path.join(self.dir, name)) as file:
            return pairs_of(json.load(file))


def pairs_of(answer):
    """Every key with its value, version and revisions."""
    return {base64.b64decode(pair["key"]): {k: v for k, v in pair.items() if k != "key"}
            for pair in answer["kvs"]}


def content(binary, endpoints, *arguments):
    text = etcdctl.output(binary, endpoints, "get", "", "--prefix", "-w", "json", *arguments)
    return pairs_of(json.loads(text))


def check_data(binary, cluster):
    cluster.start_all()
    cluster.wait_ready()
    for i, address in enumerate(cluster.client):
        check(content(binary, address) == cluster.written("content.json"),
              f"{cluster.name(i)} has the data that was written")
        check(content(binary, address, "--rev", str(HISTORY_AT)) ==
              cluster.written("content-at-20.json"), f"{cluster.name(i)} has its history")
    check_lease(binary, cluster, cluster.endpoints())
    say("data and history are whole at every member")


def check_lease(binary, cluster, endpoints):
    """Archives from a351925 on hold a lease with one key."""
    file = pathlib.Path(cluster.dir, "lease")
    if not file.exists():
        return
    done = etcdctl.run(binary, endpoints,
                       ["lease", "timetolive", "--keys", file.read_text().strip()])
    check("held/by-a-lease" in done.stdout,
          f"the lease lives and holds its key: {done.stdout}{done.stderr}")


def check_backup(binary, cluster):
    """Restores the encrypted backup and its change log. Precondition: the nodes are stopped."""
    backups = os.path.join(cluster.dir, "backups")
    if not os.path.isdir(backups):
        return
    cluster.wipe(0)
    with mock.patch.dict(os.environ, ASPEN_BACKUP_KEY_FILE=os.path.join(cluster.dir, "backup.key")):
        restored = cluster.aspenctl("backup", "restore", backups, *cluster.restore_flags(0),
                                    "--bump-revision", "0")
    check(restored.returncode == 0, f"the backup is restored: {restored.stderr}")
    if restored.returncode != 0:
        return
    cluster.start_ready(0)
    check(content(binary, cluster.client[0]) == cluster.written("content.json"),
          "the backup and its change log have the data")
    check(content(binary, cluster.client[0], "--rev", str(HISTORY_AT)) ==
          cluster.written("content-at-20.json"), "the backup has the history")
    check_lease(binary, cluster, cluster.client[0])
    say("the encrypted backup and its change log are whole")


def check_snapshot(binary, cluster):
    """Precondition: its nodes are stopped. One of them becomes a cluster out of the snapshot."""
    cluster.wipe(0)
    restored = cluster.aspenctl("snapshot", "restore", os.path.join(cluster.dir, "snapshot.db"),
                                *cluster.restore_flags(0))
    check(restored.returncode == 0, f"the snapshot is restored: {restored.stderr}")
    if restored.returncode != 0:
        return
    cluster.start_ready(0)
    written = cluster.written("content.json")
    del written[b"after-the-snapshot"]
    check(content(binary, cluster.client[0]) == written, "the snapshot has the data")
    check_lease(binary, cluster, cluster.client[0])
    say("the snapshot is whole")


def check_etcd_directory(binary, cluster):
    """Archives from 09a013e on hold a directory of aspen-etcd, with a user and a quota."""
    folder = os.path.join(cluster.dir, "as-etcd")
    if not os.path.isdir(folder):
        return
    client, peer = f"http://{cluster.client[0]}", f"http://{cluster.peer[0]}"
    member = processes.start(
        [os.path.join(cluster.binaries, "aspen-etcd"), "--data-dir", folder,
         "--listen-client-urls", client, "--advertise-client-urls", client,
         "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer], folder + ".log")

    def shop(*arguments):
        done = etcdctl.run(binary, client, ["--user", "shop:shop-password", "--dial-timeout", "30s",
                                            "--command-timeout", "30s", *arguments])
        return done.stdout + done.stderr

    try:
        clusters.wait_until(lambda: "shop/one\n1\n" in shop("get", "shop/one"), "the user reads")
        check("OK" in shop("put", "shop/two", "2"), "the user writes within its quota")
        check("limit exceeded" in shop("put", "shop/three", "3"), "the quota holds")
        check("permission denied" in shop("put", "other", "1"), "the permission holds")
    finally:
        member.kill()
        member.wait()
    say("the directory of aspen-etcd is whole")


def check_standby(binary, cluster):
    """Archives from 135ce28 on hold a demoted cluster with a moved prefix, and its standby."""
    token = pathlib.Path(cluster.dir, "demotion-token")
    if not token.exists():
        return

    def ask(site, *arguments):
        done = etcdctl.run(binary, cluster.client[site], list(arguments))
        return done.stdout + done.stderr

    for site, name in enumerate(("east", "west")):
        shutil.rmtree(cluster.data_dir(site))
        os.rename(os.path.join(cluster.dir, name, cluster.name(site)), cluster.data_dir(site))
        cluster.start_ready(site)
        check("stays/b\n2\n" in ask(site, "get", "stays/b", "--consistency", "s"),
              f"{name} has its data")
        check("OK" not in ask(site, "put", "stays/c", "3"), f"{name} refuses writes")
    must(cluster.aspenctl("standby", "promote", "--token", token.read_text().strip(),
                          endpoints=cluster.client[1]))
    check("OK" in ask(1, "put", "stays/c", "3"), "the promoted standby takes writes")
    check("moved" in ask(1, "put", "moves/a", "3"), "the moved prefix is still fenced")
    say("the roles, the demotion token and the prefix fence are whole")


def check_archive(binary, cluster):
    for part in (check_data, check_snapshot, check_backup, check_etcd_directory, check_standby):
        part(binary, cluster)
        cluster.stop_all()


class Writer:
    """Writes one key after the other through all members and keeps those that were acknowledged."""

    def __init__(self, binary, endpoints):
        self.binary, self.endpoints = binary, endpoints
        self.acknowledged, self.refused, self.ends = [], 0, False
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        number = 0
        while not self.ends:
            number += 1
            done = etcdctl.run(self.binary, self.endpoints, ["put", f"roll/{number}", "x"])
            if done.returncode == 0:
                self.acknowledged.append(f"roll/{number}".encode())
            else:
                self.refused += 1

    def wait_for_more(self):
        wanted = len(self.acknowledged) + WRITES_IN_EACH_STATE
        clusters.wait_until(lambda: len(self.acknowledged) >= wanted, "writes are acknowledged")

    def end(self):
        self.ends = True
        self.thread.join()


@contextlib.contextmanager
def programs_of(release):
    """A temporary folder with the released programs. Ends the process as skipped without them."""
    skip_without(releases.missing(release))
    with tempfile.TemporaryDirectory(prefix="aspen-released-") as folder:
        releases.unpack(release, folder)
        yield folder


@contextlib.contextmanager
def previous_cluster():
    """The stopped nodes of the previous release, with its archived data."""
    with programs_of(releases.PREVIOUS) as folder:
        with ReleasedCluster(HERE / f"{releases.PREVIOUS}.tar.xz", folder) as cluster:
            cluster.programs = [folder] * NODES
            yield cluster


def exchange(cluster, i, programs):
    cluster.terminate(i)
    cluster.programs[i] = programs
    cluster.start_ready(i)


def check_lead(cluster, i):
    """Each release leads the other for a while."""
    done = cluster.aspenctl("cluster", "transfer-leader", cluster.name(i))
    check(done.returncode == 0, f"{cluster.name(i)} takes the lead: {done.stderr}")


def check_hashes(binary, cluster):
    """Members of both releases give one HashKV, so that people can compare them during a roll."""
    def equal():
        done = etcdctl.run(binary, cluster.endpoints(), ["endpoint", "hashkv", "-w", "json",
                                                         "--rev", str(HISTORY_AT)])
        hashes = [row["HashKV"]["hash"] for row in json.loads(done.stdout)]
        return len(hashes) == NODES and len(set(hashes)) == 1

    clusters.wait_until(equal, "all members give the same HashKV")


def check_roll(binary, cluster):
    today, released = cluster.binaries, cluster.programs[0]
    cluster.start_all()
    cluster.wait_ready()
    writer = Writer(binary, cluster.endpoints())
    try:
        for i, programs in [(0, today), (0, released), (0, today), (1, today), (2, today)]:
            exchange(cluster, i, programs)
            check_hashes(binary, cluster)
            writer.wait_for_more()
            for leader in (i, (i + 1) % NODES):
                check_lead(cluster, leader)
                writer.wait_for_more()
    finally:
        writer.end()
    there = content(binary, cluster.endpoints())
    lost = [key for key in writer.acknowledged if key not in there]
    check(not lost, f"{len(lost)} acknowledged writes are lost, such as {lost[:3]}")
    check(all(there.get(key) == pair for key, pair in cluster.written("content.json").items()),
          "the released data is unchanged after the roll")
    check_lease(binary, cluster, cluster.endpoints())
    say(f"rolled under {len(writer.acknowledged)} writes; {writer.refused} were refused")


def main():
    if sys.argv[1:] not in (["data"], ["roll"]):
        print(__doc__)
        return 2
    binary = etcdctl.newest()
    if sys.argv[1] == "roll":
        with previous_cluster() as cluster:
            return check_roll(binary, cluster)
    archives = sorted(HERE.glob("*.tar.xz"))
    check(archives, "the releases' data is there")
    for archive in archives:
        say(archive.name)
        with tempfile.TemporaryDirectory(prefix="aspen-released-") as folder:
            with ReleasedCluster(archive, folder) as cluster:
                check_archive(binary, cluster)


if __name__ == "__main__":
    run_main(main)
