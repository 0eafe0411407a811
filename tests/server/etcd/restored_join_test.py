#!/usr/bin/env python3
"""A member that joins a cluster restored from a backup in etcd's format gets the restored keys."""
import os

from conversion import run
from cluster import Cluster, EtcdCluster
from gateway_client import GatewayClient, coded
from verdict import must, run_main


def main():
    aspen_etcd = os.path.join(os.environ["ASPEN_BIN"], "aspen-etcd")
    with EtcdCluster.formed(1, binary=aspen_etcd) as source, Cluster(2, founders=1) as cluster:
        source.put(0, "restored", 30)
        backup = f"{cluster.dir}/backup"
        run("etcdctl", "--endpoints", source.client[0], "snapshot", "save", backup)
        must(cluster.aspenctl("snapshot", "restore", backup, *cluster.restore_flags(0)))
        cluster.start_ready(0)
        cluster.start_live(1)
        must(cluster.aspenctl("member", "add", "--member", cluster.member_argument(1),
                              endpoints=cluster.client[0]))
        cluster.wait_ready([1])
        pairs = GatewayClient(cluster.client[1]).everything()[1]
        assert [pair["key"] for pair in pairs] == [coded("restored")], pairs


if __name__ == "__main__":
    run_main(main)
