"""The paced background load: writes, reads, watches, leases, logins and access probes.

Only answers from the programs under test are judged, except that every acknowledged write counts.
"""
import base64
import contextlib
import itertools
import random
import threading
import time

import checks
from auth_client import prefix
from client import DENIALS, REFUSALS, Client, Failed, eventually, pair_of, request_of, revision_of
from gateway_client import coded
from model import ANONYMOUS, Delete, Lease, Pair, Put, Violation, require
from nodes import SLOTS

GRANTED = prefix("a")  # the range of the users' permissions
# A member may decide by rights that are three seconds old. Twice that is certainly too old.
STALE_S = 6
HEAD = {"key": coded("a/!")}
# name: (the right that it needs, how old the rights may be, path, request)
PROBES = {
    "put": ("WRITE", 0, "kv/put", {"key": coded("a-probe")}),
    "delete": ("WRITE", 0, "kv/deleterange", {"key": coded("a-probe")}),
    "range": ("READ", 0, "kv/range", HEAD),
    "serializable range": ("READ", STALE_S, "kv/range", {**HEAD, "serializable": True}),
    "txn": ("READ", 0, "kv/txn", {"failure": [{"request_range": HEAD}]}),
    "watch": ("READ", STALE_S, "watch", {"create_request": HEAD}),
    "member list": ("LOGIN", STALE_S, "cluster/member/list", {}),
    "foreign range": ("ROOT", STALE_S, "kv/range", {"key": coded("b/!"), "serializable": True}),
    "snapshot": ("ROOT", STALE_S, "maintenance/snapshot", {}),
    "hash": ("ROOT", STALE_S, "maintenance/hashkv", {}),
    "user list": ("ROOT", STALE_S, "auth/user/list", {}),
}


def value(dice, size):
    return base64.b64encode(dice.randbytes(size) if dice.random() < 0.8 else bytes(size)).decode()


def draw_changes(dice, ledger):
    keys = [f"{ledger.prefix}{n:02}" for n in sorted(dice.sample(range(60), 30))]
    shape = dice.choices(("put", "large", "many", "delete", "mixed"), (30, 1, 2, 5, 3))[0]
    key = dice.choice(keys)
    if shape == "put":
        return [Put(key, value(dice, dice.choice((0, 10, 200, 1023, 1024, 4000))))]
    if shape == "large":
        return [Put(key, value(dice, dice.randrange(150_000)))]
    if shape == "many":
        return [Put(each, value(dice, dice.randrange(100))) for each in dice.sample(keys, 20)]
    if shape == "delete":
        return [Delete(key, key + "\0")]
    return [Put(keys[-1], value(dice, 50)), Delete(keys[1], dice.choice(keys[2:])),
            Put(keys[0] + "x" * 300, value(dice, 2000))]


def begin(ledger, changes):
    """The head's value is the time before the write, so that it dates any state that has it."""
    ledger.begin(coded(repr(time.monotonic())), changes)


def written_at(kv):
    return float(base64.b64decode(kv["value"]))


def send(model, client, ledger):
    """One attempt at the pending write."""
    with ledger.lock:
        changes, last, floor = ledger.pending, ledger.last(), model.revisions.newest
        if not changes:
            return True
        ledger.attempts += 1
    key, stamp = coded(ledger.head), changes[0].value
    try:
        found = client.must("kv/txn", compare=[{"key": key, "target": "MOD", "mod_revision": last}],
                            success=[request_of(change) for change in changes],
                            failure=[{"request_range": {"key": key}}])
    except Failed as error:
        if error.says(*REFUSALS):
            ledger.attempts -= 1
        raise
    model.revisions.check_current(revision_of(found), floor)
    if found.get("succeeded"):
        ledger.check_outcome(stamp, Pair(ledger.head, hash(stamp), 0, revision_of(found), 0))
    else:
        ledger.attempts -= 1
        kvs = found["responses"][0]["response_range"].get("kvs")
        ledger.check_outcome(stamp, kvs and pair_of(kvs[0]))
    return True


def write(model, nodes, ledger, changes):
    begin(ledger, changes)
    eventually(lambda: send(model, nodes.root(), ledger), "a write succeeds")


