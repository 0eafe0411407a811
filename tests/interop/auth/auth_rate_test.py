#!/usr/bin/env python3
"""No shape of request skips a role's rate limit, deletes free space, and a stream counts once."""
import json
import subprocess
import time

import search_path  # noqa: F401
from aspenctl import expect
from auth_client import enable_auth, prefix
from auth_test import LIMIT, ctl
from cluster import Cluster
from gateway_client import coded
from verdict import run_main, run_steps

LIMITED = LIMIT + "max-requests-per-second"


def tenant(cluster, root, name):
    user = root.add_tenant(name)
    ctl(cluster, "role", "limit", name, "--max-requests-per-second", "1")
    return user


def grpc(user, method, *fields, encoded=b""):
    """The response's bytes and headers, for a request of short strings from field 1 on."""
    message = b"".join(bytes([8 * i + 10, len(text)]) + text for i, text in enumerate(fields))
    message += encoded
    done = subprocess.run(
        ["curl", "-sv", "--noproxy", "*", "--http2-prior-knowledge", "--data-binary", "@-",
         "-H", "content-type: application/grpc", "-H", f"token: {user.token}",
         f"http://{user.address}/{method}"],
        input=len(message).to_bytes(5, "big") + message, capture_output=True, check=True)
    return done.stdout, done.stderr.decode()


def every_shape_counts(cluster, root):
    user = tenant(cluster, root, "a")
    key, absent = {"key": coded("a/key")}, {"key": coded("a/absent")}
    read, delete = {"request_range": prefix("a/")}, {"request_delete_range": key}
    foreign = root.must("lease/grant", TTL=600)["ID"]
    root.put("other", lease=foreign)
    for path, body in (
            ("kv/txn", {"success": [read], "failure": [delete]}),
            ("kv/txn", {"success": [read, delete]}),
            ("kv/txn", {"success": [{"request_txn": {"success": [read]}}, delete]}),
            ("kv/txn", {"success": [{"request_range": key}], "failure": [delete]}),
            ("kv/txn", {"compare": [prefix("a/")], "failure": [delete]}),
            ("kv/txn", {"compare": [key], "success": [delete]}),
            ("kv/txn", {"success": [{"request_delete_range": absent}]}),
            ("kv/deleterange", absent), ("kv/deleterange", {**prefix("a/b"), "prev_kv": True}),
            ("lock/unlock", absent), ("election/observe", {"name": coded("a")}),
            ("lease/revoke", {"ID": 1}), ("lease/revoke", {"ID": foreign})):
        began, passed = time.monotonic(), 0
        for _ in range(10):
            root.put("a/key")
            passed += user.error(path, **body) != LIMITED
        assert passed <= 3 + 2 * (time.monotonic() - began), (path, body, passed)


def deletes_work_beyond_the_rate(cluster, root):
    user = tenant(cluster, root, "b")
    key = {"key": coded("b/key")}
    for _ in range(3):
        lease = root.must("lease/grant", TTL=600)["ID"]
        for path, body in (
                ("kv/deleterange", prefix("b/")), ("kv/deleterange", {**key, "prev_kv": True}),
                ("kv/txn", {"success": [{"request_delete_range": prefix("b/")}]}),
                ("kv/txn", {"compare": [{**key, "version": 1}], "failure": [{"request_range": key}],
                            "success": [{"request_delete_range": key}]}),
                ("lease/revoke", {"ID": lease})):
            user.call("kv/deleterange", **key)
            root.put("b/key", lease=lease)
            user.must(path, **body)


def a_stream_counts_once(cluster, root):
    for i in range(5):
        root.put(f"c/{i}", "x" * 1_000_000)
    data, _ = grpc(tenant(cluster, root, "c"), "etcdserverpb.KV/RangeStream", b"c/", b"c0")
    assert len(data) > 5_000_000, len(data)
    tenant(cluster, root, "d").must("lock/lock", name=coded("d/lock"))
    root.put("e/0")
    with tenant(cluster, root, "e").open("election/observe", {"name": coded("e")}) as leaders:
        for i in range(3):
            expect(json.loads(leaders.readline())["result"]["kv"]["key"], coded(f"e/{i}"), "leader")
            root.put(f"e/{i + 1}")
            root.must("kv/deleterange", key=coded(f"e/{i}"))


def main():
    with Cluster.formed(1, flags=["--bcrypt-cost", "4"]) as cluster:
        root = enable_auth(cluster)
        run_steps((every_shape_counts, deletes_work_beyond_the_rate,
                   a_stream_counts_once), cluster, root)


if __name__ == "__main__":
    run_main(main)
