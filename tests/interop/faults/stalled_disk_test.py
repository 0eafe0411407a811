"""etcd's Go client keeps a lease alive through a follower whose disk hangs, and takes its other
requests to the healthy members, with and without authentication."""
import os
import pathlib

import search_path  # noqa: F401
import etcdctl
import processes
from auth_client import User, enable_auth
from cluster import Cluster, coded, wait_until
from verdict import run_main

TTL_S = 6
# A member ends its streams after 11 s. A lease that it stops renewing then expires before this.
STALL_S = 20
BEFORE_STREAMS_END_S = 7


def has_key(user, key):
    return "kvs" in user.must("kv/range", key=coded(key))


def leased_key(user, key, ttl_s):
    lease = user.must("lease/grant", TTL=ttl_s)["ID"]
    assert user.put(key, lease=lease) is None
    return int(lease)


def renews_through_a_hung_follower(tool, with_users):
    os.environ["LD_PRELOAD"] = os.path.join(os.environ["ASPEN_BIN"], "libaspen_slow_sync.so")
    with Cluster.formed(3, flags=["--bcrypt-cost", "4"]) as cluster:
        del os.environ["LD_PRELOAD"]
        leader = cluster.wait_leader()
        follower = (leader + 1) % 3
        user = enable_auth(cluster) if with_users else User(cluster.client[0])
        user = user.at(cluster.client[leader])
        lease = leased_key(user, "renewed", TTL_S)
        log = pathlib.Path(cluster.dir, "keeper.log")
        hung = pathlib.Path(cluster.data_dir(follower), "hung")
        login = ["--user", "root:root-secret"] if with_users else []
        keeper = processes.start([tool, "--endpoints", cluster.client[follower], *login,
                                  "lease", "keep-alive", f"{lease:x}"], log)
        try:
            wait_until(lambda: "keepalived" in log.read_text(), "the first renewal")
            hung.touch()
            leased_key(user, "abandoned", STALL_S)
            wait_until(lambda: not cluster.ready(follower), "it refuses", BEFORE_STREAMS_END_S)
            for request in [["put", "key", "value"], ["get", "key"]] * 6:
                etcdctl.output(tool, cluster.endpoints(), *login, *request)
            wait_until(lambda: not has_key(user, "abandoned"), "an abandoned lease expires", 60)
            assert not cluster.ready(follower), "the follower's disk did not hang"
            assert keeper.poll() is None and has_key(user, "renewed"), log.read_text()
        finally:
            hung.unlink(missing_ok=True)
            processes.stop([keeper])


def main():
    tool = etcdctl.newest()
    for with_users in (False, True):
        renews_through_a_hung_follower(tool, with_users)


if __name__ == "__main__":
    run_main(main)
