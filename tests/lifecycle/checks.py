"""Asks members what they have and compares it with the model; checks processes and disks."""
import collections
import contextlib
import os
import pathlib
import re
import time

from client import (COMPACTED, DENIALS, Client, Failed, WatchCompacted, event_of, eventually,
                    pair_of, revision_of)
from gateway_client import coded
from model import Login, Violation, require
from nodes import MEMORY_LIMIT, MIB, SEGMENT

LONG_TTL = 86400


def read(model, client, ledger, **query):
    """One checked range request; returns the revision that it read."""
    query = {"key": ledger.head, **query}
    try:
        found = client.must("kv/range", **{**query, "key": coded(query["key"])},
                            range_end=coded(ledger.end))
    except Failed as error:
        if error.says(COMPACTED) and "revision" in query:
            model.revisions.check_compacted(query["revision"])
        raise
    revision = query.get("revision") or revision_of(found)
    ledger.check_range(revision, {**query, "member": client.address},
                       [pair_of(kv) for kv in found.get("kvs", [])], int(found.get("count", 0)))
    return revision


def watch(model, client, ledger, start):
    """Yields the last revision of each checked response."""
    try:
        for response in client.responses(ledger, start_revision=start, prev_kv=True):
            events = [event_of(event) for event in response]
            ledger.check_events(start, events, model.revisions.compacting)
            start = events[-1].pair.mod + 1
            yield start - 1
    except WatchCompacted as error:
        model.revisions.check_canceled(start, error.applied)
        raise
    except Failed as error:
        if error.says(COMPACTED):
            model.revisions.check_compacted(start)
        raise


def history(model, client, ledger, until, since=0):
    """Replays the uncompacted history between two revisions."""
    start = max(since, model.revisions.compacting) + 1
    last = max((pair.mod for pair in ledger.at(until)), default=0)
    return last < start or any(seen >= last for seen in watch(model, client, ledger, start))


def leased_keys(client):
    found = client.must("kv/range", key=coded("lease/"), range_end=coded("lease0"))
    return {int(kv.get("lease", 0)) for kv in found.get("kvs", [])}, revision_of(found)


def leases(model, client):
    """Returns the leases that still have their key."""
    known = list(model.leases)
    present, revision = leased_keys(client)
    require(0 not in present, "a key lost its lease", client.address)
    for lease in known:
        lease.check(lease.id in present, revision, time.monotonic())
    return [lease for lease in known if lease.id in present]


def users(client, rights):
    enabled = client.must("auth/status").get("enabled", False)
    names = set(client.must("auth/user/list").get("users", [])) - {"root"}
    require((enabled, names) == (rights.enabled, set(rights.users)), "the users are wrong",
            f"{client.address}: enabled {enabled}, {names}; expected {rights}")
    for name, account in rights.users.items():
        found = "".join(permission.get("permType", "READ")
                        for role in client.must("auth/user/get", name=name).get("roles", [])
                        for permission in client.must("auth/role/get", role=role).get("perm", []))
        require(found == account.permission, "a permission is wrong", f"{name}: {found}; {rights}")


def log_in(address, rights):
    try:
        return [Login(name, password, rights.epoch, Client(address).login(name, password).token)
                for name, (password, _) in rights.users.items() if rights.enabled]
    except Failed as error:
        require(not error.says(*DENIALS), "the right password was refused", error)
        raise


def member(model, client, since):
    floor = model.revisions.newest
    for ledger in (*model.ledgers, model.bulk):
        model.revisions.check_current(read(model, client, ledger), floor)
    for ledger in model.ledgers:
        history(model, client, ledger, floor, since)
    if model.revisions.compacted > 1:
        with contextlib.suppress(Failed):
            client.must("kv/range", key=coded("none"), revision=model.revisions.compacted - 1)
            raise Violation("a compacted revision is readable", client.address)
    leases(model, client)
    users(client, model.access.current())
    return True


