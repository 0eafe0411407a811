"""What must be true of a cluster: data, history, leases, rights and backups. It does no I/O.

Each check takes an observation and raises Violation. Times come from one monotonic clock, and a
slow machine only widens the set of accepted observations.
"""
import collections
import dataclasses
import itertools
import math
import threading

# Values are hashed. In an event, version 0 is a delete.
Pair = collections.namedtuple("Pair", "key value create mod version")
Event = collections.namedtuple("Event", "pair previous")
Put = collections.namedtuple("Put", "key value")
Delete = collections.namedtuple("Delete", "key end")
Account = collections.namedtuple("Account", "password permission")
Login = collections.namedtuple("Login", "name password epoch token")
ANONYMOUS = Login(None, None, None, None)
BUMP_MIN = 10**13  # the lowest revision after a default bump
FUTURE_REVISIONS_MAX = 100_000


class Violation(Exception):
    """`kind` has nothing that varies between runs, so that a campaign can group by it."""

    def __init__(self, kind, detail=""):
        super().__init__(f"{kind}: {detail}")
        self.kind, self.detail = kind, str(detail)


def require(condition, kind, detail=""):
    if not condition:
        raise Violation(kind, detail)


def require_equal(found, expected, kind, where):
    if found != expected:
        first = next((both for both in zip(found, expected) if both[0] != both[1]), None)
        raise Violation(kind, f"{where}: found {len(found)}, expected {len(expected)}; "
                              f"first difference (found, expected): {first}")


class Ledger:
    """The exact history of the keys under one prefix, which has one writer.

    Each write is a transaction that first puts a unique value in the key `head`, on condition that
    the head is unchanged. The writer repeats it until the outcome is known, so it applies at most
    once. Any response that contains the head reveals the revision of the pending write.
    """

    def __init__(self, prefix):
        self.prefix, self.head, self.end = prefix, prefix + "!", prefix + "~"
        self.lock = threading.RLock()
        self.events = []
        self.pairs = {}
        self.pending = None
        self.attempts = 0  # of the pending write, that may have taken effect
        self.complete = 0  # the history is known up to this revision

    def last(self, back=0):
        """The revision of the last event, or of the one `back` events before it."""
        with self.lock:
            return self.events[-1 - back].pair.mod if back < len(self.events) else 0

    def begin(self, stamp, changes):
        with self.lock:
            assert self.pending is None
            self.pending, self.attempts = [Put(self.head, stamp), *changes], 0

    def observe(self, pair):
        """Applies the pending write if `pair` is its head."""
        with self.lock:
            if not self.pending or pair[:2] != (self.head, hash(self.pending[0].value)):
                return
            require(self.attempts, "a refused write took effect", pair)
            require(pair.mod > self.complete, "a write took effect in the past", pair)
            for change in self.pending:
                self._apply(change, pair.mod)
            self.pending, self.complete = None, pair.mod

    def _apply(self, change, revision):
        if isinstance(change, Delete):
            for key in sorted(key for key in self.pairs if change.key <= key < change.end):
                self.events.append(Event(Pair(key, hash(""), 0, revision, 0), self.pairs.pop(key)))
            return
        old = self.pairs.get(change.key)
        new = Pair(change.key, hash(change.value), old.create if old else revision, revision,
                   old.version + 1 if old else 1)
        self.pairs[new.key] = new
        self.events.append(Event(new, old))

    def at(self, revision):
        with self.lock:
            pairs = dict(self.pairs)
            for pair, previous in reversed(self.events):
                if pair.mod <= revision:
                    break
                pairs[pair.key] = previous
        return sorted(filter(None, pairs.values()))

    def check_outcome(self, stamp, head):
        """`head` is what a transaction wrote or, if its condition failed, what it found."""
        with self.lock:
            require(head and head.value == hash(stamp), "an acknowledged write is lost",
                    f"found {head}, expected revision {self.last()}")
            self.observe(head)
            require(head.mod == self.last(), "a write has two revisions", head)

    def check_range(self, revision, query, pairs, count):
        """A query that omits the head must be at a revision up to `complete`."""
        with self.lock:
            if pairs:
                self.observe(pairs[0])
            expected = [pair._replace(value=hash("")) if query.get("keys_only") else pair
                        for pair in self.at(revision) if pair.key >= query["key"]]
            where = f"{query} at {revision}"
            shown = [] if query.get("count_only") else expected[: query.get("limit") or None]
            require_equal(pairs, shown, "a read returned wrong data", where)
            require(count == len(expected), "a read returned a wrong count", f"{where}: {count}")
            self.complete = max(self.complete, revision)

    def check_events(self, start, events, compacted):
        """The next response of a watch with prev_kv that has reached revision `start`."""
        def comparable(some):
            return [event if event.pair.mod > compacted else event.pair for event in some]

        with self.lock:
            for event in events:
                self.observe(event.pair)
            last = events[-1].pair.mod
            recent = itertools.takewhile(lambda each: each.pair.mod >= start, reversed(self.events))
            expected = [event for event in recent if event.pair.mod <= last][::-1]
        require_equal(comparable(events), comparable(expected), "a watch delivered wrong events",
                      f"{self.prefix} from {start} to {last}")

    def rewind(self, revision):
        if self.last() > revision:
            self.pending = None
        self.pairs = {pair.key: pair for pair in self.at(revision)}
        self.events = [event for event in self.events if event.pair.mod <= revision]
        self.complete = min(self.complete, revision)


