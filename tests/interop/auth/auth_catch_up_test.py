#!/usr/bin/env python3
"""A member that catches up by a snapshot cancels the watches of a user who was deleted meanwhile,
even if a new user has the same name. New passwords that it reads from the log cancel none."""
import contextlib
import os
import pathlib
import signal

import search_path  # noqa: F401
from auth_client import BAD_TOKEN, enable_auth, prefix
from cluster import Cluster, wait_until
from gateway_client import coded
from verdict import must, run_main

FLAGS = ["--bcrypt-cost", "4", "--log-keep-bytes", "32MiB"]


@contextlib.contextmanager
def paused(cluster, i):
    os.kill(cluster.pid(i), signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(cluster.pid(i), signal.SIGCONT)


def watch(user, name):
    stream = user.open("watch", {"create_request": prefix(name + "/")})
    assert b"canceled" not in stream.readline()
    return stream


def purge_log(cluster, root):
    """Writes until the leader's present log is gone."""
    folder = pathlib.Path(cluster.data_dir(0), "log")
    first = min(folder.glob("[0-9]*"))

    def write():
        for _ in range(8):
            root.put("large", "x" * 1_000_000)
        root.call("maintenance/snapshot")  # flushes the state
        return not first.exists()
    wait_until(write, "the first segment is purged", 180)


def main():
    with Cluster.formed(2, founders=1, flags=FLAGS) as cluster:
        cluster.start_live(1)
        must(cluster.aspenctl("--timeout", "30", "member", "add", "--learner", "--member",
                              cluster.member_argument(1), limit_s=60))
        root = enable_auth(cluster)
        users = {name: root.add_tenant(name).at(cluster.client[1]) for name in "ab"}
        wait_until(lambda: users["b"].get("b/key") is None, "the learner has caught up")
        replaced, kept = (watch(user, name) for name, user in users.items())
        with paused(cluster, 1):
            for name in "abab":
                root.must("auth/user/changepw", name=name, password="new")
            root.must("kv/put", key=coded("a/key"))
        assert b'"events"' in replaced.readline()
        with paused(cluster, 1):
            purge_log(cluster, root)
            root.must("auth/user/delete", name="a")
            root.must("auth/user/add", name="a", password="another")
            root.must("auth/user/grant", user="a", role="a")
            for key in ("a/key", "b/key"):
                root.must("kv/put", key=coded(key))
        assert b'"events"' in kept.readline()
        answer = replaced.readline().decode()
        assert BAD_TOKEN in answer, answer


if __name__ == "__main__":
    run_main(main)
