#!/usr/bin/env python3
"""`aspenctl standby` with a backup location as the source, and backups across a promotion."""
import glob
import os
import pathlib
from unittest import mock

import search_path  # noqa: F401
from aspenctl import answer, ask, expect, follow_into
from auth_client import User, prefix
from cluster import Cluster, coded
from sites import (ALL, Writer, demote, expect_equal, follow, history, leases, promote,
                   put_many, status, wait_caught_up)
from verdict import must, run_cases, run_main, told


def wait_archived(archiver, cluster):
    revision = status(cluster)["revision"]
    archiver.wait_for(lambda f: any(row["revision"] >= revision for row in f.rows()), "a log")


def wait_backups(archiver, place, count):
    archiver.wait_for(lambda _: len(glob.glob(f"{place}/*.db")) >= count, "a base backup")


def restored_keys(place, *flags):
    with Cluster(1) as copy:
        must(copy.aspenctl("backup", "restore", place, *copy.restore_flags(0), *flags))
        copy.start_ready(0)
        return {kv["key"] for kv in User(copy.client[0]).must("kv/range", **ALL)["kvs"]}


def a_switchover_there_and_back_through_one_encrypted_location():
    with Cluster.formed(1) as old, Cluster.formed(1) as new:
        place, key = os.path.join(old.dir, "backups"), os.path.join(old.dir, "key")
        must(old.aspenctl("backup", "key", key))
        with mock.patch.dict(os.environ, ASPEN_BACKUP_KEY_FILE=key):
            for turn in range(2):
                user = User(old.client[0])
                with follow_into(old.endpoints(), place) as archiver:
                    wait_backups(archiver, place, turn + 1)
                    with follow(new, place) as follower:
                        wait_caught_up(follower, new, old)
                        writer = Writer(old, new)
                        writer.wait_for(old)
                        user.must("kv/compaction", revision=status(old)["revision"] - 5)
                        user.must("lease/grant", ID=7 + turn, TTL=600)
                        user.must("auth/role/add", name=f"late-{turn}")
                        promote(new, demote(old))
                    writer.wait_for(new)
                    writer.stop()
                    writer.check(new)
                    expect(leases(User(new.client[0])), leases(user), "leases without keys")
                    User(new.client[0]).must("auth/role/get", role=f"late-{turn}")
                    assert User(new.client[0]).error("kv/range", **ALL, revision=2)
                old, new = new, old
            User(old.client[0]).put("newest")
            with follow_into(old.endpoints(), place) as archiver:
                wait_backups(archiver, place, 3)
            assert coded("newest") in restored_keys(place)


def the_old_primary_follows_the_location_without_a_base_copy():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        place = os.path.join(one.dir, "backups")
        User(one.client[0]).put("first")
        with follow_into(one.endpoints(), place) as archiver:
            wait_backups(archiver, place, 1)
            with follow(two, place) as follower:
                wait_caught_up(follower, two, one)
                promote(two, demote(one))
        before = set(glob.glob(f"{place}/*.db"))
        with follow(one, place) as returning:
            returning.wait_for(lambda f: "not promoted yet" in f.errors(), "it waits")
            User(two.client[0]).put("before continuous backup starts")
            with follow_into(two.endpoints(), place) as archiver:
                wait_backups(archiver, place, 2)
                wait_caught_up(returning, one, two)
            assert "copying" not in returning.errors(), returning.errors()
        for backup in set(glob.glob(f"{place}/*.db")) - before:
            os.remove(backup)
        expect(restored_keys(place), {coded("first"), coded("before continuous backup starts")},
               "a restore across the switchover")


