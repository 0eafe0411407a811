#!/usr/bin/env python3
"""A cluster and an operator of an earlier release become those of this build while clients write,
and go back. ASPEN_RELEASED has its programs and its chart."""
import json
import lzma
import os
import pathlib
import shutil
import subprocess
import sys

import kube
import life_test
from backup_test import etcdctl
from kube import kubectl, run, wait
from verdict import check, say, status

NAMESPACE = "aspen-upgrade"
TAG = "released"
RELEASE = pathlib.Path(os.environ.get("ASPEN_RELEASED", "/nonexistent"), "09a013e")


def load_released(folder):
    """Its images, and the folder of its chart."""
    for name in ("aspen-node", "aspenctl", "aspen-operator"):
        program = pathlib.Path(folder, name)
        program.write_bytes(lzma.decompress((RELEASE / f"{name}.xz").read_bytes()))
        program.chmod(0o755)
    run([os.path.join(kube.SOURCE, "docker/build"), "--binaries", folder, "--out", folder,
         "--only", "node,operator", "--tag", TAG], timeout=900)
    run(os.environ["ASPEN_IMAGE_LOAD"].split() +
        [os.path.join(folder, f"aspen-{name}.tar") for name in ("node", "operator")], timeout=600)
    shutil.unpack_archive(RELEASE / "examples-and-charts.tar.xz", os.path.join(folder, "released"))
    return os.path.join(folder, "released", "charts", "aspen")


def install(chart, *flags):
    run(["helm", "upgrade", "--install", "aspen", chart, "-n", NAMESPACE, "--create-namespace",
         "--wait", "--timeout", "120s", *flags], timeout=180)


def uids(cluster):
    return {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in cluster.pods()}


def roll(cluster, writers, image):
    before = uids(cluster)
    kubectl("-n", NAMESPACE, "patch", "aspen", cluster.name, "--type=merge", "-p",
            json.dumps({"spec": {"image": image}}))
    _, took = wait(f"all run {image}", lambda: not set(before.values()) & set(
        uids(cluster).values()) and cluster.ready(3), 300)
    writers.mark(f"all members run {image} after {took:.1f} s")


def live(cluster, folder):
    chart = load_released(folder)
    kube.remove_definitions()
    install(chart, "--set", f"image.tag={TAG}")
    released, new = f"aspen/node:{TAG}", f"aspen/node:{kube.VERSION}"
    kube.apply([{"apiVersion": "aspen.io/v1beta1", "kind": "AspenCluster",
                 "metadata": {"name": cluster.name, "namespace": NAMESPACE},
                 "spec": {"image": released, "storage": {"size": "1Gi"}}}])
    cluster.wait_ready(3, 300)
    files = cluster.credentials(folder)
    wait("the client Service forwards",
         lambda: etcdctl(cluster, files, "put", "hello", "world", check_it=False).returncode == 0,
         60)
    writers = life_test.Writers(cluster, files)
    before = uids(cluster)
    install(kube.CHART, "--reset-values")  # or the tag stays
    cluster.wait_ready(3, 120)
    kubectl("-n", NAMESPACE, "scale", "aspen", cluster.name, "--replicas=4")
    writers.mark(f"the new operator scaled to 4 in {cluster.wait_ready(4, 300):.1f} s")
    kubectl("-n", NAMESPACE, "scale", "aspen", cluster.name, "--replicas=3")
    cluster.wait_ready(3, 300)
    check(uids(cluster) == before, "a newer operator restarts nothing")
    roll(cluster, writers, new)
    roll(cluster, writers, released)
    roll(cluster, writers, new)
    before = uids(cluster)
    install(chart, "--set", f"image.tag={TAG}")
    kubectl("-n", NAMESPACE, "scale", "aspen", cluster.name, "--replicas=5")
    writers.mark(f"the released operator scaled to 5 in {cluster.wait_ready(5, 300):.1f} s")
    stayed = {name: uid for name, uid in uids(cluster).items() if name in before}
    say("members restarted by the released operator: " +
        (", ".join(name for name in before if stayed.get(name) != before[name]) or "none"))
    result = writers.end()
    say(f"{result['acknowledged']} writes were acknowledged, {result['lost']} are lost")
    check(result["lost"] == 0, f"{result['lost']} acknowledged writes are lost")


def main():
    lacks = kube.missing() or ("" if RELEASE.is_dir() else "ASPEN_RELEASED")
    if lacks:
        print(f"skipped: this test needs {lacks}")
        return 77
    folder = kube.temporary()
    cluster = kube.Cluster(NAMESPACE, "shop")
    try:
        kube.load_images()
        live(cluster, folder)
    except (kube.Timeout, RuntimeError, subprocess.SubprocessError) as error:
        check(False, str(error))
        print(cluster.describe(), flush=True)
    finally:
        kubectl("-n", NAMESPACE, "delete", "aspen", "--all", "--wait=true", check=False)
        run(["helm", "uninstall", "aspen", "-n", NAMESPACE, "--wait"], check=False, timeout=180)
        kube.delete_namespaces(NAMESPACE)
        shutil.rmtree(folder, ignore_errors=True)
    return status()


if __name__ == "__main__":
    sys.exit(main())
