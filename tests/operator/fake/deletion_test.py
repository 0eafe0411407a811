#!/usr/bin/env python3
"""A cluster is deleted and applied again: at once, with other numbers of members, and while no
operator runs. It keeps its ID, its keys and its CA until storage.whenDeleted says otherwise.
A manifest that differs in storage.log is refused."""
import os
import subprocess

import sandbox
from verdict import check, run_main
from workloads import BINARIES
from world import SPACE, World, wait

NAME = "c"


def aspenctl(flags, *arguments):
    endpoint = f"https://{NAME}-0.{NAME}-peer.{SPACE}.svc:2379"
    return subprocess.run([os.path.join(BINARIES, "aspenctl"), "--endpoints", endpoint, *flags,
                           *arguments], capture_output=True, text=True, check=False)


def delete(world):
    world.objects.delete("aspenclusters", SPACE, NAME)


def live(world):
    world.operator.start()
    world.make(NAME, 3)
    world.wait_ready(NAME, 3)
    identity = world.cluster(NAME)["status"]["clusterId"]
    loaded = world.credentials(NAME, "loaded")
    wait("a put", lambda: aspenctl(loaded, "put", "greeting", "hello").returncode == 0)

    def apply_again(replicas):
        world.make(NAME, replicas)
        world.wait_ready(NAME, replicas)
        check(world.cluster(NAME)["status"]["clusterId"] == identity, "another cluster came back")
        wait("the key is read with the first certificate",
             lambda: "hello" in aspenctl(loaded, "get", "greeting").stdout)

    delete(world)
    wait("the pods are gone", lambda: not world.uids())
    world.make(NAME, 3, storage={"size": "1Gi", "log": {"size": "1Gi"}, "whenDeleted": "Delete"})
    wait("another layout is refused",
         lambda: world.condition(NAME, "Degraded")["reason"] == "VolumesExist")
    check(not world.uids("statefulsets"), "volumes of another layout are mounted")
    delete(world)
    apply_again(1)
    wait("the claims of the removed members are deleted",
         lambda: list(world.uids("persistentvolumeclaims")) == [f"data-{NAME}-0"])
    world.operator.kill()
    delete(world)
    wait("only the CA and its revocation list are left",
         lambda: not world.uids() and set(world.uids("secrets")) == {f"{NAME}-ca", f"{NAME}-crl"})
    world.operator.start()
    apply_again(3)
    warned = {"NoLeader", "MemberNotReady"} & set(world.events())
    check(not warned, f"a cluster that starts on its volumes warns: {warned}")
    world.patch(NAME, storage={"whenDeleted": "Delete"})
    world.wait_ready(NAME, 3)
    delete(world)
    wait("claims and CA are deleted",
         lambda: not world.uids("persistentvolumeclaims") and not world.uids("secrets"))


def main():
    with World(sandbox.enter()) as world:
        live(world)


if __name__ == "__main__":
    run_main(main)
