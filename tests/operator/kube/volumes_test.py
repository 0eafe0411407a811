#!/usr/bin/env python3
"""Volumes that are too small, on a real Kubernetes and under writers. Where their class cannot
enlarge them, one member after the other gets a larger one; where it can, a full one grows by itself
before writes are refused."""
import json
import os
import shutil
import threading
import time

import kube
from kube import kubectl, run, wait
from verdict import check, run_main, say
from writers import WriterProcess

NAMESPACE = "aspen-volumes"
FIXED = "aspen-fixed"  # a class whose volumes keep their size
FILLING = 600          # MB at most, which are in the log and in the state
EXACT = "memory"       # one whose volumes are file systems of their own, if there is such a class


def make_fixed_class(name=FIXED):
    """As the default class, whatever provisions its volumes."""
    classes = kube.get("storageclasses")["items"]
    mark = "storageclass.kubernetes.io/is-default-class"
    default = next(each for each in classes
                   if each["metadata"].get("annotations", {}).get(mark) == "true")
    kube.apply([{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
                 "metadata": {"name": name}, "allowVolumeExpansion": False,
                 **{key: default[key] for key in ("provisioner", "parameters", "volumeBindingMode")
                    if key in default}}])
    return {each["metadata"]["name"] for each in classes}


def form(cluster, storage):
    cluster.apply({"storage": storage})
    cluster.wait_ready(3, 240)


def sizes(cluster):
    """That were asked for, and the claims that ask."""
    claims = [cluster.claim(ordinal) for ordinal in range(3)]
    return [(claim and claim["spec"]["resources"]["requests"]["storage"],
             claim and claim["metadata"]["uid"]) for claim in claims]


class Writing:
    """By clients, until it ends; nothing that was acknowledged may be lost."""

    def __init__(self, cluster):
        self.folder = kube.temporary()
        files = cluster.credentials(self.folder)
        self.flags = ["--endpoints", cluster.endpoint(), *kube.tls_flags(files)]
        self.process = WriterProcess(kube.BINARIES, "--clients", "4", *self.flags)
        self.name = cluster.name

    def put(self, key, value):
        run(["etcdctl", *self.flags, "put", key], stdin=value)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.end_without_loss(self.name)
        shutil.rmtree(self.folder, ignore_errors=True)


def part_exchanged(cluster):
    form(cluster, {"size": "1Gi", "className": FIXED})
    before = sizes(cluster)
    leader = int(cluster.leader().rsplit("-", 1)[1])
    order = []

    def exchanged():
        for ordinal, (size, uid) in enumerate(sizes(cluster)):
            if size == "2Gi" and uid != before[ordinal][1] and ordinal not in order:
                order.append(ordinal)
        return len(order) == 3 and cluster.ready(3)

    with Writing(cluster):
        cluster.patch({"storage": {"size": "2Gi"}})
        _, took = wait("all volumes are exchanged", exchanged, 400)
        say(f"{cluster.name}: volumes exchanged in the order {order} in {took:.1f} s")
    check(order[-1] == leader, f"the volume of the leader {leader} was not the last: {order}")
    part_taken_back(cluster)


def part_taken_back(cluster):
    """A quota refuses 100Ti: no claim is deleted for it, and the size can be lowered again. Claims
    gain and lose labels on the way."""
    def labels():
        return cluster.claim(0)["metadata"]["labels"]

    kube.apply([{"apiVersion": "v1", "kind": "ResourceQuota",
                 "metadata": {"name": "storage", "namespace": NAMESPACE},
                 "spec": {"hard": {"requests.storage": "1Ti"}}}])
    before = sizes(cluster)
    cluster.patch({"storage": {"size": "100Ti", "labels": {"team": "kv"}}})
    wait("the quota is named", lambda: "quota" in cluster.condition("Degraded")["message"], 120)
    wait("the claims have the label", lambda: "team" in labels(), 30)
    cluster.patch({"storage": {"size": before[0][0], "labels": None}})
    wait("the size is taken back", lambda: (
        cluster.ready(3) and cluster.condition("Degraded")["status"] == "False"
        and "100Ti" not in json.dumps(cluster.get("statefulsets")["spec"])), 120)
    wait("the claims lose the label", lambda: "team" not in labels(), 30)
    check(sizes(cluster) == before, f"claims changed: {sizes(cluster)}")
    check(cluster.get("persistentvolumeclaims", f"probe-{cluster.name}") is None, "a probe is left")


def used(cluster):
    """The part of the fullest volume."""
    parts = []
    for ordinal in range(3):
        volume = kube.get("persistentvolumes", cluster.claim(ordinal)["spec"]["volumeName"])
        disk = shutil.disk_usage(volume["spec"]["local"]["path"])
        parts.append(disk.used / disk.total)
    return max(parts)


def part_grown(cluster):
    form(cluster, {"size": "600Mi", "className": EXACT, "autoGrow": {"limit": "1Gi"}})
    with Writing(cluster) as writing:
        number = 0
        while any(size == "600Mi" for size, _ in sizes(cluster)):
            if number == FILLING:
                check(False, f"volumes do not grow that are used to {used(cluster):.0%}")
                break
            writing.put(f"filling/{number}", os.urandom(500_000).hex())
            number += 1
            # From there on as a disk fills that somebody has time to look at.
            if used(cluster) > 0.6:
                time.sleep(1)
        say(f"{cluster.name}: {[size for size, _ in sizes(cluster)]} after {number} MB")
        check(all(size == "900Mi" for size, _ in sizes(cluster)), "volumes do not grow by half")


def at_once(*parts):
    def attempt(part, cluster):
        with kube.reporting(cluster.describe):
            part(cluster)

    threads = [threading.Thread(target=attempt, args=each) for each in parts]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def main():
    kube.need()
    try:
        with kube.reporting():
            kube.load_images()
            classes = make_fixed_class()
            kube.install(NAMESPACE)
            parts = [(part_exchanged, kube.Cluster(NAMESPACE, "fixed"))]
            if EXACT in classes:
                parts.append((part_grown, kube.Cluster(NAMESPACE, "growing")))
            else:
                print(f"skipped: growing a volume needs the storage class {EXACT}")
            at_once(*parts)
    finally:
        kube.uninstall(NAMESPACE)
        kubectl("delete", "storageclass", FIXED, check=False)


if __name__ == "__main__":
    run_main(main)
