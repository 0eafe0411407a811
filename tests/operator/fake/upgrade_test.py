#!/usr/bin/env python3
"""A released operator creates a cluster of released nodes. While clients write, today's operator
takes over and restarts nothing, refuses to skip a version, upgrades the nodes and rolls them back.
Exit status 77: ASPEN_RELEASED has no COMMIT/{aspen-node,aspenctl,aspen-operator}.xz."""
import lzma
import os
import pathlib
import sys

import sandbox
from change_test import NAME, uids
from verdict import check, say, status

# The version that a release reports, the next one, and one that skips it.
RELEASES = {"794bb6d": ("0.1.0", "0.3.0", "0.4.0"), "a351925": ("0.1.0", "0.3.0", "0.4.0"),
            "09a013e": ("0.3.0", "0.4.0", "0.5.0")}
PROGRAMS = ("aspen-node", "aspenctl", "aspen-operator")


def packed(release, name):
    return pathlib.Path(os.environ.get("ASPEN_RELEASED", "/nonexistent"), release, f"{name}.xz")


def ask_for(world, version):
    from world import SPACE
    world.objects.patch("aspenclusters", SPACE, NAME, {"spec": {"version": version}})


def roll(world, version):
    from world import wait
    before = set(uids(world).values())
    ask_for(world, version)
    wait(f"all pods restart with {version}", lambda: not before & set(uids(world).values()))
    wait(f"the members report {version}", lambda: world.ready(NAME, 3) and
         world.cluster(NAME)["status"].get("version") == version)


def install(world, release):
    """Makes the release the image of its version. Returns the folder of its programs."""
    from workloads import IMAGES
    folder = pathlib.Path(world.folder, release)
    if not folder.exists():
        folder.mkdir()
        for name in PROGRAMS:
            (folder / name).write_bytes(lzma.decompress(packed(release, name).read_bytes()))
            (folder / name).chmod(0o755)
    IMAGES[f"aspen/node:{RELEASES[release][0]}"] = folder
    return folder


def upgrade(world, release):
    from world import Writers, wait
    released, following, too_new = RELEASES[release]
    install(world, "09a013e")
    world.operator.start(install(world, release))
    world.make(NAME, 3, version=released)
    world.wait_ready(NAME, 3)
    before = uids(world)
    writers = Writers(world, NAME, 3, clients=1)
    world.operator.kill()
    world.operator.start()
    wait("the operator serves", world.operator.serves)
    wait("it has reconciled", lambda: world.operator.metric("aspen_operator_reconcile_total") >= 2)
    ask_for(world, too_new)
    wait(f"skipping {following} is refused",
         lambda: f"{following[:-1]}x" in world.condition(NAME, "Degraded")["message"])
    ask_for(world, released)
    world.wait_ready(NAME, 3)
    check(uids(world) == before, f"{release}: today's operator restarted pods")
    roll(world, following)
    if release == list(RELEASES)[-1]:  # the other rolls involve no node of this build
        roll(world, released)
    result = writers.end()
    check(result["lost"] == 0, f"{release}: {result['lost']} acknowledged writes are lost")
    say(f"{release}: rolled under {result['acknowledged']} writes")


def main():
    if not all(packed(release, name).is_file() for release in RELEASES for name in PROGRAMS):
        print(__doc__)
        return 77
    hosts = sandbox.enter()
    if hosts is None:
        return 77
    from world import World
    for release in sys.argv[1:] or RELEASES:
        # The released operators need the name of a Node to equal its hostname label.
        with World(hosts, domain="") as world:
            upgrade(world, release)
    return status()


if __name__ == "__main__":
    sys.exit(main())
