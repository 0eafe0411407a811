#!/usr/bin/env python3
"""A cluster starts on restored data with authentication, and has no spec.auth. The status names the
field, adding it repairs the cluster, and condition, metric and Events follow the members."""
import os
import pathlib
import subprocess
import sys

import sandbox
from cluster import Cluster
from objects import KINDS, Kind
from verdict import must, run_main
from workloads import BINARIES
from world import SPACE, World, wait

NAME = "copy"
AUTH = {"serviceAccounts": False}


def restore_with_auth(world):
    """Fills the first volume, as the restore Job does."""
    file = os.path.join(world.folder, "backup.db")
    password = pathlib.Path(world.folder, "password")
    password.write_text("secret")
    with Cluster.formed(1, flags=["--election-timeout", "200ms", "--bcrypt-cost", "4"]) as source:
        for command in (f"user add root --new-password-file {password}", "role add root",
                        "user grant-role root root", "auth enable",
                        f"--user root --password-file {password} snapshot save {file}"):
            must(source.aspenctl(*command.split(), limit_s=60))
    claim, host = f"data-{NAME}-0", f"{NAME}-0.{NAME}-peer.{SPACE}.svc"
    world.objects.create("persistentvolumeclaims", SPACE, {
        "metadata": {"name": claim, "labels": {"aspen.io/cluster": NAME}},
        "spec": {"resources": {"requests": {"storage": "1Gi"}}}})
    volume = wait("the volume", lambda: world.workloads.path_of_claim(SPACE, claim))
    subprocess.run([os.path.join(BINARIES, "aspenctl"), "snapshot", "restore", file, "--data-dir",
                    f"{volume}/data", "--member",
                    f"name={NAME}-0,peer={host}:2380,client={host}:2379"], check=True)


def live(world, replicas):
    def shows(enforced, event):
        return (world.condition(NAME, "AuthEnforced")["status"] == str(enforced) and
                world.operator.metric("aspen_operator_cluster_auth_enforced") == enforced and
                event in world.events())

    restore_with_auth(world)
    world.operator.start()
    world.make(NAME, replicas, tls={"mode": "Disabled"})
    wait("tls.mode is named", lambda: "tls.mode" in world.condition(NAME, "Degraded")["message"])
    world.objects.delete("aspenclusters", SPACE, NAME)
    wait("the pods are gone", lambda: not world.uids())
    world.make(NAME, replicas)
    wait("spec.auth is named", lambda: "spec.auth" in world.condition(NAME, "Degraded")["message"])
    world.patch(NAME, auth=AUTH)
    world.wait_ready(NAME, replicas)
    wait("authentication is shown as enforced", lambda: shows(True, "AuthEnabled"))
    world.patch(NAME, auth={"enabled": False})
    wait("authentication is shown as off", lambda: shows(False, "AuthDisabled"))
    world.wait_ready(NAME, replicas)


def main():
    hosts = sandbox.enter()
    KINDS["aspenclients"] = Kind("aspen.io", "v1beta1", "aspenclients", "AspenClient")
    with World(hosts) as world:
        live(world, int(sys.argv[1]) if len(sys.argv) > 1 else 1)


if __name__ == "__main__":
    run_main(main)
