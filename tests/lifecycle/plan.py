"""The registry of operations, and the plan that a seed draws from it without running anything."""
import copy
import dataclasses
import random
import re

from model import Rights
from nodes import SLOTS

REGISTRY = {}
# What an operation can claim, beside the number of a node. Operations overlap unless they share a
# claim. REDUNDANCY is for changing the members, or keeping one out until the others do something.
REDUNDANCY, RIGHTS, HISTORY, BACKUPS, BULK = "redundancy", "rights", "history", "backups", "bulk"
ALL_NODES = {*SLOTS, REDUNDANCY}
EVERYTHING = {*ALL_NODES, RIGHTS, HISTORY, BACKUPS, BULK}


@dataclasses.dataclass
class State:
    """What is known of the cluster after the operations drawn so far."""
    program: str
    members: list
    rights: Rights = Rights()
    archive: list = dataclasses.field(default_factory=list)  # the recovery targets, oldest first
    following: bool = False  # whether continuous backup runs
    successor: bool = False  # whether a restore or a recovery created the cluster


class Operation:
    """A subclass registers itself under its name in kebab case."""
    weight = 1
    needs = None  # "etcd", "releases", "prefixes", "standbys", "disks" or "incidents"
    programs = ("aspen-node", "aspen-etcd")
    hangs_disks = False  # whether the nodes must start with nodes.SLOW_SYNC

    def __init_subclass__(cls):
        cls.name = re.sub(r"(?<=[a-z])(?=[A-Z])|_", "-", cls.__name__).lower()
        REGISTRY[cls.name] = cls

    def possible(self, state):
        return True

    def draw(self, dice, state):
        """Sets the parameters as attributes, updates `state`, and returns the set of claims."""
        raise NotImplementedError

    def apply(self, run):
        """Acts on the cluster and updates the model. All members run again afterwards."""
        raise NotImplementedError

    def __str__(self):
        shown = (f"{name}={value}" for name, value in vars(self).items() if name != "rights")
        return f"{self.name}({', '.join(shown)})"


def available(without, only=()):
    return [kind for name, kind in sorted(REGISTRY.items())
            if kind.needs not in without and (not only or name in only)]


def draw(seed, length, without, only=()):
    """(the first program, the steps). A step is a list of operations that run concurrently."""
    dice = random.Random(seed)
    may_convert = "etcd" not in without and not only
    first = dice.choice(["aspen-node"] * 3 + ["aspen-etcd"] + ["etcd"] * may_convert)
    state, steps, kinds = State(first, [0, 1, 2]), [], available(without, only)
    # Each seed favours some operations, so that rare combinations come up.
    weights = [kind.weight * dice.choice((0.3, 1, 3)) for kind in kinds]
    while len(steps) < length or state.program == "etcd":  # the final checks are for Aspen
        step, claimed, width = [], set(), dice.randint(2, 4)
        for kind in dice.choices(kinds, weights, k=12):
            operation, after = kind(), copy.deepcopy(state)
            if state.program not in kind.programs or not operation.possible(state):
                continue
            claims = operation.draw(dice, after)
            if len(step) < width and not claims & claimed:
                operation.delay_s = dice.choice((0, 0.1, 0.5, 1)) if step else 0
                step, claimed, state = step + [operation], claimed | claims, after
        if step:
            steps.append(step)
    return first, steps
