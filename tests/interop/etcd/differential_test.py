#!/usr/bin/env python3
"""The same random requests to Aspen and to etcd 3.7: answers, errors and what watches are told are
equal, but for the list in differential_answers.h. At the end, etcd's backup is restored as a new
Aspen cluster, and all its revisions are compared with etcd's.

Each seed has servers of its own, and some run side by side: most of the time goes to waiting for
answers. A difference is printed with its seed. More by hand: --seed S --seeds N --requests N.
Exit 77: there is no etcd 3.7.
"""
import argparse
import base64
import concurrent.futures
import json
import os
import sys
import tempfile
import urllib.request

import search_path  # noqa: F401
import etcdctl
from cluster import Cluster, EtcdCluster, processes
from verdict import run_main


def folder():
    """In memory, if there is such a file system."""
    return "/dev/shm" if os.access("/dev/shm", os.W_OK) else None


def run_diff(etcd, aspen, *words):
    program = os.path.join(os.environ["ASPEN_BIN"], "etcd-diff")
    # It ends with this script: others may get the ports then.
    status = processes.start([program, "--etcd", etcd.client[0], "--aspen", aspen.client[0],
                              *words], "/dev/stdout").wait()
    etcd.must_live(0)
    for node in range(len(aspen)):
        aspen.must_live(node)
    return status


def restore(etcd, aspen):
    """Starts `aspen` from the file that `etcdctl snapshot save` would write."""
    file = os.path.join(aspen.dir, "etcd.db")
    with urllib.request.urlopen(f"http://{etcd.client[0]}/v3/maintenance/snapshot", b"{}",
                                timeout=60) as parts, open(file, "wb") as backup:
        for line in parts:
            backup.write(base64.b64decode(json.loads(line)["result"]["blob"]))
    done = aspen.aspenctl("snapshot", "restore", file, *aspen.restore_flags(0),
                          "--bump-revision", "0", limit_s=120)
    if done.returncode != 0:
        print(f"etcd's backup is refused: {done.stderr}")
        return False
    aspen.start_all()
    aspen.wait_ready()
    return True


def compare(seed, arguments):
    words = ["--seed", str(seed), "--requests", str(arguments.requests), *arguments.rest]
    with tempfile.TemporaryDirectory(prefix="aspen-diff-", dir=folder()) as dir:
        # The data of this etcd does not outlive the test, so it need not wait for a disk.
        with EtcdCluster(1, os.path.join(dir, "etcd"), flags=["--unsafe-no-fsync"]) as etcd:
            with Cluster(arguments.nodes, os.path.join(dir, "aspen")) as aspen:
                etcd.bootstrap()
                aspen.bootstrap()
                status = run_diff(etcd, aspen, *words)
            if status != 0:
                return status
            with Cluster(1, os.path.join(dir, "restored")) as aspen:
                return run_diff(etcd, aspen, *words, "--restored") if restore(etcd, aspen) else 1


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0],
                                     epilog="Other arguments go to etcd-diff.")
    parser.add_argument("--seed", type=int, default=1, help="the first one")
    parser.add_argument("--seeds", type=int, default=4)
    parser.add_argument("--at-once", type=int, default=4, help="so many seeds side by side")
    parser.add_argument("--requests", type=int, default=25_000, help="of each seed")
    parser.add_argument("--nodes", type=int, default=1, help="of Aspen")
    arguments, arguments.rest = parser.parse_known_args()
    etcdctl.need_etcd("3.7")
    seeds = range(arguments.seed, arguments.seed + arguments.seeds)
    with concurrent.futures.ThreadPoolExecutor(arguments.at_once) as threads:
        statuses = threads.map(lambda seed: compare(seed, arguments), seeds)
        failed = [seed for seed, status in zip(seeds, statuses) if status != 0]
    if failed:
        print(f"differences with the seeds {failed}; again: {sys.argv[0]} --seed {failed[0]}")
    return 1 if failed else 0


if __name__ == "__main__":
    run_main(main)
