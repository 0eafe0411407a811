"""A member starts on a directory that is not its current one: an older copy, or an empty one."""
import os
import shutil
import unittest

import search_path  # noqa: F401
from cluster import Cluster, http_get, wait_until
from gateway_client import GatewayClient, coded

ROLLBACK = "lost log entries that it had acknowledged"


class OtherDirectory(unittest.TestCase):
    def setUp(self):
        # A long timeout, so that a busy machine causes no election.
        self.cluster = self.enterContext(Cluster.formed(flags=["--election-timeout=3s"]))
        self.leader = self.cluster.wait_leader()
        self.follower = (self.leader + 1) % 3
        self.directory = self.cluster.data_dir(self.follower)
        self.aside = self.directory + ".aside"
        self.client = GatewayClient(self.cluster.client[self.follower])

    def put(self, key):
        return self.client.call("kv/put", key=coded(key))["header"]["raft_term"]

    def start_on_the_directory_set_aside(self):
        self.cluster.kill(self.follower)
        shutil.rmtree(self.directory)
        os.rename(self.aside, self.directory)
        self.cluster.start_ready(self.follower)

    def test_an_older_copy_is_logged_and_catches_up_under_the_same_leader(self):
        self.cluster.terminate(self.follower)
        shutil.copytree(self.directory, self.aside, ignore=shutil.ignore_patterns("*.sock"))
        self.cluster.start_ready(self.follower)
        terms = {self.put(f"key{i}") for i in range(5)}
        self.assertNotIn(ROLLBACK, self.cluster.log(self.leader))
        self.start_on_the_directory_set_aside()
        self.assertEqual(len(self.client.everything()[1]), 5)
        self.assertEqual(terms, {self.put("after")})
        lines = [line for line in self.cluster.log(self.leader).splitlines() if ROLLBACK in line]
        self.assertEqual(len(lines), 1, lines)
        self.assertIn(self.cluster.name(self.follower), lines[0])

    def test_an_empty_directory_is_to_be_checked_before_the_member_is_replaced(self):
        self.put("key")
        self.cluster.terminate(self.follower)
        os.rename(self.directory, self.aside)
        self.cluster.start(self.follower)

        def refusal():
            body = http_get(self.cluster.http[self.follower], "/readyz")[1]
            return body if "refuses this node" in body else None
        self.assertRegex(wait_until(refusal, "the others refuse the node"),
                         "check that --data-dir.*mounted.*replace this member")
        self.start_on_the_directory_set_aside()
        self.assertEqual(len(self.client.everything()[1]), 1)


if __name__ == "__main__":
    unittest.main()
