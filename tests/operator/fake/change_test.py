#!/usr/bin/env python3
"""What restarts no pod while clients write: a newer operator with other defaults, volumes that
grow, a StatefulSet that somebody takes away. Then what does: another wish, one after the other."""
import sandbox
from verdict import check, run_main, say
from world import SPACE, World, Writers, wait

NAME = "c"


def sizes(world):
    return [item["spec"]["resources"]["requests"]["storage"]
            for item in world.objects.list("persistentvolumeclaims")[0]]


def settle(world, replicas=3):
    world.wait_ready(NAME, replicas)


def exchange_operator(world):
    world.operator.kill()
    world.operator.arguments = ["--node-image=elsewhere/node:9.9.9", "--pod-user=none"]
    world.operator.start()
    wait("the operator serves", world.operator.serves)
    wait("it has looked", lambda: world.operator.metric("aspen_operator_reconcile_total") >= 2)
    settle(world)


def grow_volumes(world):
    world.patch(NAME, storage={"size": "3Gi"})
    wait("claims grow", lambda: sizes(world) == ["3Gi"] * 3)

    def made_anew():
        workload = world.objects.find("statefulsets", SPACE, NAME)
        if workload is None:
            return False
        template, = workload["spec"]["volumeClaimTemplates"]
        return template["spec"]["resources"]["requests"]["storage"] == "3Gi"
    wait("new volumes are as large", made_anew)
    settle(world)


def take_workload_away(world):
    before = world.uids("statefulsets")
    world.objects.delete_alone("statefulsets", SPACE, NAME)
    wait("there is another one", lambda: world.uids("statefulsets").get(NAME) not in (
        None, before[NAME]))
    settle(world)


def main():
    with World(sandbox.enter()) as world:
        world.operator.start()
        world.make(NAME, 3)
        settle(world)
        before = world.uids()
        writers = Writers(world, NAME, 3)
        # A StatefulSet is seen to be gone long before its pods are seen to be released.
        world.server.lag = {"pods": 1}
        for change in (exchange_operator, grow_volumes, take_workload_away):
            change(world)
            check(world.uids() == before, f"{change.__name__} restarted pods")
            say(f"{change.__name__}: no pod restarted")
        world.server.lag = {}
        world.patch(NAME, podAnnotations={"restarted": "now"})
        wait("all pods restart", lambda: not set(world.uids().values()) & set(before.values()))
        settle(world)
        container, = world.objects.get("pods", SPACE, f"{NAME}-0")["spec"]["containers"]
        check(container["image"].startswith("elsewhere/node:"), f"of {container['image']}")
        writers.end_without_loss(NAME)


if __name__ == "__main__":
    run_main(main)
