#!/usr/bin/env python3
"""A node of release 0.2.0 cannot join a cluster that has roles, and joins once it is upgraded.
Exit status 77: the released programs are missing."""
import sys
import tempfile

sys.dont_write_bytecode = True
from released_test import clusters, etcdctl, unpack  # noqa: E402
from gateway_client import GatewayClient  # noqa: E402

ADVICE = "upgrade it to the release of the other members"


def main():
    with tempfile.TemporaryDirectory(prefix="aspen-released-") as folder:
        if unpack("a351925", folder) is None:
            print("the programs are missing: ASPEN_RELEASED/a351925/aspen-node.xz")
            return etcdctl.EXIT_SKIPPED
        with clusters.Cluster(2, founders=1) as cluster:
            cluster.bootstrap()
            client = GatewayClient(cluster.client[0])
            client.call("auth/role/add", name="reader")
            cluster.programs[1] = folder
            cluster.start(1)
            cluster.wait_started(1)
            clusters.wait_until(lambda: ADVICE in cluster.aspenctl(
                "member", "add", "--learner", "--member", cluster.member_argument(1),
                endpoints=cluster.client[0]).stderr, "aspenctl names the reason")
            client.call("cluster/member/add", peerURLs=[f"http://{cluster.peer[1]}"],
                        isLearner=True)
            clusters.wait_until(lambda: ADVICE in cluster.log(0), "the leader names the reason")
            cluster.programs[1] = None
            cluster.restart(1)
            cluster.wait_ready([1])
    return 0


if __name__ == "__main__":
    sys.exit(main())
