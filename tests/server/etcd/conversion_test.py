#!/usr/bin/env python3
"""aspen-etcd starts on the data directory of a real etcd, and etcd restores what Aspen exports.
Exit 77: no etcd ($ASPEN_ETCD, or on PATH) or no etcdctl."""
import glob
import os
import shutil
import threading
import unittest

from conversion import (ASPENCTL, ETCD, RESTORER, can_restore, etcd_hashes, events, pairs,
                        restore_etcd, run, start_etcd)
from members import MembersTest, coded, initial_cluster, start_cluster, wait_until
from verdict import skip_without

COMPACTED = 40
# A killed etcd then has everything since its start in the WAL alone.
LAZY_BACKEND = ["--backend-batch-interval=1h"]


def fill(member):
    """Overwritten, deleted, large and leased keys, a compaction, and users."""
    for number in range(60):
        member.put(f"key/{number % 25:02}", f"value {number} " * (1000 if number == 30 else 20))
    member.call("kv/compaction", revision=COMPACTED)
    member.call("kv/deleterange", key=coded("key/1"), range_end=coded("key/2"))
    for lease in (7, 8):
        member.call("lease/grant", ID=lease, TTL=600)
        member.call("kv/put", key=coded(f"leased/{lease}"), lease=lease)
    member.call("lease/revoke", ID=8)
    for version in (0, 5):
        member.call("kv/txn",
                    compare=[{"key": coded("t"), "target": "VERSION", "version": version}],
                    success=[{"request_put": {"key": coded(key)}} for key in "tu"],
                    failure=[{"request_delete_range": {"key": coded("u")}}])
    member.call("auth/role/add", name="reader")
    member.call("auth/role/grant", name="reader",
                perm={"permType": "READ", "key": coded("key/"), "range_end": coded("key0")})
    member.call("auth/user/add", name="robot", options={"no_password": True})
    member.call("auth/user/grant", user="robot", role="reader")


def seen_by_clients(member):
    revision, present = pairs(member)
    lease = member.call("lease/timetolive", ID=7, keys=True)
    return {"revision": revision, "present": present,
            "past": [pairs(member, revision=each)[1] for each in (COMPACTED, 55)],
            "events": events(member, COMPACTED + 1, revision),
            "leases": member.call("lease/leases")["leases"],
            "lease": (lease["grantedTTL"], lease["keys"]),
            "roles": member.call("auth/user/get", name="robot")["roles"],
            "permissions": member.call("auth/role/get", role="reader")["perm"]}


def ids(member):
    answer = member.call("cluster/member/list")
    return (answer["header"]["cluster_id"], answer["header"]["member_id"],
            sorted((each["ID"], each["peerURLs"]) for each in answer["members"]))


def etcdctl(member, *words):
    return run("etcdctl", "--endpoints", member.client_url, "--command-timeout=60s",
               "--dial-timeout=60s", *words)


