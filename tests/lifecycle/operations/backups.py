"""Backups, restores and recovery from quorum loss."""
import collections
import math
import time

import checks
from client import eventually
from model import require
from nodes import SPARE
from plan import BACKUPS, EVERYTHING, HISTORY, RIGHTS, Operation

from .access import update
from .members import join

BUMP = 10**13
# `kind` is backup, point, or base for the backup that continuous backup begins with.
Target = collections.namedtuple("Target", "kind label rights")


def add_target(dice, state, kind):
    state.archive.append(Target(kind, f"{kind}-{dice.getrandbits(24):06x}", state.rights))
    return state.archive[-1].label


def targets(state, *kinds):
    return [target for target in state.archive if target.kind in kinds]


def new_cluster(state, successor):
    state.archive, state.following, state.successor = [], False, successor


def restore(run, label, i, bump=None):
    """Restores into node i; returns the revision of the data, and that after the bump."""
    nodes = run.nodes
    flags, lowest, highest = run.archive.targets[label]
    if len(set(run.model.backups.owners.values()) | run.archive.lineage) == 1 or "--name" in flags:
        flags = flags[:2]  # only a shared location needs --cluster-id
    nodes.wipe(i)
    nodes.kinds[i] = "aspen-node"
    if bump is not None:
        flags = [*flags, "--bump-revision", bump]
    made = nodes.ctl("backup", "restore", run.archive.location, *flags,
                     "--data-dir", nodes.data_dir(i), "--member", nodes.member_argument(i), at=[i])
    require(lowest <= made["old_revision"] <= highest and not made["damaged"]
            and bump in (None, made["revision"] - made["old_revision"]),
            "a restore missed its target", f"{made}, expected {lowest} to {highest}")
    return made["old_revision"], made["revision"]


def regrow(nodes, first):
    """Adds the other members to the one that a restore or a recovery left."""
    others, nodes.members = [i for i in nodes.members if i != first], [first]
    nodes.joined.add(first)
    nodes.start(first)
    for i in others:
        nodes.wipe(i)
        join(nodes, i)


class Backup(Operation):
    weight = 2

    def draw(self, dice, state):
        self.label, self.keep = add_target(dice, state, "backup"), dice.choice((None, 1, 2, 3))
        self.take_over = state.successor and dice.random() < 0.3
        if self.keep:
            oldest = targets(state, "backup", "base")[-self.keep :][0]
            del state.archive[: state.archive.index(oldest)]
        return {BACKUPS, RIGHTS}

    def apply(self, run):
        archive, floor = run.archive, run.model.revisions.newest
        cluster = archive.cluster_id()
        if self.take_over:
            run.model.backups.take_over(cluster, archive.lineage)
        name, revision = archive.create(self.keep, *["--take-over", cluster] * self.take_over)
        require(revision >= floor, "a backup lacks acknowledged writes", f"{revision} < {floor}")
        archive.targets[self.label] = (["--name", name], revision, revision)


class MarkPoint(Operation):
    """Notes a recovery target. The first one starts continuous backup, which then keeps running."""
    weight = 1.5

    def draw(self, dice, state):
        if not state.following:
            add_target(dice, state, "base")
        state.following = True
        self.label, self.by = add_target(dice, state, "point"), dice.choice(("revision", "until"))
        return {BACKUPS, RIGHTS, HISTORY}

    def apply(self, run):
        archive, nodes = run.archive, run.nodes
        if not archive.follower:
            archive.follow()
        # Users and revisions are sampled, so the target must follow a sample taken from here on.
        lowest = nodes.revision()
        archive.wait_for(lowest, time.time() + 1)
        moment = math.ceil(time.time())
        archive.wait_for(lowest, moment if self.by == "until" else 0)
        highest = nodes.revision()
        archive.wait_for(highest + 1)
        cluster = ["--cluster-id", archive.cluster_id()]
        until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(moment))
        archive.targets[self.label] = (
            (["--until", until, *cluster], lowest, highest) if self.by == "until"
            else (["--revision", highest, *cluster], highest, highest))


class Restore(Operation):
    """Loses all members and restores a backup."""
    weight = 3
    kind = "backup"

    def possible(self, state):
        return targets(state, self.kind)

    def draw(self, dice, state):
        _, self.label, state.rights = dice.choice(targets(state, self.kind))
        self.node = dice.choice(state.members)
        self.rights = update(state, epoch=dice.getrandbits(32))
        state.program = "aspen-node"
        new_cluster(state, successor=True)
        return EVERYTHING

    def apply(self, run):
        run.archive.stop_following()
        run.nodes.stop(run.nodes.members)
        with run.load.suspended():
            run.model.rewind(*restore(run, self.label, self.node), self.rights)
        regrow(run.nodes, self.node)


class RestoreToPoint(Restore):
    kind = "point"


class RestoreDrill(Operation):
    """Restores a copy beside the cluster. The copy may back up to the same location."""
    weight = 3

    def possible(self, state):
        return targets(state, "backup", "point")

    def draw(self, dice, state):
        _, self.label, self.rights = dice.choice(targets(state, "backup", "point"))
        self.bump, self.keep = dice.choice(((0, None), (BUMP, None), (BUMP, 1), (BUMP, 2)))
        return {BACKUPS}

    def apply(self, run):
        revision, _ = restore(run, self.label, SPARE, self.bump)
        run.nodes.start(SPARE)
        check_spare(run, revision, self.rights, with_history=not self.bump)
        if self.keep:
            run.archive.create(self.keep, at=[SPARE])
        run.nodes.stop([SPARE], "TERM")


def check_spare(run, revision, rights, with_history):
    model, client = run.model, run.nodes.roots[SPARE]
    eventually(lambda: checks.copy(model, client, revision, rights), "a copy serves its data")
    for ledger in model.ledgers if with_history else []:
        eventually(lambda: checks.history(model, client, ledger, revision),
                   "a copy serves its history")


class Recover(Operation):
    """Loses all members but one, and makes that one a new cluster."""

    def draw(self, dice, state):
        self.node, self.alone_s = dice.choice(state.members), dice.choice((0, 1, 3))
        self.how = dice.choice(("KILL", "TERM"))
        new_cluster(state, successor=True)
        return EVERYTHING

    def apply(self, run):
        nodes, model, i = run.nodes, run.model, self.node
        cluster = run.archive.cluster_id()
        floor = eventually(nodes.roots[i].revision, "a read succeeds")
        run.archive.stop_following()
        nodes.stop(k for k in nodes.members if k != i)
        time.sleep(self.alone_s)
        nodes.stop([i], self.how)
        with run.load.suspended():
            made = nodes.ctl("recover", "--data-dir", nodes.data_dir(i), "--give-up", cluster,
                             at=[i])
            require(made["old_revision"] >= floor, "a recovery lost the survivor's writes",
                    f"{made}, after serving {floor}")
            model.rewind(made["old_revision"], made["revision"], model.access.current())
            model.logins = []  # the manual leaves open whether tokens survive
        regrow(nodes, i)
