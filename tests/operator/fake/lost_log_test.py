#!/usr/bin/env python3
"""A member that exits because its log is missing is replaced. One that exits with the same status
for another storage failure is left alone."""
import pathlib
import subprocess

import sandbox
from cluster import remove_while_in_use
from verdict import check, must, run_main
from workloads import BINARIES
from world import SPACE, World, wait

NAME, VICTIM = "c", "c-1"


def aspenctl(*arguments):
    endpoint = f"{VICTIM}.{NAME}-peer.{SPACE}.svc:2379"
    return must(subprocess.run([f"{BINARIES}/aspenctl", "--endpoints", endpoint, *arguments],
                               capture_output=True, text=True, timeout=60, check=False))


def main():
    with World(sandbox.enter()) as world:
        def degraded(reason):
            wait(reason, lambda: world.condition(NAME, "Degraded")["reason"] == reason)

        world.operator.start()
        world.make(NAME, 3, tls={"mode": "Disabled"},
                   storage={"size": "1Gi", "log": {"size": "1Gi"}})
        world.wait_ready(NAME, 3)
        aspenctl("put", "order", "paid")
        before = world.uids("persistentvolumeclaims")
        # The pods of this Kubernetes keep the log in a folder of the data volume.
        log = pathlib.Path(world.workloads.path_of_claim(SPACE, f"data-{VICTIM}"), "data/log")
        process = world.workloads.pods[world.uids()[VICTIM]].process
        world.workloads.frozen = True
        process.kill()
        process.wait()
        for file in log.iterdir():
            file.write_bytes(b"x" * 8192)
        world.workloads.frozen = False
        degraded("PodNotStarting")
        check(world.server.calls[("get", "pods/log")] > 0, "the exit status is not that of storage")

        remove_while_in_use(log)
        log.mkdir(exist_ok=True)
        degraded("MemberLost")
        world.wait_ready(NAME, 3, 240)
        after = world.uids("persistentvolumeclaims")
        replaced = {name for name, uid in before.items() if after[name] != uid}
        check(replaced == {f"data-{VICTIM}", f"log-{VICTIM}"}, f"replaced claims: {replaced}")
        check("paid" in aspenctl("get", "order"), "the key is lost")


if __name__ == "__main__":
    run_main(main)
