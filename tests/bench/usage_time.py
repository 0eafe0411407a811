#!/usr/bin/env python3
"""Times `aspenctl usage` on one member, and the latency of writes with and without it running.

Needs $ASPEN_BIN, the folder of the built programs, and room in $TMPDIR for the objects.
"""
import argparse
import json
import os
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster import Cluster, wait_until  # noqa: E402
from join_time import SETTLE_LIMIT_S, settled  # noqa: E402
import verdict  # noqa: E402


def load(cluster: Cluster, *flags: str) -> str:
    return str(verdict.must(subprocess.run(
        [f"{cluster.binaries}/aspen-bench", "load", f"--endpoints={cluster.endpoints()}",
         "--clients=32", "--value-bytes=4096", *flags], capture_output=True, text=True)))


def count_keys(cluster: Cluster) -> int:
    done = cluster.aspenctl("-o", "json", "usage", limit_s=600)
    return int(json.loads(verdict.must(done))["keys"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--objects", type=int, default=1_000_000)
    parser.add_argument("--rate", type=int, default=1000, help="writes per second")
    options = parser.parse_args()
    keys = f"--keys={options.objects}"
    with Cluster.formed(1, segment=None) as cluster:
        load(cluster, "--in-order", keys, f"--operations={options.objects}")
        wait_until(lambda: settled(cluster), "the member is idle", SETTLE_LIMIT_S)
        for _ in range(3):
            began = time.monotonic()
            verdict.check(count_keys(cluster) == options.objects, "usage counts every key")
            print(f"usage of {options.objects} objects: {time.monotonic() - began:.2f} s")
        stop = threading.Event()

        def count_in_a_loop() -> None:
            while not stop.is_set():
                count_keys(cluster)

        writes = (keys, f"--rate={options.rate}", "--seconds=5")
        for _ in range(3):
            print("writes alone:", load(cluster, *writes).strip())
            stop.clear()
            counting = threading.Thread(target=count_in_a_loop)
            counting.start()
            print("beside usage:", load(cluster, *writes).strip())
            stop.set()
            counting.join()


if __name__ == "__main__":
    verdict.run_main(main)