def copy(model, client, revision, rights):
    """A restored copy has the state of `revision` and these rights."""
    for ledger in (*model.ledgers, model.bulk):
        found = client.must("kv/range", key=coded(ledger.head), range_end=coded(ledger.end))
        ledger.check_range(revision, {"key": ledger.head, "member": "the copy"},
                           [pair_of(kv) for kv in found.get("kvs", [])], int(found.get("count", 0)))
    present, _ = leased_keys(client)
    for lease in list(model.leases):
        if lease.attached > revision or lease.gone <= revision:
            require(lease.id not in present, "a copy has a lease from another time", lease)
        elif lease.ttl == LONG_TTL and lease.safe_until:
            granted = client.must("lease/timetolive", ID=lease.id).get("grantedTTL")
            require(not lease.safe_until or (lease.id in present and granted == str(LONG_TTL)),
                    "a copy lacks a lease", f"{lease}: TTL {granted}")
    users(client, rights)
    log_in(client.address, rights)
    return True


def health(model, nodes, since):
    """All members are ready voters, take writes, and have the model's data, and its history after
    the revision `since`. Returns the revision up to which the history was checked."""
    nodes.wait_ready()
    floor = nodes.revision()
    eventually(lambda: all(each.last() > floor for each in model.ledgers), "the load writes again")
    for i in nodes.members:
        eventually(lambda: nodes.roots[i].must("kv/put", key=coded("health")), "a member writes")
        eventually(lambda: member(model, nodes.roots[i], since), "a member serves its data")
    eventually(lambda: not nodes.request("maintenance/alarm").get("alarms"), "no alarm is raised")
    expected = [(nodes.name(i), False) for i in sorted(nodes.members)]
    eventually(lambda: expected == sorted(
        (each.get("name", ""), each.get("isLearner", False))
        for each in nodes.request("cluster/member/list")["members"]), "the member list is right")

    def collect_logins():
        known = {login[:3] for login in model.logins}
        found = log_in(nodes.root().address, model.access.current())
        model.logins += [login for login in found if login[:3] not in known]
        return True
    eventually(collect_logins, "the users can log in")
    return floor


def disk_use(nodes, i):
    """After the bulk data was deleted and compacted, a member frees its space by itself."""
    folders = collections.Counter()
    for path in nodes.files(i, "*"):
        with contextlib.suppress(FileNotFoundError):
            folders[str(path.parent.relative_to(nodes.disk(i)))] += path.stat().st_blocks * 512
    log = sum(size for folder, size in folders.items() if folder.endswith("/log"))
    # A member keeps its last checkpoint for two minutes, so that a transfer can resume.
    checkpoint = max((size for name, size in folders.items() if "/snapshots/" in name), default=0)
    if log > 8 * SEGMENT or sum(folders.values()) - log - checkpoint > 48 * MIB:
        raise Failed(f"{nodes.name(i)}: {folders}")
    in_use = int(nodes.roots[i].must("maintenance/status").get("dbSizeInUse", 0))
    if in_use > 24 * MIB:
        raise Failed(f"{nodes.name(i)}: dbSizeInUse is {in_use}")
    return True


def exits(nodes):
    for i, process in list(nodes.watched.items()):
        if process.poll() is not None and nodes.watched.get(i) is process:
            raise Violation(f"{nodes.kinds[i]} exited with status {process.returncode}",
                            f"{nodes.name(i)}: {nodes.log(i)[-1500:]}")


def memory(nodes):
    if os.environ.get("ASPEN_SANITIZED") == "1":
        return
    for i, process in list(nodes.watched.items()):
        with contextlib.suppress(OSError):
            status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
            peak = re.search(r"VmHWM:\s*(\d+)", status)
            if peak and nodes.under_test(i) and nodes.watched.get(i) is process:
                require(int(peak[1]) * 1024 <= MEMORY_LIMIT, "a node exceeded its memory limit",
                        f"{nodes.name(i)}: {int(peak[1]) // 1024} MiB")


def logs(folder):
    for path in pathlib.Path(folder).glob("*.log"):
        report = re.search(r"(\w+Sanitizer:|: runtime error:).*", path.read_text(errors="replace"))
        require(not report, "a sanitizer reported an error", report and f"{path}: {report[0]}")
