#!/usr/bin/env python3
"""Measures durable actors against a cluster of three on this machine.

usage: ASPEN_BIN=build/release/bin tests/actors/durable/bench.py [PART...] [SCALE]
The parts are rate, ids, reminders, failover and memory.
It needs the targets aspen-node, aspenctl and durable-bank. SCALE multiplies the request counts.
"""
import contextlib
import statistics
import sys
import time

from bank_process import Bank, Cluster, addresses

LEASE_S = 3


def timed(bank, *words):
    begin = time.monotonic()
    answer = bank.must(*words)
    return time.monotonic() - begin, answer


def start(stack, cluster, hosts, **options):
    """The hosts and a proxy, once every host owns shards."""
    places = addresses(hosts + 1)
    options.update(store=cluster.client, peer=places[:hosts])
    banks = [stack.enter_context(Bank(address=place, **options)) for place in places[:hosts]]
    proxy = stack.enter_context(Bank(address=places[-1], role="proxy", **options))
    for bank in banks:
        proxy.key_on(bank)
    return banks, proxy


def rate(stack, cluster, scale):
    """1,000 closed loops, each with an entity or a key of its own; the two kinds alternate."""
    _, proxy = start(stack, cluster, 3)
    total = int(100_000 * scale)
    rates = {"load-entities": [], "load-store": []}
    for turn in range(3):
        for kind, measured in rates.items():
            seconds, failed = timed(proxy, kind, f"{kind}-{turn}-", 1000, total, 1000)
            assert failed == "0", f"{failed} requests failed"
            measured.append(total / seconds)
    for name, measured in zip(("durable requests", "conditional puts"), rates.values()):
        print(f"{name}: median {statistics.median(measured):,.0f}/s of",
              ", ".join(f"{each:,.0f}" for each in measured))


def ids(stack, cluster, scale):
    """Each of 20 entities gets more requests than it remembers."""
    (host,), proxy = start(stack, cluster, 1)
    total = int(100_000 * scale)
    for number, (kind, name) in enumerate((("entities", "without ids"), ("ids", "with ids"))):
        before = host.metric("committed_bytes")
        seconds, failed = timed(proxy, f"load-{kind}", f"{number}-", 20, total, 20)
        assert failed == "0", f"{failed} requests failed"
        written = host.metric("committed_bytes") - before
        print(f"requests {name}: {written / total:.0f} bytes each, {total / seconds:,.0f}/s")


def reminders(stack, cluster, scale):
    """All are due at the same time, on one host."""
    (host,), proxy = start(stack, cluster, 1, lease=LEASE_S)
    total = int(100_000 * scale)
    due = time.time() + 30 * scale
    assert proxy.must("load-reminders", "r-", 1000, total, total, int(due * 1e9), 0) == "0"
    assert time.time() < due, "the machine is too busy to schedule them in time"
    time.sleep(due - time.time())
    while proxy.metric("backlog") > 0:
        time.sleep(0.5)
    print(f"{total:,} due reminders: {time.time() - due:.1f} s,",
          f"{host.metric('leases_lost')} leases of {LEASE_S} s lost")


def failover(stack, cluster, _):
    hosts, proxy = start(stack, cluster, 3, lease=LEASE_S)
    for name in ("kill -9", "orderly stop"):
        times = []
        for host in hosts + hosts[:2]:
            key = proxy.key_on(host)
            begin = time.monotonic()
            if name == "kill -9":
                host.process.kill()
            else:
                host.process.stdin.close()
            while proxy.must("where", key) == host.options["address"]:
                pass
            proxy.must("add", key)
            times.append(time.monotonic() - begin)
            host.process.wait()
            host.start()
        print(f"first write after {name} (lease {LEASE_S} s): median",
              f"{statistics.median(times) * 1000:.0f} ms, worst {max(times) * 1000:.0f} ms")


def memory(stack, cluster, scale):
    (host,), proxy = start(stack, cluster, 1, active=10_000)
    step = int(250_000 * scale)
    for turn in range(4):
        assert proxy.must("load-entities", f"many-{turn}-", 1000, step, step) == "0"
        with open(f"/proc/{host.process.pid}/status") as status:
            resident = next(line.split()[1] for line in status if line.startswith("VmRSS"))
        print(f"{(turn + 1) * step:,} entities: the host has {int(resident) / 1024:.1f} MiB")


def main(words):
    scale = float(words.pop()) if words and words[-1][0].isdigit() else 1
    parts = {part.__name__: part for part in (rate, ids, reminders, failover, memory)}
    for name in words or parts:
        with Cluster(3, segment=None) as cluster, contextlib.ExitStack() as stack:
            cluster.bootstrap()
            parts[name](stack, cluster, scale)


if __name__ == "__main__":
    main(sys.argv[1:])
