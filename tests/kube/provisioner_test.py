#!/usr/bin/env python3
"""A volume of the class `memory` has exactly its claim's size, grows, and goes with the claim."""
import os
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "operator" / "kube"))
import kube  # noqa: E402
from verdict import check, run_main, skip_without  # noqa: E402

NAME = "provisioner-test"


def request(size):
    """Returns the volume once the claim has that capacity."""
    def claim():
        return kube.get("persistentvolumeclaims", NAME, "default")

    kube.apply([{"apiVersion": "v1", "kind": "PersistentVolumeClaim",
                 "metadata": {"name": NAME, "namespace": "default",
                              "annotations": {"volume.kubernetes.io/selected-node": "node-2"}},
                 "spec": {"storageClassName": "memory", "accessModes": ["ReadWriteOnce"],
                          "resources": {"requests": {"storage": size}}}}])
    kube.wait(f"the claim has {size}", lambda: claim()["status"]["capacity"]["storage"] == size, 90)
    return kube.get("persistentvolumes", claim()["spec"]["volumeName"])


def main():
    skip_without("ASPEN_KUBE_NAME" not in os.environ and "the local Kubernetes of tests/kube")
    volume = request("8Mi")
    path = pathlib.Path(volume["spec"]["local"]["path"])
    check(shutil.disk_usage(path).total == 8 * 2**20, "the file system has the claim's size")
    (path / "file").write_text("kept")
    request("512M")
    check(shutil.disk_usage(path).total >= 512 * 10**6, "the file system grows")
    check((path / "file").read_text() == "kept", "it keeps its files")
    kube.kubectl("delete", "pvc", NAME, "-n", "default")
    kube.wait("the volume is deleted", lambda: not kube.get("persistentvolumes", path.name), 90)
    check(not path.exists(), "its directory is deleted")


if __name__ == "__main__":
    run_main(main)
