#!/usr/bin/env python3
"""A standby, a backup location and a half-finished move continue under these programs: those of
0.5.0 whichever site is upgraded first, and those that 0.4.0 left in archives.
Exit status 77: the released programs are missing."""
import contextlib
import itertools
import os
import pathlib
import sys
import tempfile

sys.dont_write_bytecode = True
import search_path  # noqa: E402, F401
from aspenctl import Running, ask, expect, follow_into  # noqa: E402
from aspenctl_prefix_test import fences, fill, pairs  # noqa: E402
from auth_client import User  # noqa: E402
from backup_journal_test import expect_first_timeline_without_roles, restored  # noqa: E402
from cluster import Cluster, coded  # noqa: E402
import releases  # noqa: E402
from sites import ALL, demote, expect_equal, follow, promote, wait_caught_up  # noqa: E402
from standby_location_test import restored_keys, wait_archived, wait_backups  # noqa: E402
from switchover_test import archived_moment  # noqa: E402
from verdict import run_cases_together, run_main, skip_without, told  # noqa: E402

PROGRAMS = tempfile.TemporaryDirectory(prefix="aspen-released-")


@contextlib.contextmanager
def released_site():
    with Cluster(1) as site:
        site.programs[0] = PROGRAMS.name
        site.bootstrap()
        yield site


def released(site, *command):
    return Running(site.endpoints(), *command, binary=os.path.join(PROGRAMS.name, "aspenctl"))


@contextlib.contextmanager
def archive(name):
    with tempfile.TemporaryDirectory(prefix="aspen-archive-") as folder:
        yield releases.extract(f"135ce28-{name}", folder)


@contextlib.contextmanager
def site_on(directory):
    with Cluster(1) as site:
        site.start_on(0, directory)
        site.wait_ready()
        yield site


def upgrade(site):
    site.programs[0] = None
    site.restart(0)
    site.wait_ready()


def expect_standby_and_location_continue(one, two, place):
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


def a_standby_and_a_location_continue(upgraded):
    with released_site() as one, released_site() as two:
        place = os.path.join(one.dir, "backups")
        with released(one, "-o", "json", "backup", "follow", place, "--interval", "1") as archiver:
            wait_backups(archiver, place, 1)
            with released(two, "standby", "follow", "--from", one.endpoints()) as follower:
                wait_caught_up(follower, two, one)
                upgrade((one, two)[upgraded])
                User(one.client[0]).put("old programs")
                wait_caught_up(follower, two, one)
            wait_archived(archiver, one)
        expect_standby_and_location_continue(one, two, place)


def an_archived_standby_and_location_continue():
    with archive("standby") as old, site_on(old / "one") as one, site_on(old / "two") as two:
        expect_standby_and_location_continue(one, two, f"{old}/backups")


def expect_move_continues(one, two):
    ask(one.endpoints(), "prefix", "move", "/a/", "--to", two.endpoints())
    expect(len(pairs(User(two.client[0]), "/a/")), 20_000, "the keys")
    expect((fences(one), fences(two)), ({"/a/": "moved"}, {}), "the fences")


def a_killed_move_continues(upgraded):
    with released_site() as one, released_site() as two:
        fill(User(one.client[0]), "/a/", 20_000)
        with released(one, "prefix", "move", "/a/", "--to", two.endpoints()) as moving:
            moving.wait_for(lambda _: fences(two), "the copy has begun")
        upgrade((one, two)[upgraded])
        expect_move_continues(one, two)


def an_archived_move_continues():
    with archive("move") as old, site_on(old / "one") as one, site_on(old / "two") as two:
        expect_move_continues(one, two)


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
    with archive("deleted-role") as old, site_on(old / "one") as one:
        place = f"{old}/backups"
        with follow_into(one.endpoints(), place):
            archived_moment(one, place)
        with restored(place, (old / "stopped").read_text(), "--until") as copy:
            expect(User(copy.client[0]).must("auth/role/list").get("roles"), None, "the roles")


def a_prefix_that_may_be_incomplete_replaces_no_keys():
    with archive("batch") as old, site_on(old / "one") as one, Cluster.formed(1) as two:
        user, live, place = User(one.client[0]), User(two.client[0]), f"{old}/backups"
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
    with archive("move") as old, Cluster.formed(1) as empty:
        restore = ("prefix", "restore", "/a/", "--from", f"{old}/backups")
        told(empty.aspenctl(*restore), 1, "moved in", "add --force", "Nothing was changed")
        expect(ask(empty.endpoints(), *restore, "--force")["keys"], 20_000, "the keys")


def sampled_roles_end_with_their_timeline():
    with archive("timelines") as old:
        with restored(f"{old}/sampled", 1, "--timeline") as copy:
            expect(User(copy.client[0]).must("auth/role/list").get("roles", []), [], "the roles")
            assert "may lack its last changes" in copy.warning, copy.warning


def a_timeline_keeps_its_last_users_before_logs_without_a_journal():
    with archive("timelines") as old:
        for name in ("switchover", "failover"):
            expect_first_timeline_without_roles(f"{old}/{name}", (old / f"{name}.last").read_text())


def a_timeline_of_unknown_end_needs_a_revision():
    with archive("timelines") as old:
        place, last = f"{old}/unknown-end", (old / "unknown-end.last").read_text()
        with Cluster(1) as copy:
            restore = ("backup", "restore", place, *copy.restore_flags(0), "--timeline", "1")
            told(copy.aspenctl(*restore), 1, "do not show", "Give --revision")
        with restored(place, last, "--timeline", "1", "--revision") as copy:
            expect(User(copy.client[0]).must("kv/range", **ALL)["count"], "2", "the keys")
            assert "later primary" in copy.warning, copy.warning


def main():
    calls = [(each,) for each in (
        a_prefix_that_may_be_incomplete_replaces_no_keys, an_archived_move_continues,
        a_move_that_the_base_backup_caught_needs_force, an_archived_standby_and_location_continue,
        a_timeline_of_unknown_end_needs_a_revision, sampled_roles_end_with_their_timeline,
        a_timeline_keeps_its_last_users_before_logs_without_a_journal,
        a_deleted_role_stays_deleted_when_continuous_backup_is_upgraded)]
    missing = releases.missing(releases.PREVIOUS)
    if not missing:
        releases.unpack(releases.PREVIOUS, PROGRAMS.name)
        calls += itertools.product((a_standby_and_a_location_continue, a_killed_move_continues),
                                   (0, 1))
        calls.append((the_released_follower_reads_change_logs_with_a_journal,))
    run_cases_together(calls, 2)
    skip_without(missing)


if __name__ == "__main__":
    with PROGRAMS:
        run_main(main)
