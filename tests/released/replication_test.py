#!/usr/bin/env python3
"""A standby, a backup location and a half-finished move of 0.4.0 continue under these programs,
whichever site is upgraded first. Exit status 77: the released programs are missing."""
import contextlib
import os
import pathlib
import sys
import tempfile
import time

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "interop"))
from aspenctl import Running, ask, expect, follow_into  # noqa: E402
from aspenctl_prefix_test import fences, fill, pairs  # noqa: E402
from auth_client import User  # noqa: E402
from backup_journal_test import (  # noqa: E402
    a_timeline_keeps_its_last_users_without_the_next_journal, archiving, replicate, restored)
from cluster import Cluster, coded, wait_until  # noqa: E402
import releases  # noqa: E402
from sites import ALL, demote, expect_equal, follow, promote, status, wait_caught_up  # noqa: E402
from standby_location_test import restored_keys, wait_archived, wait_backups  # noqa: E402
from switchover_test import archived_moment, switch_over  # noqa: E402
from verdict import run_cases, run_main, skip_without, told  # noqa: E402

RELEASE = "135ce28"
PROGRAMS = tempfile.TemporaryDirectory(prefix="aspen-released-")


@contextlib.contextmanager
def released_site():
    with Cluster(1) as site:
        site.programs[0] = PROGRAMS.name
        site.bootstrap()
        yield site


def released(site, *command):
    return Running(site.endpoints(), *command, binary=os.path.join(PROGRAMS.name, "aspenctl"))


def released_archiver(endpoints, place):
    return Running(endpoints, "-o", "json", "backup", "follow", place, "--interval", "1",
                   binary=os.path.join(PROGRAMS.name, "aspenctl"))


def upgrade(site):
    site.programs[0] = None
    site.restart(0)
    site.wait_ready()


def a_standby_and_a_location_continue(upgraded):
    with released_site() as one, released_site() as two:
        place = os.path.join(one.dir, "backups")
        with released_archiver(one.endpoints(), place) as archiver:
            wait_backups(archiver, place, 1)
            with released(two, "standby", "follow", "--from", one.endpoints()) as follower:
                wait_caught_up(follower, two, one)
                upgrade((one, two)[upgraded])
                User(one.client[0]).put("old programs")
                wait_caught_up(follower, two, one)
            wait_archived(archiver, one)
        with follow_into(one.endpoints(), place), follow(two, place) as follower:
            User(one.client[0]).put("new programs")
            wait_caught_up(follower, two, one)
            promote(two, demote(one))
            assert "copying" not in follower.errors(), follower.errors()
        with follow_into(two.endpoints(), place) as archiver, follow(one, two) as follower:
            wait_backups(archiver, place, 2)
            User(two.client[0]).put("promoted")
            wait_caught_up(follower, one, two)
            wait_archived(archiver, two)
        expect_equal(one, two)
        expect(restored_keys(place), set(map(coded, ("old programs", "new programs", "promoted"))),
               "the restore")


def a_killed_move_continues(upgraded):
    with released_site() as one, released_site() as two:
        fill(User(one.client[0]), "/a/", 20_000)
        move = ("prefix", "move", "/a/", "--to", two.endpoints())
        with released(one, *move) as moving:
            moving.wait_for(lambda _: fences(two), "the copy has begun")
        upgrade((one, two)[upgraded])
        ask(one.endpoints(), *move)
        expect(len(pairs(User(two.client[0]), "/a/")), 20_000, "the keys")
        expect((fences(one), fences(two)), ({"/a/": "moved"}, {}), "the fences")


def the_released_follower_reads_change_logs_with_a_journal():
    with Cluster.formed(1) as one, released_site() as two:
        place, user = os.path.join(one.dir, "backups"), User(one.client[0])
        with follow_into(one.endpoints(), place) as archiver:
            wait_backups(archiver, place, 1)
            with released(two, "standby", "follow", "--from", place) as follower:
                user.must("auth/role/add", name="kept")
                for lease in (1, 2, 3):
                    user.must("lease/grant", ID=lease, TTL=600)
                    user.put(f"held by {lease}", lease=lease)
                    wait_caught_up(follower, two, one)
                promote(two, demote(one))
        expect_equal(one, two)
        User(two.client[0]).must("auth/role/get", role="kept")


def a_deleted_role_stays_deleted_when_continuous_backup_is_upgraded():
    with Cluster.formed(1) as one:
        place, user = os.path.join(one.dir, "backups"), User(one.client[0])
        user.must("auth/role/add", name="deleted")
        with released(one, "backup", "follow", place, "--interval", "1") as archiver:
            wait_backups(archiver, place, 1)
            user.must("auth/role/delete", role="deleted")
            archived_moment(one, place)
        stopped = int(time.time()) + 1
        wait_until(lambda: time.time() > stopped, "the next second")
        with follow_into(one.endpoints(), place):
            archived_moment(one, place)
        until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(stopped))
        with restored(place, until, "--until") as copy:
            expect(User(copy.client[0]).must("auth/role/list").get("roles"), None, "the roles")


