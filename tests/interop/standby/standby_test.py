#!/usr/bin/env python3
"""`aspenctl standby` with a running cluster as the source."""
import os
import pathlib
import random
import signal

import search_path  # noqa: F401
from aspenctl import Running, ask, expect
from auth_client import DENIED, NO_LOGIN, User, enable_auth, prefix
from auth_rate_test import grpc
from cluster import Cluster, coded, wait_until
from sites import (ALL, COMPACTED, Writer, demote, expect_equal, follow, history, leases, promote,
                   put_many, status, wait_caught_up)
from verdict import must, run_cases, run_main, told

BUMP = 10**13


def roles(cluster):
    return User(cluster.client[0]).must("auth/role/list").get("roles", [])


def a_standby_has_the_revisions_history_and_leases():
    with Cluster.formed(1) as one, Cluster.formed(3) as two:
        user, reader = User(one.client[0]), User(two.client[1])
        user.must("lease/grant", ID=7, TTL=600)
        for n in range(10):
            user.put(f"k{n % 3}", str(n), lease=7 * (n % 2))
        user.must("kv/deleterange", **prefix("k1"))
        user.must("kv/compaction", revision=6)
        with follow(two, one) as follower:
            wait_caught_up(follower, two, one)
            live = reader.watch(key=coded("live"), prev_kv=True)
            user.must("lease/grant", ID=8, TTL=900)
            for value in ("old", "new"):
                user.put("live", value)
            user.must("kv/txn", success=[{"request_delete_range": {**ALL, "key": coded("live")}},
                                         {"request_put": {"key": coded("live")}}])
            user.must("lease/revoke", ID=7)
            wait_caught_up(follower, two, one)
            last = status(one)["revision"]
            expect_equal(two, one)
            expect(history(reader, 6, last), history(user, 6, last), "the history")
            expect(reader.error("kv/range", **ALL, revision=5, serializable=True), COMPACTED, "5")
            expect(live.get(timeout=30)["events"][0]["kv"]["value"], coded("old"), "a live watch")
            wait_until(lambda: leases(reader) == {"8": "900"}, "the same leases")
            for path, body in (("kv/put", {"key": coded("k")}), ("kv/range", ALL),
                               ("kv/deleterange", ALL), ("kv/compaction", {"revision": 7}),
                               ("lease/grant", {"TTL": 9}), ("lease/revoke", {"ID": 8}),
                               ("lease/keepalive", {"ID": 8}), ("auth/role/add", {"name": "r"})):
                error = reader.error(path, **body) or ""
                assert "standby" in error and one.client[0] in error, f"{path}: {error}"
            user.must("kv/compaction", revision=last)
            wait_until(lambda: reader.error("kv/range", **ALL, revision=6, serializable=True),
                       "the standby is compacted")
            expect(two.metric(0, "aspen_standby"), 1, "the role")
            expect(follower.end(), 0, "the follower's exit status")
        wait_until(lambda: two.metric(0, "aspen_standby_lag_seconds") > 1, "a lag without follower")


def no_lease_ends_on_a_standby():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        user, reader = User(one.client[0]), User(two.client[0])
        with follow(two, one) as follower:
            wait_caught_up(follower, two, one)
            user.must("lease/grant", ID=7, TTL=3)
            user.put("leased", lease=7)
            wait_caught_up(follower, two, one)
        wait_until(lambda: status(two)["lag_seconds"] >= 5, "the lease is over by far")
        two.restart(0)
        two.wait_ready()
        expect(leases(reader), {"7": "3"}, "the standby's leases")
        ask(two.endpoints(), "standby", "promote", "--force")
        expect(reader.must("lease/keepalive", ID=7)["TTL"], "3", "a renewal after the failover")
        wait_until(lambda: not reader.must("kv/range", **ALL).get("kvs"), "the lease ends")


