"""Conversion from etcd, and the ways back."""
import json
import os
import shutil
import time

from client import DEADLINE_S, ROOT_PASSWORD, eventually
from cluster import wait_until
from model import require
from nodes import SPARE, execute
from plan import BACKUPS, EVERYTHING, RIGHTS, Operation

from .backups import check_spare, new_cluster

FENCED = "etcd cannot start on this directory"


def start_as(nodes, program, which, **options):
    for i in which:
        nodes.kinds[i] = program
        nodes.start(i, **options)


def export(run):
    """(file, revision) of a snapshot in etcd's format."""
    file, floor = os.path.join(run.nodes.dir, "etcd.db"), run.model.revisions.newest
    revision = run.nodes.retry_ctl("snapshot", "export", "--format", "etcd", file)["revision"]
    require(revision >= floor, "an export lacks acknowledged writes", f"{revision} < {floor}")
    return file, revision


def restore_members(nodes, file, which):
    """Replaces member/ of each node with what etcdutl restores, and deletes the file."""
    for i in which:
        nodes.erase(i)
        restored = nodes.disk(i) / "restored"
        execute("etcdutl", "snapshot", "restore", file, "--data-dir", restored,
                *nodes.etcd_identity(i))
        shutil.move(restored / "member", nodes.data_dir(i))
    nodes.joined -= set(which)
    os.remove(file)


def restore_cluster(run, file, revision, program):
    nodes, model = run.nodes, run.model
    run.archive.relocate()
    nodes.stop(nodes.members)
    with run.load.suspended():
        for i in nodes.members if program == "etcd" else []:
            nodes.wipe(i)
        restore_members(nodes, file, nodes.members)
        model.rewind(revision, revision, model.access.current())
        model.logins = []
    start_as(nodes, program, nodes.members)


class Convert(Operation):
    """Switches from etcd in place. Its members stop at different indexes."""
    needs = "etcd"
    programs = ("etcd",)
    weight = 4

    def draw(self, dice, state):
        self.order = dice.sample(state.members, len(state.members))
        self.gap_s, self.crash_s = dice.choice((0, 0.5)), dice.choice((None, None, 0.2, 0.6))
        state.program = "aspen-etcd"
        return EVERYTHING

    def stop_etcd(self, run):
        for i in self.order:
            run.nodes.stop([i])
            time.sleep(self.gap_s)
        run.model.logins = []  # clients log in again

    def apply(self, run):
        self.stop_etcd(run)
        if self.crash_s:
            start_as(run.nodes, "aspen-etcd", self.order)
            time.sleep(self.crash_s)
            run.nodes.stop(self.order)
        start_as(run.nodes, "aspen-etcd", self.order)


class AbandonConversion(Convert):
    """Interrupts a switch, lets etcd take more writes if the manual allows it, and switches again.
    """

    def draw(self, dice, state):
        self.when = dice.choice(("waiting", "converting", "converted"))
        self.etcd_on = dice.choice(("all", "majority"))
        return super().draw(dice, state)

    def interrupt(self, nodes):
        """Returns the member that ran longest, and those on which etcd must not start."""
        offsets = {i: len(nodes.log(i)) for i in self.order}

        def logged(text):
            return [i for i in self.order if text in nodes.log(i)[offsets[i] :]]

        started = self.order[1:] if self.when == "waiting" else self.order
        start_as(nodes, "aspen-etcd", started)
        first = wait_until(lambda: logged(self.when), f"a member logs '{self.when}'", DEADLINE_S)[0]
        nodes.stop(i for i in started if i != first)
        time.sleep(self.gap_s)
        nodes.stop([first])
        return first, logged(FENCED)

    def apply(self, run):
        nodes = run.nodes
        self.stop_etcd(run)
        last, fenced = self.interrupt(nodes)
        run.say(f"fenced: {fenced}")
        if len(fenced) > 1:
            start_as(nodes, "aspen-etcd", self.order)
            return
        down = fenced or ([last] if self.etcd_on == "majority" else [])
        start_as(nodes, "etcd", [i for i in self.order if i not in down])
        floor = nodes.revision()
        eventually(lambda: all(each.last() > floor for each in run.model.ledgers),
                   "etcd takes writes after an abandoned switch")
        self.stop_etcd(run)
        if fenced:
            # The load notices if the outdated conversion serves during this attempt.
            start_as(nodes, "aspen-etcd", self.order, may_exit=True)
            time.sleep(3)
            nodes.stop(self.order)
            nodes.erase(fenced[0])
            nodes.joined.add(fenced[0])
        start_as(nodes, "aspen-etcd", self.order)


class Export(Operation):
    """etcd serves an export beside the cluster."""
    needs = "etcd"
    weight = 0.7

    def draw(self, dice, state):
        return {BACKUPS, RIGHTS}

    def apply(self, run):
        file, revision = export(run)
        restore_members(run.nodes, file, [SPARE])
        start_as(run.nodes, "etcd", [SPARE])
        check_spare(run, revision, run.model.access.current(), with_history=True)
        run.nodes.stop([SPARE])


class SwitchBack(Operation):
    needs = "etcd"

    def draw(self, dice, state):
        state.program = "etcd"
        new_cluster(state, successor=False)
        return EVERYTHING

    def apply(self, run):
        restore_cluster(run, *export(run), "etcd")


class RestoreWithEtcdutl(Operation):
    """Backs up and restores aspen-etcd with etcd's tools."""
    needs = "etcd"
    programs = ("aspen-etcd",)
    weight = 2

    def draw(self, dice, state):
        self.lost_s = dice.choice((0, 1))
        new_cluster(state, successor=False)
        return EVERYTHING

    def apply(self, run):
        file = os.path.join(run.nodes.dir, "etcd.db")
        user = ["--user", f"root:{ROOT_PASSWORD}"] * run.model.access.current().enabled
        eventually(lambda: execute("etcdctl", "--endpoints", run.nodes.root().address, *user,
                                   "snapshot", "save", file), "etcdctl saves a snapshot")
        status = json.loads(execute("etcdutl", "snapshot", "status", "-w", "json", file))
        time.sleep(self.lost_s)
        restore_cluster(run, file, status["revision"], "aspen-etcd")
