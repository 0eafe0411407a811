#!/usr/bin/env python3
"""The operator at rest: with many healthy clusters it writes nothing but its lease, and its memory
stays what it was. It also prints the CPU time of a pass over a healthy cluster.

  rest_test.py                             few clusters, for every run of the tests
  rest_test.py --clusters 50 --members 1   as many as the aim names, for a minute
"""
import argparse
import time

import sandbox
from verdict import check, run_main, say
from world import World, wait

MEGABYTE = 1e6
GROWTH_MAX = 20 * MEGABYTE


def passes(operator):
    return operator.metric("aspen_operator_reconcile_total")


def until_quiet(world, seconds):
    """No write but the lease's for so long."""
    def quiet():
        with_others = [at for at, _, plural, _ in world.server.writes if plural != "leases"]
        return not with_others or time.monotonic() - with_others[-1] > seconds
    wait("quiet", quiet, 120)


def form(world, names, members):
    # A few at a time: what is measured is rest, and starting nodes takes processors.
    for first in range(0, len(names), 5):
        some = names[first:first + 5]
        for name in some:
            world.make(name, members, settings={"memoryLimit": "256MiB"})
        for name in some:
            world.wait_ready(name, members, 120)


def measure_rest(world, seconds):
    operator = world.operator
    begun, before = time.monotonic(), operator.resident_bytes()
    cpu, done = operator.cpu_seconds(), passes(operator)
    time.sleep(seconds)  # how long it rests is what is measured
    writes = [write[1:] for write in world.server.writes if write[0] > begun]
    others = [write for write in writes if write[1] != "leases"]
    after = operator.resident_bytes()
    say(f"at rest for {seconds} s: {len(writes) - len(others)} writes of the lease, {len(others)} "
        f"others, {passes(operator) - done:.0f} passes, {operator.cpu_seconds() - cpu:.2f} s of "
        f"CPU, RSS {before / MEGABYTE:.1f} -> {after / MEGABYTE:.1f} MB")
    check(not others, f"writes at rest: {others[:10]}")
    return after


def measure_passes(world, names, rounds):
    """Each cluster is touched, so that it has a pass of its own."""
    operator = world.operator
    cpu, done = operator.cpu_seconds(), passes(operator)
    for i in range(rounds):
        for name in names:
            world.annotate(name, {"touched": str(i)})
        aim = done + (i + 1) * len(names)
        wait("passes over all clusters", lambda aim=aim: passes(operator) >= aim)
    count = passes(operator) - done
    cost = (operator.cpu_seconds() - cpu) / count
    say(f"{count:.0f} passes over healthy clusters: {1000 * cost:.2f} ms of CPU each")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--clusters", type=int, default=4)
    parser.add_argument("--members", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=0)
    arguments = parser.parse_args()
    hosts = sandbox.enter()
    names = [f"c{i}" for i in range(arguments.clusters)]
    seconds = arguments.seconds or (60 if arguments.clusters >= 50 else 15)
    with World(hosts) as world:
        world.workloads.probe_seconds = 5
        operator = world.operator
        operator.start()
        wait("the operator leads",
             lambda: operator.serves() and operator.metric(
                 "aspen_operator_leader_election_master_status") == 1)
        say(f"RSS without a cluster: {operator.resident_bytes() / MEGABYTE:.1f} MB")
        form(world, names, arguments.members)
        until_quiet(world, 5)
        say(f"{len(names)} clusters of {arguments.members} are ready: RSS "
            f"{operator.resident_bytes() / MEGABYTE:.1f} MB")
        # Its start-up is the first passes over all that is there.
        check(operator.stop() == 0, "the operator does not end with 0")
        writes = len(world.server.writes)
        operator.start()
        wait("first passes", lambda: operator.serves() and passes(operator) >= len(names))
        until_quiet(world, 2)
        others = [write[1:] for write in world.server.writes[writes:] if write[2] != "leases"]
        say(f"begun anew: {len(others)} writes, RSS {operator.resident_bytes() / MEGABYTE:.1f} MB")
        start_up = operator.resident_bytes()
        measure_rest(world, seconds)
        measure_passes(world, names, 5)
        after = measure_rest(world, seconds)
        check(after - start_up < GROWTH_MAX, "RSS grew by "
              f"{(after - start_up) / MEGABYTE:.1f} MB over the start-up")


if __name__ == "__main__":
    run_main(main)