def a_switchover_loses_nothing_whatever_is_killed():
    dice = random.Random(1)
    with Cluster.formed(3) as old, Cluster.formed(3) as new:
        with follow(new, old) as follower:
            wait_caught_up(follower, new, old)
        writer = Writer(old, new)
        for step in range(5):
            def disturb(now):
                if now != step:
                    return
                for site in (old, new):
                    for i in dice.sample(range(3), dice.choice((1, 3))):
                        site.restart(i)
                    site.wait_ready()
            writer.wait_for(old)
            with follow(new, old):
                disturb(0)
                token = demote(old)
                disturb(1)
            expect(demote(old), token, "a repeated demotion")
            with follow(new, old) as follower, follow(old, new) as returning:
                returning.wait_for(lambda f: "not promoted yet" in f.errors(), "the old one waits")
                follower.wait_for(lambda f: "following" in f.errors(), "the new one follows")
                disturb(2)
                with Running(new.endpoints(), "standby", "promote", "--token", token):
                    disturb(3)
                promote(new, token)
                expect(follower.wait(), 0, "the follower's exit status")
                disturb(4)
                writer.wait_for(new)
                wait_caught_up(returning, old, new)
            old, new = new, old
        writer.stop()
        writer.check(old)
        with follow(new, old) as follower:
            wait_caught_up(follower, new, old)
        expect_equal(new, old)
        last = status(old)["revision"]
        events = history(User(new.client[0]), 2, last)
        expect([int(event["kv"]["mod_revision"]) for event in events], list(range(2, last + 1)),
               "the revisions")
        expect(events, history(User(old.client[0]), 2, last), "the history")


def a_second_failover_from_older_data_repeats_no_revision():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        with follow(two, one) as follower:
            wait_caught_up(follower, two, one)
        ask(two.endpoints(), "standby", "promote", "--force")
        User(two.client[0]).put("lost")
        demote(one)
        made = ask(one.endpoints(), "standby", "promote", "--force")
        assert made["revision"] > status(two)["revision"], made


def a_failover_pauses_the_follower_until_it_ends():
    with Cluster.formed(1) as one, Cluster.formed(1) as two, follow(two, one) as follower:
        wait_caught_up(follower, two, one)
        session = 0xfa110fe2 << 32
        varint = bytes(session >> shift & 127 | 128 for shift in range(0, 63, 7)) + b"\1"
        _, headers = grpc(User(two.client[0]), "aspen.v1.Standby/Follow", encoded=b"\10" + varint)
        assert "grpc-status: 0" in headers, headers
        User(one.client[0]).put("after an abandoned failover")
        wait_caught_up(follower, two, one)
        made = ask(two.endpoints(), "standby", "promote", "--force")
        expect((made["last_replicated_revision"], follower.wait(30)), (2, 0), made)
        demote(one)
        ahead = one.aspenctl("standby", "promote", "--force", "--bump-revision", str(10**15))
        assert "ahead of the clock" in ahead.stdout + ahead.stderr, ahead


def a_failover_raises_the_revision_and_fences_the_old_primary():
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster.formed(1) as three:
        user, survivor = User(one.client[0]), User(two.client[0])
        user.put("kept")
        for standby in (two, three):
            with follow(standby, one) as follower:
                wait_caught_up(follower, standby, one)
        user.must("auth/role/add", name="lost")
        with follow(three, one):
            wait_until(lambda: roles(three) == ["lost"], "a role that the failover loses")
        user.put("lost")
        made = ask(two.endpoints(), "standby", "promote", "--force")
        bumped = made["revision"]
        expect((bumped > BUMP, made["last_replicated_revision"]), (True, 2), made)
        assert "may be lost" in made["warning"], made
        expect(ask(two.endpoints(), "standby", "promote", "--force")["revision"], bumped, "twice")
        assert "compact_revision" in survivor.watch(**ALL, start_revision=4).get(timeout=30)
        survivor.put("later")
        with follow(three, two) as follower:
            wait_caught_up(follower, three, two)
        expect_equal(three, two)
        expect(roles(three), [], "the roles")
        told(three.aspenctl("standby", "follow", "--from", one.endpoints()), 1, "timeline 1")
        told(one.aspenctl("standby", "follow", "--from", two.endpoints()), 1, "standby demote")
        told(three.aspenctl("standby", "promote", "--token", demote(one)), 1, "not the latest")
        for flags in ((), ("--replace-revision", "2")):
            told(one.aspenctl("standby", "follow", "--from", two.endpoints(), *flags), 1,
                 "diverged", "--replace-revision 3", "Nothing was changed")
        stale = user.watch(**ALL)
        with follow(one, two, "--replace-revision", "3") as follower:
            wait_caught_up(follower, one, two)
        expect_equal(one, two)
        assert "compact_revision" in stale.get(timeout=30)


