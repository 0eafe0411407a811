#!/usr/bin/env python3
"""A switch from etcd hides no data, and changes no right or limit."""
import contextlib
import itertools
import json
import random
import subprocess
import unittest

from members import MembersTest, coded, initial_cluster, run_once, start_cluster, wait_until
from conversion import ASPENCTL, ETCD, can_restore, restore_etcd, run, start_etcd
import releases
from security_test import call, issue
from verdict import skip_without

KEYS = ["a", "a\0", "b", "bb", "c"]
USERS = [f"user{i}" for i in range(16)]
RANGES = [*itertools.product(KEYS, ["", "\0"]), *itertools.combinations(KEYS, 2)]


def aspenctl(member, *words):
    """Its output, whether or not it succeeds."""
    return subprocess.run([ASPENCTL, "--endpoints", member.client_url, *words], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120).stdout


def init(member):
    return aspenctl(member, "cluster", "init", "--member",
                    f"name={member.name},peer={member.peer_url},client={member.client_url}")


def enable_auth(member, *users):
    """Each user has the role of its name."""
    for name in ("root", *users):
        call(member, "auth/role/add", name=name)
        member.call("auth/user/add", name=name, password="pw")
        member.call("auth/user/grant", user=name, role=name)
    member.call("auth/enable")


def as_user(member, name):
    """A function that makes a call, and returns its error or an empty string."""
    token = member.call("auth/authenticate", name=name, password="pw")["token"]

    def attempt(path, **body):
        answer = call(member, path, token=token, **body)
        return answer if isinstance(answer, str) else ""
    return attempt


def allowed(member):
    """The requests of USERS on RANGES that the member permits."""
    return {(user, path, key, end) for user in USERS for attempt in [as_user(member, user)]
            for path in ("kv/range", "kv/deleterange") for key, end in RANGES
            if not attempt(path, key=coded(key), range_end=coded(end))}


class Switch(MembersTest):
    def test_a_waiting_member_says_why_and_refuses_an_init(self):
        one, two = members = self.new_members("one", "two")
        start_etcd(members)
        one.put("k", "v")
        for member in members:
            member.kill()
        one.start(initial_cluster(members))
        reason = "waiting for member two"
        wait_until(lambda: reason in aspenctl(one, "cluster", "status"), "the status says why")
        for words, expected in ((["get", "k"], "has etcd's data"), (["status"], reason),
                                (["diagnose", "--interval", "0.1"], reason)):
            output = aspenctl(one, *words)
            self.assertIn(expected, output)
            self.assertNotIn("cluster init", output)
        self.assertIn("init: this member has etcd's data", init(one))
        start_cluster([two])
        self.assertEqual(one.get("k"), "v")

    def test_aspen_node_does_not_take_the_directory_of_etcd_for_blank(self):
        one, = self.new_members("one")
        start_etcd([one])
        one.stop()
        one.run([ASPENCTL.removesuffix("ctl") + "-node", "--name=one", "--data-dir", one.data_dir])
        self.assertEqual(one.wait_exit(), 3)
        self.assertIn("start aspen-etcd on it", one.log())

    def test_a_joining_member_refuses_an_init(self):
        one, = self.new_members("one")
        one.start("--initial-cluster-state", "existing")
        one.wait_log("waiting for the cluster to add")
        self.assertIn("--initial-cluster-state existing", init(one))

    def test_random_permissions_decide_as_in_etcd(self):
        """Only etcd 3.4 stores the empty keys and the empty ranges."""
        one, = self.new_members("one")
        start_etcd([one], "--bcrypt-cost=4")
        dice = random.Random(1)
        for user in USERS:
            one.call("auth/role/add", name=user)
            for _ in range(3):
                call(one, "auth/role/grant", name=user, perm={
                    "permType": dice.randrange(3), "key": coded(dice.choice(["", *KEYS])),
                    "range_end": coded(dice.choice(["", "\0", *KEYS]))})
        enable_auth(one, *USERS)
        expected = allowed(one)
        self.assertTrue(0 < len(expected) < 2 * len(USERS) * len(RANGES))
        one.stop()
        one.start_ready()
        self.assertEqual(allowed(one), expected)

    def test_an_upgrade_revokes_what_an_earlier_conversion_granted(self):
        one, = self.new_members("one")
        archive = releases.extract("135ce28-permissions", self.folder)
        expected = set(map(tuple, json.loads((archive / "allowed.json").read_text())))
        one.start_ready()
        wait_until(lambda: allowed(one) == expected, "the rights are those of etcd")
        one.wait_log("revoked a permission")

    def test_a_backup_keeps_limits_and_fences_until_etcd_changes_its_data(self):
        one, other = self.new_members("one", "other")
        one.start_ready("--bcrypt-cost=4")
        other.start_ready()
        one.put("/gone/k", "v")
        one.call("auth/role/add", name="shop")
        one.call("auth/role/grant", name="shop",
                 perm={"permType": 2, "key": coded("/"), "range_end": coded("0")})
        aspenctl(one, "role", "limit", "shop", "--prefix=/shop/", "--max-keys=1", "--max-leases=1")
        aspenctl(one, "prefix", "move", "/gone/", "--to", other.client_url)
        enable_auth(one, "shop")

        def refusals(key):
            shop = as_user(one, "shop")
            return " ".join([shop("kv/put", key=coded(f"/shop/{key}")),
                             shop("lease/grant", TTL=600), shop("kv/put", key=coded("/gone/k"))])
        self.assertRegex(refusals("first"), "^  .*has moved")
        backup = f"{self.folder}/backup"
        run("etcdctl", "--endpoints", one.client_url, "--user=root:pw", "snapshot", "save", backup)
        one.stop()
        restore_etcd([one], backup)
        one.start_ready()
        self.assertRegex(refusals("second"), "max-keys .*max-leases .*has moved")
        one.stop()
        restore_etcd([one], backup)
        start_etcd([one])
        self.assertEqual(refusals("second"), "  ")
        one.stop()
        one.start_ready()
        self.assertEqual(refusals("third"), "  ")

    def test_a_check_judges_by_the_members_in_the_data(self):
        one, two = self.new_members("one", "two")
        start_etcd([one])
        one.call("cluster/member/add", peerURLs=[two.peer_url.replace("http", "https")],
                 isLearner=True)
        one.stop()
        self.assertIn("same scheme", run_once("--check", *one.flags()).stderr)
        one.peer_url = one.peer_url.replace("http", "https")
        with contextlib.chdir(self.folder):
            issue("ca")
            done = run_once("--check", *one.flags(), "--peer-cert-file=ca.crt",
                            "--peer-key-file=ca.key", "--peer-trusted-ca-file=ca.crt")
        self.assertRegex(done.stderr, "a start would fail: .*subject alternative name")


if __name__ == "__main__":
    skip_without(not (ETCD and can_restore()) and "etcd and etcdutl")
    unittest.main()
