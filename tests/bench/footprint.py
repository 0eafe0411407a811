#!/usr/bin/env python3
"""Prints what a member of a quiet cluster uses, for Aspen and then for etcd, as a Markdown table.

Three members with default flags get 2,000 objects of 4 KiB. One client then writes ten objects a
second to the leader while one watches; then the writes stop. The figures are means over the
members. Needs $ASPEN_BIN, the folder of the built programs.
"""
import argparse
import collections
import os
import pathlib
import re
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster import Cluster, EtcdCluster  # noqa: E402
import processes  # noqa: E402
import verdict  # noqa: E402

MEMBERS = 3
MIB = 1 << 20
AnyCluster = Cluster | EtcdCluster
Rows = list[list[str | float]]


def field(status: str, name: str) -> int:
    return int(re.search(rf"^{name}:\s+(\d+)", status, re.M)[1])


def threads_of(cluster: AnyCluster) -> dict[str, tuple[str, int, int]]:
    """By thread id: its name, its nanoseconds on a CPU and its context switches."""
    threads = {}
    for node in range(MEMBERS):
        cluster.must_live(node)
        for task in pathlib.Path(f"/proc/{cluster.pid(node)}/task").iterdir():
            try:
                name, status, times = ((task / file).read_text()
                                       for file in ("comm", "status", "schedstat"))
            except OSError:
                continue  # the thread has ended
            switches = sum(field(status, f"{how}voluntary_ctxt_switches") for how in ("", "non"))
            threads[task.name] = (name.strip(), int(times.split()[0]), switches)
    return threads


def cpu_ns(cluster: AnyCluster) -> int:
    """By the processes' CPU clocks, which include threads that have ended, unlike schedstat."""
    return sum(time.clock_gettime_ns(~cluster.pid(node) << 3 | 2) for node in range(MEMBERS))


def observe(cluster: AnyCluster, seconds: float) -> tuple[list[float], Rows]:
    """The figures of a member, and those of each thread name."""
    began, before, cpu_before = time.monotonic(), threads_of(cluster), cpu_ns(cluster)
    time.sleep(seconds)
    ended, after, cpu_after = time.monotonic(), threads_of(cluster), cpu_ns(cluster)
    member_seconds = MEMBERS * (ended - began)
    count, millicores, switches = (collections.Counter() for _ in range(3))
    for thread, (name, ns, switched) in after.items():
        _, ns_before, switched_before = before.get(thread, (name, 0, 0))
        count[name] += 1 / MEMBERS
        millicores[name] += (ns - ns_before) / 1e6 / member_seconds
        switches[name] += (switched - switched_before) / member_seconds
    statuses = [pathlib.Path(f"/proc/{cluster.pid(node)}/status").read_text()
                for node in range(MEMBERS)]
    memory = [sum(field(status, name) for status in statuses) / 1024 / MEMBERS
              for name in ("VmRSS", "RssAnon")]
    # du reports a file that vanishes under it, and still prints the total.
    disk = subprocess.run(["du", "-scB1", *map(cluster.data_dir, range(MEMBERS))],
                          capture_output=True, text=True).stdout.split()[-2]
    return ([*memory, (cpu_after - cpu_before) / 1e6 / member_seconds, switches.total(),
             count.total(), int(disk) / MIB / MEMBERS],
            [[name, count[name], used, switches[name]] for name, used in millicores.most_common()])


def measure(cluster: AnyCluster, options: argparse.Namespace) -> dict[str, tuple]:
    """The results of observe(), by phase."""
    binaries, endpoints = os.environ["ASPEN_BIN"], f"--endpoints={cluster.endpoints()}"
    load = [f"{binaries}/aspen-bench", "load", endpoints, "--pods", "--value-bytes=4KiB",
            f"--keys={options.objects}", "--connections=1"]
    verdict.must(subprocess.run([*load, "--in-order", f"--operations={options.objects}",
                                 "--clients=8"], capture_output=True, text=True))
    log = pathlib.Path(cluster.dir, "clients.log")
    watcher = processes.start([f"{binaries}/aspenctl", endpoints, "watch", "k", "--prefix",
                               "--prev"], os.devnull)
    writer = processes.start([*load, "--rate=10", "--clients=1", "--seconds=1000000"], log)
    try:
        time.sleep(options.settle)
        writing = observe(cluster, options.seconds)
        if writer.poll() is not None or watcher.poll() is not None:
            sys.exit(f"footprint: the writer or the watcher has ended\n{log.read_text()}")
        processes.stop([writer])
        return {"writing": writing, "idle": observe(cluster, options.idle)}
    finally:
        processes.stop([writer, watcher])


def print_table(header: list[str], rows: Rows) -> None:
    print("|", " | ".join(header), "|")
    print("|" + "".join("---|" if isinstance(cell, str) else "--:|" for cell in rows[0]))
    for row in rows:
        print("|", " | ".join(c if isinstance(c, str) else f"{c:.1f}" for c in row), "|")
    print()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--objects", type=int, default=2000)
    parser.add_argument("--settle", type=float, default=70,
                        help="seconds of writes not counted; a new cluster runs more checks")
    parser.add_argument("--seconds", type=float, default=60, help="of writes")
    parser.add_argument("--idle", type=float, default=60, help="seconds after the writes")
    parser.add_argument("--etcd", default=os.environ.get("ASPEN_ETCD", "etcd"),
                        help="default: $ASPEN_ETCD, or etcd on PATH; empty: Aspen alone")
    parser.add_argument("--by-thread", action="store_true", help="also print each thread name")
    options = parser.parse_args()
    with Cluster.formed(MEMBERS, segment=None) as cluster:
        results = {"aspen": measure(cluster, options)}
    if options.etcd:
        with EtcdCluster.formed(MEMBERS, binary=options.etcd) as cluster:
            results["etcd"] = measure(cluster, options)
    runs = [([phase, server], *results[server][phase])
            for phase in results["aspen"] for server in results]
    print_table(["phase", "server", "RSS, MiB", "anonymous, MiB", "millicores", "switches/s",
                 "threads", "disk, MiB"], [names + figures for names, figures, _ in runs])
    if options.by_thread:
        print_table(["phase", "server", "thread", "threads", "millicores", "switches/s"],
                    [names + row for names, _, threads in runs for row in threads])


if __name__ == "__main__":
    main()