def compaction_costs_a_base_copy_only_while_the_follower_is_away():
    with Cluster.formed(1) as one, Cluster.formed(3) as two:
        user = User(one.client[0])
        put_many(user, "k", 1000)
        with follow(two, one) as follower:
            wait_caught_up(follower, two, one)
            follower.process.send_signal(signal.SIGSTOP)
            put_many(user, "k", 300)
            user.must("kv/compaction", revision=status(one)["revision"])
            put_many(user, "k", 300)
            follower.process.send_signal(signal.SIGCONT)
            wait_caught_up(follower, two, one)
            expect(follower.errors().count("copying"), 1, follower.errors())
        two.kill(2)
        user.must("kv/deleterange", **prefix("k0001"))
        put_many(user, "large", 1000, "v" * 8000)
        user.must("kv/compaction", revision=status(one)["revision"], physical=True)
        with follow(two, one) as follower:
            follower.wait_for(lambda f: "copying" in f.errors(), "a second copy")
        with follow(two, one) as follower:
            wait_caught_up(follower, two, one)
        two.start_ready(2)
        expect_equal(two, one)
        counted = User(two.client[0]).must("kv/range", **ALL, count_only=True, serializable=True)
        expect(counted["count"], "1900", "the keys")


def revisions_of_any_size_are_replayed_whole():
    with Cluster.formed(1, flags=["--max-request-bytes", "10MiB"]) as one, Cluster.formed(1) as two:
        user = User(one.client[0])
        with follow(two, one) as follower:
            user.put("large", "v" * 9_000_000)
            wait_caught_up(follower, two, one)
            user.put("large", "w" * 9_000_000)
            put_many(user, "k" * 2000, 6000)
            user.put("l")
            expect(user.must("kv/deleterange", **prefix("k"))["deleted"], "6000", "a large delete")
            user.put("after")
            wait_caught_up(follower, two, one)
        expect_equal(two, one)


def users_roles_and_quotas_come_along():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        root = enable_auth(one)
        password = pathlib.Path(one.dir, "password")
        password.write_text("root-secret")
        login = ("--user", "root", "--password-file", str(password))
        tenant = root.add_tenant("shop")
        must(one.aspenctl(*login, "role", "limit", "shop", "--prefix", "shop/", "--max-keys", "2",
                          "--max-leases", "1"))
        tenant.put("shop/1")
        with follow(two, one, *login) as follower:
            wait_caught_up(follower, two, one, *login)
            nobody = User(two.client[0])
            expect(nobody.error("kv/range", **ALL, serializable=True), NO_LOGIN, "anonymous")
            expect(nobody.login("shop").error("kv/range", **ALL, serializable=True), DENIED, "shop")
            other = password.with_name("shop")
            other.write_text("shop-secret")
            for site, words in ((one, ("demote",)), (two, ("promote", "--force")),
                                (two, ("follow", "--from", one.endpoints()))):
                told(site.aspenctl("--user", "shop", "--password-file", str(other), "standby",
                                   *words), 1, "permission denied")
            tenant.put("shop/2")
            tenant.must("lease/grant", ID=7, TTL=600)
            root.add_user("late")
            promote(two, demote(one, *login), *login)
        nobody.login("late")
        tenant = nobody.login("shop")
        assert "max-keys" in tenant.put("shop/3")
        assert "max-leases" in tenant.error("lease/grant", TTL=600)
        tenant.must("lease/revoke", ID=7)
        tenant.must("lease/grant", TTL=600)


def wrong_requests_change_nothing():
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster.formed(1) as other:
        for cluster, count in ((one, 100), (other, 300)):
            put_many(User(cluster.client[0]), "k", count)
        with follow(two, one) as follower:
            wait_caught_up(follower, two, one)
        User(one.client[0]).put("not replicated")
        told(other.aspenctl("standby", "follow", "--from", one.endpoints()), 1, "is not empty")
        told(two.aspenctl("standby", "follow", "--from", other.endpoints()), 1, "foreign")
        told(two.aspenctl("standby", "follow", "--from", two.endpoints()), 1, "itself")
        told(two.aspenctl("standby", "follow", "--from", f"{two.dir}/none"), 1, "no backup")
        told(two.aspenctl("standby", "demote"), 1, "standby")
        token = demote(one)
        told(two.aspenctl("standby", "promote"), 2, "--token")
        told(two.aspenctl("standby", "promote", "--token", token[:-1]), 1, "malformed")
        told(two.aspenctl("standby", "promote", "--token", demote(other)), 1, "not the latest")
        told(two.aspenctl("standby", "promote", "--token", token, "--wait", "0"), 1, "not reached")
        told(one.aspenctl("standby", "promote", "--token", token), 1, "not the cluster that issued")
        expect([status(two)[name] for name in ("role", "revision")], ["standby", 2], "the standby")
        with follow(two, one) as first:
            wait_caught_up(first, two, one)
            with follow(two, one):
                expect(first.wait(), 1, "the first of two followers")
                promote(two, token)
        told(two.aspenctl("standby", "follow", "--from", one.endpoints()), 1, "needs no follower")


