#!/usr/bin/env python3
"""grpcurl knows no schema of Aspen: it asks the node for them, and then lists, describes, puts,
reads and watches, in plaintext and over TLS where both sides show certificates.

Exit 77: there is no go, or grpcurl cannot be had.
"""
import json
import os
import subprocess

from clients_test import built_by_go, work_folder
from cluster import Cluster
from verdict import check, run_main

PACKAGE = "github.com/fullstorydev/grpcurl/cmd/grpcurl"
CALL_S = 30
KEY, VALUE = "a2V5", "dmFsdWU="  # "key" and "value"
RANGE = "rpc Range ( .etcdserverpb.RangeRequest ) returns ( .etcdserverpb.RangeResponse );"


class Grpcurl:
    def __init__(self, program, cluster):
        shown = cluster.certificates
        wire = (["-cacert", shown.ca, "-cert", shown.cert, "-key", shown.key] if shown
                else ["-plaintext"])
        self.command = [program, *wire]
        self.address = cluster.client[0]

    def run(self, *words, flags=()):
        done = subprocess.run([*self.command, *flags, self.address, *words], capture_output=True,
                              text=True, timeout=CALL_S)
        check(done.returncode == 0, f"{words}: {done.stderr}")
        return done.stdout

    def call(self, method, request):
        return json.loads(self.run(method, flags=["-d", json.dumps(request)]) or "{}")

    def watch(self, create):
        """What the watch says first, second, and when it is cancelled then."""
        with subprocess.Popen([*self.command, "-d", "@", self.address, "etcdserverpb.Watch/Watch"],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
            print(json.dumps({"create_request": create}), file=process.stdin, flush=True)
            said = [next_message(process.stdout) for _ in range(2)]
            print('{"cancel_request": {"watch_id": 0}}', file=process.stdin, flush=True)
            said.append(next_message(process.stdout))
            process.kill()
        return said


def next_message(lines):
    """Empty if there is none."""
    text = ""
    for line in lines:
        text += line
        if line == "}\n":
            return json.loads(text)
    return {}


def serves(grpcurl, wire):
    services = grpcurl.run("list").split()
    for name in ("etcdserverpb.KV", "aspen.v1.Cluster", "grpc.health.v1.Health"):
        check(name in services, f"{wire}: {name} is not among {services}")
    described = grpcurl.run("describe", "etcdserverpb.KV")
    check(RANGE in described, f"{wire}: described as {described}")

    put = grpcurl.call("etcdserverpb.KV/Put", {"key": KEY, "value": VALUE})
    revision = put["header"]["revision"]
    found = grpcurl.call("etcdserverpb.KV/Range", {"key": KEY})
    pair = {"key": KEY, "createRevision": revision, "modRevision": revision, "version": "1",
            "value": VALUE}
    check(found["kvs"] == [pair], f"{wire}: {pair} was put, and there is {found}")
    created, told, ended = grpcurl.watch({"key": KEY, "start_revision": revision})
    check(created.get("created") and told.get("events") == [{"kv": pair}] and ended.get("canceled"),
          f"{wire}: the watch said {created}, {told}, {ended}")


def main():
    program = built_by_go("grpcurl", PACKAGE, os.path.join(work_folder(), "grpcurl-program"))
    for wire in ("plaintext", "TLS"):
        with Cluster.formed(1, flags=["--grpc-reflection"], tls=wire == "TLS") as cluster:
            serves(Grpcurl(program, cluster), wire)


if __name__ == "__main__":
    run_main(main)
