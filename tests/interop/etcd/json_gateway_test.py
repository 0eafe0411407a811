#!/usr/bin/env python3
"""The same requests in JSON to Aspen and to etcd 3.7 get the same answers: status and body, and the
lines of streams. Then curl asks over each wire: HTTP/1.1 and HTTP/2, in plaintext and over TLS
where both sides show certificates.

Exit 77: there is no etcd 3.7.
"""
import http.client
import json
import shutil
import subprocess

import search_path  # noqa: F401
import etcdctl
from cluster import Cluster, EtcdCluster
from gateway_client import coded
from verdict import run_main


A, B, Z = coded("a"), coded("b"), coded("z")
WATCH = {"create_request": {"key": A, "range_end": Z, "start_revision": "2", "prev_kv": True}}
LOCK = {"name": coded("l"), "lease": 77}

# Path and body; a dict is sent as JSON. Each may see what those before it have changed.
REQUESTS = [
    ("kv/put", {"key": A, "value": B}),
    ("kv/put", {"key": B, "value": A, "prev_kv": True}),
    ("kv/put", {"key": A, "prev_kv": True, "ignore_value": True}),
    ("kv/put", {}),
    ("kv/range", {"key": A}),
    ("kv/range", {"key": A, "range_end": Z, "sort_order": "DESCEND", "limit": "1"}),
    ("kv/range", {"key": "AA", "rangeEnd": "AA", "keysOnly": True, "sort_target": 3}),
    ("kv/range", {"key": A, "range_end": Z, "count_only": True, "nobody": {"knows": [1]}}),
    ("kv/range", {"key": A, "revision": 99}),
    ("kv/range", ""),
    ("kv/range", "{"),
    ("kv/range", "[]"),
    ("kv/range", '{"key":"%%%"}'),
    ("kv/range", '{"key":"YQ==","limit":"x"}'),
    ("kv/nothing", {}),
    ("nothing", {}),
    ("kv/txn", {"compare": [{"target": "VALUE", "key": A, "value": B},
                            {"target": "CREATE", "result": "GREATER", "key": B,
                             "create_revision": 0}],
                "success": [{"request_range": {"key": A}},
                            {"requestPut": {"key": B, "value": B, "prevKv": True}},
                            {"request_delete_range": {"key": A, "prev_kv": True}}]}),
    ("kv/txn", {"compare": [{"target": "VERSION", "key": A, "version": "7"}], "failure": []}),
    ("kv/txn", {"success": [{"request_put": {"key": A}}, {"request_put": {"key": A}}]}),
    ("kv/deleterange", {"key": B, "prev_kv": True}),
    ("lease/grant", {"TTL": 600, "ID": "77"}),
    ("lease/grant", {"TTL": "600", "ID": 77}),
    ("lease/keepalive", {"ID": 77}),
    ("lease/keepalive", '{"ID":77}\n{"ID":"78"}'),
    ("lease/leases", {}),
    ("kv/lease/leases", {}),
    ("kv/put", {"key": A, "lease": 77}),
    ("lease/timetolive", {"ID": 78, "keys": True}),
    ("lock/lock", LOCK),
    ("lock/unlock", {"key": coded("l/4d")}),
    ("election/campaign", {"name": coded("e"), "lease": 77, "value": A}),
    ("election/leader", {"name": coded("e")}),
    ("election/leader", {"name": coded("nobody")}),
    ("lease/revoke", {"ID": 77}),
    ("kv/lease/revoke", {"ID": 77}),
    ("kv/compaction", {"revision": 2}),
    ("kv/compaction", {"revision": 2}),
    ("maintenance/alarm", {}),
    ("auth/status", {}),
    ("auth/authenticate", {"name": "a", "password": "b"}),
    ("auth/user/list", {}),
    ("cluster/member/remove", {"ID": 7}),
]


# Path, flags of curl, and what its answer holds.
CURL_REQUESTS = [
    ("/version", [], '"etcdserver":"3.6.0"'),
    ("/health", [], '"health":"true"'),
    ("/metrics", [], "process_resident_memory_bytes "),
    ("/v3/kv/put", ["-d", json.dumps({"key": A, "value": B})], '"revision":"'),
    ("/v3/kv/range", ["-d", json.dumps({"key": A})], f'"value":"{B}"'),
]


