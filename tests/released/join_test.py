#!/usr/bin/env python3
"""The blank data directory of a node of release 0.2.0 joins a cluster that has roles."""
import sys

sys.dont_write_bytecode = True
from released_test import clusters, releases  # noqa: E402
from gateway_client import GatewayClient  # noqa: E402
from verdict import run_main  # noqa: E402


def main():
    with clusters.Cluster.formed(2, founders=1) as cluster:
        client = GatewayClient(cluster.client[0])
        client.call("auth/role/add", name="reader")
        cluster.start_on(1, releases.extract("a351925-blank", cluster.dir) / "blank")
        client.call("cluster/member/add", peerURLs=[f"http://{cluster.peer[1]}"], isLearner=True)
        cluster.wait_ready([1])


if __name__ == "__main__":
    run_main(main)
