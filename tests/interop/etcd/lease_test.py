#!/usr/bin/env python3
"""etcdctl keeps keys by leases: granted at one member and used at another at once, kept alive while
the leader dies, never over early, and gone with its keys in the end.

Every etcdctl there is takes part. `--against-etcd` shows that etcd itself meets the expectations.
Exit 77: there is no etcdctl.
"""
import re
import time

import search_path  # noqa: F401
import etcdctl
from aspenctl import Running
from cluster import Cluster, wait_until
from verdict import run_main

TTL_S = 5
RENEWALS = 7  # each after a third of the time
RENEWED = "keepalived with TTL"


class Cases(etcdctl.Cases):
    def grant(self, ttl_s, member=0):
        """The lease, and when it was asked for: it may not end before that and its time."""
        asked = time.monotonic()
        text = self.run("lease", "grant", str(ttl_s), member=member)
        return re.match(rf"lease ([0-9a-f]+) granted with TTL\({ttl_s}s\)", text)[1], asked

    def keys(self, member=0):
        return self.run("get", self.prefix, "--prefix", "--keys-only", member=member).split()

    def at_another_member_at_once(self):
        key = self.prefix + "elsewhere"
        for member in range(len(self.cluster)):
            lease, _ = self.grant(600, member)
            self.run("put", key, "1", "--lease", lease, member=member + 1)
            told = self.run("lease", "timetolive", lease, "--keys", member=member + 2)
            assert f"attached keys([{key}])" in told, f"member {member}: {told}"
            self.run("lease", "keep-alive", "--once", lease, member=member + 1)
            self.run("lease", "revoke", lease, member=member + 2)
            assert not self.keys(member), f"member {member}: the keys outlive their lease"

    def ends_with_its_keys(self):
        lease, asked = self.grant(TTL_S)
        written = sorted(f"{self.prefix}end{i}" for i in range(3))
        for i, key in enumerate(written):
            self.run("put", key, "1", "--lease", lease, member=i)
        wait_until(lambda: self.keys(1) != written, "the lease ends", 60)
        lived_s = time.monotonic() - asked
        assert lived_s >= TTL_S, f"a lease of {TTL_S} s ended after {lived_s:.2f} s"
        assert not self.keys(), f"some keys outlive their lease: {self.keys()}"
        told = self.run("lease", "timetolive", lease, member=2)
        assert "already expired" in told, told

    def kept_alive_while_the_leader_dies(self):
        key = self.prefix + "kept"
        lease, _ = self.grant(TTL_S)
        self.run("put", key, "1", "--lease", lease)
        dead = None
        with Running(self.cluster.endpoints(), "lease", "keep-alive", lease,
                     binary=self.binary) as holder:
            holder.wait_for(lambda h: RENEWED in h.text(), "a renewal", 20)
            if isinstance(self.cluster, Cluster):
                dead = self.cluster.leader()
                self.cluster.kill(dead)
            holder.wait_for(lambda h: h.text().count(RENEWED) >= RENEWALS, "the renewals", 60)
            if self.keys(0 if dead != 0 else 1) != [key]:
                raise AssertionError("a lease that is kept alive has ended")
        if dead is not None:
            self.cluster.start(dead)
            self.cluster.wait_ready()
        wait_until(lambda: not self.keys(), "the lease ends without its holder", 60)


def main():
    options, tools = etcdctl.command_line()
    with options.cluster.formed() as cluster:
        for i in range(len(cluster)):  # the first lease may come long after the first start
            cluster.restart(i)
        cluster.wait_ready()
        for version, binary in tools:
            cases = Cases(cluster, version, binary)
            cases.run_cases(cases.at_another_member_at_once, cases.ends_with_its_keys,
                            cases.kept_alive_while_the_leader_dies)


if __name__ == "__main__":
    run_main(main)
