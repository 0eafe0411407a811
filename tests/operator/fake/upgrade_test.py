#!/usr/bin/env python3
"""A released operator creates a cluster of released nodes. While clients write, today's operator
takes over, restarts nothing and retains the claims and the CA. It refuses to skip a version,
upgrades the nodes and rolls them back.
With the argument `pods`, the newest released operator runs today's nodes instead.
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
# The version that a release reports, the next one, and one that skips it.
RELEASES = {"794bb6d": ("0.1.0", "0.3.0", "0.4.0"), "a351925": ("0.1.0", "0.3.0", "0.4.0"),
            "09a013e": ("0.3.0", "0.4.0", "0.5.0"), "135ce28": ("0.4.0", "0.5.0", "0.6.0"),
            "edc860c": ("0.5.0", "0.6.0", "0.7.0")}
NEWEST = "edc860c"
PROGRAMS = ("aspen-node", "aspenctl", "aspen-operator")


def roll(world, version):
    before = set(world.uids().values())
    world.patch(NAME, version=version)
    wait(f"all pods restart with {version}", lambda: not before & set(world.uids().values()))
    wait(f"the members report {version}", lambda: world.ready(NAME, 3) and
         world.cluster(NAME)["status"].get("version") == version)


def install(world, release):
    """Makes the release the image of its version. Returns the folder of its programs."""
    folder = pathlib.Path(world.folder, release)
    if not folder.exists():
        folder.mkdir()
        releases.unpack(release, folder, PROGRAMS)
    IMAGES[f"aspen/node:{RELEASES[release][0]}"] = folder
    return folder


def owned(world):
    """The claims and the CA that would be deleted with the cluster."""
    data = world.objects.list("persistentvolumeclaims")[0]
    data.append(world.objects.get("secrets", SPACE, f"{NAME}-ca"))
    return [item["metadata"]["name"] for item in data if item["metadata"].get("ownerReferences")]


def start_in_released_pods(world, mode):
    """The node listens where the pod and the image say, so there can be only one."""
    world.workloads.listen_flags = False
    world.operator.start(install(world, NEWEST))
    version = RELEASES[NEWEST][1]
    world.make(NAME, 1, version=version, tls={"mode": mode})
    world.wait_ready(NAME, 1)
    check(world.cluster(NAME)["status"]["version"] == version, "the node is of this build")
    pod, = world.workloads.pods.values()
    socket.create_connection((pod.address, 2380), timeout=30).close()


def upgrade(world, release):
    released, following, too_new = RELEASES[release]
    for each in ("09a013e", "135ce28", NEWEST):
        install(world, each)
    world.operator.start(install(world, release))
    world.make(NAME, 3, version=released)
    world.wait_ready(NAME, 3)
    wait("the cluster owns its claims and its CA", lambda: len(owned(world)) == 4)
    before = world.uids()
    writers = Writers(world, NAME, 3, clients=1)
    world.operator.kill()
    world.operator.start()
    wait("the operator serves", world.operator.serves)
    wait("it has reconciled", lambda: world.operator.metric("aspen_operator_reconcile_total") >= 2)
    wait("the claims and the CA are retained", lambda: not owned(world))
    world.patch(NAME, version=too_new)
    wait(f"skipping {following} is refused",
         lambda: f"{following[:-1]}x" in world.condition(NAME, "Degraded")["message"])
    world.patch(NAME, version=released)
    world.wait_ready(NAME, 3)
    check(world.uids() == before, f"{release}: today's operator restarted pods")
    roll(world, following)
    if release == NEWEST:  # the other rolls involve no node of this build
        roll(world, released)
    writers.end_without_loss(release)


def main():
    for release in RELEASES:
        skip_without(releases.missing(release, PROGRAMS))
    hosts = sandbox.enter()
    if sys.argv[1:] == ["pods"]:
        for mode in ("Managed", "Disabled"):
            with World(hosts) as world:
                start_in_released_pods(world, mode)
        return
    for release in sys.argv[1:] or RELEASES:
        # The released operators need the name of a Node to equal its hostname label.
        with World(hosts, domain="") as world:
            upgrade(world, release)


if __name__ == "__main__":
    run_main(main)
