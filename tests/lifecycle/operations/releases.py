"""A rolling downgrade to the previous release, and the upgrade back."""
from client import eventually
from model import require
from plan import ALL_NODES, BACKUPS, BULK, Operation

from .members import SIGNALS


class RollBack(Operation):
    """Some or all members go back to the previous release, and forward again."""
    needs = "releases"

    def draw(self, dice, state):
        order = dice.sample(state.members, len(state.members))
        self.order, self.how = order[: dice.choice((1, 2, len(order)))], dice.choice(SIGNALS)
        return {*ALL_NODES, BACKUPS, BULK}

    def apply(self, run):
        for i in self.order:
            self.move(run, i, run.releases)
        # The load's turns are random, so aspenctl makes sure of one write under an old leader.
        nodes, stamp = run.nodes, str(run.model.revisions.newest)
        nodes.retry_ctl("cluster", "transfer-leader", nodes.name(self.order[0]), at=self.order[:1])
        nodes.retry_ctl("put", "rolled", stamp, at=self.order[:1])
        for i in reversed(self.order):
            self.move(run, i, None)
        found = nodes.retry_ctl("get", "rolled")["kvs"]
        require([kv["value"] for kv in found] == [stamp], "an upgrade lost a write", found)

    def move(self, run, i, programs):
        nodes = run.nodes
        nodes.stop([i], self.how)
        nodes.programs[i] = programs
        nodes.start(i)
        eventually(lambda: nodes.ready(i), f"a member is ready on {programs or 'the new build'}")
