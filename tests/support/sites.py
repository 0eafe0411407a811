"""For the tests of standby clusters: the follower process, and the comparison of two sites."""
import itertools
import threading

from aspenctl import Running, ask, expect
from auth_client import User
from cluster import coded, wait_until
from verdict import must

ALL = {"key": coded("\0"), "range_end": coded("\0")}
COMPACTED = "etcdserver: mvcc: required revision has been compacted"


def status(cluster, *login):
    return ask(cluster.endpoints(), *login, "standby", "status")


def follow(standby, source, *flags):
    """`source` is a cluster or a backup location."""
    where = source if isinstance(source, str) else source.endpoints()
    return Running(standby.endpoints(), "standby", "follow", "--from", where, *flags)


def demote(cluster, *login):
    return must(cluster.aspenctl(*login, "standby", "demote")).rstrip("\n")


def promote(cluster, token, *login):
    return ask(cluster.endpoints(), *login, "standby", "promote", "--token", token)


def wait_caught_up(follower, standby, primary, *login):
    revision = status(primary, *login)["revision"]

    def reached(_):
        now = status(standby, *login)
        return now["role"] == "standby" and now["revision"] >= revision
    follower.wait_for(reached, f"the standby is at revision {revision}", 120)


def put_many(user, name, count, value="v"):
    for first in range(0, count, 100):
        user.must("kv/txn", success=[
            {"request_put": {"key": coded(f"{name}{n:06}"), "value": coded(value)}}
            for n in range(first, first + 100)])


def leases(user):
    """The granted TTL by ID; None for a lease that ends between the two requests."""
    return {each["ID"]: user.must("lease/timetolive", ID=each["ID"]).get("grantedTTL")
            for each in user.must("lease/leases").get("leases", [])}


def hash_at(user, revision):
    """None until the member has applied the revision."""
    found = user.call("maintenance/hashkv", revision=revision)
    return found["hash"] if isinstance(found, dict) else None


def expect_equal(standby, primary):
    """Every member of the standby has the primary's HashKV. The primary takes no writes."""
    revision = status(primary)["revision"]
    wanted = wait_until(lambda: hash_at(User(primary.client[0]), revision), "the primary's hash")
    for address in standby.client:
        expect(wait_until(lambda: hash_at(User(address), revision), "the standby's hash"), wanted,
               f"HashKV at revision {revision}")


def history(user, first, last):
    """All events of these revisions; the last one must have an event."""
    responses, events = user.watch(**ALL, start_revision=first, prev_kv=True), []
    while not events or int(events[-1]["kv"]["mod_revision"]) < last:
        response = responses.get(timeout=30)
        assert not response.get("canceled"), response
        events += response.get("events", [])
    return [event for event in events if int(event["kv"]["mod_revision"]) <= last]


class Writer(threading.Thread):
    """Writes to every member of every site in turn, and keeps what was acknowledged."""

    def __init__(self, *sites):
        super().__init__(daemon=True)
        self.sites, self.stopping = sites, False
        self.written = []  # (revision, site, key)
        self.start()

    def run(self):
        members = [(site, address) for site in self.sites for address in site.client]
        for n, (site, address) in enumerate(itertools.cycle(members)):
            if self.stopping:
                return
            key = f"written/{self.name}/{n}"
            try:
                found = User(address).call("kv/put", key=coded(key))
            except (OSError, ValueError):
                continue
            if isinstance(found, dict):
                self.written.append((int(found["header"]["revision"]), site, key))

    def wait_for(self, site, count=20):
        begun = len(self.written)
        wait_until(lambda: sum(each[1] is site for each in self.written[begun:]) >= count, "writes")

    def stop(self):
        self.stopping = True
        self.join()

    def check(self, primary):
        """No write is lost, and no revision was given out twice or out of order."""
        revisions = [revision for revision, _, _ in self.written]
        expect(revisions, sorted(set(revisions)), "the revisions in the order of their writes")
        found = User(primary.client[0]).must("kv/range", key=coded("written/"),
                                             range_end=coded("written0"))
        stored = {(int(kv["mod_revision"]), kv["key"]) for kv in found["kvs"]}
        expect([key for revision, _, key in self.written if (revision, coded(key)) not in stored],
               [], "lost writes")
