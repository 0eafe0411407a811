#!/usr/bin/env python3
"""--peer-transport quic never uses plaintext TCP, members say why they cannot connect, and
`cluster status` and /metrics show what carries each link."""
import os
import pathlib
import re
import signal
import socket
import sys

sys.path.insert(0, str(pathlib.Path(os.environ["ASPEN_SOURCE"], "tests", "support")))
from certificates import Certificates  # noqa: E402
from cluster import Cluster, http_get, wait_until  # noqa: E402
from verdict import check, run_main, told  # noqa: E402

SERIES = re.compile(r"^aspen_peer_link_info{(.*)} 1$", re.M)


def start(cluster, i, transport):
    cluster.flags += ["--peer-transport", transport]
    cluster.start_live(i)
    del cluster.flags[-2:]


def measured(cluster, i):
    series = (dict(re.findall(r'(\w+)="([^"]*)"', labels))
              for labels in SERIES.findall(http_get(cluster.http[i], "/metrics")[1]))
    return sorted((each["peer"], each["transport"], each["encrypted"] == "true") for each in series)


def await_links(cluster, i, *links):
    """Both the status and the metric show exactly these (peer, transport, encrypted)."""
    def shown():
        rows = [row for row in cluster.status()["members"] if row["name"] == cluster.name(i)]
        return sorted((link["peer"], link["transport"], link["encrypted"])
                      for link in rows[0]["links"] if link["transport"] != "down")

    wait_until(lambda: measured(cluster, i) == list(links) == shown(), f"the links are {links}")


def tcp_address(cluster, i):
    host, port = cluster.peer[i].split(":")
    return host, int(port)


def check_pause(cluster):
    """The kernel of a paused member would accept TCP, and so does the listener here."""
    with socket.create_server(tcp_address(cluster, 2)) as listener:
        listener.setblocking(False)
        os.kill(cluster.pid(2), signal.SIGSTOP)
        try:
            await_links(cluster, 0, ("n2", "quic", True))
            wait_until(lambda: "in time; if it is running, check that UDP is not blocked"
                       in cluster.log(0), "n1 gives up a dial, and says what to check")
        finally:
            os.kill(cluster.pid(2), signal.SIGCONT)
        await_links(cluster, 0, ("n2", "quic", True), ("n3", "quic", True))
        try:
            listener.accept()[0].close()
            check(False, "a member on QUIC has dialled TCP")
        except BlockingIOError:
            pass


def check_without_certificates():
    with Cluster(4, founders=3) as cluster:
        for i, transport in enumerate(("quic", "quic", "tcp", "tcp")):
            start(cluster, i, transport)
        told(cluster.aspenctl(*cluster.init_arguments(0, 1, 2), endpoints=cluster.client[0]),
             1, "--peer-transport matches")
        cluster.terminate(2)
        start(cluster, 2, "quic")
        cluster.init()
        cluster.wait_ready()
        await_links(cluster, 0, ("n2", "quic", True), ("n3", "quic", True))
        check("quic (encrypted)" in cluster.aspenctl("cluster", "status").stdout, "the table")
        told(cluster.aspenctl("member", "add", "--member", cluster.member_argument(3),
                              endpoints=cluster.client[0]), 1, "--peer-transport matches")
        check_pause(cluster)

        cluster.terminate(2)
        start(cluster, 2, "tcp")
        wait_until(lambda: "does not use --peer-transport quic" in cluster.log(2), "n3 says why")
        cluster.terminate(0)
        start(cluster, 0, "quic-or-tcp")
        await_links(cluster, 0, ("n2", "quic", True), ("n3", "tcp", False))
        await_links(cluster, 1, ("n1", "quic", True))


def check_with_certificates():
    with Cluster(2) as cluster:
        files = Certificates(os.path.join(cluster.dir, "tls"), "127.0.0.1")
        cluster.flags += ["--peer-tls-cert", files.cert, "--peer-tls-key", files.key,
                          "--peer-tls-ca", files.ca]
        start(cluster, 0, "quic")
        start(cluster, 1, "tcp")
        cluster.init()
        await_links(cluster, 0, ("n2", "tls", True))


def main():
    check_without_certificates()
    check_with_certificates()


if __name__ == "__main__":
    run_main(main)
