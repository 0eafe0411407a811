#!/usr/bin/env python3
"""A released operator creates a cluster of released nodes. While clients write, today's operator
takes over, restarts nothing and retains the claims and the CA. It refuses to skip a version,
upgrades the nodes and rolls them back.
With the argument `pods`, the released operator runs today's nodes instead.
Exit status 77: ASPEN_RELEASED has no COMMIT/{aspen-node,aspenctl,aspen-operator}.xz."""
import pathlib
import socket
import sys

import sandbox
import releases
from verdict import check, run_main, skip_without
from workloads import IMAGES
from world import SPACE, World, Writers, wait

NAME = "c"
RELEASE = "edc860c"
RELEASED, FOLLOWING, TOO_NEW, TOO_OLD = "0.5.0", "0.6.0", "0.7.0", "0.4.0"
PROGRAMS = ("aspen-node", "aspenctl", "aspen-operator")


def roll(world, version):
    before = set(world.uids().values())
    world.patch(NAME, version=version)
    wait(f"all pods restart with {version}", lambda: not before & set(world.uids().values()))
    wait(f"the members report {version}", lambda: world.ready(NAME, 3) and
         world.cluster(NAME)["status"].get("version") == version)


def install(world):
    """Makes the release the image of its version. Returns the folder of its programs."""
    folder = pathlib.Path(world.folder, RELEASE)
    folder.mkdir()
    releases.unpack(RELEASE, folder, PROGRAMS)
    IMAGES[f"aspen/node:{RELEASED}"] = folder
    return folder


def owned(world):
    """The claims and the CA that would be deleted with the cluster."""
    data = world.objects.list("persistentvolumeclaims")[0]
    data.append(world.objects.get("secrets", SPACE, f"{NAME}-ca"))
    return [item["metadata"]["name"] for item in data if item["metadata"].get("ownerReferences")]


def start_in_released_pods(world, mode):
    """The node listens where the pod and the image say, so there can be only one."""
    world.workloads.listen_flags = False
    world.operator.start(install(world))
    version = FOLLOWING
    world.make(NAME, 1, version=version, tls={"mode": mode})
    world.wait_ready(NAME, 1)
    check(world.cluster(NAME)["status"]["version"] == version, "the node is of this build")
    pod, = world.workloads.pods.values()
    socket.create_connection((pod.address, 2380), timeout=30).close()


def upgrade(world):
    world.operator.start(install(world))
    world.make(NAME, 3, version=RELEASED)
    world.wait_ready(NAME, 3)
    wait("the cluster owns its claims and its CA", lambda: len(owned(world)) == 4)
    before = world.uids()
    writers = Writers(world, NAME, 3, clients=1)
    world.operator.kill()
    world.operator.start()
    wait("the operator serves", world.operator.serves)
    wait("it has reconciled", lambda: world.operator.metric("aspen_operator_reconcile_total") >= 2)
    wait("the claims and the CA are retained", lambda: not owned(world))
    world.patch(NAME, version=TOO_NEW)
    wait(f"skipping {FOLLOWING} is refused",
         lambda: f"{FOLLOWING[:-1]}x" in world.condition(NAME, "Degraded")["message"])
    world.patch(NAME, version=TOO_OLD)
    wait(f"{TOO_OLD} is refused",
         lambda: world.condition(NAME, "Degraded")["reason"] == "VersionUnsupported")
    world.patch(NAME, version=RELEASED)
    world.wait_ready(NAME, 3)
    check(world.uids() == before, "today's operator restarted pods")
    roll(world, FOLLOWING)
    roll(world, RELEASED)
    writers.end_without_loss(RELEASE)


def main():
    skip_without(releases.missing(RELEASE, PROGRAMS))
    hosts = sandbox.enter()
    if sys.argv[1:] == ["pods"]:
        for mode in ("Managed", "Disabled"):
            with World(hosts) as world:
                start_in_released_pods(world, mode)
        return
    with World(hosts) as world:
        upgrade(world)


if __name__ == "__main__":
    run_main(main)
