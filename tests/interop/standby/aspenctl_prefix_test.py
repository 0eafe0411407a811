#!/usr/bin/env python3
"""`aspenctl prefix`: one tenant is restored and moved while the others go on."""
import base64
import glob
import itertools
import os
import signal
import threading

import search_path  # noqa: F401
import aspenctl
from aspenctl import Running, ask, expect
from auth_client import User, prefix
from cluster import Cluster, coded, wait_until
from verdict import run_cases, run_main, told

COMPACTED = "etcdserver: mvcc: required revision has been compacted"
MOVED = "etcdserver: the key prefix has moved to another cluster"


def pairs(user, tenant):
    return {base64.b64decode(kv["key"]).decode():
            (base64.b64decode(kv.get("value", "")).decode(), int(kv.get("lease", 0)))
            for kv in user.must("kv/range", **prefix(tenant)).get("kvs", [])}


def revision(user):
    return int(user.must("kv/range", key=coded("none"))["header"]["revision"])


def fill(user, tenant, count):
    for first in range(0, count, 100):
        user.must("kv/txn", success=[
            {"request_put": {"key": coded(f"{tenant}{n:06}"), "value": coded("v" * 1000)}}
            for n in range(first, first + 100)])


def cancellation(responses):
    while not (response := responses.get(timeout=30)).get("canceled"):
        pass
    return response


def fences(cluster):
    return {row["prefix"]: row["state"]
            for row in ask(cluster.endpoints(), "prefix", "list")["fences"]}


def wait_for_base_backup(follow, place):
    follow.wait_for(lambda _: glob.glob(f"{place}/*.db"), "a base backup")


class Writer(threading.Thread):
    """Puts and deletes keys of a tenant until it is stopped, and keeps what was acknowledged."""

    def __init__(self, user, tenant):
        super().__init__(daemon=True)
        self.user, self.tenant, self.known = user, tenant, pairs(user, tenant)
        self.errors, self.stopping = set(), False
        self.start()

    def run(self):
        for n in itertools.takewhile(lambda _: not self.stopping, itertools.count()):
            key = f"{self.tenant}w{n % 50}"
            if n % 7:
                error = self.user.put(key, str(n))
                if not error:
                    self.known[key] = (str(n), 0)
            elif not (error := self.user.error("kv/deleterange", key=coded(key))):
                self.known.pop(key, None)
            self.errors |= {error} - {None}

    def stop(self):
        self.stopping = True
        self.join()


def a_point_in_time_replaces_one_prefix(one, _):
    user, place = User(one.client[0]), os.path.join(one.dir, "backups")
    with aspenctl.follow_into(one.endpoints(), place) as follow:
        wait_for_base_backup(follow, place)
        user.must("lease/grant", ID=77, TTL=600)
        user.put("/a/leased", lease=77)
        for key in ("/a/changed", "/a/deleted", "/a/same", "/a0"):
            user.put(key, "old")
        wanted, point = pairs(user, "/a/"), revision(user)
        user.must("lease/revoke", ID=77)
        user.must("kv/deleterange", key=coded("/a/deleted"))
        for key in ("/a/added", "/a/changed", "/a/z", "/a0"):
            user.put(key, "new")
        last = revision(user)
        follow.wait_for(lambda f: any(row["revision"] >= last for row in f.rows()), "a change log")
    restore = ("prefix", "restore", "/a/", "--from", place, "--revision", str(point))
    told(one.aspenctl(*restore), 1, "--replace", "Nothing was changed")
    told(one.aspenctl("prefix", "restore", "/typo/", "--from", place, "--replace"), 1, "has no key")
    expect((revision(user), fences(one)), (last, {}), "after the refusals")
    own, other = user.watch(**prefix("/a/")), user.watch(key=coded("/a0"))
    made = ask(one.endpoints(), *restore, "--replace")
    expect([made[name] for name in ("keys", "written", "deleted", "leases")], [4, 3, 2, 1], made)
    expect(pairs(user, "/a/"), wanted, "the tenant")
    expect(user.must("lease/timetolive", ID=77)["grantedTTL"], "600", "its lease")
    assert "compact_revision" in cancellation(own)
    assert "compact_revision" in cancellation(user.watch(**prefix("/a/"), start_revision=last))
    expect(user.error("kv/range", **prefix("/a/"), revision=last), COMPACTED, "its old revision")
    expect(user.must("kv/range", key=coded("/a0"), revision=point)["kvs"][0]["value"],
           coded("old"), "the neighbour's history")
    user.put("/a0", "newer")
    expect(other.get(timeout=30)["events"][0]["kv"]["value"], coded("newer"), "its watch")