def a_standby_of_a_standby_lags_with_it():
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster.formed(1) as three:
        User(one.client[0]).put("k")
        with follow(two, one) as follower:
            wait_caught_up(follower, two, one)
        with follow(three, two) as follower:
            wait_caught_up(follower, three, one)
            wait_until(lambda: status(three)["lag_seconds"] >= 2, "the lag of its source")
            with follow(two, one):
                expect(promote(three, demote(one))["revision"], 2, "the revision")


def a_full_standby_keeps_its_data():
    with Cluster.formed(1) as one, Cluster.formed(1) as two:
        user = User(one.client[0])
        user.put("k")
        with follow(two, one) as follower:
            wait_caught_up(follower, two, one)
        member = two.raft_status(0)["header"]["member_id"]
        User(two.client[0]).must("maintenance/alarm", action="ACTIVATE", alarm="NOSPACE",
                                 memberID=member)
        put_many(user, "k", 500)
        user.must("kv/compaction", revision=7, physical=True)
        with follow(two, one) as follower:
            follower.wait_for(lambda f: "out of space" in f.errors(), "the follower says so")
            expect(status(two)["role"], "standby", "the role")
            must(two.aspenctl("alarm", "disarm"))
            wait_caught_up(follower, two, one)


def a_new_cluster_with_the_primarys_id_is_foreign():
    with Cluster(1) as one, Cluster.formed(1) as two, Cluster(1) as twin:
        for cluster, name in ((one, "a"), (twin, "b")):
            cluster.start_all()
            cluster.init(cluster_id=77)
            cluster.wait_ready()
            put_many(User(cluster.client[0]), name, 200)
        with follow(two, one) as follower:
            wait_caught_up(follower, two, one)
        put_many(User(twin.client[0]), "c", 500)
        User(twin.client[0]).must("kv/compaction", revision=8, physical=True)
        told(two.aspenctl("standby", "follow", "--from", twin.endpoints()), 1, "foreign")
        expect_equal(two, one)


def a_recovered_standby_stays_one_and_a_restored_one_is_a_primary():
    with Cluster.formed(1) as one, Cluster.formed(1) as two, Cluster(1) as copy:
        User(one.client[0]).put("first")
        with follow(two, one) as follower:
            wait_caught_up(follower, two, one)
        file, lost = os.path.join(two.dir, "standby.db"), status(two)["cluster_id"]
        must(two.aspenctl("snapshot", "save", file))
        must(copy.aspenctl("snapshot", "restore", file, *copy.restore_flags(0)))
        copy.start_ready(0)
        expect(User(copy.client[0]).put("k"), None, "a write to the restored cluster")
        two.kill(0)
        must(two.aspenctl("recover", "--data-dir", two.data_dir(0), "--give-up", lost))
        two.start_ready(0)
        User(one.client[0]).put("second")
        with follow(two, one):
            expect(promote(two, demote(one))["revision"], 3, "the revision")


def main():
    run_cases((a_standby_has_the_revisions_history_and_leases, no_lease_ends_on_a_standby,
               a_switchover_loses_nothing_whatever_is_killed,
               a_second_failover_from_older_data_repeats_no_revision,
               a_failover_pauses_the_follower_until_it_ends,
               a_failover_raises_the_revision_and_fences_the_old_primary,
               compaction_costs_a_base_copy_only_while_the_follower_is_away,
               revisions_of_any_size_are_replayed_whole, users_roles_and_quotas_come_along,
               a_standby_of_a_standby_lags_with_it, a_full_standby_keeps_its_data,
               wrong_requests_change_nothing, a_new_cluster_with_the_primarys_id_is_foreign,
               a_recovered_standby_stays_one_and_a_restored_one_is_a_primary))


if __name__ == "__main__":
    run_main(main)
