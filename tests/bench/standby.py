#!/usr/bin/env python3
"""A standby's lag at half the primary's highest write rate, and a switchover's write pause.

Each site has half of the processors: the primary with the load, the standby with its follower.
Needs $ASPEN_BIN, the folder of the built programs.
"""
import argparse
import json
import os
import re
import statistics
import subprocess
import sys
import time
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster import Cluster, wait_until  # noqa: E402
import verdict  # noqa: E402


PROCESSORS = sorted(os.sched_getaffinity(0))
HALVES = (PROCESSORS[::2], PROCESSORS[1::2] or PROCESSORS)


def run_at(cluster: Cluster) -> None:
    """Processes that start from here on use the cluster's processors."""
    os.sched_setaffinity(0, os.sched_getaffinity(cluster.pid(0)))


def start_load(cluster: Cluster, value_bytes: int, *flags: str) -> "subprocess.Popen[str]":
    run_at(cluster)
    return subprocess.Popen(
        [f"{cluster.binaries}/aspen-bench", "load", f"--endpoints={cluster.endpoints()}", "--pods",
         f"--value-bytes={value_bytes}", "--keys=20000", *flags],
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def rate_of(load: "subprocess.Popen[str]") -> int:
    text = load.communicate()[0]
    found = re.search(r"ops/s (\d+)", text)
    assert found, text
    return int(found[1])


def standby_command(cluster: Cluster, *words: str) -> Any:
    return json.loads(verdict.must(cluster.aspenctl("-o", "json", "standby", *words)))


def lag_seconds(primary: Cluster, standby: Cluster) -> float:
    """From the primary's answer until the standby has that revision."""
    revision = int(primary.raft_status(0)["header"]["revision"])
    began = time.monotonic()
    wait_until(lambda: int(standby.raft_status(0)["header"]["revision"]) >= revision, "the standby")
    return time.monotonic() - began


def measure(primary: Cluster, standby: Cluster, value_bytes: int, rate: int) -> None:
    run_at(standby)
    with subprocess.Popen([f"{primary.binaries}/aspenctl", "--endpoints", standby.endpoints(),
                           "standby", "follow", "--from", primary.endpoints()],
                          stderr=subprocess.DEVNULL) as follower:
        try:
            wait_until(lambda: standby_command(standby, "status")["role"] == "standby",
                       "the base copy is complete", 600)
            lag_seconds(primary, standby)
            load = start_load(primary, value_bytes, f"--rate={rate}", "--seconds=10", "--warmup=0")
            lags = []
            run_at(standby)
            while load.poll() is None:
                lags.append(lag_seconds(primary, standby))
                time.sleep(0.1)  # paces the samples
            reached = rate_of(load)
            load = start_load(primary, value_bytes, f"--rate={rate}", "--seconds=60", "--warmup=0")
            goal = standby_command(primary, "status")["revision"] + rate
            wait_until(lambda: standby_command(primary, "status")["revision"] > goal, "the load")
            began = time.monotonic()
            token = standby_command(primary, "demote")["demotion_token"]
            standby_command(standby, "promote", "--token", token)
            standby.put(0, "first", 10)
            pause = time.monotonic() - began
            load.kill()
            load.communicate()
            print(f"at {reached}/s: lag median {statistics.median(lags):.2f} s, at most "
                  f"{max(lags):.2f} s; a switchover pauses writes for {pause:.2f} s", flush=True)
        finally:
            follower.kill()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--members", type=int, default=3, help="of each cluster")
    parser.add_argument("--value-bytes", type=int, default=256)
    options = parser.parse_args()
    os.sched_setaffinity(0, HALVES[0])
    with Cluster.formed(options.members, segment=None) as one:
        highest = rate_of(start_load(one, options.value_bytes, "--clients=256"))
        print(f"highest rate without a standby: {highest}/s", flush=True)
        revision = standby_command(one, "status")["revision"]
        verdict.must(one.aspenctl("compact", str(revision)))
        os.sched_setaffinity(0, HALVES[1])
        with Cluster.formed(options.members, segment=None) as two:
            for primary, standby in ((one, two), (two, one)):
                measure(primary, standby, options.value_bytes, highest // 2)


if __name__ == "__main__":
    verdict.run_main(main)
