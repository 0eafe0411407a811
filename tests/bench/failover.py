#!/usr/bin/env python3
"""Kills the leader of a local cluster with default settings, again and again. Prints the time from
each kill -9 to the next acknowledged write on a follower.

ASPEN_BIN=build/release/bin tests/bench/failover.py [--tries 20] [--nodes 3] [--etcd]
"""
import argparse
import os
import random
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster import Cluster, EtcdCluster, wait_until  # noqa: E402

# etcd drops a write that it forwarded to a dead leader, so the client has to retry.
ATTEMPT_TIMEOUT_S = 0.25
TARGET_MS = 300


def leader_of(cluster: Cluster | EtcdCluster) -> int | None:
    for node in range(len(cluster)):
        status = cluster.raft_status(node)
        if status.get("leader") == status["header"]["member_id"]:
            return node
    return None


def write(cluster: Cluster | EtcdCluster, node: int) -> None:
    wait_until(lambda: cluster.put(node, "key", ATTEMPT_TIMEOUT_S) is None, "a write succeeds")


def failover_ms(cluster: Cluster | EtcdCluster) -> float:
    # The kill must not be in phase with the nodes' timers.
    time.sleep(1 + random.random())
    leader = leader_of(cluster)
    assert leader is not None
    follower = random.choice([node for node in range(len(cluster)) if node != leader])
    write(cluster, follower)
    began = time.monotonic()
    cluster.kill(leader)
    write(cluster, follower)
    took = time.monotonic() - began
    cluster.start(leader)
    cluster.wait_ready()
    return 1000 * took


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tries", type=int, default=20)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--etcd", action="store_true", help="measure $ASPEN_ETCD instead")
    given = parser.parse_args()
    with EtcdCluster(given.nodes) if given.etcd else Cluster(given.nodes, segment=None) as cluster:
        cluster.bootstrap()
        times = sorted(failover_ms(cluster) for _ in range(given.tries))
    print("ms:", *(f"{ms:.0f}" for ms in times))
    print(f"median {statistics.median(times):.0f} ms, maximum {times[-1]:.0f} ms, "
          f"{sum(ms <= TARGET_MS for ms in times)} of {len(times)} within {TARGET_MS} ms")


if __name__ == "__main__":
    main()
