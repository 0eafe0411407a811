#!/usr/bin/env python3
"""A 0.5.0 cluster with --peer-transport quic and no certificates rolls to today's programs and back
under writes, also when links of it have fallen back to TCP."""
import os
import signal
import sys

sys.dont_write_bytecode = True
import released_test as released  # noqa: E402
from builds_test import udp_sockets  # noqa: E402
from released_test import NODES, clusters, etcdctl  # noqa: E402
from verdict import check, run_main, say  # noqa: E402

RELEASE = "edc860c"


def tcp_connections(cluster, i):
    """How many established TCP connections the peer port of a node has."""
    port = f":{int(cluster.peer[i].split(':')[1]):04X}"
    with open("/proc/net/tcp") as table:
        return sum(row[1].endswith(port) and row[3] == "01" for row in map(str.split, table))


def fall_back(cluster, i):
    """Pauses a node until the others dial it by TCP, and repeats that until such a link stays."""
    def fell_back():
        os.kill(cluster.pid(i), signal.SIGSTOP)
        try:
            clusters.wait_until(lambda: tcp_connections(cluster, i) >= NODES - 1, "TCP is dialled")
        finally:
            os.kill(cluster.pid(i), signal.SIGCONT)
        released.check_lead(cluster, 0)
        cluster.wait_ready()
        quic_links = sum(udp_sockets(cluster.pid(node)) for node in range(NODES))
        return quic_links == 1 and tcp_connections(cluster, i) == NODES - 1

    clusters.wait_until(fell_back, f"the links of {cluster.name(i)} are on TCP", 180)


def await_transports(cluster, old):
    """Today's members use only QUIC; the released ones do not say."""
    expected = [["unknown" if programs == old else "quic"] * (NODES - 1)
                for programs in cluster.programs]
    clusters.wait_until(
        lambda: expected == [[link["transport"] for link in row["links"]]
                             for row in cluster.status()["members"]], f"links are {expected}")


def check_roll(binary, old, fallen_back):
    with clusters.Cluster(NODES, flags=["--peer-transport", "quic"]) as cluster:
        cluster.programs = [old] * NODES
        cluster.bootstrap()
        if fallen_back:
            fall_back(cluster, NODES - 1)
        writer = released.Writer(binary, cluster.endpoints())
        try:
            for programs in (cluster.binaries, old):
                for i in range(NODES):
                    released.exchange(cluster, i, programs)
                    await_transports(cluster, old)
                    writer.wait_for_more()
                    released.check_lead(cluster, i)
                    writer.wait_for_more()
        finally:
            writer.end()
        there = released.content(binary, cluster.endpoints())
        lost = [key for key in writer.acknowledged if key not in there]
        check(not lost, f"{len(lost)} acknowledged writes are lost, such as {lost[:3]}")
        say(f"rolled under {len(writer.acknowledged)} writes; {writer.refused} were refused")


def main():
    binary = etcdctl.newest()
    with released.programs_of(RELEASE) as old:
        for fallen_back in (False, True):
            check_roll(binary, old, fallen_back)


if __name__ == "__main__":
    run_main(main)
