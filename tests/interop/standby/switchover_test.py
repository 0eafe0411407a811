#!/usr/bin/env python3
"""What clients, load balancers and restores see of a switchover or failover."""
import glob
import os
import re
import time

import search_path  # noqa: F401
from aspenctl import Running, ask, expect, follow_into
from auth_client import BAD_TOKEN, User, enable_auth
from cluster import Cluster, coded, http_get, wait_until
from sites import demote, follow, promote, status, wait_caught_up
from standby_location_test import restored_keys, wait_archived, wait_backups
from verdict import must, run_cases, run_main, told

CHEAP = ["--bcrypt-cost", "4"]


def primary_page(cluster):
    pages = {http_get(at, "/primary") for at in (cluster.client[0], cluster.http[0])}
    assert len(pages) == 1, pages
    return pages.pop()


def watchers(cluster):
    page = http_get(cluster.http[0], "/metrics")[1]
    return float(re.search(r"^aspen_watches (.*)", page, re.M)[1])


def switch_over(old, new, *login):
    with follow(new, old, *login) as follower:
        wait_caught_up(follower, new, old, *login)
        promote(new, demote(old, *login), *login)


def root_login(cluster):
    file = os.path.join(cluster.dir, "password")
    with open(file, "w") as out:
        out.write("root-secret")
    return "--user", "root", "--password-file", file


def archived_moment(cluster, place):
    """A time after all writes so far, once the location can restore it."""
    moment = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3))
    wait_until(lambda: any((row.get("restorable_until") or "") > moment for row in ask(
        cluster.endpoints(), "backup", "list", place)["backups"]), f"{moment} is restorable", 90)
    return moment


def a_cluster_that_begins_as_a_standby_never_takes_a_write():
    with Cluster.formed(1) as one, Cluster(3) as two:
        for i in range(3):
            two.start_live(i)
        expect(primary_page(two)[0], 503, "a blank member")
        init = two.init_arguments(0, 1, 2)
        for _ in range(2):
            must(two.aspenctl(*init, "--standby"))
        told(two.aspenctl(*init), 1, "another role")
        for i in range(3):
            two.restart(i)
        two.wait_ready()
        for address in two.client:
            assert "standby" in User(address).put("early")
        told(two.aspenctl("standby", "promote", "--force"), 1)
        told(one.aspenctl("standby", "promote", "--force"), 1, "never been a standby")
        assert "base_copy" in two.aspenctl("-o", "json", "diagnose").stdout
        User(one.client[0]).put("k")
        switch_over(one, two)
        expect(User(two.client[0]).must("kv/range", key=coded("k"))["count"], "1", "the key")


def the_role_shows_without_rights():
    with Cluster.formed(1, flags=CHEAP) as one, Cluster.formed(1, flags=CHEAP) as two:
        tenant, login = enable_auth(one).add_tenant("shop"), root_login(one)
        expect(primary_page(one), (200, "primary\n"), "before")
        switch_over(one, two, *login)
        expect([primary_page(one), primary_page(two)], [(503, "demoted\n"), (200, "primary\n")],
               "after")
        for error in (tenant.get("health"), tenant.put("health")):
            assert "was demoted" in error, error
        expect(ask(one.endpoints(), *login, "status")["cluster_role"], "demoted", "status")


def tokens_are_withdrawn_while_the_follower_is_down():
    with Cluster.formed(1, flags=CHEAP) as one, Cluster.formed(1, flags=CHEAP) as two:
        root, login = enable_auth(one), root_login(one)

        def replicate():
            root.login("root").put("k")
            with follow(two, one, *login) as follower:
                wait_caught_up(follower, two, one, *login)

        replicate()
        reader = User(two.client[0]).login("root")
        root.must("auth/role/add", name="unrelated")
        replicate()
        reader.must("kv/range", key=coded("k"), serializable=True)
        root.must("auth/disable")
        root = User(one.client[0])
        root.must("auth/enable")
        replicate()
        expect(reader.error("kv/range", key=coded("k"), serializable=True), BAD_TOKEN, "the token")


def a_watch_follows_the_primary():
    with Cluster.formed(1) as old, Cluster.formed(1) as new:
        both = f"{old.endpoints()},{new.endpoints()}"
        with Running(both, "-o", "json", "watch", "k", "--rev", "1") as watch:
            for turn in range(3):
                User(old.client[0]).put("k", str(turn))
                watch.wait_for(lambda w: len(w.rows()) > turn, "the event")
                for _ in range(turn + 1):
                    User(old.client[0]).put("unwatched")
                    switch_over(old, new)
                    old, new = new, old
                    wait_until(lambda: watchers(old) == 1, "the watch has moved")
            expect([row["value"] for row in watch.rows()], ["0", "1", "2"], "the events")


def a_standby_of_a_demoted_cluster_lags():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        User(one.client[0]).put("k")
        with follow(two, one) as follower:
            wait_caught_up(follower, two, one)
            demote(one)
            wait_until(lambda: status(two)["lag_seconds"] >= 5, "the lag grows")
            made = ask(two.endpoints(), "standby", "promote", "--force")
        assert made["lost_seconds_max"] >= 5, made


