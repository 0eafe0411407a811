#!/usr/bin/env python3
"""etcdctl keeps keys by leases: granted at one member and used at another at once, kept alive while
the leader dies, never over early, and gone with its keys in the end.

Every etcdctl there is takes part. `--against-etcd` shows that etcd itself meets the expectations.
Exit 77: there is no etcdctl.
"""
import re
import subprocess
import sys
import tempfile
import time

import etcdctl
from cluster import Cluster, ClusterError, EtcdCluster, wait_until

TTL_S = 5
RENEWALS = 7  # each after a third of the time


class KeepAlive:
    """`etcdctl lease keep-alive`; `count()` is how often it has said that the lease lives on."""

    def __init__(self, binary, endpoints, lease):
        self.out = tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            [binary, "--endpoints", endpoints, "lease", "keep-alive", lease], text=True,
            stdout=self.out, stderr=subprocess.DEVNULL, env=etcdctl.environment())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.out.close()

    def count(self):
        return etcdctl.printed(self.out).count("keepalived with TTL")


class Cases:
    """What each etcdctl goes through, on keys of its own."""

    def __init__(self, cluster, version, binary):
        self.cluster = cluster
        self.binary = binary
        self.prefix = f"{version[0]}.{version[1]}/"

    def run(self, *arguments, member=0):
        member %= len(self.cluster)
        done = etcdctl.run(self.binary, self.cluster.client[member], list(arguments))
        if done.returncode != 0:
            raise AssertionError(f"{arguments}: {done.stdout}{done.stderr}")
        return done.stdout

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
            if f"attached keys([{key}])" not in told:
                raise AssertionError(f"member {member}: {told}")
            self.run("lease", "keep-alive", "--once", lease, member=member + 1)
            self.run("lease", "revoke", lease, member=member + 2)
            if self.keys(member):
                raise AssertionError(f"member {member}: the keys outlive their lease")

    def ends_with_its_keys(self):
        lease, asked = self.grant(TTL_S)
        written = sorted(f"{self.prefix}end{i}" for i in range(3))
        for i, key in enumerate(written):
            self.run("put", key, "1", "--lease", lease, member=i)
        wait_until(lambda: self.keys(1) != written, "the lease ends", 60)
        lived_s = time.monotonic() - asked
        if lived_s < TTL_S:
            raise AssertionError(f"a lease of {TTL_S} s ended after {lived_s:.2f} s")
        if self.keys():
            raise AssertionError(f"some keys outlive their lease: {self.keys()}")
        told = self.run("lease", "timetolive", lease, member=2)
        if "already expired" not in told:
            raise AssertionError(told)

    def kept_alive_while_the_leader_dies(self):
        key = self.prefix + "kept"
        lease, _ = self.grant(TTL_S)
        self.run("put", key, "1", "--lease", lease)
        dead = None
        with KeepAlive(self.binary, self.cluster.endpoints(), lease) as holder:
            wait_until(lambda: holder.count() >= 1, "a renewal", 20)
            if isinstance(self.cluster, Cluster):
                dead = self.cluster.leader()
                self.cluster.kill(dead)
            wait_until(lambda: holder.count() >= RENEWALS, f"{RENEWALS} renewals", 60)
            if self.keys(0 if dead != 0 else 1) != [key]:
                raise AssertionError("a lease that is kept alive has ended")
        if dead is not None:
            self.cluster.start(dead)
            self.cluster.wait_ready()
        wait_until(lambda: not self.keys(), "the lease ends without its holder", 60)


def main():
    options, tools = etcdctl.command_line()
    failed = False
    with EtcdCluster() if options.etcd else Cluster() as cluster:
        cluster.bootstrap()
        for i in range(len(cluster)):  # the first lease may come long after the first start
            cluster.restart(i)
        cluster.wait_ready()
        for version, binary in tools:
            cases = Cases(cluster, version, binary)
            for case in (cases.at_another_member_at_once, cases.ends_with_its_keys,
                         cases.kept_alive_while_the_leader_dies):
                name = f"etcdctl {version[0]}.{version[1]} {case.__name__}"
                try:
                    case()
                    print(f"ok {name}", flush=True)
                except (AssertionError, ClusterError) as error:
                    failed = True
                    print(f"FAILED {name}: {error}", flush=True)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
