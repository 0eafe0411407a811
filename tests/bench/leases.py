#!/usr/bin/env python3
"""Many leases on three nodes of this machine: renewed while the leader dies, and ending all in one
second while others write. Prints what `aspen-bench leases` found, the rate of writes before and
while they end, and the memory of the nodes. Exit 1 if one ended early or never.

leases.py [--renewed 200000] [--together 50000]
"""
import argparse
import os
import re
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster import Cluster  # noqa: E402

BENCH = os.path.join(os.environ["ASPEN_BIN"], "aspen-bench")


def leases(cluster, *options):
    return subprocess.Popen([BENCH, "leases", "--endpoints", cluster.endpoints(), *options],
                            text=True, stdout=subprocess.PIPE)


def live(cluster):
    """How many leases there are, as the first node knows."""
    return cluster.metric(0, "aspen_leases")


def wait_until_granted(cluster, count, process):
    while live(cluster) < count and process.poll() is None:
        time.sleep(0.2)


def writes(cluster, seconds):
    text = subprocess.run([BENCH, "load", "--endpoints", cluster.endpoints(), "--clients", "16",
                           "--warmup", "0", "--seconds", str(seconds)], text=True, check=True,
                          capture_output=True).stdout
    return float(re.search(r"ops/s (\d+)", text)[1])


def end_of(process):
    print(process.communicate()[0].strip(), flush=True)
    return process.returncode == 0


def through_a_death(cluster, count):
    process = leases(cluster, "--leases", str(count), "--ttl", "120", "--renewed", "60")
    wait_until_granted(cluster, count, process)
    leader = cluster.wait_leader()
    # The first member carries the watch that tells of the ends.
    if leader == 0:
        cluster.aspenctl("cluster", "transfer-leader", "n2")
        leader = cluster.wait_leader()
    cluster.kill(leader)
    print(f"{count} leases granted, the leader killed", flush=True)
    cluster.start(leader)
    return end_of(process)


def together(cluster, count):
    process = leases(cluster, "--leases", str(count), "--ttl", "90", "--renewed", "0",
                     "--together")
    wait_until_granted(cluster, count, process)
    before = writes(cluster, 5)
    while live(cluster) == count and process.poll() is None:
        time.sleep(0.01)
    during = writes(cluster, 3)
    print(f"writes a second: {before:.0f} before, {during:.0f} while {count} leases end")
    return end_of(process)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--renewed", type=int, default=200_000)
    parser.add_argument("--together", type=int, default=50_000)
    arguments = parser.parse_args()
    good = True
    with Cluster.formed(3, segment=None) as cluster:
        if arguments.renewed:
            good &= through_a_death(cluster, arguments.renewed)
        if arguments.together:
            good &= together(cluster, arguments.together)
        for i in range(len(cluster)):
            with open(f"/proc/{cluster.pid(i)}/status") as status:
                print(cluster.name(i), re.search("VmHWM:.*", status.read())[0])
    return 0 if good else 1


if __name__ == "__main__":
    sys.exit(main())
