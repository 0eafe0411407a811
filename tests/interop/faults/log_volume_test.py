#!/usr/bin/env python3
"""A log on a volume of its own: it is recovered with the data; where the data is lost, its member
begins anew. Exit 77: nothing can be mounted here."""
import json
import os
import shutil
import subprocess

import search_path  # noqa: F401
from cluster import Cluster, wait_until
from verdict import must, run_main, skip_without


def mounted(cluster):
    """Whether the first member's log is a volume from here on."""
    log = os.path.join(cluster.data_dir(0), "log")
    os.makedirs(log)
    volume = os.path.join(cluster.dir, "volume")  # of the same file system, as on many a Node
    os.makedirs(volume)
    return subprocess.run(["mount", "--bind", volume, log], capture_output=True).returncode == 0


def ask(cluster, *command):
    return must(cluster.aspenctl(*command))


def is_recovered(cluster):
    cluster.kill(0)
    data = cluster.data_dir(0)
    lost = json.loads(ask(cluster, "-o", "json", "recover", "--data-dir", data))["cluster_id"]
    ask(cluster, "recover", "--data-dir", data, "--give-up", lost)
    assert not os.listdir(os.path.join(data, "log")), "nothing is left of the old log"
    cluster.start_ready(0)
    assert "world" in ask(cluster, "get", "hello")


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
    assert "hello" not in ask(cluster, "get", "hello")


def main():
    with Cluster(1) as cluster:
        skip_without(not mounted(cluster) and "the right to mount: run it as root")
        try:
            cluster.bootstrap()
            ask(cluster, "put", "hello", "world")
            is_recovered(cluster)
            is_worth_nothing_alone(cluster)
            cluster.kill(0)
        finally:
            subprocess.run(["umount", "-l", os.path.join(cluster.data_dir(0), "log")], check=True)


if __name__ == "__main__":
    run_main(main)
