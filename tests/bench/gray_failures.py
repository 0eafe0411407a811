#!/usr/bin/env python3
"""Prints what clients notice while one of three members is sick but not dead, on Aspen and on etcd.

Twelve Go clients with all endpoints each renew a lease of 10 s and watch a key. Together they send
25 requests a second, half of them writes, with a timeout of 5 s. A kube-apiserver on the same store
gets the same requests and three watches. Each fault strikes a follower or the leader of a new
cluster. Exits with status 1 if Aspen loses a lease or a watch.

Needs root, nft, Go, $ASPEN_BIN, the folder of the built programs, and kube-apiserver in
$KUBEBUILDER_ASSETS. It runs in a network namespace of its own.
"""
import argparse
import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path[:0] = [str(TESTS / folder) for folder in ("support", "operator/crd", "interop/clients")]
from api_server import TOKEN, ApiServer  # noqa: E402
from clients_test import built_by_go, work_folder  # noqa: E402
from cluster import Cluster, EtcdCluster, coded, post, wait_until  # noqa: E402
from failover import leader_of  # noqa: E402
from footprint import MEMBERS, MIB, AnyCluster, print_table  # noqa: E402
import verdict  # noqa: E402

SLOW_SYNC_MS = 300
FOREVER_MS = 10**9
FIRST_GROUP = 61000  # each member has a group id, by which the firewall knows its sockets
SETTLE_S = 3  # of load before and after the fault
Fault = Iterator[None]


def sync_delay_file(cluster: AnyCluster, member: int) -> pathlib.Path:
    return pathlib.Path(cluster.dir, f"sync-delay-{member}")


def delay_syncs(cluster: AnyCluster, member: int, milliseconds: int) -> Fault:
    sync_delay_file(cluster, member).write_text(str(milliseconds))
    yield
    sync_delay_file(cluster, member).unlink()


def drop_packets(match: str) -> Fault:
    chain = f"chain output {{ type filter hook output priority 0; {match} drop; }};"
    subprocess.run(["nft", f"table inet fault {{ {chain} }}"], check=True)
    yield
    subprocess.run(["nft", "delete table inet fault"], check=True)


def port_of(address: str) -> str:
    return address.rpartition(":")[2]


def slow(cluster: AnyCluster, member: int) -> Fault:
    return delay_syncs(cluster, member, SLOW_SYNC_MS)


def stalled(cluster: AnyCluster, member: int) -> Fault:
    return delay_syncs(cluster, member, FOREVER_MS)


def paused(cluster: AnyCluster, member: int) -> Fault:
    os.kill(cluster.pid(member), signal.SIGSTOP)
    yield
    os.kill(cluster.pid(member), signal.SIGCONT)


def cut_inbound(cluster: AnyCluster, member: int) -> Fault:
    """Its peers cannot reach its port. The connections that it makes to them work."""
    return drop_packets(f"tcp dport {port_of(cluster.peer[member])}")


def cut_outbound(cluster: AnyCluster, member: int) -> Fault:
    """It cannot reach its peers' ports. The connections that they make to it work."""
    ports = ", ".join(map(port_of, cluster.peer))
    return drop_packets(f"meta skgid {FIRST_GROUP + member} tcp dport {{ {ports} }}")


def blank(cluster: AnyCluster, member: int) -> Fault:
    """It restarts with an empty data directory, and stays so."""
    cluster.kill(member)
    cluster.wipe(member)
    cluster.start(member)
    yield


