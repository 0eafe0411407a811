#!/usr/bin/env python3
"""A cluster is lost and restored from a backup that is older than what its watchers have seen. None
of them waits for a revision that has passed: each is told that it was compacted.

Every etcdctl there is takes part. Exit 77: there is none.
"""
import json
import os

import search_path  # noqa: F401
import etcdctl
from cluster import Cluster, wait_until
from verdict import check, run_main
from watch_test import Watch

COMPACTED = "required revision has been compacted"
LOST_WRITES = 20


class Story:
    """One cluster, and what was known of it before it was lost."""

    def __init__(self, cluster, tools):
        self.cluster = cluster
        self.tools = tools
        self.binary = tools[-1][1]
        self.file = os.path.join(cluster.dir, "backup.db")
        self.alone = cluster.client[0]

    def json(self, *arguments, member=0):
        endpoint = self.cluster.client[member]
        return json.loads(etcdctl.output(self.binary, endpoint, *arguments, "-w", "json"))

    def revision(self):
        return self.json("get", "none")["header"]["revision"]

    def save(self):
        self.lease = format(self.json("lease", "grant", "3600")["ID"], "x")
        self.json("put", "kept", "first")
        self.json("put", "kept", "second")
        self.json("put", "leased", "1", f"--lease={self.lease}")
        self.kept = self.json("get", "kept")["kvs"]
        done = self.cluster.aspenctl("snapshot", "save", self.file)
        check(done.returncode == 0, f"saved: {done.stderr}")

    def lose(self):
        """Precondition: nobody but these watches has seen what is written here."""
        for number in range(LOST_WRITES):
            self.json("put", "lost", str(number))
        self.last = self.revision()
        wait_until(lambda: all(watch.lines()[-1:] == [str(LOST_WRITES - 1)]
                               for watch in self.watches), "the watches see the last write", 20)
        for node in range(len(self.cluster)):
            self.cluster.kill(node)
            self.cluster.wipe(node)

    def restore(self):
        done = self.cluster.aspenctl("-o", "json", "snapshot", "restore", self.file,
                                     *self.cluster.restore_flags(0))
        check(done.returncode == 0, f"restored: {done.stderr}")
        self.restored = json.loads(done.stdout)["revision"]
        check(self.restored > self.last + 10**12, f"far above {self.last}: {self.restored}")
        self.cluster.start_ready(0)

    def watchers_are_told(self):
        for watch, (version, _) in zip(self.watches, self.tools):
            wait_until(lambda w=watch: COMPACTED in w.errors(),
                       f"the watch of etcdctl {version} is told", 30)

    def later_ones_too(self, member):
        for _, binary in self.tools:
            for start in (2, self.last, self.last + 1, self.restored - 1):
                endpoint = self.cluster.client[member]
                with Watch(binary, endpoint, "kept", f"--rev={start}") as watch:
                    wait_until(lambda w=watch: COMPACTED in w.errors(),
                               f"a watch from {start} at member {member} is told", 20)

    def the_data_is_there(self, member):
        check(self.json("get", "kept", member=member)["kvs"] == self.kept, "with its revisions")
        at = self.json("get", "kept", f"--rev={self.restored}", member=member)
        check(at["kvs"] == self.kept, "and at the revision of the restore")
        lease = self.json("lease", "timetolive", self.lease, "--keys", member=member)
        check(lease["granted-ttl"] == 3600 and lease["ttl"] > 3000, f"the lease lives: {lease}")
        check(lease["keys"] == ["bGVhc2Vk"], f"and has its key: {lease}")

    def watches_go_on(self):
        with Watch(self.binary, self.alone, "kept", f"--rev={self.restored}") as watch:
            written = self.json("put", "kept", "third")["header"]["revision"]
            check(written == self.restored + 1, f"the next revision: {written}")
            watch.expect("PUT", "kept", "third")
        self.kept = self.json("get", "kept")["kvs"]
        check(self.kept[0]["version"] == 3, f"the key's versions are counted on: {self.kept}")

    def grow(self):
        self.cluster.start_live(1)
        done = self.cluster.aspenctl("--timeout", "60", "member", "add", "--member",
                                     self.cluster.member_argument(1), endpoints=self.alone,
                                     limit_s=90)
        check(done.returncode == 0, f"a member is added: {done.stderr}")
        self.cluster.wait_ready([0, 1])

    def members_are_equal(self):
        hashes = {self.json("endpoint", "hashkv", f"--rev={self.restored + 1}", member=member)[0]
                  ["HashKV"]["hash"] for member in (0, 1)}
        check(len(hashes) == 1, f"the members' hashes: {hashes}")

    def tell(self):
        self.save()
        start = self.revision() + 1
        self.watches = [Watch(binary, self.alone, "lost", f"--rev={start}")
                        for _, binary in self.tools]
        try:
            self.lose()
            self.restore()
            self.watchers_are_told()
        finally:
            for watch in self.watches:
                watch.__exit__()
        self.later_ones_too(0)
        self.the_data_is_there(0)
        self.watches_go_on()
        self.grow()
        self.later_ones_too(1)
        self.members_are_equal()


def main():
    _, tools = etcdctl.command_line(against_etcd=False)
    with Cluster.formed() as cluster:
        Story(cluster, tools).tell()


if __name__ == "__main__":
    run_main(main)