class Revisions:
    def __init__(self):
        self.lock = threading.Lock()
        self.newest = 0  # that any client has seen
        self.compacted = 0  # acknowledged
        self.compacting = 0  # requested

    def check_current(self, revision, floor):
        """`floor` is the value of `newest` before a linearizable request was sent."""
        require(revision >= floor, "the revision went back", f"{revision} after {floor}")
        with self.lock:
            self.newest = max(self.newest, revision)

    def check_compacted(self, revision):
        require(revision < self.compacting, "uncompacted history is lost",
                f"{revision}, compacted up to {self.compacting}")

    def check_canceled(self, start, applied):
        """A member at revision `applied` canceled a watch as compacted. After a revision bump, so
        does a member that has yet to apply the jump of a prefix move or restore."""
        if min(self.compacting, applied) < BUMP_MIN or start <= applied + FUTURE_REVISIONS_MAX:
            self.check_compacted(start)


@dataclasses.dataclass
class Lease:
    """A lease with one key."""
    id: int
    ttl: int
    safe_until: float  # the TTL after the last acknowledged renewal was sent; 0 once revoking
    attached: int  # the revision of the key
    gone: float = math.inf  # the first revision at which the key was missing

    def check(self, present, revision, now):
        if present:
            require(revision < self.gone, "the key of an ended lease exists", self)
        else:
            require(now >= self.safe_until, "a lease ended early", f"{self} at {now}")
            self.gone = min(self.gone, revision)


@dataclasses.dataclass(frozen=True)
class Rights:
    """Who may do what. Each user has a role of the same name; root is not listed."""
    created: bool = False  # whether the cluster has ever had a user
    enabled: bool = False
    epoch: int = 0  # changes when all tokens become invalid
    users: dict = dataclasses.field(default_factory=dict)

    def allows(self, login, need):
        """`need` is PASSWORD, LOGIN, READ, WRITE, ROOT, or STREAM for an established watch."""
        if not self.enabled:
            return need != "PASSWORD"
        account = self.users.get(login.name)
        if account is None:
            return False
        if need == "STREAM":
            return "READ" in account.permission
        if account.password != login.password:
            return False
        return need == "PASSWORD" or (
            login.epoch == self.epoch and (need == "LOGIN" or need in account.permission))


class Access:
    """Rights over time. Both the old and the new ones are possible while a change is under way."""

    def __init__(self, rights):
        self.periods = [[-math.inf, math.inf, rights]]

    def current(self):
        return self.periods[-1][2]

    def begin(self, rights, now):
        self.periods.append([now, math.inf, rights])

    def commit(self, now):
        self.periods[-2][1] = now

    def outcomes(self, login, need, window):
        return {rights.allows(login, need) for start, end, rights in self.periods
                if start <= window[1] and window[0] <= end}

    def check(self, login, need, window, served):
        who = "a user" if login.name else "an anonymous client"
        require(served in self.outcomes(login, need, window),
                f"{who} was served without {need}" if served else f"{who} was denied {need}",
                f"{login[:3]} during {window}; last rights {self.periods[-2:]}")


class Backups:
    """The backups in one location."""

    def __init__(self):
        self.owners = {}  # file name: the cluster whose retention counts the file

    def add(self, name, cluster, keep=None):
        self.owners[name] = cluster
        own = sorted(name for name, owner in self.owners.items() if owner == cluster)
        for expired in own[:-keep] if keep else []:
            del self.owners[expired]

    def take_over(self, cluster, ancestors):
        self.owners = {name: cluster if owner in ancestors else owner
                       for name, owner in self.owners.items()}

    def check(self, names):
        missing, extra = self.owners.keys() - names, names - self.owners.keys()
        require(not missing, "a backup is missing", f"{missing} of {self.owners}")
        require(not extra, "an expired or unknown backup exists", f"{extra} beside {self.owners}")


class Model:
    def __init__(self):
        self.ledgers = [Ledger("a/"), Ledger("b/")]  # of the background load
        self.bulk = Ledger("bulk/")
        self.revisions = Revisions()
        self.leases = []
        self.access = Access(Rights())
        self.logins = []  # including those that have become invalid
        self.backups = Backups()

    def rewind(self, old, new, rights):
        """A new cluster starts at revision `new`, with the data of revision `old`."""
        for ledger in (*self.ledgers, self.bulk):
            ledger.rewind(old)
        self.revisions.newest = new
        if new != old:
            self.revisions.compacted = self.revisions.compacting = new
        for lease in self.leases:
            if lease.attached > old:
                lease.safe_until, lease.gone = 0, old
            elif lease.gone > old:
                lease.gone = math.inf
        self.access = Access(rights)
