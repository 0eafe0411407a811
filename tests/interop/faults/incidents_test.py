"""Reaches each kind of incident on real processes: it has a counter, a log line and a finding, and
`aspenctl diagnose` reports health again when it is over."""
import contextlib
import json
import os
import pathlib
import re
import resource
import signal
import socket

import search_path  # noqa: F401
from auth_client import User, enable_auth, prefix
from client_memory_test import over_grpc
from cluster import coded, http_get, wait_until
from diagnose_test import diagnose, formed, names_first
from verdict import must, run_cases, run_main, skip_without, told

LEAKER = "127.0.0.2"
reached = set()


def counters(cluster, i=0):
    page = http_get(cluster.http[i], "/metrics")[1]
    return {kind: float(count)
            for kind, count in re.findall(r'aspen_incidents_total{kind="(\w+)"} (\S+)', page)}


def reports(cluster, kind, client="", flags=(), i=0):
    wait_until(lambda: counters(cluster, i)[kind], f"{kind} is counted")
    found = {each["check"]: each for each in diagnose(cluster, *flags)}
    assert kind in found and client in found[kind]["evidence"], found
    if client:
        wait_until(lambda: f"kind={kind} client={client}" in cluster.log(i), f"{kind} is logged")
    reached.add(kind)


def recovers(cluster):
    wait_until(lambda: diagnose(cluster, "--window", "1") == [], "diagnose reports health")


def leak(cluster, stack, connections, payload):
    host, port = cluster.client[0].split(":")
    for _ in range(connections):
        with contextlib.suppress(ConnectionError):
            stack.enter_context(socket.create_connection((host, int(port)), 60, (LEAKER, 0))
                                ).sendall(payload)


def leaks():
    watch = {"create_request": {"key": b"k" * 4000}}
    unfinished = b"POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1500000\r\n\r\n"
    for kind, connections, payload in (
            ("connection_limit", 2100, b"GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n"),
            ("stream_limit", 90, over_grpc("watch", {}, calls=100)),
            ("watch_limit", 500, over_grpc("watch", watch, repeats=12)),
            ("overloaded", 100, unfinished + b" " * 1_400_000)):
        with formed(1, "--memory-limit=256MiB") as (cluster, _):
            with contextlib.ExitStack() as stack:
                leak(cluster, stack, connections, payload)
                reports(cluster, kind, LEAKER, ("--data-dir", cluster.data_dir(0)))
            wait_until(lambda: cluster.aspenctl("status").returncode == 0, "the member answers")
            assert LEAKER not in json.dumps(diagnose(cluster, "--redact"))
            recovers(cluster)


def a_response_beyond_the_size_limit():
    with formed(1, "--memory-limit=256MiB") as (cluster, client):
        for i in range(45):
            assert client.put(f"large/{i}", "v" * 1_000_000) is None
        assert "too large" in client.error("kv/range", **prefix("large/"), sort_order="DESCEND",
                                           sort_target="MOD")
        reports(cluster, "size_limit", "127.0.0.1")


def an_alarm_that_a_client_raised():
    with formed() as (cluster, client):
        member = client.must("maintenance/status")["header"]["member_id"]
        client.must("maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", memberID=member)
        advice = names_first(cluster, "nospace_alarm")[0]["advice"]
        reports(cluster, "no_space", "127.0.0.1")
        told(cluster.aspenctl("diagnose", "--interval", "0.1"), 5, "127.0.0.1 wrote most")
        told(cluster.aspenctl("status"), 0, "NOSPACE alarm")
        must(cluster.aspenctl(*advice.split("`")[1].split()[1:]))
        recovers(cluster)
        assert client.must("kv/range", key=coded("k"))["header"]["revision"] == "1"


