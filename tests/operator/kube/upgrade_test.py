#!/usr/bin/env python3
"""A cluster and an operator of an earlier release become those of this build while clients write,
and go back. ASPEN_RELEASED has its programs and its chart."""
import os
import shutil

import kube
import life_test
import releases
from kube import run, wait
from verdict import check, run_main, say, skip_without

NAMESPACE = "aspen-upgrade"
TAG = "released"
RELEASE = "edc860c"
PROGRAMS = ("aspen-node", "aspenctl", "aspen-operator")


def load_released(folder):
    """Its images, and the folder of its chart."""
    releases.unpack(RELEASE, folder, PROGRAMS)
    run([os.path.join(kube.SOURCE, "docker/build"), "--binaries", folder, "--out", folder,
         "--only", "node,operator", "--tag", TAG], timeout=900)
    run(os.environ["ASPEN_IMAGE_LOAD"].split() +
        [os.path.join(folder, f"aspen-{name}.tar") for name in ("node", "operator")], timeout=600)
    shutil.unpack_archive(releases.FOLDER / RELEASE / "examples-and-charts.tar.xz",
                          os.path.join(folder, "released"))
    return os.path.join(folder, "released", "charts", "aspen")


def uids(cluster):
    return {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in cluster.pods()}


def roll(cluster, writers, image):
    before = uids(cluster)
    cluster.patch({"image": image})
    _, took = wait(f"all run {image}", lambda: not set(before.values()) & set(
        uids(cluster).values()) and cluster.ready(3), 300)
    writers.mark(f"all members run {image} after {took:.1f} s")


def delete_a_client(cluster):
    """Its certificate works until the pods have restarted, and so long the client stays."""
    def status():
        return (cluster.get("aspenclients", "app") or {}).get("status", {})
    before = uids(cluster)
    kube.apply([kube.aspen_resource("AspenClient", NAMESPACE, "app",
                                    {"cluster": cluster.name, "fullAccess": True})])
    wait("the client is held", lambda: status().get("ready") and "finalizers" in cluster.get(
        "aspenclients", "app")["metadata"], 60)
    cluster.patch({"paused": True})
    kube.kubectl("-n", NAMESPACE, "delete", "aspenclient", "app", "--wait=false")
    wait("the deletion waits", lambda: "the deletion waits" in status().get("message", ""), 60)
    check(uids(cluster) == before, "a paused cluster restarts nothing")
    cluster.patch({"paused": False})
    wait("the client is gone", lambda: not status(), 300)
    check(not set(before.values()) & set(uids(cluster).values()), "a pod still admits the client")
    cluster.wait_ready(3, 300)


def live(cluster, folder):
    chart = load_released(folder)
    kube.install(NAMESPACE, "--set", f"image.tag={TAG}", chart=chart)
    released, new = f"aspen/node:{TAG}", f"aspen/node:{kube.VERSION}"
    cluster.apply({"image": released, "storage": {"size": "1Gi"}})
    pinned = kube.Cluster(NAMESPACE, "pinned")
    pinned.apply({"replicas": 1, "version": kube.VERSION, "storage": {"size": "1Gi"}, "auth": {}})
    cluster.wait_ready(3, 300)
    pinned.wait_ready(1, 300)
    pinned_before = uids(pinned)
    files = cluster.credentials(folder)
    cluster.wait_serving(files, "put", "hello", "world")
    writers = life_test.Writers(cluster, files)
    before = uids(cluster)
    kube.helm_upgrade(NAMESPACE, "--reset-values")  # or the tag stays
    cluster.wait_ready(3, 120)
    wait("the claims and the CA are retained", lambda: not any(
        each["metadata"].get("ownerReferences")
        for each in (*map(cluster.claim, range(3)), cluster.get("secrets", "shop-ca"))), 120)
    cluster.scale(4)
    writers.mark(f"the new operator scaled to 4 in {cluster.wait_ready(4, 300):.1f} s")
    cluster.scale(3)
    cluster.wait_ready(3, 300)
    check(uids(cluster) == before, "a newer operator restarts nothing")
    check(pinned.ready(1) and uids(pinned) == pinned_before, "nor with the same spec.version")
    delete_a_client(cluster)
    roll(cluster, writers, new)
    roll(cluster, writers, released)
    roll(cluster, writers, new)
    before = uids(cluster)
    kube.helm_upgrade(NAMESPACE, "--set", f"image.tag={TAG}", chart=chart)
    cluster.scale(5)
    writers.mark(f"the released operator scaled to 5 in {cluster.wait_ready(5, 300):.1f} s")
    stayed = {name: uid for name, uid in uids(cluster).items() if name in before}
    say("members restarted by the released operator: " +
        (", ".join(name for name in before if stayed.get(name) != before[name]) or "none"))
    writers.end_without_loss(cluster.name)


def main():
    kube.need()
    skip_without(releases.missing(RELEASE, PROGRAMS))
    cluster = kube.Cluster(NAMESPACE, "shop")
    with kube.workspace(NAMESPACE) as folder, kube.reporting(cluster.describe):
        kube.load_images()
        live(cluster, folder)


if __name__ == "__main__":
    run_main(main)