def behind(cluster: AnyCluster, member: int) -> Fault:
    """It misses 100 MiB of writes, and restarts on a slow disk."""
    cluster.kill(member)
    other = f"http://{cluster.client[(member + 1) % MEMBERS]}"
    for number in range(200):
        row = {"key": coded(f"bulk/{number}"), "value": coded(os.urandom(MIB // 4).hex())}
        wait_until(lambda: post(other, "kv/put", row, 1), "a write without the member")
    sync_delay_file(cluster, member).write_text(str(SLOW_SYNC_MS))
    cluster.start(member)
    yield from slow(cluster, member)


def short_of_memory(cluster: AnyCluster, member: int) -> Fault:
    """It holds 200 unfinished uploads of 1 MiB. Aspen has --memory-limit 256MiB; etcd has none."""
    head = f"POST /v3/kv/put HTTP/1.1\r\nHost: store\r\nContent-Length: {MIB + 1}\r\n\r\n".encode()
    address = ("127.0.0.1", int(port_of(cluster.client[member])))
    with contextlib.ExitStack() as uploads:
        for _ in range(200):
            with contextlib.suppress(OSError):  # a member may defend itself
                upload = uploads.enter_context(socket.create_connection(address, timeout=0.05))
                upload.sendall(head + b" " * MIB)
        yield


FAULTS = {fault.__name__.replace("_", "-"): contextlib.contextmanager(fault) for fault in (
    slow, stalled, paused, cut_inbound, cut_outbound, blank, behind, short_of_memory)}


def new_cluster(store: str, fault: str, etcd: str) -> AnyCluster:
    flags = ["--memory-limit", "256MiB"] if fault == "short-of-memory" else []
    cluster = (Cluster(MEMBERS, segment=None, flags=flags) if store == "aspen"
               else EtcdCluster(MEMBERS, binary=etcd))
    for member in range(MEMBERS):
        cluster.launchers[member] = [
            "setpriv", f"--regid={FIRST_GROUP + member}", "--clear-groups", "--pdeathsig=keep",
            os.path.join(os.environ["ASPEN_BIN"], "delay-syncs"),
            str(sync_delay_file(cluster, member))]
    return cluster


def measure(cluster: AnyCluster, fault: str, role: str, options: argparse.Namespace) -> dict:
    """The results of tests/interop/clients/go/steady."""
    cluster.bootstrap()
    # The namespace has no route from which the API server could take its address.
    with ApiServer(",".join(f"http://{address}" for address in cluster.client),
                   ["--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none"]) as server:
        wait_until(lambda: server.call("GET", "/api/v1/namespaces/default")[0] == 200,
                   "the namespace exists")
        command = [options.load, "--endpoints", cluster.endpoints(), "--api-server", server.url,
                   "--token", TOKEN]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as load:
            assert load.stdout.readline() == b"ready\n", "the load did not start"
            time.sleep(SETTLE_S)
            leader = leader_of(cluster)
            assert leader is not None, "the cluster has no leader before the fault"
            with FAULTS[fault](cluster, leader if role == "leader" else (leader + 1) % MEMBERS):
                time.sleep(options.seconds)
            time.sleep(SETTLE_S)
            return json.loads(load.communicate()[0])


def row_of(results: dict) -> list[str | float]:
    client, server = results["Client"], results["APIServer"]
    return [f"{client['Failed']} of {client['Requests']}", str(client["LostLeases"]),
            str(client["EndedWatches"]), client["PauseSeconds"],
            f"{server['Failed']} of {server['Requests']}", str(server["EndedWatches"]),
            server["PauseSeconds"]]


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=list(FAULTS))
    parser.add_argument("--roles", nargs="+", choices=["follower", "leader"],
                        default=["follower", "leader"])
    parser.add_argument("--seconds", type=float, default=20, help="of each fault")
    parser.add_argument("--etcd", default=os.environ.get("ASPEN_ETCD", "etcd"),
                        help="default: $ASPEN_ETCD, or etcd on PATH; empty: Aspen alone")
    parser.add_argument("--load", help=argparse.SUPPRESS)  # given inside the namespace
    options = parser.parse_args()
    if "KUBEBUILDER_ASSETS" not in os.environ:
        parser.error("set KUBEBUILDER_ASSETS to a folder with kube-apiserver")
    return options


def main() -> None:
    options = read_options()
    if options.load is None:  # Go fetches its modules outside
        load = built_by_go("go", "./steady", os.path.join(work_folder("go"), "steady"))
        os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv, "--load", load])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    rows = []
    for fault in options.faults:
        for role in options.roles:
            for store in ["aspen", "etcd"] if options.etcd else ["aspen"]:
                with new_cluster(store, fault, options.etcd) as cluster:
                    results = measure(cluster, fault, role, options)
                print(fault, role, store, json.dumps(results), file=sys.stderr)
                rows.append([fault, role, store, *row_of(results)])
                lost = any(each["LostLeases"] or each["EndedWatches"] for each in results.values())
                verdict.check(store != "aspen" or not lost, f"{fault} {role}: a lease or a watch")
    print_table(["fault", "member", "store", "failed requests", "lost leases", "ended watches",
                 "longest pause, s", "API server: failed requests", "ended watches",
                 "longest pause, s"], rows)


if __name__ == "__main__":
    verdict.run_main(main)