def hung_disks_of_an_idle_majority():
    os.environ["LD_PRELOAD"] = os.path.join(os.environ["ASPEN_BIN"], "libaspen_slow_sync.so")
    with formed(3) as (cluster, _):
        del os.environ["LD_PRELOAD"]
        must(cluster.aspenctl("cluster", "transfer-leader", "n1"))
        switches = [pathlib.Path(cluster.data_dir(i), "hung") for i in (1, 2)]
        for switch in switches:
            switch.touch()
        found = {each["check"]: each for each in diagnose(cluster)}
        assert found["slow_disk"]["severity"] == found["requests_fail"]["severity"] == "critical"
        assert "n2, n3" in found["slow_disk"]["summary"], found
        for switch in switches:
            switch.unlink()
        recovers(cluster)
        reports(cluster, "timeout", "127.0.0.1")


def pauses_elections_and_restarts():
    with formed(3) as (cluster, client):
        while not counters(cluster)["pause"] or counters(cluster)["leader_changes"] < 2:
            wait_until(lambda: cluster.aspenctl("cluster", "transfer-leader", "n1").returncode == 0,
                       "n1 leads")
            os.kill(cluster.pid(0), signal.SIGSTOP)
            wait_until(lambda: User(cluster.client[1]).put("k") is None, "another member leads")
            os.kill(cluster.pid(0), signal.SIGCONT)
        reports(cluster, "pause")
        reports(cluster, "leader_changes")
        for i in (1, 2):
            cluster.kill(i)
        wait_until(lambda: "no leader" in (client.get("k") or ""), "reads fail")
        told(cluster.aspenctl("top", "--once", "--interval", "0.1"), 0, "MAIN CLIENT")
        told(cluster.aspenctl("usage"), 1, "a count needs a member that has a quorum")
        for i in (1, 2):
            cluster.start_ready(i)
        reports(cluster, "unavailable", "127.0.0.1")
        reports(cluster, "restart", i=1)
        recovers(cluster)


def quorum_loss_prevents_the_login():
    with formed(3) as (cluster, _):
        root = enable_auth(cluster)
        password = pathlib.Path(cluster.dir, "password")
        password.write_text("root-secret")
        for i in (1, 2):
            cluster.kill(i)
        wait_until(lambda: "no leader" in (root.get("k") or ""), "reads fail")
        # A login can wait for an election for as long as the default timeout.
        names_first(cluster, "requests_fail", "--data-dir",
                    flags=("--timeout=30", "--user=root", f"--password-file={password}"))
        names_first(cluster, "no_leader", flags=("--data-dir", cluster.data_dir(0)))


def the_mistakes_and_limits_of_a_client_are_no_incidents():
    with formed() as (cluster, nobody):
        nobody.must("auth/role/add", name="limited")
        must(cluster.aspenctl("role", "limit", "limited", "--prefix=shop/", "--max-keys=1",
                              "--max-requests-per-second=2"))
        root = enable_auth(cluster)
        shop = root.add_tenant("shop")
        root.must("auth/user/grant", user="shop", role="limited")
        assert not shop.put("shop/1") and "max-keys" in shop.put("shop/2")
        assert re.search(r'aspen_grpc_server_limited_total{.*"Put".*} 1\n',
                         http_get(cluster.http[0], "/metrics")[1])
        wait_until(lambda: shop.get("shop/1"), "the rate limit is reached")
        assert shop.get("other") and nobody.get("k") and root.put("k", lease=1)
        assert root.error("kv/range", key=coded("k"), revision=99)
        root.must("lock/lock", name=coded("job"), lease=root.must("lease/grant", TTL=600)["ID"])
        root.timeout_s = 1.5
        with contextlib.suppress(TimeoutError):
            assert not root.call("lock/lock", name=coded("job"))
        assert diagnose(cluster, "--data-dir", cluster.data_dir(0)) == []
        assert set(counters(cluster)) == reached, "each kind of incident needs a case"


def main():
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    skip_without("8192 open files" if files < 8192 else "")
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    run_cases((leaks, a_response_beyond_the_size_limit, an_alarm_that_a_client_raised,
               hung_disks_of_an_idle_majority, pauses_elections_and_restarts,
               quorum_loss_prevents_the_login,
               the_mistakes_and_limits_of_a_client_are_no_incidents))


if __name__ == "__main__":
    run_main(main)