def normal(body):
    """Without what belongs to the cluster, and what only clients of etcd 3.5 read."""
    if isinstance(body, list):
        return [normal(each) for each in body]
    if not isinstance(body, dict):
        return body
    own = ("cluster_id", "member_id", "raft_term")
    kept = {name: normal(value) for name, value in body.items() if name not in own}
    if "code" in kept and "message" in kept:
        for name in ("error", "grpc_code", "http_code"):
            kept.pop(name, None)
        # The words of each parser are its own.
        if not kept["message"].startswith("etcdserver: "):
            kept.pop("message")
    return kept


def lines_of(text):
    return [normal(json.loads(line)) for line in text.splitlines()]


def ask(address, path, body):
    connection = http.client.HTTPConnection(address, timeout=30)
    text = body if isinstance(body, str) else json.dumps(body)
    connection.request("POST", "/v3/" + path, text)
    answer = connection.getresponse()
    status, kind, said = answer.status, answer.getheader("Content-Type"), answer.read().decode()
    connection.close()
    return status, kind, lines_of(said) if kind == "application/json" else said


def watched(address, lines):
    """So many of the first lines that a watch is told."""
    connection = http.client.HTTPConnection(address, timeout=30)
    connection.request("POST", "/v3/watch", json.dumps(WATCH))
    answer = connection.getresponse()
    said = "".join(answer.readline().decode() for _ in range(lines))
    connection.close()
    return answer.status, lines_of(said)


def compare(aspen, etcd):
    """The number of differences."""
    different = 0
    answers = [(path, body, ask(aspen, path, body), ask(etcd, path, body))
               for path, body in REQUESTS[:-7]]
    answers.append(("watch", WATCH, watched(aspen, 2), watched(etcd, 2)))
    answers += [(path, body, ask(aspen, path, body), ask(etcd, path, body))
                for path, body in REQUESTS[-7:]]
    for path, body, ours, theirs in answers:
        if ours != theirs:
            different += 1
            print(f"{path} {body}\n  aspen {ours}\n  etcd  {theirs}")
    return different


def curl_says(cluster, wire, path, flags=()):
    """The body, the status and the version of HTTP, or why there is no answer."""
    shown = cluster.certificates
    done = subprocess.run(
        ["curl", "-sS", wire, *(["--cacert", shown.ca] if shown else []), *flags,
         "-w", " %{http_code} HTTP/%{http_version}",
         f"{'https' if shown else 'http'}://{cluster.client[0]}{path}"],
        capture_output=True, text=True, timeout=60)
    return done.stdout if done.returncode == 0 else done.stderr


def over_every_wire():
    """curl asks a node in plaintext, and one that shows a certificate and wants one."""
    curl = shutil.which("curl")
    if curl is None or "HTTP2" not in subprocess.run([curl, "--version"], capture_output=True,
                                                     text=True).stdout:
        print("without curl's HTTP/2")
        return 0
    wrong = 0
    for tls in (False, True):
        with Cluster.formed(1, tls=tls) as cluster:
            shown = cluster.certificates
            own = ["--cert", shown.cert, "--key", shown.key] if shown else []
            for wire, version in (("--http1.1", "1.1"), ("--http2-prior-knowledge", "2")):
                for path, flags, expected in CURL_REQUESTS:
                    said = curl_says(cluster, wire, path, own + flags)
                    if expected not in said or not said.endswith(f" 200 HTTP/{version}"):
                        wrong += 1
                        print(f"tls={tls} {wire} {path}: {said[-300:]}")
            if tls and "certificate required" not in curl_says(cluster, "--http1.1", "/version"):
                wrong += 1
                print("who shows no certificate is not refused")
    return wrong


def main():
    etcdctl.need_etcd("3.7")
    with EtcdCluster(1) as etcd, Cluster(1) as aspen:
        etcd.bootstrap()
        aspen.bootstrap()
        different = compare(aspen.client[0], etcd.client[0])
        wrong = over_every_wire()
    print(f"{len(REQUESTS) + 1} requests, {different} differences")
    return 1 if different + wrong else 0


if __name__ == "__main__":
    run_main(main)
