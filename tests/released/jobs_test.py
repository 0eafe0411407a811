#!/usr/bin/env python3
"""The operator's Jobs run today's aspenctl, also for a cluster of released nodes: it backs them up,
and they open the data directories that it restores and recovers.
Exit status 77: etcdctl or the released programs are missing."""
import json
import os
import sys

sys.dont_write_bytecode = True
from released_test import content, etcdctl, previous_cluster  # noqa: E402
from verdict import check, must, run_main  # noqa: E402


def aspenctl(cluster, *arguments):
    return must(cluster.aspenctl(*arguments))


def check_first_node(binary, cluster, what):
    cluster.start_ready(0)
    check(content(binary, cluster.client[0]) == cluster.written("content.json"),
          f"the released node has the {what} data")
    cluster.terminate(0)


def check_jobs(binary, cluster):
    location = os.path.join(cluster.dir, "location")
    cluster.start_all()
    cluster.wait_ready()
    report = aspenctl(cluster, "-o", "json", "backup", "create", location, "--keep", "1")
    for i in range(len(cluster)):
        cluster.terminate(i)
    aspenctl(cluster, "recover", "--data-dir", cluster.data_dir(0),
             "--give-up", json.loads(report)["cluster_id"], "--cluster-id", "00000000000000aa")
    check_first_node(binary, cluster, "recovered")
    cluster.wipe(0)
    aspenctl(cluster, "backup", "restore", location, *cluster.restore_flags(0))
    check_first_node(binary, cluster, "restored")


def main():
    binary = etcdctl.newest()
    with previous_cluster() as cluster:
        check_jobs(binary, cluster)


if __name__ == "__main__":
    run_main(main)
