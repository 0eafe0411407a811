#!/usr/bin/env python3
"""spec.storage.className changes under writers: halfway and back for three members, and all the way
for a single one that began with a misspelt class."""
import kube
from verdict import check, run_main, say
from volumes_test import FIXED, Writing, at_once, make_fixed_class

NAMESPACE = "aspen-classes"
OTHER = "aspen-other"


def classes(cluster, members):
    return [cluster.claim(ordinal)["spec"]["storageClassName"] for ordinal in range(members)]


def move(cluster, members, name, enough=None):
    degraded = set()

    def done():
        condition = cluster.condition("Degraded")
        if condition["status"] == "True":
            degraded.add((condition["reason"], condition["message"]))
        if enough:
            return classes(cluster, members).count(name) >= enough
        applied = cluster.resource()["status"]["appliedStorageClass"]
        return applied == name and cluster.ready(members)

    cluster.patch({"storage": {"className": name}})
    _, took = kube.wait(f"{cluster.name} moves to {name}", done, 400)
    say(f"{cluster.name}: {classes(cluster, members)} after {took:.1f} s")
    check(enough or classes(cluster, members) == [name] * members, "a volume has the old class")
    check(not degraded, f"{cluster.name}: planned work was Degraded: {degraded}")


def halfway_and_back(cluster):
    cluster.apply({"storage": {"size": "1Gi", "className": FIXED}})
    cluster.wait_ready(3, 240)
    with Writing(cluster):
        move(cluster, 3, OTHER, enough=2)
        move(cluster, 3, FIXED)


def single_member(cluster):
    cluster.apply({"replicas": 1, "storage": {"size": "1Gi", "className": "misspelt"}})
    kube.wait("the class is named",
              lambda: "misspelt" in cluster.condition("Degraded")["message"], 120)
    cluster.patch({"storage": {"className": FIXED}})
    cluster.wait_ready(1, 240)
    with Writing(cluster):
        move(cluster, 1, OTHER)


def main():
    kube.need()
    with kube.workspace(NAMESPACE), kube.reporting():
        kube.load_images()
        for name in (FIXED, OTHER):
            make_fixed_class(name)
        kube.install(NAMESPACE)
        at_once((halfway_and_back, kube.Cluster(NAMESPACE, "three")),
                (single_member, kube.Cluster(NAMESPACE, "one")))
    kube.kubectl("delete", "storageclass", FIXED, OTHER, check=False)


if __name__ == "__main__":
    run_main(main)
