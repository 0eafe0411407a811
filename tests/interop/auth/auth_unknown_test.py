#!/usr/bin/env python3
"""Walks the table of operations on members that do not know the current users and roles: without a
login, none gets data or changes anything. A new row of the table is covered by itself."""
import concurrent.futures
import json
import os
import pathlib
import re
import socket
import struct
import tempfile
import urllib.error

import search_path  # noqa: F401
import aspenctl
from aspenctl import expect
from auth_client import NO_LOGIN, User, enable_auth
from auth_test import ctl, login
from cluster import Cluster, http_get, wait_until
from damage_test import damage_the_manifest
from gateway_client import coded
from verdict import run_main

FLAGS = ["--bcrypt-cost", "4", "--snapshot-rate", "1MiB"]
TABLE = pathlib.Path(__file__).resolve().parents[3] / "node/api/pipeline/operations.cc"
UNKNOWN = "cannot check permissions"
STATUS = "maintenance/status"
KILL = "aspen.v1.Actors/Kill"  # only for the control socket, under any policy
RENEW = "etcdserverpb.Lease/LeaseKeepAlive"
PROBES = {"etcdserverpb.Maintenance/Status", STATUS,
          *("aspen.v1.Cluster/" + name for name in "State Metrics NodeId Ping WatchNodes".split())}


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def grpc_responds(address, method):
    """Whether the call gets a message. Its request is a key, a name or the creation of a watch."""
    fields = {":method": "POST", ":scheme": "http", ":path": "/" + method, ":authority": "aspen",
              "content-type": "application/grpc"}
    headers = "".join(f"\0{len(k):c}{k}{len(v):c}{v}" for k, v in fields.items()).encode()
    with socket.create_connection(tuple(address.split(":")), 60) as link:
        link.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0) + frame(1, 4, 1, headers)
                     + frame(0, 1, 1, b"\0\0\0\0\x05\x0a\x03\x0a\x01k"))
        with link.makefile("rb") as frames:
            while head := frames.read(9):
                payload = frames.read(int.from_bytes(head[:3], "big"))
                if head[3] == 0 and payload:
                    return True
                if head[3] == 1 and head[4] & 1:
                    return False
    raise ConnectionError(f"{method} got no status")


def json_responds(address, route):
    key = {"key": coded("k")}
    try:
        with User(address).open(route, {**key, "create_request": key}) as answer:
            return "error" not in json.loads(answer.readline())
    except urllib.error.HTTPError:
        return False


def unavailable(cluster, i):
    """How often each row has answered UNAVAILABLE. The node derives the series from its table."""
    counts = {}
    for labels, count in re.findall(r"^aspen_grpc_server_handled_total{(.*)} (\d+)$",
                                    http_get(cluster.http[i], "/metrics", 60)[1], re.M):
        row = dict(re.findall(r'grpc_(\w+)="(.*?)"', labels))
        if row["code"] == "Unavailable" and not row["service"].startswith("grpc.health."):
            counts[row["service"] + "/" + row["method"]] = int(count)
    return counts


def walk(cluster, i, what, blank=False, corrupt=False):
    address, before = cluster.client[i], unavailable(cluster, i)
    routes = re.findall(r'"/v3/(.*?)"', TABLE.read_text())
    assert len(before) > 60 and len(routes) > 40, (before, routes)
    with concurrent.futures.ThreadPoolExecutor(len(before) + len(routes) + 1) as pool:
        calls = {method: pool.submit(grpc_responds, address, method) for method in before}
        calls.update({route: pool.submit(json_responds, address, route) for route in routes})
        page = pool.submit(http_get, address, "/actors.json", 60)
    expect({name for name, call in calls.items() if call.result()}, PROBES if blank else set(),
           f"what a member answers that is {what}")
    expect(page.result()[0], 503, f"the actors of a member that is {what}")
    added = {method: count - before[method] for method, count in unavailable(cluster, i).items()}
    expect([added["etcdserverpb.Auth/Authenticate"], added["etcdserverpb.Auth/AuthStatus"]], [2, 2],
           f"UNAVAILABLE for the login and the status of a member that is {what}")
    if not blank:
        # Without a state, a renewal reaches the replica, which refuses it with DATA_LOSS.
        expect({method for method, count in added.items() if count == 0},
               {KILL, RENEW} if corrupt else {KILL},
               f"rows with another status than UNAVAILABLE on a member that is {what}")
        expect(sum(added.values()), len(calls) - (3 if corrupt else 1),
               f"UNAVAILABLE on a member that is {what}")
    print(f"ok {what}", flush=True)


