"""What monitors that were made for etcd see: health checks, and the series of etcd's dashboard and
alerts (contrib/mixin in its repository)."""
import json
import os
import re
import shutil
import unittest
import urllib.error

import search_path  # noqa: F401
from cluster import Cluster, http_get, wait_until
from gateway_client import GatewayClient, coded

MIXIN_SERIES = """
    etcd_disk_backend_commit_duration_seconds_bucket etcd_disk_wal_fsync_duration_seconds_bucket
    etcd_mvcc_db_total_size_in_bytes etcd_mvcc_db_total_size_in_use_in_bytes
    etcd_network_client_grpc_received_bytes_total etcd_network_client_grpc_sent_bytes_total
    etcd_network_peer_received_bytes_total etcd_network_peer_sent_bytes_total
    etcd_network_peer_round_trip_time_seconds_bucket etcd_network_peer_sent_failures_total
    etcd_server_has_leader etcd_server_leader_changes_seen_total etcd_server_quota_backend_bytes
    etcd_server_proposals_applied_total etcd_server_proposals_committed_total
    etcd_server_proposals_failed_total etcd_server_proposals_pending
    grpc_server_handled_total grpc_server_handling_seconds_bucket grpc_server_started_total
    process_resident_memory_bytes""".split()
VALUE_BYTES = 100_000


def series(cluster, member):
    """The value of each series, by its name with labels."""
    text = http_get(cluster.http[member], "/metrics", 20)[1]
    return {name: float(value) for name, value in re.findall(r"^([^#].*) (\S+)$", text, re.M)}


def put(cluster, member, key):
    value = coded(os.urandom(VALUE_BYTES))
    GatewayClient(cluster.client[member]).call("kv/put", key=coded(key), value=value)


class Monitoring(unittest.TestCase):
    def start(self, nodes, *flags):
        self.cluster = self.enterContext(Cluster.formed(nodes, flags=flags))
        return self.cluster

    def status(self, member, path):
        return http_get(self.cluster.client[member], path)[0]

    def wait_unhealthy(self, member, reason):
        wait_until(lambda: json.loads(http_get(self.cluster.client[member], "/health")[1])
                   == {"health": "false", "reason": reason}, f"/health says {reason}")

    def test_the_series_of_the_mixin_are_served_and_count_the_traffic(self):
        cluster = self.start(2)
        leader = cluster.wait_leader()
        follower = 1 - leader
        put(cluster, leader, "key")
        for _ in range(2):
            GatewayClient(cluster.client[leader]).everything()
        sent = f'etcd_network_peer_sent_bytes_total{{To="{cluster.name(follower)}"}}'
        received = f'etcd_network_peer_received_bytes_total{{From="{cluster.name(leader)}"}}'
        for member, name in ((leader, sent), (follower, received)):
            wait_until(lambda: series(cluster, member)[name] > VALUE_BYTES, name)
            self.assertLess(series(cluster, member)[name], 10 * VALUE_BYTES)
        served = series(cluster, leader)
        self.assertEqual(set(MIXIN_SERIES) - {name.split("{")[0] for name in served}, set())
        for direction, values in (("received", 1), ("sent", 2)):
            self.assertAlmostEqual(served[f"etcd_network_client_grpc_{direction}_bytes_total"],
                                   values * VALUE_BYTES, delta=VALUE_BYTES / 2)
        self.assertGreater(served["etcd_disk_backend_commit_duration_seconds_count"], 0)
        # Without a quota, the disk decides when writes are refused.
        self.assertGreater(served["etcd_server_quota_backend_bytes"],
                           served["etcd_mvcc_db_total_size_in_bytes"])
        self.assertLess(served["etcd_server_quota_backend_bytes"],
                        shutil.disk_usage(cluster.dir).total)

    def test_the_quota_alert_and_health_show_that_writes_are_refused(self):
        cluster = self.start(1, "--quota-bytes=16MiB", "--memory-limit=500MiB")

        def refused():
            try:
                put(cluster, 0, os.urandom(8).hex())
            except urllib.error.HTTPError as error:
                with error:
                    return b"space exceeded" in error.read()
            return False

        def shown_while_refused():
            """A flush can shrink the state and end a refusal, so look for a lasting one."""
            served = series(cluster, 0) if refused() else {}
            return served if served.get("aspen_quota_exceeded") else None
        served = wait_until(shown_while_refused, "writes are refused", 120)
        self.assertEqual(served["etcd_server_quota_backend_bytes"], 16 << 20)
        self.assertGreater(served["etcd_mvcc_db_total_size_in_bytes"], 0.95 * (16 << 20))
        wait_until(lambda: refused() and "ALARM NOSPACE" in http_get(cluster.http[0], "/health")[1],
                   "/health names the alarm")
        for path in ("/health?exclude=NOSPACE", "/readyz", "/livez"):
            self.assertEqual(self.status(0, path), 200, path)

    def test_checks_follow_alarms_and_the_leader(self):
        cluster = self.start(2)
        client = GatewayClient(cluster.client[0])
        member = GatewayClient(cluster.client[1]).call("maintenance/status")["header"]["member_id"]
        client.call("maintenance/alarm", action="ACTIVATE", memberID=member, alarm="NOSPACE")
        self.wait_unhealthy(0, "ALARM NOSPACE")
        client.call("maintenance/alarm", action="DEACTIVATE", memberID=member, alarm="NOSPACE")
        client.call("maintenance/alarm", action="ACTIVATE", memberID=member, alarm="CORRUPT")
        self.wait_unhealthy(1, "ALARM CORRUPT")
        self.assertEqual(self.status(1, "/readyz/data_corruption"), 503)
        self.assertEqual(self.status(0, "/readyz/data_corruption"), 200)
        cluster.kill(1)
        self.wait_unhealthy(0, "RAFT NO LEADER")
        self.assertEqual(self.status(0, "/readyz/linearizable_read"), 503)
        for path in ("/readyz/serializable_read", "/readyz/non_learner", "/livez/serializable_read",
                     "/readyz?exclude=linearizable_read", "/health?serializable=true"):
            self.assertEqual(self.status(0, path), 200, path)


if __name__ == "__main__":
    unittest.main()
