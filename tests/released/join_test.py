#!/usr/bin/env python3
"""A node of release 0.2.0 cannot join a cluster that has roles, and joins once it is upgraded.
Exit status 77: the released programs are missing."""
import sys

sys.dont_write_bytecode = True
from released_test import clusters, programs_of  # noqa: E402
from gateway_client import GatewayClient  # noqa: E402
from verdict import run_main  # noqa: E402

ADVICE = "upgrade it to the release of the other members"


def main():
    with programs_of("a351925") as folder:
        with clusters.Cluster.formed(2, founders=1) as cluster:
            client = GatewayClient(cluster.client[0])
            client.call("auth/role/add", name="reader")
            cluster.programs[1] = folder
            cluster.start_live(1)
            clusters.wait_until(lambda: ADVICE in cluster.aspenctl(
                "member", "add", "--learner", "--member", cluster.member_argument(1),
                endpoints=cluster.client[0]).stderr, "aspenctl names the reason")
            client.call("cluster/member/add", peerURLs=[f"http://{cluster.peer[1]}"],
                        isLearner=True)
            clusters.wait_until(lambda: ADVICE in cluster.log(0), "the leader names the reason")
            cluster.programs[1] = None
            cluster.restart(1)
            cluster.wait_ready([1])


if __name__ == "__main__":
    run_main(main)