def a_new_cluster_gets_one_tenant_and_a_higher_revision(one, _):
    user, file = User(one.client[0]), os.path.join(one.dir, "all.db")
    fill(user, "/b/", 2500)
    saved = ask(one.endpoints(), "snapshot", "save", file)
    with Cluster.formed(1) as new:
        made = ask(new.endpoints(), "prefix", "restore", "/b/", "--snapshot", file)
        assert made["revision"] > saved["revision"] + 10**13, made
        expect(pairs(User(new.client[0]), "/"), pairs(user, "/b/"), "all its keys")


def a_move_loses_no_acknowledged_write(one, two):
    source, destination = User(one.client[0]), User(two.client[0])
    place = os.path.join(two.dir, "backups")
    fill(source, "/c/", 2000)
    source.must("lease/grant", ID=78, TTL=600)
    source.put("/c/leased", lease=78)
    writers = [Writer(source, "/c/"), Writer(source, "/d/"), Writer(destination, "/e/")]
    watch = source.watch(**prefix("/c/"))
    with aspenctl.follow_into(two.endpoints(), place) as follow:
        wait_for_base_backup(follow, place)
        made = ask(one.endpoints(), "prefix", "move", "/c/", "--to", two.endpoints())
        wait_until(lambda: MOVED in writers[0].errors, "the tenant's writer is told")
        for writer in writers:
            writer.stop()
        last = revision(destination)
        follow.wait_for(lambda f: any(row["revision"] >= last for row in f.rows()), "a change log")
    expect([writer.errors for writer in writers[1:]], [set(), set()], "the other tenants' errors")
    expect(pairs(destination, "/c/"), writers[0].known, "the tenant")
    ended = cancellation(watch)
    assert MOVED in ended["cancel_reason"] and source.get("/c/leased") == MOVED, ended
    resumed = destination.watch(**prefix("/c/"), start_revision=ended["header"]["revision"])
    expect(int(cancellation(resumed)["compact_revision"]), made["revision"], "a resumed watch")
    expect((fences(one), fences(two)), ({"/c/": "moved"}, {}), "the fences")
    with Cluster(1) as copy:
        ask(copy.endpoints(), "backup", "restore", place, *copy.restore_flags(0))
        copy.start_ready(0)
        expect(pairs(User(copy.client[0]), "/c/"), writers[0].known, "the destination's backup")
    told(one.aspenctl("prefix", "move", "/c/", "--to", two.endpoints()), 1, "has moved")
    destination.put("/c/there", "v")
    back = ("prefix", "move", "/c/", "--to", one.endpoints())
    told(two.aspenctl(*back), 1, "--replace")
    expect(ask(two.endpoints(), *back, "--replace")["written"], 1, "the way back")
    expect(pairs(source, "/c/"), {**writers[0].known, "/c/there": ("v", 0)}, "the tenant")
    expect(ask(two.endpoints(), "del", "/c/", "--prefix")["deleted"], len(writers[0].known) + 1,
           "the keys that were left behind")


def an_older_backup_restores_above_an_unfenced_source(*_):
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster(1) as copy:
        file, tenants = os.path.join(one.dir, "before.db"), ("/a/", "/b/", "/c/")
        for tenant in tenants:
            User(one.client[0]).put(tenant)
        ask(one.endpoints(), "snapshot", "save", file)
        for tenant in tenants:
            moved = ask(one.endpoints(), "prefix", "move", tenant, "--to", two.endpoints())
            ask(one.endpoints(), "prefix", "unfence", tenant)
            assert revision(User(one.client[0])) > moved["revision"], moved
        made = ask(copy.endpoints(), "snapshot", "restore", file, *copy.restore_flags(0))
        assert made["revision"] > revision(User(one.client[0])), made


def a_killed_move_is_resumed(one, two):
    source, destination = User(one.client[0]), User(two.client[0])
    fill(source, "/f/", 20_000)
    writer, move = Writer(source, "/f/"), ("prefix", "move", "/f/", "--to", two.endpoints())
    for number in (signal.SIGINT, signal.SIGKILL):
        copied = revision(destination)
        with Running(one.endpoints(), *move) as moving:
            moving.wait_for(lambda _: "/f/" in fences(two) and revision(destination) > copied,
                            "the copy has begun")
            assert moving.end(number) != 0
        assert "read-only" in destination.put("/f/early")
    file = os.path.join(two.dir, "partial.db")
    ask(two.endpoints(), "snapshot", "save", file)
    told(one.aspenctl("prefix", "restore", "/f/", "--snapshot", file, "--replace"), 1,
         "may be incomplete", "Nothing was changed")
    leader = two.wait_leader()
    with Running(one.endpoints(), *move) as moving:
        two.restart(leader)
        expect(moving.wait(120), 0, moving.errors())
    two.wait_ready()
    writer.stop()
    expect(pairs(destination, "/f/"), writer.known, "the tenant")


