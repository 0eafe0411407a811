#!/usr/bin/env python3
"""A cluster grows by rate-limited snapshots, and its Progressing condition shows their progress."""
import json
import os
import re
import urllib.request

import sandbox
from gateway_client import coded
from verdict import check, run_main
from world import SPACE, World, wait

NAME = "c"
PROGRESS = re.compile(r"c-1 is receiving a snapshot: (\d+)% of [\d.]+ MiB, about \d+ s left")


def fill(address):
    """Writes 12 MiB, and enough entries for the log to be purged."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def post(path, body):
        with opener.open(f"http://{address}/v3/{path}", json.dumps(body).encode(), 60) as answer:
            answer.read()

    for number in range(200):
        value = os.urandom(1 << 20 if number < 12 else 1)
        post("kv/put", {"key": coded(f"key{number}"), "value": coded(value)})
    post("maintenance/snapshot", {})  # flushes the state


def main():
    with World(sandbox.enter()) as world:
        world.operator.start()
        world.make(NAME, 1, tls={"mode": "Disabled"}, settings={"snapshotRate": "1MiB"})
        world.wait_ready(NAME, 1)
        fill(f"{NAME}-0.{NAME}-peer.{SPACE}.svc:2379")
        world.scale(NAME, 3)
        percents = []

        def grown():
            found = PROGRESS.search(world.condition(NAME, "Progressing")["message"])
            if found:
                percents.append(int(found[1]))
            return world.ready(NAME, 3)
        wait("the cluster has three members", grown, 120)
        check(len(set(percents)) >= 3 and percents == sorted(percents),
              f"the progress did not rise: {percents}")


if __name__ == "__main__":
    run_main(main)
