"""Maintenance.Status never reports a revision below one that the member has answered with."""
import urllib.error

import search_path  # noqa: F401
import cluster as clusters
from gateway_client import GatewayClient, coded
from verdict import run_main


def revision(answer):
    return int(answer["header"].get("revision", 0))


def main():
    with clusters.Cluster.formed(3) as cluster:
        client = GatewayClient(cluster.client[0])
        for _ in range(20):
            put = clusters.wait_until(lambda: client.call("kv/put", key=coded("key")), "a put")
            assert revision(cluster.raft_status(0)) >= revision(put)
        for i in range(3):
            cluster.kill(i)
        cluster.start_live(0)

        def refused():
            try:
                raise AssertionError(f"a member without a majority said {cluster.raft_status(0)}")
            except urllib.error.HTTPError as error:
                return error.code == 503
        clusters.wait_until(refused, "Status is refused")
        cluster.start(1)
        first = clusters.wait_until(lambda: cluster.raft_status(0), "Status is answered")
        assert revision(first) >= revision(put), first


if __name__ == "__main__":
    run_main(main)