def wait_unknown(cluster, i):
    wait_until(lambda: UNKNOWN in (User(cluster.client[i]).error(STATUS) or ""),
               f"{cluster.name(i)} knows that it does not know the users")


def without_a_quorum(cluster, file):
    cluster.bootstrap()
    ctl(cluster, "put", "k", "private")
    ctl(cluster, "snapshot", "save", file)  # flushes a state without users
    wait_until(lambda: cluster.leader() == 0 or cluster.aspenctl(
        "cluster", "transfer-leader", "n1").returncode == 0, "n1 leads")
    cluster.terminate(3)
    root = enable_auth(cluster)
    wait_until(lambda: all(root.at(at).get("k") is None for at in cluster.client[:3]), "reads")
    cluster.kill(0)
    cluster.kill(1)
    cluster.start(3)
    wait_unknown(cluster, 3)
    walk(cluster, 3, "behind, and was down when the users were added")
    wait_unknown(cluster, 2)
    walk(cluster, 2, "cut off")
    root.at(cluster.client[2]).must(STATUS)
    assert UNKNOWN in root.at(cluster.client[2]).error("maintenance/snapshot")
    cluster.kill(2)
    cluster.kill(3)

    cluster.start(0)
    wait_unknown(cluster, 0)
    walk(cluster, 0, "restarted alone")
    control = f"unix:{cluster.data_dir(0)}/control.sock"
    save = ("--timeout", "2", "snapshot", "save", "--allow-stale", file + ".stale")
    with login():
        refused = aspenctl.run(cluster.client[0], *save)
        assert refused.returncode != 0 and "use --allow-stale" not in refused.stderr, refused
        wait_until(lambda: aspenctl.run(control, *save).returncode == 0, "a stale snapshot")
    cluster.kill(0)

    def walk_in_repair():
        if not cluster.alive(1):  # it exits when no other member answers for long
            cluster.start(1)
        if "is being replaced" not in http_get(cluster.http[1], "/readyz")[1]:
            return False
        walk(cluster, 1, "being repaired", corrupt=True)
        return True
    damage_the_manifest(cluster, 1)
    wait_until(walk_in_repair, "the repair has begun")
    cluster.kill(1)

    for i in (0, 2, 3):
        cluster.start(i)
    cluster.wait_ready((0, 2, 3))
    wait_until(lambda: User(cluster.client[3]).get("k") == NO_LOGIN, "n4 has caught up")
    expect(root.must("kv/range", key=coded("k"))["header"]["revision"], "2", "the revision")


def blank_and_joining(cluster, file):
    """A restored cluster lacks the start of its log, so a new member waits for a snapshot."""
    ctl(cluster, "snapshot", "restore", file, *cluster.restore_flags(0))
    cluster.start(0)
    cluster.start(1)
    cluster.wait_ready([0])
    cluster.wait_started(1)
    root = enable_auth(cluster)
    for i in range(8):
        root.put(f"large{i}", os.urandom(500_000).hex())
    walk(cluster, 1, "blank", blank=True)
    with login(), aspenctl.Running(cluster.client[0], "--timeout", "60", "member", "add",
                                   "--member", cluster.member_argument(1)):
        joiner = User(cluster.client[1])
        wait_until(lambda: re.search(f"{UNKNOWN}|{NO_LOGIN}", joiner.error(STATUS) or ""),
                   "n2 has heard of the users")
        cluster.kill(0)  # so that the transfer never ends
    wait_unknown(cluster, 1)
    walk(cluster, 1, "joining")


def main():
    with tempfile.TemporaryDirectory() as folder:
        file = os.path.join(folder, "snapshot.db")
        with Cluster(4, flags=FLAGS) as cluster:
            without_a_quorum(cluster, file)
        with Cluster(2, flags=FLAGS) as cluster:
            blank_and_joining(cluster, file)


if __name__ == "__main__":
    run_main(main)
