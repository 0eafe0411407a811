#!/usr/bin/env python3
"""The operator's Jobs run today's aspenctl, also for a cluster of released nodes: it backs them up,
and they open the data directories that it restores and recovers.
Exit status 77: etcdctl or the released programs are missing."""
import json
import os
import sys
import tempfile

sys.dont_write_bytecode = True
from released_test import HERE, ReleasedCluster, check, clusters, content  # noqa: E402
from released_test import etcdctl, say, status, unpack  # noqa: E402


def aspenctl(cluster, *arguments):
    done = cluster.aspenctl(*arguments)
    if done.returncode != 0:
        raise clusters.ClusterError(f"aspenctl {' '.join(arguments)}: {done.stderr}")
    return done.stdout


def check_first_node(binary, cluster, what):
    cluster.start(0)
    cluster.wait_ready([0])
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
    aspenctl(cluster, "backup", "restore", location, "--data-dir", cluster.data_dir(0),
             "--member", cluster.member_argument(0))
    check_first_node(binary, cluster, "restored")


def main():
    found = etcdctl.find()
    for archive in sorted(HERE.glob("[0-9a-f]*.tar.xz")):
        release = archive.name.split(".")[0]
        with tempfile.TemporaryDirectory(prefix="aspen-released-") as folder:
            if not found or unpack(release, folder) is None:
                print(__doc__)
                return etcdctl.EXIT_SKIPPED
            with ReleasedCluster(archive, folder) as cluster:
                cluster.programs = [folder] * len(cluster)
                check_jobs(found[-1][1], cluster)
        say(f"{release}: backed up, recovered and restored")
    return status()


if __name__ == "__main__":
    sys.exit(main())
