#!/usr/bin/env python3
"""A log on a volume of its own: it is recovered with the data; where the data is lost, its member
begins anew. Exit 77: nothing can be mounted here."""
import json
import os
import shutil
import subprocess
import sys

from cluster import Cluster, wait_until

EXIT_SKIPPED = 77


def mounted(cluster):
    """Whether the first member's log is a volume from here on."""
    log = os.path.join(cluster.data_dir(0), "log")
    os.makedirs(log)
    volume = os.path.join(cluster.dir, "volume")  # of the same file system, as on many a Node
    os.makedirs(volume)
    return subprocess.run(["mount", "--bind", volume, log], capture_output=True).returncode == 0


def told(cluster, *command):
    done = cluster.aspenctl(*command)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def is_recovered(cluster):
    cluster.kill(0)
    data = cluster.data_dir(0)
    lost = json.loads(told(cluster, "-o", "json", "recover", "--data-dir", data))["cluster_id"]
    told(cluster, "recover", "--data-dir", data, "--give-up", lost)
    assert not os.listdir(os.path.join(data, "log")), "nothing is left of the old log"
    cluster.start(0)
    cluster.wait_ready()
    assert "world" in told(cluster, "get", "hello")


def is_worth_nothing_alone(cluster):
    cluster.kill(0)
    data = cluster.data_dir(0)
    for name in os.listdir(data):
        path = os.path.join(data, name)
        if os.path.isdir(path) and name != "log":
            shutil.rmtree(path)
        elif name != "log":
            os.remove(path)
    cluster.start(0)
    wait_until(lambda: "gone except for its log" in cluster.log(0), "the node begins anew")
    cluster.init()
    cluster.wait_ready()
    assert "hello" not in told(cluster, "get", "hello")


def main():
    with Cluster(1) as cluster:
        if not mounted(cluster):
            print("nothing can be mounted: run it as root")
            return EXIT_SKIPPED
        try:
            cluster.bootstrap()
            told(cluster, "put", "hello", "world")
            is_recovered(cluster)
            is_worth_nothing_alone(cluster)
            cluster.kill(0)
        finally:
            subprocess.run(["umount", "-l", os.path.join(cluster.data_dir(0), "log")], check=True)
    print("ok")
    return 0


if __name__ == "__main__":
    sys.exit(main())
