#!/usr/bin/env python3
"""`etcdctl lock` and `elect`: one holder and one leader at a time, in the order of their coming,
through different members. Every etcdctl there is takes part; `--against-etcd` proves it on etcd.
"""
import signal

import search_path  # noqa: F401
import aspenctl
import etcdctl
from aspenctl import Running, expect
from verdict import run_main


def keys(cluster, name):
    return aspenctl.etcd(cluster.endpoints(), "get", f"{name}/", "--prefix", "--keys-only").split()


def locks_take_turns(cluster, binary, name):
    with Running(cluster.client[0], "lock", name, binary=binary) as first:
        first.wait_for(lambda f: f.text(), "the lock is held")
        expect(first.text().split(), keys(cluster, name), "the key of the lock")
        with Running(cluster.client[1], "lock", name, binary=binary) as second:
            second.wait_for(lambda _: len(keys(cluster, name)) == 2, "the second one is in line")
            expect(second.text(), "", "it waits")
            expect(first.end(signal.SIGINT), 0, "status of the first one")
            second.wait_for(lambda s: s.text(), "its turn")
            expect(second.end(signal.SIGINT), 0, "status of the second one")
    expect(keys(cluster, name), [], "what is left")


def a_command_under_a_lock(cluster, binary, name):
    script = ["sh", "-c", f"echo $ETCD_LOCK_KEY; {binary} --endpoints {cluster.client[2]}"
                          f" get {name}/ --prefix --keys-only"]
    told, held = etcdctl.output(binary, cluster.endpoints(), "lock", name, "--", *script).split()
    expect(told, held, "the key that the command is told")
    expect(keys(cluster, name), [], "what is left")


def leaders_take_turns(cluster, binary, name):
    with Running(cluster.client[2], "elect", "-l", name, binary=binary) as observer, \
            Running(cluster.client[0], "elect", name, "anna", binary=binary) as anna:
        anna.wait_for(lambda a: "anna" in a.text(), "anna leads")
        with Running(cluster.client[1], "elect", name, "bert", binary=binary) as bert:
            bert.wait_for(lambda _: len(keys(cluster, name)) == 2, "bert is a candidate")
            expect(bert.text(), "", "he waits")
            observer.wait_for(lambda o: "anna" in o.text(), "anna is observed")
            expect(anna.end(signal.SIGINT), 0, "anna resigns")
            bert.wait_for(lambda b: "bert" in b.text(), "bert leads")
            observer.wait_for(lambda o: "bert" in o.text(), "bert is observed")
            expect(bert.end(signal.SIGINT), 0, "bert resigns")
    expect(keys(cluster, name), [], "what is left")


def of_each_version(case):
    def run(cluster):
        for version, binary in etcdctl.find():
            case(cluster, binary, f"{case.__name__}-{version[0]}.{version[1]}")
    run.__name__ = case.__name__
    return run


if __name__ == "__main__":
    run_main(aspenctl.main, [of_each_version(case) for case in (
        locks_take_turns, a_command_under_a_lock, leaders_take_turns)])