def only_the_primary_vouches_for_a_time():
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster(1) as copy:
        place = os.path.join(one.dir, "backups")
        with follow_into(one.endpoints(), place) as archiver:
            wait_backups(archiver, place, 1)
            User(one.client[0]).put("old")
            before = archived_moment(one, place)
            switch_over(one, two)
            User(two.client[0]).put("new")
            unsampled = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 4))
            wait_until(lambda: status(one)["lag_seconds"] >= 8, "that time has passed")
        restore = ("backup", "restore", place, *copy.restore_flags(0))
        told(copy.aspenctl(*restore, "--until", unsampled), 1, "cannot be restored")
        with Cluster(1) as stale:
            made = ask(stale.endpoints(), "backup", "restore", place, *stale.restore_flags(0))
        assert "was demoted" in made["warning"], made
        with follow_into(two.endpoints(), place) as archiver:
            wait_backups(archiver, place, 2)
            after = archived_moment(two, place)
        told(copy.aspenctl(*restore, "--until", unsampled), 1, "--revision")
        told(copy.aspenctl(*restore, "--timeline", "3"), 1, "from 1 to 2")
        for flags in (("--until", before), ("--timeline", "1")):
            expect(restored_keys(place, *flags), {coded("old")}, flags)
        expect(restored_keys(place, "--until", after), {coded("old"), coded("new")}, after)


def the_old_timeline_has_the_writes_that_a_failover_lost():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        place, user = os.path.join(one.dir, "backups"), User(one.client[0])
        with follow_into(one.endpoints(), place) as archiver:
            wait_backups(archiver, place, 1)
            user.put("kept")
            with follow(two, one) as follower:
                wait_caught_up(follower, two, one)
            user.put("lost")
            wait_archived(archiver, one)
        ask(two.endpoints(), "standby", "promote", "--force")
        User(two.client[0]).put("new")
        ask(two.endpoints(), "backup", "create", place)
        listed = ask(two.endpoints(), "backup", "list", place)["backups"]
        expect([row["timeline"] for row in listed], [1, 2], "the timelines")
        expect(restored_keys(place), {coded("kept"), coded("new")}, "the newest timeline")
        expect(restored_keys(place, "--timeline", "1"), {coded("kept"), coded("lost")}, "the first")
        with follow_into(two.endpoints(), place) as archiver:
            wait_archived(archiver, two)
        for later in sorted(glob.glob(f"{place}/*.db"))[1:]:
            os.remove(later)
        expect(restored_keys(place), {coded("kept"), coded("new")}, "a replay across the failover")
        with Cluster(1) as copy:
            told(copy.aspenctl("backup", "restore", place, *copy.restore_flags(0),
                               "--timeline", "2", "--revision", "3"), 1, "--timeline")


def timelines_stay_apart_in_the_locations_of_standbys():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        east, west = os.path.join(one.dir, "backups"), os.path.join(two.dir, "backups")
        User(one.client[0]).put("kept")
        with follow(two, one) as follower:
            wait_caught_up(follower, two, one)
        with follow_into(one.endpoints(), east) as old, follow_into(two.endpoints(), west) as new:
            wait_backups(old, east, 1)
            wait_backups(new, west, 1)
            User(one.client[0]).put("lost")
            wait_archived(old, one)
            ask(two.endpoints(), "standby", "promote", "--force")
            User(two.client[0]).must("auth/role/add", name="new")
            demote(one)
            with follow(one, two, "--replace-revision", str(status(one)["revision"])) as follower:
                wait_backups(old, east, 2)
                User(two.client[0]).put("new")
                wait_caught_up(follower, one, two)
                wait_archived(old, one)
                expect(restored_keys(east, "--timeline", "1"), {coded("kept"), coded("lost")}, 1)
                promote(one, demote(two))
            User(one.client[0]).must("auth/role/add", name="back")
            ask(one.endpoints(), "backup", "create", east)
            User(one.client[0]).put("back")
            wait_archived(old, one)
            wait_archived(new, two)
        for place, timeline, keys in ((east, "1", "kept lost"), (east, "2", "kept new"),
                                      (east, "3", "kept new back"), (west, "1", "kept")):
            expect(restored_keys(place, "--timeline", timeline),
                   set(map(coded, keys.split())), keys)
        for timeline, roles in (("1", []), ("2", ["new"])):
            with Cluster(1) as copy:
                must(copy.aspenctl("backup", "restore", east, *copy.restore_flags(0),
                                   "--timeline", timeline))
                copy.start_ready(0)
                expect(User(copy.client[0]).must("auth/role/list").get("roles", []), roles, "roles")


def main():
    run_cases((timelines_stay_apart_in_the_locations_of_standbys,
               a_cluster_that_begins_as_a_standby_never_takes_a_write,
               the_role_shows_without_rights, tokens_are_withdrawn_while_the_follower_is_down,
               a_watch_follows_the_primary, a_standby_of_a_demoted_cluster_lags,
               only_the_primary_vouches_for_a_time,
               the_old_timeline_has_the_writes_that_a_failover_lost))


if __name__ == "__main__":
    run_main(main)
