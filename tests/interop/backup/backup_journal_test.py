#!/usr/bin/env python3
"""Point-in-time recovery has the leases, users, quotas and fences of its revision."""
import calendar
import contextlib
import os
import pathlib
import time

import search_path  # noqa: F401
from aspenctl import Running, ask, expect, follow_into
from aspenctl_prefix_test import fences, fill
from auth_client import User, enable_auth
from cluster import Cluster, coded, wait_until
from sites import ALL, demote, follow, leases, promote, status, wait_caught_up
from standby_location_test import wait_archived, wait_backups
from switchover_test import archived_moment, switch_over
from verdict import run_cases_together, run_main, told


def mark(user):
    """The revision that holds all changes so far."""
    return int(user.must("kv/put", key=coded("mark"))["header"]["revision"]) - 1


def time_text(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def change_logs(place):
    return pathlib.Path(place).glob("*.changes")


def login(cluster, name):
    file = os.path.join(cluster.dir, name)
    with open(file, "w") as out:
        out.write(f"{name}-secret")
    return "--user", name, "--password-file", file


def replicate(standby, primary, *flags):
    with follow(standby, primary, *flags) as follower:
        wait_caught_up(follower, standby, primary)


@contextlib.contextmanager
def archiving(cluster, *flags, ends_cleanly=False):
    place = os.path.join(cluster.dir, "backups")
    with Running(cluster.endpoints(), *flags, "-o", "json", "backup", "follow", place,
                 "--interval", "1") as archiver:
        wait_backups(archiver, place, 1)
        yield place
        last = ask(cluster.endpoints(), *flags, "standby", "status")["revision"]
        archiver.wait_for(lambda f: any(row["revision"] >= last for row in f.rows()), "a log")
        if ends_cleanly:
            archiver.end()


@contextlib.contextmanager
def restored(place, target, *flags):
    with Cluster(1) as copy:
        copy.warning = ask(copy.endpoints(), "backup", "restore", place, *copy.restore_flags(0),
                           *(flags or ["--revision"]), str(target)).get("warning") or ""
        copy.start_ready(0)
        yield copy


def short_lived_leases_and_roles_are_restored():
    with Cluster.formed(1) as one:
        root, as_root = enable_auth(one), login(one, "root")
        shop = root.add_tenant("shop")
        root.must("lease/grant", ID=1, TTL=100)
        with archiving(one, *as_root):
            ask(one.endpoints(), *as_root, "role", "limit", "shop", "--max-leases", "1")
        root.must("lease/revoke", ID=1)
        shop.must("lease/grant", ID=2, TTL=200)
        root.must("auth/role/add", name="brief")
        during = mark(root)
        root.must("auth/role/delete", role="brief")
        root.must("lease/revoke", ID=2)
        root.must("lease/grant", ID=2, TTL=300)
        after = mark(root)
        with archiving(one, *as_root) as place:
            pass
        for revision, ttl in ((during, 200), (after, 300)):
            with restored(place, revision) as copy:
                root, shop = (User(copy.client[0]).login(name) for name in ("root", "shop"))
                expect(leases(root), {"2": str(ttl)}, "the leases")
                expect("brief" in root.must("auth/role/list")["roles"], revision == during, "role")
                expect(bool(shop.error("lease/grant", TTL=9)), revision == during, "the quota")


def a_point_during_a_move_has_a_closed_prefix(restarts=False):
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        fill(User(one.client[0]), "/a/", 1000)
        with archiving(two) as place:
            pass
        ask(one.endpoints(), "prefix", "move", "/a/", "--to", two.endpoints())
        done = mark(User(two.client[0]))
        if restarts:
            two.restart(0)
            two.wait_ready()
        with follow_into(two.endpoints(), place) as archiver:
            wait_archived(archiver, two)
        for revision, wanted in ((done - 2, {"/a/": "restoring"}), (done, {})):
            with restored(place, revision) as copy:
                expect(fences(copy), wanted, revision)
        told(two.aspenctl("prefix", "restore", "/a/", "--from", place, "--replace",
                          "--revision", str(done - 2)), 1, "incomplete", "Nothing was changed")


def so_it_has_in_a_gap_of_the_journal():
    a_point_during_a_move_has_a_closed_prefix(restarts=True)


def a_revision_that_a_move_skipped_warns():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        fill(User(one.client[0]), "/a/", 1)
        with archiving(two) as place:
            before = mark(User(two.client[0])) + 1
            ask(one.endpoints(), "prefix", "move", "/a/", "--to", two.endpoints())
            after = mark(User(two.client[0]))
        warning = f"no write at revision {before + 1}, so this restore ends at revision {before}"
        for revision in (before, before + 1, after):
            with restored(place, revision) as copy:
                if revision == before + 1:
                    assert warning in copy.warning, copy.warning
                else:
                    expect(copy.warning, "", revision)


def a_login_that_only_reads_archives_leases_but_no_users():
    with Cluster.formed(1) as one:
        root = enable_auth(one)
        root.add_user("reader", {"permType": "READ", **ALL})
        with archiving(one, *login(one, "root")):
            pass
        with archiving(one, *login(one, "reader")) as place:
            root.must("lease/grant", ID=1, TTL=100)
            root.must("auth/role/add", name="unreadable")
            revision = mark(root)
        with restored(place, revision) as copy:
            expect(leases(User(copy.client[0]).login("root")), {"1": "100"}, "the leases")
        assert not any(b"unreadable" in log.read_bytes() for log in change_logs(place))
        with Cluster(1) as copy:
            made = ask(copy.endpoints(), "backup", "restore", place, *copy.restore_flags(0))
        assert "may have missed" in made["warning"], made


def a_quiet_change_outlives_restarts_retention_and_damage():
    with Cluster.formed(1) as one:
        user = User(one.client[0])
        with archiving(one) as place:
            user.must("lease/grant", ID=1, TTL=100)
            moment = archived_moment(one, place)
        one.restart(0)
        one.wait_ready()
        ask(one.endpoints(), "backup", "create", place, "--keep", "2")
        user.must("lease/grant", ID=2, TTL=100)
        revision = mark(user)
        with archiving(one):
            pass
        for target in ((moment, "--until"), (revision,)):
            with restored(place, *target) as copy:
                expect(leases(User(copy.client[0])), {"1": "100"}, target)
        for log in change_logs(place):
            if int(log.name.split("-")[2]) > revision:
                log.write_bytes(log.read_bytes()[:-1])
        with restored(place, revision) as copy:
            expect(leases(User(copy.client[0])), {"1": "100"}, "before a damaged change log")


def a_time_in_an_outage_warns_of_undated_changes():
    with Cluster.formed(1) as one:
        user = User(one.client[0])
        user.must("auth/role/add", name="withdrawn")
        with archiving(one) as place:
            before = archived_moment(one, place)
        user.must("auth/role/delete", role="withdrawn")
        during = int(time.time()) + 5
        wait_until(lambda: time.time() > during + 1, "the target time has passed")
        ask(one.endpoints(), "backup", "create", place)
        name = max(pathlib.Path(place).glob("*.db")).name
        saved = calendar.timegm(time.strptime(name, "aspen-%Y%m%dT%H%M%SZ.db"))
        with archiving(one):
            after = archived_moment(one, place)
        during = time_text(during)
        for target in (before, during, after):
            with restored(place, target, "--until") as copy:
                expect("interrupted" in copy.warning, target == during, copy.warning)
        with restored(place, time_text(saved), "--until") as copy:
            expect(User(copy.client[0]).must("auth/role/list").get("roles"), None, "its roles")


def a_time_just_before_a_write_has_the_changes_since_the_last_one():
    with Cluster.formed(1) as one:
        user, targets = User(one.client[0]), []
        with archiving(one) as place:
            for lease in (1, 2, 3):
                logged = f"aspen-*-{mark(user) + 1:019}-*"
                wait_until(lambda: any(pathlib.Path(place).glob(logged)), "the write is archived")
                user.must("lease/grant", ID=lease, TTL=100)
                targets.append(int(time.time()) + 5)
                wait_until(lambda: time.time() > targets[-1], "the target time has passed")
            mark(user)
            archived_moment(one, place)
        for count, target in enumerate(targets, 1):
            with restored(place, time_text(target), "--until") as copy:
                expect(len(leases(User(copy.client[0]))), count, "the leases")


def a_backup_in_the_second_of_the_target_adds_no_later_change():
    with Cluster.formed(1) as one:
        user = User(one.client[0])
        user.put("kept")
        with archiving(one, ends_cleanly=True) as place:
            target = int(time.time()) + 2
            wait_until(lambda: time.time() > target, "the target time has passed")
            user.must("kv/deleterange", **ALL)
            name = time.strftime("aspen-%Y%m%dT%H%M%SZ.db", time.gmtime(target))
            ask(one.endpoints(), "snapshot", "save", os.path.join(place, name))
            idle = int(time.time()) + 4
            wait_until(lambda: time.time() > idle + 4, "an idle time has been sampled")
        for moment, count in ((target, "1"), (idle, None)):
            with restored(place, time_text(moment), "--until") as copy:
                expect(User(copy.client[0]).must("kv/range", **ALL).get("count"), count, "the keys")


def revisions_that_a_standby_archived_warn():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        with archiving(one) as place:
            own = mark(User(one.client[0]))
            switch_over(one, two)
            user = User(two.client[0])
            user.must("lease/grant", ID=1, TTL=100)
            replicated = mark(user)
            user.must("lease/revoke", ID=1)
            switch_over(two, one)
            back = mark(User(one.client[0]))
        for revision in (own, replicated, back):
            with restored(place, revision) as copy:
                expect("standby" in copy.warning, revision == replicated, copy.warning)


def the_successor_completes_a_timeline(writes):
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        user = User(one.client[0])
        with follow(two, one) as follower:
            with archiving(one) as place:
                user.put("archived")
                wait_caught_up(follower, two, one)
            for key in writes:
                user.put(key)
            user.must("lease/grant", ID=1, TTL=100)
            user.must("auth/role/add", name="old")
            promote(two, demote(one))
        User(two.client[0]).must("auth/role/add", name="new")
        User(two.client[0]).put("new")
        ask(two.endpoints(), "backup", "create", place)
        with restored(place, 1, "--timeline") as copy:
            assert "may lack" in copy.warning, copy.warning
        with follow_into(two.endpoints(), place) as archiver:
            wait_archived(archiver, two)
        with restored(place, 1, "--timeline") as copy:
            found = User(copy.client[0])
            expect((copy.warning, leases(found), found.must("auth/role/list")["roles"]),
                   ("", {"1": "100"}, ["old"]), "the final state")
            expect(int(found.must("kv/range", **ALL)["count"]), 1 + len(writes), "the keys")


def the_successor_fills_a_gap_after_a_switch_back():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        with archiving(one) as place:
            User(one.client[0]).put("archived")
        User(one.client[0]).put("replicated")
        for old, new in ((one, two), (two, one)):
            switch_over(old, new)
            with follow_into(new.endpoints(), place) as archiver:
                wait_archived(archiver, new)
        with restored(place, 1, "--timeline") as copy:
            expect(User(copy.client[0]).must("kv/range", **ALL)["count"], "2", "the keys")


def an_archived_demotion_completes_a_timeline():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        with archiving(one, ends_cleanly=True) as place:
            User(one.client[0]).put("old")
            switch_over(one, two)
        ask(two.endpoints(), "backup", "create", place)
        with restored(place, 1, "--timeline") as copy:
            expect(copy.warning, "", "the warning")


def the_backups_of_a_standby_know_their_timelines():
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster.formed(1) as third:
        place = os.path.join(third.dir, "backups")
        for timeline, primary in enumerate((one, two), 1):
            if primary is two:
                switch_over(one, two)
            User(primary.client[0]).put(str(timeline))
            replicate(third, primary)
            ask(third.endpoints(), "backup", "create", place)
        for timeline in "12":
            with restored(place, timeline, "--timeline") as copy:
                expect(User(copy.client[0]).must("kv/range", **ALL)["count"], timeline, "the keys")


def a_timeline_excludes_a_successor_that_a_failover_discarded(archived_by, writes):
    with (Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster.formed(1) as stale,
          Cluster.formed(1) as standby):
        writer = standby if archived_by == "a standby" else one
        User(one.client[0]).put("kept")
        replicate(stale, one)
        replicate(standby, one)
        with archiving(writer) as place:
            User(one.client[0]).must("auth/role/add", name="old")
            User(one.client[0]).put("lost")
            replicate(standby, one)
        switch_over(one, two)
        User(two.client[0]).must("auth/role/add", name="new")
        for key in writes:
            User(two.client[0]).put(key)
        replicate(writer, two)
        if archived_by == "a restarted primary":
            one.terminate(0, 60)
            one.start_ready(0)
        with follow_into(writer.endpoints(), place) as archiver:
            wait_archived(archiver, writer)
            archiver.end()
        last = status(writer)["revision"]
        ask(stale.endpoints(), "standby", "promote", "--force")
        if writer is standby:
            replicate(standby, stale, "--replace-revision", str(last))
        with follow_into((standby if writer is standby else stale).endpoints(), place) as archiver:
            wait_backups(archiver, place, 2)
        with restored(place, 1, "--timeline") as copy:
            expect(User(copy.client[0]).must("kv/range", **ALL)["count"], "2", "the keys")
            expect(User(copy.client[0]).must("auth/role/list")["roles"], ["old"], "the roles")
            uncertain = archived_by != "the primary" and bool(writes)
            expect("may lack" in copy.warning, uncertain, copy.warning)
        with restored(place, last) as copy:
            count = int(User(copy.client[0]).must("kv/range", **ALL)["count"])
            expect(count, 2 + len(writes), "the keys by revision")


def expect_first_timeline_without_roles(place, last):
    for revision in ((), ("--revision", str(last))):
        with restored(place, 1, *revision, "--timeline") as copy:
            expect(User(copy.client[0]).must("auth/role/list").get("roles"), None, "the roles")
            assert "may lack" not in copy.warning, copy.warning


def a_timeline_keeps_its_last_users_without_the_next_journal(failover):
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster.formed(1) as stale:
        user = User(one.client[0])
        user.must("auth/role/add", name="deleted")
        replicate(stale, one)
        with archiving(one, ends_cleanly=True) as place:
            user.put("last")
        last = status(one)["revision"]
        with follow_into(one.endpoints(), place) as archiver:
            archived_moment(one, place)
            user.must("auth/role/delete", role="deleted")
            switch_over(one, two)
            archiver.end()
        User(two.client[0]).put("of the successor")
        replicate(one, two)
        with follow_into(one.endpoints(), place) as archiver:
            wait_archived(archiver, one)
        for log in change_logs(place):
            if int(log.name.split("-")[2]) > last:
                log.write_bytes(log.read_bytes()[:-1])
        if failover:
            ask(stale.endpoints(), "standby", "promote", "--force")
        ask((stale if failover else two).endpoints(), "backup", "create", place)
        expect_first_timeline_without_roles(place, last)


def the_last_revision_of_a_timeline_has_its_last_users():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        user = User(one.client[0])
        user.must("auth/role/add", name="deleted")
        replicate(two, one)
        with archiving(one, ends_cleanly=True) as place:
            user.put("last")
        last, intact = status(one)["revision"], set(change_logs(place))
        user.must("auth/role/delete", role="deleted")
        switch_over(one, two)
        User(two.client[0]).put("archived by both")
        replicate(one, two)
        User(two.client[0]).put("archived by the successor")
        for site in (one, two):
            with follow_into(site.endpoints(), place) as archiver:
                wait_archived(archiver, site)
        for log in set(change_logs(place)) - intact:
            if int(log.name.split("-")[2]) <= last + 1:
                log.write_bytes(log.read_bytes()[:-1])
        with restored(place, last, "--timeline", "1", "--revision") as copy:
            expect(User(copy.client[0]).must("auth/role/list").get("roles"), None, "the roles")


def a_damaged_log_hides_no_earlier_lost_write():
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster(1) as copy:
        user = User(one.client[0])
        with archiving(one) as place:
            user.put("kept")
            replicate(two, one)
        for key in ("lost", "damaged"):
            with follow_into(one.endpoints(), place) as archiver:
                user.put(key)
                wait_archived(archiver, one)
        intact = status(one)["revision"] - 1
        for log in change_logs(place):
            if int(log.name.split("-")[2]) > intact:
                log.write_bytes(log.read_bytes()[:-1])
        ask(two.endpoints(), "standby", "promote", "--force")
        ask(two.endpoints(), "backup", "create", place)
        restore = ("backup", "restore", place, *copy.restore_flags(0), "--timeline", "1")
        told(copy.aspenctl(*restore), 1, "do not show", f"--revision {intact}")
        made = ask(copy.endpoints(), *restore, "--revision", str(intact))
        assert f"from revision {intact} on do not show" in made["warning"], made
        copy.start_ready(0)
        expect(User(copy.client[0]).must("kv/range", **ALL)["count"], "2", "the keys")


def main():
    run_cases_together([
        (a_time_just_before_a_write_has_the_changes_since_the_last_one,),
        (a_time_in_an_outage_warns_of_undated_changes,),
        (a_backup_in_the_second_of_the_target_adds_no_later_change,),
        *((a_timeline_excludes_a_successor_that_a_failover_discarded, writer, writes)
          for writer in ("the primary", "a restarted primary", "a standby")
          for writes in ("", "a")),
        (a_timeline_keeps_its_last_users_without_the_next_journal, False),
        (a_timeline_keeps_its_last_users_without_the_next_journal, True),
        (the_successor_completes_a_timeline, ""),
        (the_successor_completes_a_timeline, "ab"),
        (revisions_that_a_standby_archived_warn,),
        (the_successor_fills_a_gap_after_a_switch_back,),
        (an_archived_demotion_completes_a_timeline,),
        (a_damaged_log_hides_no_earlier_lost_write,),
        (the_last_revision_of_a_timeline_has_its_last_users,),
        (the_backups_of_a_standby_know_their_timelines,),
        (short_lived_leases_and_roles_are_restored,),
        (a_point_during_a_move_has_a_closed_prefix,),
        (so_it_has_in_a_gap_of_the_journal,),
        (a_revision_that_a_move_skipped_warns,),
        (a_quiet_change_outlives_restarts_retention_and_damage,),
        (a_login_that_only_reads_archives_leases_but_no_users,)], at_once=3)


if __name__ == "__main__":
    run_main(main)
