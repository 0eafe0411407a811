#!/usr/bin/env python3
"""`aspenctl lease`, `lock`, `elect` and `alarm`: one holder at a time, in the order of their coming
and together with etcdctl's; what a command learns that runs under a lock, and how it ends when the
lock is lost. `--against-etcd` proves it on etcd itself.
"""
import json
import signal

import search_path  # noqa: F401
import aspenctl
from aspenctl import Running, ask, etcd, expect, run
from cluster import EtcdCluster
from gateway_client import GatewayClient
from verdict import run_main

# Says that it runs, then that it was told to end.
TOLD = ["sh", "-c", "trap 'echo told; exit 0' TERM; echo runs; while :; do sleep 0.1; done"]


def a_lease_from_grant_to_revoke(cluster):
    endpoints = cluster.endpoints()
    lease = ask(endpoints, "lease", "grant", "5m")
    expect(lease["ttl_seconds"], 300, "the TTL that was asked for")
    key = lease["lease"]
    etcd(endpoints, "put", "attached", "1", f"--lease={key}")
    assert {"lease": key} in ask(endpoints, "lease", "list")["leases"], "the lease is not listed"
    left = ask(endpoints, "lease", "time-to-live", key, "--keys")
    expect([left["granted_ttl_seconds"], left["keys"]], [300, [{"key": "attached"}]], "its keys")
    expect(ask(endpoints, "lease", "keep-alive", key, "--once"), lease, "a renewal")
    ask(endpoints, "lease", "revoke", key)
    expect(ask(endpoints, "get", "attached")["kvs"], [], "what was attached")
    for command in (["revoke"], ["time-to-live"], ["keep-alive"], ["keep-alive", "--once"]):
        done = run(endpoints, "lease", *command, key)
        expect(done.returncode, 1, f"{command} of a lease that is gone: {done.stderr}")


def a_lease_is_kept_alive(cluster):
    lease = ask(cluster.endpoints(), "lease", "grant", "3")["lease"]
    with Running(cluster.endpoints(), "-o", "json", "lease", "keep-alive", lease) as renewals:
        renewals.wait_for(lambda r: len(r.rows()) >= 5, "longer than its TTL")
        expect(renewals.end(), 0, "status")
    with Running(cluster.endpoints(), "lease", "keep-alive", lease) as renewals:
        renewals.wait_for(lambda r: r.text(), "the first renewal")
        ask(cluster.endpoints(), "lease", "revoke", lease)
        expect(renewals.wait(), 1, "status after somebody revoked it")


def one_holder_at_a_time(cluster):
    endpoints = cluster.endpoints()
    with Running(endpoints, "-o", "json", "lock", "one") as first:
        first.wait_for(lambda f: f.rows(), "the lock is held")
        done = run(endpoints, "lock", "one", "--wait", "0")
        expect(done.returncode, 1, "status of who does not wait")
        with Running(endpoints, "-o", "json", "lock", "one") as second:
            second.wait_for(lambda _: len(ask(endpoints, "get", "one/", "--prefix")["kvs"]) == 2,
                            "the second one is in line")
            with Running(endpoints, "lock", "one") as third:
                third.wait_for(lambda t: "waiting for" in t.errors(), "the third one waits")
                expect(third.end(signal.SIGINT), 1, "status of who is interrupted before")
            expect(second.rows(), [], "who waits")
            expect(first.end(), 0, "status of who is interrupted")
            second.wait_for(lambda s: s.rows(), "the second one's turn")
            if second.rows()[0]["fence"] <= first.rows()[0]["fence"]:
                raise AssertionError(f"fences: {first.rows()} {second.rows()}")
            expect(second.end(), 0, "status of the second one")
    expect(ask(endpoints, "get", "one/", "--prefix")["kvs"], [], "what is left")


def a_command_under_a_lock(cluster):
    endpoints = cluster.endpoints()
    script = "aspenctl=$1; shift; echo $ASPEN_LOCK_KEY $ASPEN_LOCK_FENCE; $aspenctl \"$@\"; exit 7"
    done = run(endpoints, "lock", "two", "--", "sh", "-c", script, "--", aspenctl.BINARY,
               "--endpoints", endpoints, "-o", "json", "get", "two/", "--prefix")
    expect(done.returncode, 7, f"its own status: {done.stderr}")
    first, rest = done.stdout.split("\n", 1)
    held = json.loads(rest)["kvs"][0]
    expect(first, f"{held['key']} {held['create_revision']}", "key and fence")
    expect(run(endpoints, "lock", "two", "--", "echo", "[1,2]", "--").stdout, "[1,2] --\n", "words")
    done = run(endpoints, "lock", "two", "--", "no-such-program")
    expect([done.returncode, "No such file" in done.stderr], [1, True], done.stderr)
    with Running(endpoints, "lock", "two", "--", *TOLD) as lock:
        lock.wait_for(lambda k: "runs" in k.text(), "it runs")
        expect([lock.end(), lock.text()], [0, "runs\ntold\n"], "a signal is passed on")
    expect(ask(endpoints, "get", "two/", "--prefix")["kvs"], [], "what is left")


