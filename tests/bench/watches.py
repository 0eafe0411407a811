#!/usr/bin/env python3
"""Many watches on one node of this machine, of Aspen and then of etcd ($ASPEN_ETCD): how long
changes are on their way to them, what a watch takes in memory, and whether one client that does
not read delays the others. Prints what `aspen-bench watches` found; exit 1 if events were missing.

watches.py [OPTION of aspen-bench watches]...
"""
import os
import re
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster import Cluster, EtcdCluster  # noqa: E402

BENCH = os.path.join(os.environ["ASPEN_BIN"], "aspen-bench")


def resident_kib(cluster):
    with open(f"/proc/{cluster.pid(0)}/status") as status:
        return int(re.search(r"VmRSS:\s+(\d+)", status.read())[1])


def drive(cluster, *options):
    before = resident_kib(cluster)
    process = subprocess.Popen([BENCH, "watches", "--endpoints", cluster.endpoints(), *options],
                               text=True, stdout=subprocess.PIPE)
    first = process.stdout.readline()
    found = re.match(r"(\d+) watches", first)
    if found:
        each = (resident_kib(cluster) - before) / int(found[1])
        print(f"  {first.strip()}, {each:.2f} KiB each", flush=True)
    print(process.communicate()[0].rstrip(), flush=True)
    return process.returncode == 0


def main():
    good = True
    for name, kind in (("Aspen", Cluster), ("etcd", EtcdCluster)):
        for stalled in ("0", "1"):
            with kind(1) as cluster:
                cluster.bootstrap()
                print(f"{name}, {stalled} clients that do not read", flush=True)
                good &= drive(cluster, "--stalled", stalled, *sys.argv[1:])
    return 0 if good else 1


if __name__ == "__main__":
    sys.exit(main())
