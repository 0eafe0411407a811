#!/usr/bin/env python3
"""A node older than 0.5.0 is refused by name, with the upgrade step. A mock of such a node tests
that without an old program."""
import contextlib
import ctypes
import hmac
import pathlib
import socketserver
import struct
import sys
import threading

sys.dont_write_bytecode = True
from released_test import clusters  # noqa: E402
from gateway_client import GatewayClient  # noqa: E402
from verdict import check, run_cases, run_main, told  # noqa: E402

STEP = "Roll to 0.5.0 first, or stop all members and upgrade them together"
REFUSAL = f"runs a release older than 0.5.0. {STEP}"
HELLO, PROOF = 1, 2
HEADER_BYTES = 24


def frame(kind, meta):
    """As node/actors/wire/frame.h describes it."""
    xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed
    xxh3.argtypes = (ctypes.c_char_p, ctypes.c_size_t, ctypes.c_uint64)
    xxh3.restype = ctypes.c_uint64
    head = struct.pack("<IHBBQ", 0, len(meta), 1, kind, 0)
    return head + struct.pack("<Q", xxh3(meta, len(meta), xxh3(head, len(head), 0))) + meta


class OldNode(socketserver.StreamRequestHandler):
    """Answers a handshake as an empty node named `old` that announces format 8, as 0.4.0 does."""

    def read_frame(self):
        head = self.rfile.read(HEADER_BYTES)
        return head + self.rfile.read(sum(struct.unpack_from("<IH", head)))

    def handle(self):
        hello = frame(HELLO, struct.pack("<BBBQQQQ32sB3s", 1, 8, 1, 0, 0, 7, 7, b"", 3, b"old"))
        transcript = self.read_frame() + hello
        self.wfile.write(hello)
        self.read_frame()
        proof = hmac.digest(self.server.secret, b"aspen link 1 acceptor" + transcript, "sha256")
        self.wfile.write(frame(PROOF, proof))
        self.read_frame()


@contextlib.contextmanager
def old_second_node(cluster):
    host, port = cluster.peer[1].split(":")
    with socketserver.ThreadingTCPServer((host, int(port)), OldNode) as old:
        old.secret = pathlib.Path(cluster.secret).read_bytes().strip()
        threading.Thread(target=old.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            old.shutdown()


def an_old_initial_member_is_named_by_readyz():
    with clusters.Cluster(2) as cluster, old_second_node(cluster):
        cluster.flags += ["--initial-cluster", f"n1={cluster.peer[0]},old={cluster.peer[1]}"]
        cluster.start(0)
        clusters.wait_until(lambda: f"node old at {cluster.peer[1]} {REFUSAL}"
                            in clusters.http_get(cluster.http[0], "/readyz")[1], "/readyz names it")


def an_old_node_cannot_be_added():
    with clusters.Cluster.formed(2, founders=1) as cluster:
        with old_second_node(cluster):
            for _ in range(3):
                done = cluster.aspenctl("member", "add", "--learner", "--member",
                                        cluster.member_argument(1), endpoints=cluster.client[0])
                told(done, 1, f"node old at {cluster.peer[1]} {REFUSAL}")
        members = GatewayClient(cluster.client[0]).call("cluster/member/list")["members"]
        check(len(members) == 1, "the node was not added")
        clusters.wait_until(lambda: REFUSAL in cluster.log(0), "the log names the step")
        check(cluster.log(0).count(REFUSAL) == 1, "the refusal is logged once")


if __name__ == "__main__":
    run_main(run_cases, [an_old_node_cannot_be_added, an_old_initial_member_is_named_by_readyz])
