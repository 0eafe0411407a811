"""Crashes, pauses and membership changes."""
import signal
import time

from client import eventually
from model import require
from nodes import SLOTS
from plan import ALL_NODES, REDUNDANCY, Operation

SIGNALS = ("KILL", "KILL", "TERM")


def entries(nodes, i):
    listed = nodes.request("cluster/member/list", linearizable=True)["members"]
    return [each for each in listed if each["peerURLs"][0].endswith(nodes.peer[i])]


def remove(nodes, i):
    nodes.members = [k for k in nodes.members if k != i]
    for entry in entries(nodes, i):
        nodes.request("cluster/member/remove", done=["member not found"], ID=entry["ID"])


def join(nodes, i, replaces=None):
    """Starts a node without data and makes it a voter, in the way that its program documents."""
    nodes.kinds[i] = nodes.kinds[nodes.members[0]]
    nodes.joined.add(i)

    def voter():
        found = entries(nodes, i)
        return len(found) == 1 and found[0]["ID"] != replaces and not found[0].get("isLearner")

    if nodes.kinds[i] == "aspen-etcd":
        nodes.request("cluster/member/add", done=["already exist"], isLearner=True,
                      peerURLs=[f"http://{nodes.peer[i]}"])
        nodes.start(i)
        eventually(lambda: voter() or nodes.root().must(
            "cluster/member/promote", ID=entries(nodes, i)[0]["ID"]), "a learner is promoted")
    else:
        nodes.start(i)
        flags = ["--replaces", f"{int(replaces):016x}"] if replaces else []
        eventually(lambda: voter() or nodes.ctl(
            "member", "add", "--member", nodes.member_argument(i), "--wait", 60, *flags),
            "a member is added")
    nodes.members = sorted([*nodes.members, i])


def replace(nodes, i):
    """Wipes and replaces a stopped member."""
    nodes.erase(i)
    require(not nodes.files(i, "identity"), "a wiped member still has its data", nodes.name(i))
    if nodes.kinds[i] == "aspen-etcd":
        remove(nodes, i)
        join(nodes, i)
    else:
        nodes.members = [k for k in nodes.members if k != i]
        join(nodes, i, replaces=entries(nodes, i)[0]["ID"])


class Kill(Operation):
    """Stops a member. It may crash again while it starts."""
    weight = 2

    def draw(self, dice, state):
        self.node, self.how = dice.choice(state.members), dice.choice(SIGNALS)
        self.down_s, self.again_s = dice.choice((0, 1, 2, 8)), dice.choice((None, None, 0.05, 0.3))
        return {self.node}

    def apply(self, run):
        run.nodes.stop([self.node], self.how)
        time.sleep(self.down_s)
        if self.again_s:
            run.nodes.start(self.node)
            time.sleep(self.again_s)
            run.nodes.stop([self.node])
        run.nodes.start(self.node)


class Pause(Operation):
    weight = 1.5

    def draw(self, dice, state):
        self.node, self.pause_s = dice.choice(state.members), dice.choice((0.5, 2, 3, 8))
        return {self.node}

    def apply(self, run):
        run.nodes.paused.add(self.node)
        run.nodes.processes[self.node].send_signal(signal.SIGSTOP)
        time.sleep(self.pause_s)
        run.nodes.processes[self.node].send_signal(signal.SIGCONT)
        run.nodes.paused.remove(self.node)


class Outage(Operation):
    """One member crashes, then all others. The first one returns alone, with an outdated state."""

    def draw(self, dice, state):
        self.order = dice.sample(state.members, len(state.members))
        self.behind_s, self.alone_s = dice.choice((0, 2, 5)), dice.choice((0, 2, 5))
        return ALL_NODES

    def apply(self, run):
        first, *others = self.order
        run.nodes.stop([first])
        time.sleep(self.behind_s)
        run.nodes.stop(others)
        run.nodes.start(first)
        time.sleep(self.alone_s)
        for i in others:
            run.nodes.start(i)


class TransferLeader(Operation):
    def draw(self, dice, state):
        self.node = dice.choice(state.members)
        return {self.node}

    def apply(self, run):
        run.nodes.retry_ctl("cluster", "transfer-leader", run.nodes.name(self.node))


class Wipe(Operation):
    def draw(self, dice, state):
        self.node = dice.choice(state.members)
        return {self.node, REDUNDANCY}

    def apply(self, run):
        run.nodes.stop([self.node])
        replace(run.nodes, self.node)


class Add(Operation):
    def possible(self, state):
        return len(state.members) < len(SLOTS)

    def draw(self, dice, state):
        self.node = dice.choice([i for i in SLOTS if i not in state.members])
        state.members.append(self.node)
        return {self.node, REDUNDANCY}

    def apply(self, run):
        run.nodes.wipe(self.node)
        join(run.nodes, self.node)


class Remove(Operation):
    """Removes a member that is down, or one that keeps running for a while."""
    weight = 3

    def possible(self, state):
        return len(state.members) > 3

    def draw(self, dice, state):
        self.node, self.linger_s = dice.choice(state.members), dice.choice((0, 1, 8))
        state.members.remove(self.node)
        return {self.node, REDUNDANCY}

    def apply(self, run):
        nodes = run.nodes
        process = nodes.watched.pop(self.node)  # aspen-etcd exits when it is removed
        if not self.linger_s:
            nodes.stop([self.node])
        remove(nodes, self.node)
        time.sleep(self.linger_s)
        nodes.stop([self.node])
        require(process.returncode in (0, -signal.SIGKILL), "a removed member failed",
                nodes.log(self.node)[-1500:])
