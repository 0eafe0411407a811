#!/usr/bin/env python3
"""The operator's Jobs run today's aspenctl, also for a cluster of released nodes: it backs them up,
and they open the data directories that it restores and recovers.
Exit status 77: etcdctl or the released programs are missing."""
import json
import os
import sys

sys.dont_write_bytecode = True
from released_test import HERE, ReleasedCluster, content, etcdctl, programs_of  # noqa: E402
from verdict import check, must, run_main, say  # noqa: E402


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
    for archive in sorted(HERE.glob("[0-9a-f]*.tar.xz")):
        release = archive.name.split(".")[0]
        with programs_of(release) as folder:
            with ReleasedCluster(archive, folder) as cluster:
                cluster.programs = [folder] * len(cluster)
                check_jobs(binary, cluster)
        say(f"{release}: backed up, recovered and restored")


if __name__ == "__main__":
    run_main(main)
