"""A standby cluster on the spare node: it follows, and is switched or failed over to, and back."""
import contextlib
import os

import checks
from client import Failed, eventually, revision_of
from gateway_client import coded
from model import Violation, require
from nodes import SLOTS, SPARE
from plan import BACKUPS, BULK, EVERYTHING, HISTORY, RIGHTS, Operation

from .backups import new_cluster
from .storage import compact


class Link:
    """The follower process from one site to the other. A site is a list of nodes."""

    def __init__(self, nodes, source, standby, *flags):
        self.nodes, self.source, self.standby, self.process = nodes, source, standby, None
        self.log = os.path.join(nodes.dir, "standby-follow.log")
        self.command = [*nodes.ctl_command(standby), "standby", "follow", "--from",
                        ",".join(nodes.client[i] for i in source), *map(str, flags)]

    def keep_running(self):
        """Restarts the command, as its service would."""
        if self.process and self.process.poll() is not None:
            require(self.process.returncode in (0, 1, 3), "standby follow crashed", self.log)
            self.process = None
        self.process = self.process or self.nodes.spawn(self.command, self.log)

    def close(self):
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def catch_up(self):
        """Returns a revision that both sides have."""
        wanted = standby_command(self.nodes, self.source, "status")["revision"]

        def reached():
            self.keep_running()
            now = self.nodes.ctl("standby", "status", at=self.standby)
            return now["role"] == "standby" and now["revision"] >= wanted and now["lag_ms"] < 1500
        eventually(reached, "a standby catches up")
        return wanted

    def promote(self, token):
        def promoted():
            self.keep_running()
            return self.nodes.ctl("standby", "promote", "--token", token, "--wait", 1,
                                  at=self.standby)
        return eventually(promoted, "a standby is promoted")


def standby_command(nodes, site, *words):
    return nodes.retry_ctl("standby", *words, at=site)


def create_standby(nodes):
    nodes.wipe(SPARE)
    nodes.kinds[SPARE] = "aspen-node"
    nodes.start(SPARE)
    eventually(lambda: nodes.ctl(*nodes.init_arguments(SPARE), at=[SPARE], login=False),
               "the standby is initialized")
    return contextlib.closing(Link(nodes, SLOTS, [SPARE]))


def restart(nodes, which):
    nodes.stop(which)
    for i in which:
        nodes.start(i)


def compare(run, link):
    """At an equal revision, the standby has the primary's hash and the model's history."""
    nodes = run.nodes

    def hashes():
        revision = link.catch_up()
        found = [client.must("maintenance/hashkv", revision=revision)["hash"]
                 for client in (nodes.root(), nodes.roots[SPARE])]
        require(found[0] == found[1], "a standby has another HashKV", f"{found} at {revision}")
        return revision
    eventually(hashes, "both sides hash a revision")
    for ledger in run.model.ledgers:
        revision = eventually(
            lambda: checks.read(run.model, nodes.roots[SPARE], ledger, serializable=True),
            "a standby serves its data")
        eventually(lambda: checks.history(run.model, nodes.roots[SPARE], ledger, revision),
                   "a standby serves its history")
    eventually(lambda: not checks.users(nodes.roots[SPARE], run.model.access.current()),
               "a standby has the users")


def require_read_only(nodes, site):
    for i in site:
        with contextlib.suppress(Failed):
            nodes.roots[i].must("kv/put", key=coded("two primaries"))
            raise Violation("both sites accept writes", nodes.name(i))


def switch_over(nodes, link, disturb=lambda step: None):
    """Returns the first revision that the new primary acknowledges."""
    require_read_only(nodes, link.standby)
    disturb("before")
    demoted = standby_command(nodes, link.source, "demote")
    disturb("demoted")
    require_read_only(nodes, [*link.source, *link.standby])
    promoted = link.promote(demoted["demotion_token"])
    require(promoted["revision"] >= demoted["revision"], "a switchover lost revisions", promoted)
    disturb("promoted")
    old = standby_command(nodes, link.source, "status")
    require(old["role"] == "demoted", "a demotion was lost", old)
    require_read_only(nodes, link.source)
    link.close()
    writer = nodes.roots[SPARE if SPARE in link.standby else nodes.members[0]]
    return eventually(lambda: revision_of(writer.must("kv/put", key=coded("switched"))),
                      "the new primary writes")


class Standby(Operation):
    """A standby lags while its follower or its member is away."""
    needs = "standbys"
    weight = 2
    claims = {BACKUPS, RIGHTS}

    def draw(self, dice, state):
        self.restarts = dice.choice((False, True))
        return self.claims

    def apply(self, run):
        nodes = run.nodes
        with create_standby(nodes) as link:
            revision = link.catch_up()
            restart(nodes, [SPARE]) if self.restarts else link.close()
            eventually(lambda: nodes.revision() > revision + 10, "the load writes again")
            self.fall_behind(run, link)
            compare(run, link)
        nodes.stop([SPARE], "TERM")

    def fall_behind(self, run, link):
        pass


class CompactAheadOfStandby(Standby):
    claims = {BACKUPS, RIGHTS, HISTORY}

    def fall_behind(self, run, link):
        link.close()
        revision = run.nodes.revision()
        eventually(lambda: run.nodes.revision() > revision + 2, "the load writes again")
        compact(run, run.nodes.revision(), physical=True)


class Switchover(Operation):
    """There and back. The load goes on, and the members refuse it in between."""
    needs = "standbys"
    weight = 2

    def draw(self, dice, state):
        self.when = dice.choice(("before", "demoted", "promoted"))
        self.victims = dice.choice(([], [SPARE], state.members[:1], list(state.members)))
        new_cluster(state, successor=False)
        return {BACKUPS, RIGHTS, HISTORY, BULK} if self.victims in ([], [SPARE]) else EVERYTHING

    def apply(self, run):
        nodes = run.nodes
        run.archive.relocate()

        def disturb(step):
            if step == self.when:
                link.close()
                restart(nodes, self.victims)
        with create_standby(nodes) as link:
            compare(run, link)
            switched = switch_over(nodes, link, disturb)
        with contextlib.closing(Link(nodes, [SPARE], SLOTS)) as link:
            require(switch_over(nodes, link, disturb) > switched, "a switchover lost a write")
        nodes.stop([SPARE], "TERM")


class Failover(Operation):
    """Loses all members. They return, discard their last writes, and become the primary again."""
    needs = "standbys"
    weight = 2

    def draw(self, dice, state):
        new_cluster(state, successor=False)
        return EVERYTHING

    def apply(self, run):
        nodes, model = run.nodes, run.model
        run.archive.relocate()
        with create_standby(nodes) as link:
            compare(run, link)
            replicated = link.catch_up()
        eventually(lambda: nodes.revision() > replicated + 10, "the load writes again")
        nodes.stop(nodes.members)
        with run.load.suspended():
            made = standby_command(nodes, [SPARE], "promote", "--force")
            kept = made["last_replicated_revision"]
            require(kept >= replicated and made["revision"] > kept,
                    "a failover missed its revision", made)
            model.rewind(kept, made["revision"], model.access.current())
            model.logins = []  # a base copy ends all logins
            for i in nodes.members:
                nodes.start(i)
            last = standby_command(nodes, SLOTS, "demote")["revision"]
            link = Link(nodes, [SPARE], SLOTS, "--replace-revision", last)
            with contextlib.closing(link):
                link.catch_up()
                switch_over(nodes, link)
            for i in nodes.members:  # a serializable read must not find the discarded writes
                eventually(nodes.roots[i].revision, "a read succeeds")
        nodes.stop([SPARE], "TERM")