def a_lock_that_is_lost(cluster):
    """The command is told and ended, whatever took the lock away."""
    endpoints = cluster.endpoints()

    def revoke(held):
        ask(endpoints, "lease", "revoke", held["key"].split("/")[1])

    def delete(held):
        ask(endpoints, "del", held["key"])
    for lose in (revoke, delete):
        with Running(endpoints, "lock", "three", "--", *TOLD) as lock:
            lock.wait_for(lambda k: "runs" in k.text(), "it runs")
            lose(ask(endpoints, "get", "three/", "--prefix")["kvs"][0])
            expect([lock.wait(), lock.text()], [3, "runs\ntold\n"], f"after {lose.__name__}")
            assert "lost three" in lock.errors(), lock.errors()


def the_end_of_its_holder(cluster):
    """As kill -9: the command ends at once, and others get the lock when the lease has ended."""
    with Running(cluster.endpoints(), "lock", "four", "--ttl", "2", "--", *TOLD) as lock:
        lock.wait_for(lambda k: "runs" in k.text(), "it runs")
        lock.process.kill()
        lock.wait_for(lambda k: k.text() == "runs\ntold\n", "the command ends")
        expect(run(cluster.endpoints(), "lock", "four", "--", "echo", "mine").stdout, "mine\n",
               "the next one")


def while_members_die(cluster):
    with Running(cluster.endpoints(), "lock", "five", "--", *TOLD) as lock:
        lock.wait_for(lambda k: "runs" in k.text(), "it runs")
        held = ask(cluster.endpoints(), "get", "five/", "--prefix")["kvs"]
        for member in range(len(cluster)):
            cluster.kill(member)
            done = run(cluster.endpoints(), "--timeout", "20", "put", "alive", str(member))
            expect(done.returncode in (0, 3), True, done.stderr)
            cluster.start(member)
            cluster.wait_ready()
        expect(ask(cluster.endpoints(), "get", "five/", "--prefix")["kvs"], held, "the same lock")
        expect([lock.end(), lock.text()], [0, "runs\ntold\n"], "it has run all the time")


def together_with_etcdctl(cluster):
    endpoints = cluster.endpoints()
    binary = aspenctl.newest_etcdctl()
    with Running(endpoints, "lock", "six", binary=binary) as theirs:
        theirs.wait_for(lambda t: t.text(), "etcdctl has the lock")
        with Running(endpoints, "-o", "json", "lock", "six") as ours:
            expect(run(endpoints, "lock", "six", "--wait", "0").returncode, 1, "it is taken")
            expect(theirs.end(signal.SIGINT), 0, "etcdctl ends")
            ours.wait_for(lambda o: o.rows(), "our turn")
            with Running(endpoints, "lock", "six", binary=binary) as next_one:
                next_one.wait_for(lambda _: len(ask(endpoints, "get", "six/", "--prefix")["kvs"])
                                  == 2, "etcdctl is in line")
                expect(next_one.text(), "", "etcdctl waits")
                expect(ours.end(), 0, "ours ends")
                next_one.wait_for(lambda n: n.text(), "etcdctl's turn")


def an_election(cluster):
    endpoints = cluster.endpoints()
    binary = aspenctl.newest_etcdctl()
    with Running(endpoints, "-o", "json", "elect", "--listen", "chief") as observer, \
            Running(endpoints, "elect", "-l", "chief", binary=binary) as theirs, \
            Running(endpoints, "-o", "json", "elect", "chief", "anna") as anna:
        anna.wait_for(lambda a: a.rows(), "anna leads")
        expect(anna.rows()[0]["value"], "anna", "what she shows")
        with Running(endpoints, "elect", "chief", "bert", binary=binary) as bert:
            bert.wait_for(lambda _: len(ask(endpoints, "get", "chief/", "--prefix")["kvs"]) == 2,
                          "bert is a candidate")
            theirs.wait_for(lambda t: "anna" in t.text(), "etcdctl observes anna")
            expect(anna.end(), 0, "anna resigns")
            observer.wait_for(lambda o: len(o.rows()) == 2, "two leaders")
            expect([row["value"] for row in observer.rows()], ["anna", "bert"], "the leaders")
        expect(observer.end(), 0, "the observer ends")


def alarms(cluster):
    """Raised by etcd's HTTP, which a node of Aspen does not serve: tests/e2e raises them there."""
    expect(ask(cluster.endpoints(), "alarm", "list"), {"alarms": []}, "no alarm")
    if not isinstance(cluster, EtcdCluster):
        expect(ask(cluster.endpoints(), "alarm", "disarm"), {"alarms": []}, "nothing to disarm")
        return
    member = ask(cluster.endpoints(), "member", "list")["members"][0]
    GatewayClient(cluster.client[0]).call("maintenance/alarm", action="ACTIVATE", alarm="NOSPACE",
                                          memberID=str(int(member["node_id"], 16)))
    wanted = {"alarms": [{"alarm": "nospace", "node_id": member["node_id"],
                          "member": member["name"]}]}
    expect(ask(cluster.endpoints(), "alarm", "list"), wanted, "the alarm")
    expect(run(cluster.endpoints(), "put", "a", "1").returncode, 1, "a write")
    expect(ask(cluster.endpoints(), "alarm", "disarm"), wanted, "what was disarmed")
    expect(run(cluster.endpoints(), "put", "a", "1").returncode, 0, "a write")


if __name__ == "__main__":
    run_main(aspenctl.main, [
        a_lease_from_grant_to_revoke, a_lease_is_kept_alive, one_holder_at_a_time,
        a_command_under_a_lock, a_lock_that_is_lost, the_end_of_its_holder, while_members_die,
        together_with_etcdctl, an_election, alarms])