class Conversion(MembersTest):
    maxDiff = None

    def check_switch(self, end):
        members = [member] = self.new_members("a")
        start_etcd(members, *LAZY_BACKEND)
        fill(member)
        before = seen_by_clients(member), ids(member)
        end(member)
        hashes = etcd_hashes(member)
        for _ in range(2):
            start_cluster(members)
            self.assertEqual((seen_by_clients(member), ids(member)), before)
            self.assertRaises(OSError, member.call, "kv/range", key="AA==", revision=COMPACTED - 1)
            member.stop()
        self.assertEqual(etcd_hashes(member), hashes)

    def test_stopped_etcd(self):
        self.check_switch(lambda member: member.stop())

    def test_long_names_can_log_in_and_be_deleted(self):
        members = [member] = self.new_members("a")
        start_etcd(members, "--bcrypt-cost=4")
        name = "n" * 3000
        for each in ("root", name):
            member.call("auth/role/add", name=each)
            member.call("auth/user/add", name=each, password="p")
            member.call("auth/user/grant", user=each, role=each)
        etcdctl(member, "role", "grant-permission", name, "readwrite", "k")
        member.call("auth/enable")
        member.stop()
        start_cluster(members)
        etcdctl(member, f"--user={name}:p", "put", "k", "v")
        for kind in ("role", "user"):
            etcdctl(member, "--user=root:p", kind, "delete", name)
        member.kill()
        start_cluster(members)
        for kind in ("role", "user"):
            self.assertEqual(etcdctl(member, "--user=root:p", kind, "list").split(), ["root"])

    def test_a_leader_that_was_never_bound_gets_its_name(self):
        for trial in range(3):  # the first leader may bind the next one in time
            members = self.new_members(*(f"{name}{trial}" for name in "abc"))
            start_etcd(members, "--election-timeout=500", "--heartbeat-interval=50")
            for member in members:
                member.kill()
            start_cluster(members)
            leader = next(each for each in members if "became the leader" in each.log())
            leader.kill()
            left = [each for each in members if each is not leader]
            wait_until(lambda: all(each.name in left[0].members() for each in left), "all names")
            for member in left:
                member.kill()

    def test_killed_etcd(self):
        self.check_switch(lambda member: member.kill())

    def test_members_killed_under_load_at_different_indexes(self):
        members = self.new_members("a", "b", "c")
        start_etcd(members, "--snapshot-count=50")
        before = [ids(member) for member in members]
        members[0].put("first", "")
        members[0].kill()
        members[1].put("second", "")
        acknowledged = {}

        def write(prefix):
            try:
                for number in range(10**6):
                    key = coded(f"{prefix}/{number}")
                    acknowledged[key] = members[1].call("kv/put", key=key)["header"]["revision"]
            except OSError:
                pass

        writers = [threading.Thread(target=write, args=(prefix,)) for prefix in "wxyz"]
        for writer in writers:
            writer.start()
        wait_until(lambda: len(acknowledged) > 200, "writes")
        members[2].kill()
        members[1].kill()
        for writer in writers:
            writer.join()
        hashes = [etcd_hashes(member) for member in members]
        start_cluster(members)
        for member in members:
            found = {pair["key"]: pair["mod_revision"] for pair in pairs(member)[1]}
            self.assertEqual({key: found.get(key) for key in acknowledged}, acknowledged)
        self.assertEqual([ids(member) for member in members], before)
        members[1].kill()
        members[0].put("after", "the switch")
        self.assertEqual(members[2].get("after"), "the switch")
        self.assertEqual([etcd_hashes(member) for member in members], hashes)

    def test_refuses_running_etcd_and_damage_then_survives_a_kill(self):
        member, other = self.new_members("a", "b")
        start_etcd([other])
        other.put("foreign", "")
        other.stop()
        start_etcd([member])
        fill(member)
        before = seen_by_clients(member)
        other.start("--data-dir", member.data_dir)
        other.wait_log("etcd is still running")
        member.stop()
        database = f"{member.data_dir}/member/snap/db"
        [wal] = glob.glob(f"{member.data_dir}/member/wal/*.wal")
        [foreign_wal] = glob.glob(f"{other.data_dir}/member/wal/*.wal")

        def overwrite(path, offset, count):
            with open(path, "r+b") as file:
                file.seek(offset)
                file.write(b"\xa5" * count)

        for path, damage, message in [
                (wal, lambda: overwrite(wal, 3000, 8), "WAL is damaged"),
                (wal, lambda: os.remove(wal), "has no WAL"),
                (wal, lambda: shutil.copy(foreign_wal, wal), "do not match"),
                (database, lambda: overwrite(database, 0, 8192), "db is damaged"),
                (database, lambda: os.remove(database), "has no member/snap/db")]:
            with self.subTest(message):
                kept = shutil.copy(path, self.folder)
                damage()
                hashes = etcd_hashes(member)
                member.start(initial_cluster([member]))
                self.assertNotEqual(member.wait_exit(), 0)
                self.assertIn(message, member.log())
                self.assertEqual(etcd_hashes(member), hashes)
                os.replace(kept, path)
        hashes = etcd_hashes(member)
        member.start()
        # Without a pause, since the conversion takes milliseconds.
        while "converting etcd" not in member.log() and member.process.poll() is None:
            pass
        member.kill()
        start_cluster([member])
        self.assertEqual(seen_by_clients(member), before)
        self.assertEqual(etcd_hashes(member), hashes)

    @unittest.skipUnless(can_restore(), "no etcdutl")
    def test_passwords_survive_both_ways(self):
        members = [member] = self.new_members("a")
        start_etcd(members, "--bcrypt-cost=4")
        etcdctl(member, "user", "add", "root:secret")
        etcdctl(member, "user", "grant-role", "root", "root")
        etcdctl(member, "auth", "enable")
        root = "--user=root:secret"
        etcdctl(member, root, "put", "key", "value")

        def check():
            self.assertEqual(etcdctl(member, root, "get", "key"), "key\nvalue\n")
            self.assertRaises(OSError, member.call, "kv/range", key=coded("key"))

        member.stop()
        start_cluster(members)
        check()
        etcdctl(member, root, "snapshot", "save", f"{self.folder}/saved")
        member.stop()
        restore_etcd(members, f"{self.folder}/saved")
        start_etcd(members)
        check()

    @unittest.skipUnless(can_restore(), "no etcdutl")
    def test_export(self):
        members = [member] = self.new_members("a")
        start_cluster(members)
        fill(member)
        # Enough leaves for two levels of branch pages.
        for batch in range(4):
            member.call("kv/txn", success=[
                {"request_put": {"key": coded(f"many/{batch}/{each}"), "value": coded("v" * 1500)}}
                for each in range(100)])
        before = seen_by_clients(member)
        live, native, stored, served = (f"{self.folder}/{name}.db" for name in "wxyz")
        export = ["snapshot", "export", "--format", "etcd"]
        run(ASPENCTL, "--endpoints", member.client_url, *export, live)
        run(ASPENCTL, "--endpoints", member.client_url, "snapshot", "save", native)
        run(ASPENCTL, *export, stored, "--from", native)
        etcdctl(member, "snapshot", "save", served)
        member.stop()
        for words, message in [([live, "--from", native], "exists"),
                               ([live + "2", "--from", live], "etcd")]:
            self.assertRaisesRegex(AssertionError, f"]?\\): .*{message}", run, ASPENCTL, *export,
                                   *words)
        self.assertEqual(glob.glob(f"{self.folder}/*.part"), [])
        for file in (live, stored, served):
            with self.subTest(file):
                status = run(RESTORER, "snapshot", "status", file)
                self.assertIn(f", {before['revision']}, ", status)
                restore_etcd(members, file)
                start_etcd(members)
                self.assertEqual(seen_by_clients(member), before)
                last = member.put("after", "the export")
                self.assertEqual(last, before["revision"] + 1)
                member.call("kv/compaction", revision=last, physical=True)
                self.assertEqual(pairs(member)[1][1:], before["present"])
                member.stop()
        # Talos recovers like this: a restore by etcd's library, and no etcd after it.
        restore_etcd(members, served)
        start_cluster(members)
        self.assertEqual(seen_by_clients(member), before)


if __name__ == "__main__":
    skip_without(not (ETCD and shutil.which("etcdctl")) and "etcd and etcdctl")
    unittest.main()
