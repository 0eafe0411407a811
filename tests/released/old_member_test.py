#!/usr/bin/env python3
"""A node older than 0.5.0 is refused by name, with the upgrade step. A mock of such a node tests
that without an old program. The cluster of real ones is skipped without ASPEN_RELEASED/135ce28."""
import contextlib
import ctypes
import hmac
import pathlib
import socketserver
import struct
import sys
import threading

sys.dont_write_bytecode = True
from released_test import clusters, programs_of, releases  # noqa: E402
from gateway_client import GatewayClient  # noqa: E402
from verdict import check, run_main, say, told  # noqa: E402

RELEASE = "135ce28"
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


def an_old_node_cannot_be_added():
    with clusters.Cluster.formed(2, founders=1) as cluster:
        host, port = cluster.peer[1].split(":")
        with socketserver.ThreadingTCPServer((host, int(port)), OldNode) as old:
            old.secret = pathlib.Path(cluster.secret).read_bytes().strip()
            threading.Thread(target=old.serve_forever, daemon=True).start()
            for _ in range(3):
                done = cluster.aspenctl("member", "add", "--learner", "--member",
                                        cluster.member_argument(1), endpoints=cluster.client[0])
                told(done, 1, f"node old at {cluster.peer[1]} {REFUSAL}")
            old.shutdown()
        members = GatewayClient(cluster.client[0]).call("cluster/member/list")["members"]
        check(len(members) == 1, "the node was not added")
        clusters.wait_until(lambda: REFUSAL in cluster.log(0), "the log names the step")
        check(cluster.log(0).count(REFUSAL) == 1, "the refusal is logged once")


def upgrade(cluster, i):
    cluster.terminate(i)
    cluster.programs[i] = None
    cluster.start_live(i)


def write(cluster, i, key):
    def written():
        with contextlib.suppress(OSError):
            cluster.put(i, key, 2)
            return True

    clusters.wait_until(written, f"{cluster.name(i)} accepts a write")


def commit_index(cluster, i):
    return cluster.metric(i, "aspen_commit_index")


def a_roll_that_skips_a_release_loses_nothing(old_programs):
    with clusters.Cluster(3) as cluster:
        cluster.programs = [old_programs] * 3
        cluster.bootstrap()
        upgrade(cluster, 0)
        clusters.wait_until(lambda: REFUSAL in clusters.http_get(cluster.http[0], "/readyz")[1],
                            "/readyz names the step")
        before = commit_index(cluster, 0)
        write(cluster, 1, "old")
        report = cluster.aspenctl("diagnose").stdout
        names = f"older than 0.5.0 runs on {cluster.name(1)}, {cluster.name(2)}."
        for text in (names, STEP):
            check(text in " ".join(report.split()), f"'{text}' in {report}")
        for i in (1, 2):
            lines = [line for line in cluster.log(0).splitlines()
                     if REFUSAL in line and f"member {cluster.name(i)} (" in line]
            check(1 <= len(lines) <= 3, f"a line a minute names {cluster.name(i)}: {lines}")
        check(commit_index(cluster, 0) == before, "no old member leads the new one")

        upgrade(cluster, 1)
        cluster.wait_ready([0, 1])
        clusters.wait_until(lambda: not cluster.ready(2), "the old member has no leader")
        write(cluster, 0, "new")
        clusters.wait_until(lambda: commit_index(cluster, 0) > commit_index(cluster, 2) > 0,
                            "the old member gets no entries")
        upgrade(cluster, 2)
        cluster.wait_ready()
        pairs = GatewayClient(cluster.client[2]).everything()[1]
        check(len(pairs) == 2, f"both writes survive: {pairs}")


def main():
    an_old_node_cannot_be_added()
    if releases.missing(RELEASE):
        return say(f"skipped the real programs: missing {releases.missing(RELEASE)}")
    with programs_of(RELEASE) as folder:
        a_roll_that_skips_a_release_loses_nothing(folder)


if __name__ == "__main__":
    run_main(main)
