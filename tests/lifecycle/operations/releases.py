"""Rolling downgrades to each release, and the upgrades back."""
import os

from client import eventually
from model import require
from nodes import RELEASES, execute
from plan import ALL_NODES, BACKUPS, BULK, HISTORY, RIGHTS, Operation

from .members import SIGNALS


class Roll_09a013e(Operation):
    """Goes back one release at a time, and forward again. Some members may skip the oldest."""
    needs = "releases"
    depth = 3

    def possible(self, state):
        return not state.fenced

    def draw(self, dice, state):
        self.order = dice.sample(state.members, len(state.members))
        self.oldest, self.how = dice.choice((1, 2, len(self.order))), dice.choice(SIGNALS)
        claims = {*ALL_NODES, BACKUPS, BULK}
        return claims if self.depth == 3 else {*claims, RIGHTS, HISTORY}

    def apply(self, run):
        path = [None, *RELEASES[: self.depth]]
        moves = [(i, newer, older) for newer, older in zip(path, path[1:])
                 for i in self.order[: self.oldest if older == path[-1] else None]]
        for i, _, older in moves:
            self.move(run, i, older)
        # The oldest release has no JSON gateway for the load, so aspenctl writes through it.
        nodes, stamp = run.nodes, str(run.model.revisions.newest)
        options = {"at": self.order[:1], "login": self.depth == 3}
        nodes.retry_ctl("cluster", "transfer-leader", nodes.name(self.order[0]), **options)
        nodes.retry_ctl("put", "rolled", stamp, **options)
        for i, newer, _ in reversed(moves):
            self.move(run, i, newer)
        found = nodes.retry_ctl("get", "rolled")["kvs"]
        require([kv["value"] for kv in found] == [stamp], "an upgrade lost a write", found)

    def move(self, run, i, release):
        nodes = run.nodes
        nodes.stop([i], self.how)
        data = nodes.data_dir(i)
        if release in RELEASES[2:] and os.path.exists(f"{data}/member/aspen"):
            execute("mv", "-T", "--backup=numbered", f"{data}/member/aspen", f"{data}/aspen")
        nodes.programs[i] = release and os.path.join(run.releases, release)
        nodes.start(i)
        eventually(lambda: nodes.ready(i), f"a member is ready on {release or 'the new build'}")


class Roll_a351925(Roll_09a013e):
    programs = ("aspen-node",)
    depth = 4

    def possible(self, state):
        return not state.fenced and not state.rights.created and not state.following


class Roll_794bb6d(Roll_a351925):
    depth = 5
    before_leases = True