def a_prefix_that_may_be_incomplete_replaces_no_keys():
    with released_site() as one, Cluster.formed(1) as two:
        user, live = User(one.client[0]), User(two.client[0])
        with archiving(one) as place:
            fill(user, "/batch/", 100)
            user.put("/single/key")
        for state in pathlib.Path(place).glob("*state*"):
            state.unlink()
        live.put("/batch/live")
        restore = ("prefix", "restore", "--from", place, "--replace")
        told(two.aspenctl(*restore, "/batch/"), 1, "incomplete", "--force", "Nothing was changed")
        expect((len(pairs(live, "/batch/")), fences(two)), (1, {}), "the live prefix")
        expect(ask(two.endpoints(), *restore, "/batch/", "--force")["keys"], 100, "the keys")
        expect(ask(two.endpoints(), *restore, "/single/")["keys"], 1, "the keys")

        # The backup's own cluster knows, until the next restore or compaction.
        expect(ask(one.endpoints(), *restore, "/single/")["written"], 0, "the written keys")
        told(one.aspenctl(*restore, "/single/"), 1, "add --force")
        user.put("/batch/mistake")
        expect(ask(one.endpoints(), *restore, "/batch/")["deleted"], 1, "the deleted keys")
        told(one.aspenctl(*restore, "/"), 1, "add --force")
        ask(one.endpoints(), "compact", str(ask(one.endpoints(), "standby", "status")["revision"]))
        told(one.aspenctl(*restore, "/batch/"), 1, "--force")


def a_move_that_the_base_backup_caught_needs_force():
    with released_site() as one, released_site() as two, Cluster.formed(1) as empty:
        fill(User(one.client[0]), "/a/", 20_000)
        move = ("prefix", "move", "/a/", "--to", two.endpoints())
        with released(one, *move) as moving:
            moving.wait_for(lambda _: fences(two), "the copy has begun")
        with archiving(two) as place, released(one, *move) as moving:
            expect(moving.wait(), 0, moving.errors())
        restore = ("prefix", "restore", "/a/", "--from", place)
        told(empty.aspenctl(*restore), 1, "moved in", "add --force", "Nothing was changed")
        expect(ask(empty.endpoints(), *restore, "--force")["keys"], 20_000, "the keys")


def sampled_roles_end_with_their_timeline():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        place = os.path.join(one.dir, "backups")
        User(one.client[0]).put("old")
        with released_archiver(one.endpoints(), place) as archiver:
            wait_backups(archiver, place, 1)
            with follow(two, one) as follower:
                wait_caught_up(follower, two, one)
                promote(two, demote(one))
            User(two.client[0]).must("auth/role/add", name="new")
            with follow(one, two) as follower:
                for key in ("new", "after the state file"):
                    User(two.client[0]).put(key)
                    wait_caught_up(follower, one, two)
                    wait_archived(archiver, one)
        with restored(place, 1, "--timeline") as copy:
            expect(User(copy.client[0]).must("auth/role/list").get("roles", []), [], "the roles")
            assert "may lack its last changes" in copy.warning, copy.warning


def a_timeline_of_unknown_end_needs_a_revision():
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster.formed(1) as stale:
        place = os.path.join(one.dir, "backups")
        User(one.client[0]).put("kept")
        replicate(stale, one)
        with released_archiver(one.endpoints(), place) as archiver:
            wait_backups(archiver, place, 1)
            User(one.client[0]).put("lost")
            last = status(one)["revision"]
            switch_over(one, two)
            User(two.client[0]).put("of the successor")
            replicate(one, two)
            wait_archived(archiver, one)
        ask(stale.endpoints(), "standby", "promote", "--force")
        ask(stale.endpoints(), "backup", "create", place)
        with Cluster(1) as copy:
            restore = ("backup", "restore", place, *copy.restore_flags(0), "--timeline", "1")
            told(copy.aspenctl(*restore), 1, "do not show", "Give --revision")
        with restored(place, last, "--timeline", "1", "--revision") as copy:
            expect(User(copy.client[0]).must("kv/range", **ALL)["count"], "2", "the keys")
            assert "later primary" in copy.warning, copy.warning


def main():
    run_cases((a_timeline_of_unknown_end_needs_a_revision, sampled_roles_end_with_their_timeline,
               a_move_that_the_base_backup_caught_needs_force,
               a_prefix_that_may_be_incomplete_replaces_no_keys,
               the_released_follower_reads_change_logs_with_a_journal,
               a_deleted_role_stays_deleted_when_continuous_backup_is_upgraded))
    for failover in (False, True):
        run_cases((a_timeline_keeps_its_last_users_without_the_next_journal,), failover,
                  released_archiver)
    for upgraded in (0, 1):
        run_cases((a_standby_and_a_location_continue, a_killed_move_continues), upgraded)


if __name__ == "__main__":
    with PROGRAMS:
        skip_without(releases.missing(RELEASE))
        releases.unpack(RELEASE, PROGRAMS.name)
        run_main(main)
