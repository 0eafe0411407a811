#!/usr/bin/env python3
"""Counts the copies of the value and the allocations that one Kubernetes update costs.

Three members run under libaspen_copy_counter.so while `aspen-bench kubernetes` updates objects of
4 KiB, with a prev_kv watch on each member. The figures are sums over the members. Exit 1 if one is
above its limit. Needs $ASPEN_BIN, the folder of the built programs.

Allocations in background threads named rocksdb:* are not counted, because their number depends
on how many memtable flushes fall into the run. Copies in those threads are counted.
"""
import argparse
import os
import pathlib
import re
import shlex
import struct
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import verdict  # noqa: E402

# With a margin, because the figures depend on the size of the batches, and so on the machine.
COPIES_MAX = 34
ALLOCATIONS_MAX = 200
# With fewer, as on a busy machine, the fixed costs of the phase distort the figures.
UPDATES_MIN = 3000

VALUE_BYTES = 4096
COUNTS = struct.Struct("QQ")  # Counts of copy_counter.cc


def measure(folder: pathlib.Path, options: argparse.Namespace) -> tuple[int, float, float]:
    """The number of updates, and the copies and allocations of each."""
    binaries = pathlib.Path(os.environ["ASPEN_BIN"]).resolve()
    counts, node = folder / "counts", folder / "node"
    counts.write_bytes(bytes(COUNTS.size))
    preloaded = ["env", f"LD_PRELOAD={binaries}/libaspen_copy_counter.so",
                 f"ASPEN_COPY_COUNTS={counts}", f"{binaries}/aspen-node"]
    node.write_text(f'#!/bin/sh\nexec {shlex.join(preloaded)} "$@"\n')
    node.chmod(0o755)
    command = [f"{binaries}/aspen-bench", "kubernetes", f"--dir={folder}", f"--aspen={node}",
               "--etcd", "", "--rounds=1", "--phases=update", f"--value-bytes={VALUE_BYTES}",
               f"--objects={options.objects}", f"--seconds={options.seconds}",
               "--prev-kv", "--node-flag=--segment-bytes=16MiB"]
    printed, ends = "", {}
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                          text=True) as bench:
        # The benchmark prints a line when a phase has ended and its watch events have arrived.
        for line in bench.stderr:
            printed += line
            if phase := re.match(r" +(\S+) +(\d+) requests", line):
                ends[phase[1]] = (int(phase[2]), *COUNTS.unpack(counts.read_bytes()))
    if bench.returncode != 0 or "update" not in ends:
        sys.exit(f"copies: the benchmark failed:\n{printed}")
    _, bytes_before, allocations_before = ends["create"]
    updates, copied_bytes, allocations = ends["update"]
    if updates == 0 or allocations == 0:
        sys.exit(f"copies: nothing was counted; build the target aspen_copy_counter\n{printed}")
    return (updates, (copied_bytes - bytes_before) / VALUE_BYTES / updates,
            (allocations - allocations_before) / updates)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--max-copies", type=float, default=COPIES_MAX)
    parser.add_argument("--max-allocations", type=float, default=ALLOCATIONS_MAX)
    parser.add_argument("--objects", type=int, default=2000)
    parser.add_argument("--seconds", type=float, default=1, help="length of the updates")
    options = parser.parse_args()
    if os.environ.get("ASPEN_SANITIZED") == "1":
        verdict.skip_without("a build without sanitizers, which replace the allocator")
    updates = 0
    while updates < UPDATES_MIN:
        with tempfile.TemporaryDirectory(prefix="aspen-copies-") as folder:
            updates, copies, allocations = measure(pathlib.Path(folder), options)
        options.seconds *= 4
    print(f"{updates} updates, each with {copies:.1f} copies and {allocations:.1f} allocations")
    verdict.check(copies <= options.max_copies, f"more than {options.max_copies:g} copies")
    verdict.check(allocations <= options.max_allocations,
                  f"more than {options.max_allocations:g} allocations")


if __name__ == "__main__":
    verdict.run_main(main)