def an_incomplete_copy_stays_closed_after_a_restore(*_):
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster(1) as copy:
        file, user = os.path.join(two.dir, "partial.db"), User(copy.client[0])
        fill(User(one.client[0]), "/j/", 10_000)
        with Running(one.endpoints(), "prefix", "move", "/j/", "--to", two.endpoints()) as moving:
            User(two.client[0]).watch(**prefix("/"), start_revision=1).get(timeout=30)
            moving.process.send_signal(signal.SIGSTOP)
            ask(two.endpoints(), "snapshot", "save", file)
            expect(moving.end(signal.SIGCONT, 120), 0, moving.errors())
        ask(copy.endpoints(), "snapshot", "restore", file, *copy.restore_flags(0))
        copy.start_ready(0)
        read_and_write = [{"request_range": prefix("/j/")}, {"request_put": {"key": coded("k")}}]
        for error in (user.get("/j/000000"), user.error("kv/range", **prefix("/")),
                      user.error("kv/txn", success=read_and_write),
                      user.error("watch", create_request=prefix("/j/"))):
            assert "incomplete" in str(error), error
        told(copy.aspenctl("prefix", "unfence", "/j/"), 1, "--discard", "--force")
        assert "incomplete_prefix" in copy.aspenctl("-o", "json", "diagnose").stdout
        ask(one.endpoints(), "prefix", "move", "/j/", "--to", copy.endpoints())
        expect(len(pairs(user, "/j/")), 10_000, "the keys after a repeated move")
        copy.kill(0)
        copy.wipe(0)
        ask(copy.endpoints(), "snapshot", "restore", file, *copy.restore_flags(0))
        copy.start_ready(0)
        ask(copy.endpoints(), "prefix", "unfence", "/j/", "--discard")
        expect(pairs(user, "/j/"), {}, "the keys after giving up")


def a_move_that_does_not_fit_changes_nothing(one, _):
    fill(User(one.client[0]), "/k/", 20_000)
    with Cluster.formed(1, flags=["--quota-bytes", "16MiB"]) as small:
        told(one.aspenctl("prefix", "move", "/k/", "--to", small.endpoints()), 1,
             "--skip-space-check", "Nothing was changed")
        expect(fences(small), {}, "the fences")


def compactions_do_not_stop_a_restore(one, _):
    user, file = User(one.client[0]), os.path.join(one.dir, "compacted.db")
    user.put("/h/kept")
    ask(one.endpoints(), "snapshot", "save", file)
    fill(user, "/h/", 20_000)
    with Running(one.endpoints(), "prefix", "restore", "/h/", "--snapshot", file,
                 "--replace") as restoring:
        before = revision(user)
        restoring.wait_for(lambda _: revision(user) > before + 1, "the restore writes")
        user.must("kv/compaction", revision=revision(user))
        expect(restoring.wait(120), 0, restoring.errors())
    expect(pairs(user, "/h/"), {"/h/kept": ("v", 0)}, "the tenant")


def a_neighbours_lease_is_not_taken_for_the_tenants(one, two):
    for cluster, key, ttl in ((one, "/i/leased", 3600), (two, "/neighbour", 600)):
        User(cluster.client[0]).must("lease/grant", ID=79, TTL=ttl)
        User(cluster.client[0]).put(key, lease=79)
    told(one.aspenctl("prefix", "move", "/i/", "--to", two.endpoints()), 1, "another lease",
         "The source still serves")


def wrong_moves_change_nothing(one, two):
    User(one.client[0]).put("/g/1")
    before = [(revision(User(each.client[0])), fences(each)) for each in (one, two)]
    told(one.aspenctl("prefix", "move", "/g/", "--to", one.endpoints()), 1, "the same cluster")
    told(one.aspenctl("prefix", "move", "/none/", "--to", two.endpoints()), 1, "has no key")
    told(one.aspenctl("prefix", "move", "/", "--to", two.endpoints(), "--replace"), 1, "overlaps")
    told(one.aspenctl("prefix", "move", "", "--to", two.endpoints()), 2)
    told(one.aspenctl("prefix", "restore", "/g/"), 2, "--from")
    told(one.aspenctl("prefix", "unfence", "/g/"), 1, "is not fenced")
    expect([(revision(User(each.client[0])), fences(each)) for each in (one, two)], before, "both")


def main():
    with Cluster.formed(1) as one, Cluster.formed(3) as two:
        run_cases((a_point_in_time_replaces_one_prefix,
                   a_new_cluster_gets_one_tenant_and_a_higher_revision,
                   a_move_loses_no_acknowledged_write, a_killed_move_is_resumed,
                   an_incomplete_copy_stays_closed_after_a_restore,
                   a_move_that_does_not_fit_changes_nothing,
                   compactions_do_not_stop_a_restore, wrong_moves_change_nothing,
                   an_older_backup_restores_above_an_unfenced_source,
                   a_neighbours_lease_is_not_taken_for_the_tenants), one, two)


if __name__ == "__main__":
    run_main(main)
