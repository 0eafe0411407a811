#!/usr/bin/env python3
"""A kube-apiserver behind HAProxy is switched to a standby and back while clients change objects.
HAProxy runs the manual's configuration, and closes no connection. One watch hears each change once,
in order, with the resource version that its client got, and etcdctl keeps a lock.

Needs haproxy, and kube-apiserver in KUBEBUILDER_ASSETS. Exit 77: kube-apiserver is missing."""
import contextlib
import os
import pathlib
import re
import threading
import time

import search_path  # noqa: F401
from apiserver_test import OBJECTS, Client, Watcher, api_server, compare
from aspenctl import Running, expect, newest_etcdctl
from auth_client import User, prefix
from cluster import Cluster, http_get, wait_until
from ports import free_ports
import processes
from sites import demote, follow, promote, wait_caught_up
from verdict import must, run_main, skip_without

MANUAL = pathlib.Path(__file__).resolve().parents[3] / "docs/operations/standby.md"
LOCK_TTL_S = 10
WRITE_PAUSE_S_MAX = 5


@contextlib.contextmanager
def haproxy(primary, standby):
    """Its address."""
    address, file = f"127.0.0.1:{free_ports(1)[0]}", pathlib.Path(primary.dir, "haproxy.cfg")
    shown = re.search(r"```haproxy\n(.*?)  server ", MANUAL.read_text(), re.S)[1]
    file.write_text(shown.replace("bind :2379", f"bind {address}") + "".join(
        f"  server m{i} {at}\n" for i, at in enumerate(primary.client + standby.client)))
    process = processes.start(["/usr/sbin/haproxy", "-db", "-n", "1000", "-f", str(file)],
                              os.path.join(primary.dir, "haproxy.log"))
    try:
        wait_until(lambda: all(http_get(address, "/primary")[0] == 200 for _ in range(6)),
                   "HAProxy has found the primary")
        yield address
    finally:
        processes.stop([process])


def expect_renewed_lock(cluster, promoted):
    user = User(cluster.client[0])

    def outlives_its_first_ttl():
        held = user.must("kv/range", **prefix("lock/")).get("kvs", [])
        expect(len(held), 1, "the lock's holders")
        left_s = int(user.must("lease/timetolive", ID=held[0]["lease"]).get("TTL", 0))
        return time.monotonic() + left_s > promoted + LOCK_TTL_S + 3
    wait_until(outlives_its_first_ttl, "the lock is renewed")


def main():
    skip_without(api_server.missing())
    with Cluster.formed(3) as old, Cluster(3) as new:
        for i in range(3):
            new.start_live(i)
        must(new.aspenctl(*new.init_arguments(0, 1, 2), "--standby"))
        with haproxy(old, new) as address, api_server.ApiServer(f"http://{address}") as server, \
                Running(address, "lock", "lock", f"--ttl={LOCK_TTL_S}",
                        binary=newest_etcdctl()) as holder:
            holder.wait_for(Running.text, "the lock is held")
            server.expect_range_stream(old)
            watcher = Watcher(server, server.call("GET", OBJECTS)[1]["metadata"]["resourceVersion"])
            stop = threading.Event()
            clients = [Client(server, i, stop) for i in range(4)]
            for thread in (watcher, *clients):
                thread.start()

            def wait_for_changes(count=200):
                def changes():
                    return sum(len(client.changes) for client in clients)
                goal = changes() + count
                wait_until(lambda: changes() >= goal, "objects are changed", 120)

            try:
                for _ in range(2):
                    with follow(new, old) as follower:
                        wait_caught_up(follower, new, old)
                        wait_for_changes()
                        promote(new, demote(old))
                    promoted = time.monotonic()
                    wait_for_changes(len(clients) + 1)
                    pause_s = time.monotonic() - promoted
                    print(f"kube-apiserver wrote {pause_s:.1f} s after the promotion")
                    assert pause_s < WRITE_PAUSE_S_MAX
                    expect_renewed_lock(new, promoted)
                    wait_for_changes()
                    old, new = new, old
            finally:
                stop.set()
            for client in clients:
                client.join()
            status, last = server.call("POST", OBJECTS, {"metadata": {"name": "last"}})
            assert status == 201, last
            version = last["metadata"]["resourceVersion"]
            wait_until(lambda: watcher.version == version or watcher.wrong, "the last event")
            compare(clients, watcher)


if __name__ == "__main__":
    run_main(main)
