#!/usr/bin/env python3
"""What authentication costs, and how a quiet user fares while another one floods the member.

ASPEN_BIN=build/release/bin tests/bench/auth.py [--etcd] [--rounds 5] [cost] [flood]
"""
import argparse
import collections
import contextlib
import os
import re
import statistics
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Iterator

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from auth_client import User, enable_auth, prefix  # noqa: E402
from cluster import Cluster, EtcdCluster  # noqa: E402

AnyCluster = Cluster | EtcdCluster
ALL_KEYS = {"permType": "READWRITE", "key": "AA==", "range_end": "AA=="}


def start_load(user: User, flags: str) -> "subprocess.Popen[str]":
    command = [os.path.join(os.environ["ASPEN_BIN"], "aspen-bench"), "load", "--endpoints",
               user.address, "--target", "all", "--warmup", "0.5", *flags.split()]
    return subprocess.Popen(command, env={**os.environ, "ASPEN_TOKEN": user.token or ""},
                            stdout=subprocess.PIPE, text=True)


def figure(load: "subprocess.Popen[str]", name: str) -> float:
    found = re.search(name + r" ([0-9.]+)", load.communicate()[0])
    assert found and load.returncode == 0, "the load failed"
    return float(found[1])


def add_crowd(root: User) -> None:
    def add(number: int) -> None:
        name, role = f"user{number}", f"role{number % 1000}"
        if number < 1000:
            root.must("auth/role/add", name=role)
            root.must("auth/role/grant", name=role, perm=prefix(role + "/"))
        root.must("auth/user/add", name=name, options={"no_password": True})
        root.must("auth/user/grant", user=name, role=role)
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(add, range(1000)))
        list(pool.map(add, range(1000, 10_000)))


def cost(make: Callable[[], AnyCluster], rounds: int) -> None:
    """Three clusters take turns, so that the machine's drift hits all alike."""
    with make() as plain, make() as guarded, make() as crowded:
        for cluster in (plain, guarded, crowded):
            cluster.bootstrap()
        users = {"no auth": User(plain.endpoints())}
        for name, cluster in (("auth", guarded), ("auth, 10,000 users", crowded)):
            root = enable_auth(cluster)
            root.add_user("app", ALL_KEYS)
            if cluster is crowded and isinstance(cluster, Cluster):
                add_crowd(root)
            users[name] = root.login("app").at(cluster.endpoints())
        if not isinstance(crowded, Cluster):  # each change takes etcd longer than the one before
            users.popitem()
        for operation in ("put", "get"):
            rates = collections.defaultdict(list)
            for _ in range(rounds):
                for name, user in users.items():
                    load = start_load(user, f"--op {operation} --clients 64 --seconds 2")
                    rates[name].append(figure(load, "ops/s"))
            for name, own in rates.items():
                ratio = statistics.median(a / b for a, b in zip(own, rates["no auth"]))
                print(f"{operation}, {name}: {statistics.median(own):.0f}/s, paired {ratio:.3f}")


@contextlib.contextmanager
def repeated(call: Callable[[], object], threads: int) -> Iterator[None]:
    over = threading.Event()

    def repeat() -> None:
        while not over.is_set():
            call()
    with ThreadPoolExecutor(threads) as pool:
        running = [pool.submit(repeat) for _ in range(threads)]
        try:
            yield
        finally:
            over.set()
    for each in running:
        each.result()


def flood(make: Callable[[], AnyCluster]) -> None:
    with make() as cluster:
        cluster.bootstrap()
        root = enable_auth(cluster)
        for name in ("quiet", "loud"):
            root.add_user(name, ALL_KEYS)
        quiet, loud = root.login("quiet"), root.login("loud")
        for number in range(1000):
            loud.put(f"list/{number}", "x" * 4096)

        def list_all() -> None:
            with loud.open("kv/range", prefix("list/")) as answer:
                answer.read()
        floods: dict[str, Callable[[], contextlib.AbstractContextManager[None]]] = {
            "nothing": contextlib.nullcontext,
            "lists of 4 MB": lambda: repeated(list_all, 16),
            "writes of 16 KiB": lambda: repeated(lambda: start_load(
                loud, "--op put --clients 512 --value-bytes 16KiB --seconds 8").wait(), 1),
            "logins": lambda: repeated(lambda: loud.call(
                "auth/authenticate", name=os.urandom(8).hex(), password="x"), 32)}
        for name, start in floods.items():
            with start():
                lease = quiet.must("lease/grant", TTL=3)["ID"]
                p99 = []
                for operation in ("put", "get"):
                    load = start_load(quiet, f"--op {operation} --clients 1 --seconds 3")
                    while load.poll() is None:
                        kept = "TTL" in quiet.must("lease/keepalive", ID=lease)
                        with contextlib.suppress(subprocess.TimeoutExpired):
                            load.wait(1)
                    p99.append(f"{operation} p99 {figure(load, 'p99'):.2f} ms")
            print(f"beside {name}: {', '.join(p99)}, lease {'kept' if kept else 'LOST'}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--etcd", action="store_true")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("parts", nargs="*", default=["cost", "flood"])
    options = parser.parse_args()

    def make() -> AnyCluster:
        return EtcdCluster() if options.etcd else Cluster(segment=None)
    if "cost" in options.parts:
        cost(make, options.rounds)
    if "flood" in options.parts:
        flood(make)


if __name__ == "__main__":
    main()
