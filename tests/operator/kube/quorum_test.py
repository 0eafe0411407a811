#!/usr/bin/env python3
"""More than half of the Nodes are gone for ever while clients write: the condition says so within a
minute, a recovery is refused while they may come back, and then goes on from the newest data that
is left. Needs ASPEN_KUBE_NODE (outages.py), and three Nodes at least."""
import contextlib
import re
import time

import kube
import life_test
from kube import kubectl, wait
from outages import control_node, reboot
from verdict import check, run_main, say

NAMESPACE = "aspen-quorum"
WRITERS = 16


def message(cluster):
    return cluster.condition("Degraded")["message"]


def ask(cluster, survivor, cluster_id):
    cluster.patch({"recovery": {"survivor": survivor, "clusterId": cluster_id}})


def lose(cluster, cleanup):
    """More than half of the members, the leader among them, with their Nodes; and who is left."""
    leader = cluster.leader()
    # It would be made anew elsewhere, but only after five minutes.
    operator = kube.get("pods", space=NAMESPACE, labels=kube.OPERATORS)["items"][0]

    def last(pod):
        return (pod["spec"]["nodeName"] == operator["spec"]["nodeName"],
                pod["metadata"]["name"] != leader)
    pods = sorted(cluster.pods(), key=last)
    lost, left = pods[:len(pods) // 2 + 1], pods[len(pods) // 2 + 1:]
    for pod in lost:
        control_node(pod["spec"]["nodeName"], "kill")
        cleanup.callback(reboot, pod["spec"]["nodeName"])
    return lost, left


def recover(cluster, lost, left):
    began = time.monotonic()
    wait("the lost majority is told", lambda: (
        cluster.condition("Degraded")["reason"] == "QuorumLost"), 120)
    took = time.monotonic() - began
    say(f"QuorumLost after {took:.0f} s: {message(cluster)}")
    former = cluster.resource()["status"]["clusterId"]
    survivor = left[0]["metadata"]["name"]
    ask(cluster, survivor, former)
    wait("the recovery is refused", lambda: "may come back" in message(cluster), 60)
    for pod in lost:
        kubectl("delete", "node", pod["spec"]["nodeName"], "--wait=false")

    def followed():
        newer = re.search(r"(\S+) has a newer log", message(cluster))
        if newer:
            ask(cluster, newer.group(1), former)
        return cluster.resource()["status"]["clusterId"] != former
    wait("a new cluster", followed, 300)
    cluster.leader()
    say(f"a leader {time.monotonic() - began:.0f} s after the Nodes were lost")
    return cluster.resource()["spec"]["recovery"]["survivor"]


def live(cluster, folder, cleanup):
    kube.install(NAMESPACE)
    nodes = [each["metadata"]["name"] for each in kube.get("nodes")["items"]]
    replicas = len(nodes) if len(nodes) % 2 else len(nodes) - 1
    cluster.apply({"replicas": replicas, "storage": {"size": "1Gi"}})
    cluster.wait_ready(replicas, 300)
    files = cluster.credentials(folder)
    cluster.wait_serving(files, "put", "hello", "world")
    writers = life_test.Writers(cluster, files)
    time.sleep(5)  # for so long clients write
    lost, left = lose(cluster, cleanup)
    survivor = recover(cluster, lost, left)
    cluster.wait_serving(files, "put", "hello", "again")
    result = writers.end()
    say(f"{result['acknowledged']} writes were acknowledged, {result['lost']} are lost, which only "
        f"lost members had; {survivor} had the newest data")
    check(result["lost"] <= WRITERS, f"{result['lost']} acknowledged writes are lost")
    cluster.scale(1)
    say(f"alone, and ready after {cluster.wait_ready(1, 300):.0f} s")
    cluster.scale(3)
    say(f"three members after {cluster.wait_ready(3, 300):.0f} s")


def main():
    kube.need(["ASPEN_KUBE_NODE"])
    cluster = kube.Cluster(NAMESPACE, "shop")
    with kube.workspace(NAMESPACE) as folder, contextlib.ExitStack() as cleanup:
        with kube.reporting(lambda: cluster.describe("jobs,pvc")):
            kube.load_images()
            live(cluster, folder, cleanup)


if __name__ == "__main__":
    run_main(main)