def a_gap_is_refused_until_a_backup_bridges_it():
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster.formed(1) as empty:
        place, user = os.path.join(one.dir, "backups"), User(one.client[0])
        with follow_into(one.endpoints(), place) as archiver:
            wait_backups(archiver, place, 1)
            user.put("a")
            with follow(two, place) as follower:
                wait_caught_up(follower, two, one)
            for key in "bcd":
                user.put(key)
                wait_archived(archiver, one)
        log = pathlib.Path(glob.glob(f"{place}/aspen-{2:019}-{3:019}-*")[0])
        for spoil in (lambda: log.write_bytes(log.read_bytes()[:-1] + b"?!"), log.unlink):
            spoil()
            told(two.aspenctl("standby", "follow", "--from", place), 1, "gap", "from 3 to 3")
        told(empty.aspenctl("standby", "follow", "--from", place), 1, "gap")
        expect((status(two)["revision"], status(empty)["role"]), (2, "primary"), "nothing changed")
        answer(one, "backup", "create", place)
        with follow(two, place) as follower:
            wait_caught_up(follower, two, one)
        expect_equal(two, one)
        expect(history(User(two.client[0]), 4, 5), history(user, 4, 5), "the history")


def a_large_delete_and_a_revision_jump_pass_through_change_logs():
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster.formed(1) as tenant:
        place, user = os.path.join(one.dir, "backups"), User(one.client[0])
        User(tenant.client[0]).put("/tenant/k")
        with follow_into(one.endpoints(), place) as archiver:
            wait_backups(archiver, place, 1)
            with follow(two, place) as follower:
                put_many(user, "k" * 2000, 6000)
                user.put("l")
                user.must("kv/deleterange", **prefix("k"))
                must(tenant.aspenctl("snapshot", "save", f"{place}.db"))
                must(one.aspenctl("prefix", "restore", "/tenant/", "--snapshot", f"{place}.db"))
                wait_caught_up(follower, two, one)
                expect(follower.errors().count("copying"), 1, follower.errors())
        expect_equal(two, one)


def continuous_backup_resumes_between_two_revision_jumps():
    with Cluster.formed(1) as one, Cluster.formed(1) as tenant:
        place = os.path.join(one.dir, "backups")
        demote(one)
        must(one.aspenctl("standby", "promote", "--force"))
        User(tenant.client[0]).put("/tenant/k")
        must(tenant.aspenctl("snapshot", "save", f"{place}.db"))
        jump = ("prefix", "restore", "/tenant/", "--snapshot", f"{place}.db", "--replace")
        must(one.aspenctl(*jump))
        for _ in range(2):
            must(one.aspenctl(*jump))
            with follow_into(one.endpoints(), place) as archiver:
                wait_archived(archiver, one)
                assert "missing" not in archiver.errors(), archiver.errors()


def the_old_primary_cannot_write_into_the_new_ones_backups():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        place, own = os.path.join(one.dir, "backups"), os.path.join(two.dir, "backups")
        User(one.client[0]).put("kept")
        with follow_into(one.endpoints(), place) as archiver:
            wait_backups(archiver, place, 1)
            with follow(two, one) as follower:
                wait_caught_up(follower, two, one)
            told(two.aspenctl("backup", "create", place), 1, "a standby can only write")
            answer(two, "backup", "create", own)
            ask(two.endpoints(), "standby", "promote", "--force")
            User(two.client[0]).put("new")
            for location in (place, own):
                answer(two, "backup", "create", location)
            User(one.client[0]).put("lost")
            expect(archiver.wait(), 1, archiver.errors())
        before = sorted(os.listdir(place))
        for location in (place, own):
            for words in (("create", "--keep", "1"), ("follow",),
                          ("create", "--take-over", status(one)["cluster_id"])):
                told(one.aspenctl("backup", words[0], location, *words[1:]), 1,
                     " was promoted after revision ")  # the operator relies on these words
        expect(sorted(os.listdir(place)), before, "the location")
        expect(restored_keys(place), {coded("kept"), coded("new")}, "the restore")


def main():
    run_cases((continuous_backup_resumes_between_two_revision_jumps,
               a_switchover_there_and_back_through_one_encrypted_location,
               the_old_primary_follows_the_location_without_a_base_copy,
               a_gap_is_refused_until_a_backup_bridges_it,
               a_large_delete_and_a_revision_jump_pass_through_change_logs,
               the_old_primary_cannot_write_into_the_new_ones_backups))


if __name__ == "__main__":
    run_main(main)
