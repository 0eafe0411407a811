#!/usr/bin/env python3
"""The documented switch back to etcd, with only the programs of the image aspen/etcd.
tests/docker/image_test.py runs it.

usage: way_back.py IMAGE/usr/local/bin      exit 77: no etcd ($ASPEN_ETCD, or on PATH)"""
import os
import sys
import unittest

from conversion import ETCD, pairs, run, start_etcd
from members import MembersTest, coded, initial_cluster
from verdict import skip_without

ASPENCTL, ETCDUTL = (os.path.join(sys.argv[1], name) for name in ("aspenctl", "etcdutl"))


class WayBack(MembersTest):
    def test_etcd_serves_what_the_image_restored(self):
        source, *members = self.new_members("source", "a", "b", "c")
        source.start("--bcrypt-cost=4")
        source.put("k", "old")
        source.call("lease/grant", ID=7, TTL=3600)
        source.call("kv/put", key=coded("leased"), lease=7)
        source.call("auth/user/add", name="u", password="secret")
        revision = source.put("k", "new")
        before = pairs(source)
        file = self.folder + "/etcd.db"
        run(ASPENCTL, "--endpoints", source.client_url, "snapshot", "export", "--format=etcd", file)
        source.kill()
        self.assertIn(f", {revision}, ", run(ETCDUTL, "snapshot", "status", file))
        os.mkdir(members[0].data_dir, 0o700)  # a mounted volume
        for member in members:
            run(ETCDUTL, "snapshot", "restore", file, "--name", member.name,
                "--data-dir", member.data_dir, initial_cluster(members),
                "--initial-advertise-peer-urls", member.peer_url)
        start_etcd(members)
        for member in members:
            self.assertEqual(member.get("k"), "new")
            self.assertEqual(pairs(member), before)
        self.assertGreater(members[0].put("after", "v"), revision)
        self.assertEqual(len(members[0].call("cluster/member/list")["members"]), 3)


if __name__ == "__main__":
    skip_without(not ETCD and "etcd")
    unittest.main(argv=sys.argv[:1])
