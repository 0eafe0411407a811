#!/usr/bin/env python3
"""`etcdctl make-mirror` copies keys from Aspen to etcd and back: those that there are, and each
change after them, also when the leader of Aspen dies. Every etcdctl there is takes part.

Exit 77: there is no etcdctl, or no etcd.
"""
import search_path  # noqa: F401
import etcdctl
from aspenctl import Running, expect
from cluster import Cluster, EtcdCluster
from verdict import case, run_main


class Side:
    """A cluster, and a prefix of its keys."""

    def __init__(self, cluster, binary, prefix):
        self.cluster = cluster
        self.binary = binary
        self.prefix = prefix

    def run(self, *arguments, stdin=""):
        return etcdctl.output(self.binary, self.cluster.endpoints(), *arguments, stdin=stdin)

    def pairs(self):
        """Without the prefix."""
        lines = self.run("get", self.prefix, "--prefix").splitlines()
        return {key.removeprefix(self.prefix): value for key, value in zip(lines[::2], lines[1::2])}


def mirrored(source, target):
    for key in "abc":
        source.run("put", source.prefix + key, "old")
    with Running(source.cluster.endpoints(), "make-mirror", "--prefix", source.prefix,
                 "--dest-prefix", target.prefix, target.cluster.client[0],
                 binary=source.binary) as mirror:
        def follows():
            wanted = source.pairs()
            mirror.wait_for(lambda _: target.pairs() == wanted, f"the mirror has {wanted}")
        follows()
        source.run("put", source.prefix + "a", "new")
        source.run("del", source.prefix + "b")
        source.run("txn", stdin="\n" + "".join(f"put {source.prefix}{key} 1\n" for key in "de")
                   + "\n\n")
        expect(source.pairs(), {"a": "new", "c": "old", "d": "1", "e": "1"}, "the source")
        follows()
        if isinstance(source.cluster, Cluster):
            dead = source.cluster.wait_leader()
            source.cluster.kill(dead)
            source.run("put", source.prefix + "f", "1")
            follows()
            source.cluster.start(dead)
            source.cluster.wait_ready()
        expect(mirror.process.poll(), None, f"it goes on: {mirror.errors()}")


def main():
    _, tools = etcdctl.command_line(against_etcd=False)
    etcdctl.need_etcd()
    with Cluster() as aspen, EtcdCluster(1) as etcd:
        for cluster in (aspen, etcd):
            cluster.bootstrap()
        for version, binary in tools:
            name = f"{version[0]}.{version[1]}"
            there = Side(aspen, binary, f"{name}/"), Side(etcd, binary, f"copy-of-{name}/")
            back = Side(etcd, binary, f"{name}/"), Side(aspen, binary, f"copy-of-{name}/")
            for way, sides in (("from Aspen to etcd", there), ("from etcd to Aspen", back)):
                with case(f"etcdctl {name} {way}"):
                    mirrored(*sides)


if __name__ == "__main__":
    run_main(main)