class Load:
    def __init__(self, run):
        self.run, self.model, self.nodes = run, run.model, run.nodes
        self.granting = False
        self.locks = []  # each client holds its lock during a turn
        self.open = threading.Event()
        self.lease_ids = itertools.count(1)

    def start(self):
        clients = [(0.3, self.lease), (0.5, self.login)]
        for ledger in self.model.ledgers:
            clients += [(0.12, self.write, ledger), (0.4, self.read, ledger),
                        (0.3, self.watch, ledger)]
        for i in SLOTS:
            clients += [(0.12, self.probe, i), (0.3, self.eavesdrop, i)]
        self.open.set()
        for number, client in enumerate(clients):
            self.run.thread(self.repeat, random.Random(f"{self.run.seed}/{number}"), *client)

    def repeat(self, dice, interval_s, turn, *arguments):
        lock = threading.Lock()
        self.locks.append(lock)
        while self.open.wait():
            begun = time.monotonic()
            with lock, self.run.recording(), self.run.diagnosis.observing():
                if turn(dice, *arguments):
                    self.run.answers[turn.__name__] += 1
            # Slow answers lengthen the rest, so that a busy machine gets less load.
            time.sleep(dice.uniform(0, 2 * interval_s) + min(3 * (time.monotonic() - begun), 0.7))

    def check_requests_work(self):
        """The clients tolerate errors, so a request that always fails would go unnoticed."""
        nodes, number = self.nodes, next(self.lease_ids)
        nodes.request("lease/grant", done=["already exists"], ID=number, TTL=checks.LONG_TTL)
        nodes.request("lease/keepalive", ID=number)
        nodes.request("lease/revoke", done=["lease not found"], ID=number)
        for _, _, path, body in PROBES.values():
            nodes.request(path, **body)
        logins = ["login"] if self.model.logins else []
        for name in ("write", "read", "watch", "lease", "probe", *logins):
            eventually(lambda: self.run.answers[name], f"the {name} client has had an answer")

    @contextlib.contextmanager
    def suspended(self):
        """No request is in flight inside. Stop the members first: that ends the watches."""
        self.open.clear()
        with contextlib.ExitStack() as stack:
            for lock in self.locks:
                stack.enter_context(lock)
            yield
        self.open.set()

    @contextlib.contextmanager
    def asking(self, i):
        """Yields root's client. Drops the verdict if another program may have answered."""
        nodes = self.nodes
        if not nodes.alive(i) or not nodes.under_test(i):
            raise Failed("not under test")
        try:
            yield nodes.roots[i]
        except Violation as violation:
            if nodes.under_test(i):
                error = violation.__context__ or ""  # the refusal, if there was one
                raise Violation(violation.kind,
                                f"{nodes.name(i)}: {error} {violation.detail}") from None

    def write(self, dice, ledger):
        if not ledger.pending:
            begin(ledger, draw_changes(dice, ledger))
        return send(self.model, self.nodes.root(), ledger)

    def read(self, dice, ledger):
        revisions = self.model.revisions
        floor, stale = revisions.newest, dice.random() < 0.3
        with self.asking(dice.choice(SLOTS)) as client:
            revision = checks.read(self.model, client, ledger, serializable=stale)
            revisions.check_current(revision, 0 if stale else floor)
            past = dice.randint(min(max(revisions.compacted, 1), revision), revision)
            return checks.read(self.model, client, ledger, revision=past, limit=dice.randrange(9),
                               key=f"{ledger.prefix}{dice.randrange(60):02}",
                               keys_only=dice.random() < 0.3, count_only=dice.random() < 0.2)

    def watch(self, dice, ledger):
        # Resumes after an event: a watch from a revision that a jump skipped is canceled.
        start = ledger.last(back=dice.choice((0, 0, 20, 100))) + 1
        with self.asking(dice.choice(SLOTS)) as client:
            responses = checks.watch(self.model, client, ledger, start)
            for _ in itertools.islice(responses, dice.randint(1, 100)):
                self.run.answers["watch"] += 1

    def lease(self, dice):
        if not self.granting:
            return False
        with self.asking(self.nodes.running()[0]) as client:
            live, sent = checks.leases(self.model, client), time.monotonic()
            if len(live) < dice.randint(1, 10):
                number, ttl = next(self.lease_ids), dice.choice((2, 3, 5, checks.LONG_TTL))
                client.must("lease/grant", ID=number, TTL=ttl)
                found = client.must("kv/put", key=coded(f"lease/{number}"), lease=number)
                self.model.leases.append(Lease(number, ttl, sent + ttl, revision_of(found)))
                return True
            lease = dice.choice(live)
            if dice.random() < 0.2:
                lease.safe_until = 0
                found = client.must("lease/revoke", ID=lease.id)
                lease.check(False, revision_of(found), sent)
            elif int(client.must("lease/keepalive", ID=lease.id).get("TTL", 0)) <= 0:
                require(time.monotonic() >= lease.safe_until, "a live lease was not renewed", lease)
            elif lease.safe_until:
                lease.safe_until = sent + lease.ttl
            return True

    def draw_login(self, dice):
        logins = self.model.logins[-6:]
        return dice.choice(logins) if logins and dice.random() < 0.7 else ANONYMOUS

    def attempt(self, i, login, probe):
        need, stale_s, path, body = probe
        sent, access = time.monotonic(), self.model.access
        if need == "ROOT" and True in access.outcomes(login, need, (sent - stale_s, sent)):
            return False  # costly, and proves nothing
        with self.asking(i):
            try:
                found = Client(self.nodes.client[i], login.token).must(path, **body)
            except Failed as error:
                if not error.says(*DENIALS, "authentication is not enabled"):
                    raise
                access.check(login, need, (sent - STALE_S, time.monotonic()), served=False)
                return True
            if found.get("canceled"):
                return False
            since = max([sent - stale_s, *map(written_at, found.get("kvs", []))])
            access.check(login, need, (since, time.monotonic()), served=True)
            return True

    def probe(self, dice, i):
        name = dice.choice(list(PROBES))
        if not self.model.access.current().created:
            time.sleep(0.5)  # there is little to find without users
        try:
            return self.attempt(i, self.draw_login(dice), PROBES[name])
        except Violation as violation:
            raise Violation(f"{violation.kind} ({name})", violation.detail) from None

    def login(self, dice):
        login = self.draw_login(dice)._replace(token=None)
        body = {"name": login.name, "password": login.password}
        return login.name and self.attempt(dice.choice(SLOTS), login,
                                           ("PASSWORD", 0, "auth/authenticate", body))

    def eavesdrop(self, dice, i):
        """A watch gets no event that was written after its right was withdrawn."""
        login = self.draw_login(dice)
        with self.asking(i):
            client = Client(self.nodes.client[i], login.token)
            responses = client.responses(self.model.ledgers[0], range_end="")
            for events in itertools.islice(responses, 80):
                window = (written_at(events[-1]["kv"]), time.monotonic())
                self.model.access.check(login, "STREAM", window, served=True)
                self.run.answers["eavesdrop"] += 1
