"""What a watch tells besides events: the member's current term, and progress notifications."""
import json
import unittest
import urllib.request

import search_path  # noqa: F401
from cluster import Cluster
from gateway_client import GatewayClient, coded
from verdict import must


class WatchHeader(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(2, flags=["--watch-progress-interval=200ms"]))
        cls.cluster.bootstrap()
        cls.client = GatewayClient(cls.cluster.client[0])

    def watch(self, **request):
        """A function that returns the next response; the watch is created by then."""
        body = json.dumps({"create_request": request}).encode()
        stream = urllib.request.urlopen(f"http://{self.client.address}/v3/watch", body, timeout=20)
        self.addCleanup(stream.close)

        def following():
            return json.loads(stream.readline())["result"]
        self.assertTrue(following()["created"])
        return following

    def put(self):
        return self.client.call("kv/put", key=coded("key"))["header"]

    def test_events_carry_the_term_after_an_election(self):
        following = self.watch(key=coded("key"))
        before = int(self.put()["raft_term"])
        following()
        must(self.cluster.aspenctl("cluster", "transfer-leader"))
        after = int(self.put()["raft_term"])
        self.assertGreater(after, before)
        self.assertGreaterEqual(int(following()["header"]["raft_term"]), after)

    def test_an_idle_watch_gets_progress_notifications(self):
        revision = self.put()["revision"]
        following = self.watch(key=coded("idle"), progress_notify=True)
        for _ in range(3):
            response = following()
            self.assertNotIn("events", response)
            self.assertEqual(response["header"]["revision"], revision)


if __name__ == "__main__":
    unittest.main()
