#!/usr/bin/env python3
"""The operator exchanges a cluster's CA while clients write, and others connect anew for each call
with files that are as old as they may be: no request fails, and the old CA is refused at last."""
import os
import subprocess
import threading
import time

import sandbox
from verdict import check, run_main, say
from workloads import BINARIES
from world import World, Writers, wait

NAME = "c"
GRACE = 15      # seconds that clients have at each step
READ_EVERY = 8  # so a client reads its files again in time on a slow machine, too


class Callers:
    """A client that reads its files now and then, and connects to each node in turn."""

    def __init__(self, world):
        self.world, self.calls, self.failures = world, 0, []
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def call(self, ordinal, flags):
        endpoint = f"{NAME}-{ordinal}.{NAME}-peer.default.svc:2379"
        return subprocess.run([os.path.join(BINARIES, "aspenctl"), "--endpoints", endpoint, *flags,
                               "member", "list"], capture_output=True, text=True, check=False)

    def _run(self):
        read = 0
        while not self._ended.wait(0.05):
            if time.monotonic() - read > READ_EVERY:
                flags, read = self.world.credentials(NAME, "callers"), time.monotonic()
            done = self.call(self.calls % 3, flags)
            self.calls += 1
            if done.returncode != 0:
                self.failures.append(done.stdout + done.stderr)

    def end(self):
        self._ended.set()
        self._thread.join()


def end_writers(writers):
    figures = writers.mark()
    check(figures["failed"] == 0, f"{figures['failed']} writes failed: {figures['last_failure']}")
    writers.end_without_loss(NAME)


def exchange(world):
    old = world.credentials(NAME, "old")
    writers, callers = Writers(world, NAME, 3), Callers(world)
    def told(word):
        return lambda: word in world.condition(NAME, "Progressing")["message"]
    def reached(reason):
        """And the clients that write take their new files."""
        nonlocal writers
        wait(reason, lambda: reason in world.events())
        say(f"{reason} after {time.monotonic() - began:.1f} s")
        before, writers = writers, Writers(world, NAME, 3)
        end_writers(before)
    began = time.monotonic()
    world.workloads.held.add(f"{NAME}-1")
    world.annotate(NAME, {"aspen.io/renew-ca": "now"})
    reached("CAAnnounced")
    wait("its kubelet is waited for", told(f"{NAME}-1 has not loaded"))
    world.operator.kill()
    world.operator.start()
    time.sleep(GRACE + 5)  # what is tested is that time alone does not do
    check("CAExchanged" not in world.events(), "a node that lacks the bundle was not waited for")
    world.workloads.held.clear()
    reached("CAExchanged")
    wait("clients have their time", told("clients have until"))
    check(world.condition(NAME, "Ready")["status"] == "True", "the cluster is not ready meanwhile")
    reached("CARenewed")
    wait("the old CA is refused", lambda: callers.call(0, old).returncode != 0)
    callers.end()
    end_writers(writers)
    say(f"{callers.calls} calls over connections of their own, {len(callers.failures)} failed")
    check(not callers.failures, f"calls failed: {callers.failures[:3]}")


def main():
    with World(sandbox.enter()) as world:
        world.operator.arguments = [f"--ca-grace={GRACE}s"]
        world.operator.start()
        world.make(NAME, 3)
        world.wait_ready(NAME, 3)
        exchange(world)
        world.wait_ready(NAME, 3)


if __name__ == "__main__":
    run_main(main)
