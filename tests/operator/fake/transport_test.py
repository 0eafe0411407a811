#!/usr/bin/env python3
"""Without TLS, the transport is changed by way of quic-or-tcp faster than the members restart. No
member may be able to start with tcp while another runs with quic, or the reverse."""
import re

import sandbox
from verdict import run_main
from world import SPACE, World, wait

NAME = "c"


def configured(world):
    config = world.objects.get("configmaps", SPACE, f"{NAME}-config")["data"]["aspen.toml"]
    found = re.search(r'peer-transport = "(.*)"', config)
    return found[1] if found else "tcp"


def change(world, former, wanted):
    """The ConfigMap may have the new transport only once the pods of the former one are gone."""
    before = set(world.uids().values())
    world.patch(NAME, peerTransport="quic-or-tcp")
    world.patch(NAME, peerTransport=wanted)
    wait(f"the configuration has {wanted}", lambda: configured(world) == wanted)
    assert not before & set(world.uids().values()), f"{wanted} is configured beside {former}"
    world.wait_ready(NAME, 3)


def main():
    with World(sandbox.enter()) as world:
        world.operator.start()
        world.make(NAME, 3, tls={"mode": "Disabled"})
        world.wait_ready(NAME, 3)
        change(world, "tcp", "quic")
        change(world, "quic", "tcp")


if __name__ == "__main__":
    run_main(main)
