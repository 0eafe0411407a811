#!/usr/bin/env python3
"""A released operator creates a cluster of released nodes. While clients write, today's operator
takes over and restarts nothing, refuses to skip a version, upgrades the nodes and rolls them back.
Exit status 77: ASPEN_RELEASED has no COMMIT/{aspen-node,aspenctl,aspen-operator}.xz."""
import pathlib
import sys

import sandbox
import releases
from verdict import check, run_main, skip_without
from workloads import IMAGES
from world import World, Writers, wait

NAME = "c"
# The version that a release reports, the next one, and one that skips it.
RELEASES = {"794bb6d": ("0.1.0", "0.3.0", "0.4.0"), "a351925": ("0.1.0", "0.3.0", "0.4.0"),
            "09a013e": ("0.3.0", "0.4.0", "0.5.0"), "135ce28": ("0.4.0", "0.5.0", "0.6.0")}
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


def upgrade(world, release):
    released, following, too_new = RELEASES[release]
    install(world, "09a013e")
    install(world, "135ce28")
    world.operator.start(install(world, release))
    world.make(NAME, 3, version=released)
    world.wait_ready(NAME, 3)
    before = world.uids()
    writers = Writers(world, NAME, 3, clients=1)
    world.operator.kill()
    world.operator.start()
    wait("the operator serves", world.operator.serves)
    wait("it has reconciled", lambda: world.operator.metric("aspen_operator_reconcile_total") >= 2)
    world.patch(NAME, version=too_new)
    wait(f"skipping {following} is refused",
         lambda: f"{following[:-1]}x" in world.condition(NAME, "Degraded")["message"])
    world.patch(NAME, version=released)
    world.wait_ready(NAME, 3)
    check(world.uids() == before, f"{release}: today's operator restarted pods")
    roll(world, following)
    if release == "135ce28":  # the other rolls involve no node of this build
        roll(world, released)
    writers.end_without_loss(release)


def main():
    for release in RELEASES:
        skip_without(releases.missing(release, PROGRAMS))
    hosts = sandbox.enter()
    for release in sys.argv[1:] or RELEASES:
        # The released operators need the name of a Node to equal its hostname label.
        with World(hosts, domain="") as world:
            upgrade(world, release)


if __name__ == "__main__":
    run_main(main)
