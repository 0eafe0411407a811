#!/usr/bin/env python3
"""A killed leader is replaced long before the election timeout, and a stopped one is not.

The election timeout is so long that a loaded machine cannot blur the difference.
"""
import os
import signal
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster import Cluster, wait_until  # noqa: E402

ELECTION_TIMEOUT_S = 40
FLAGS = ["--election-timeout", f"{ELECTION_TIMEOUT_S}s", "--heartbeat-interval", "100ms"]


class Failover(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster.formed(flags=FLAGS))

    def test_one_write_outlasts_the_death_of_the_leader(self):
        cluster = self.cluster
        for _ in range(3):
            leader = cluster.wait_leader()
            follower = (leader + 1) % len(cluster)
            cluster.kill(leader)
            began = time.monotonic()
            cluster.put(follower, "key", ELECTION_TIMEOUT_S / 2)
            print(f"the write took {time.monotonic() - began:.3f} s")
            self.assertIn("the leader refuses connections", cluster.log(follower))
            cluster.start(leader)
            cluster.wait_ready()

    def test_a_stopped_leader_keeps_its_term(self):
        cluster = self.cluster
        leader = cluster.wait_leader()
        followers = [i for i in range(len(cluster)) if i != leader]
        term = cluster.raft_status(leader)["raftTerm"]

        def timed_out_dials():
            return [cluster.log(i).count("handshake") for i in followers]

        before = timed_out_dials()
        os.kill(cluster.pid(leader), signal.SIGSTOP)
        try:
            wait_until(lambda: all(now > then for now, then in zip(timed_out_dials(), before)),
                       "both followers have dropped the connection and failed to reconnect")
        finally:
            os.kill(cluster.pid(leader), signal.SIGCONT)
        cluster.put(followers[0], "key", ELECTION_TIMEOUT_S / 2)
        for i in range(len(cluster)):
            self.assertEqual(cluster.raft_status(i)["raftTerm"], term)


if __name__ == "__main__":
    unittest.main()
