"""A node stays within --memory-limit under as many connections, watches and requests as it admits,
whether their clients pause or flood it, and it keeps serving a client that asks for little.

Each case has a new node with full caches. Arguments choose cases by a part of their names."""
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
import resource
import selectors
import signal
import socket
import struct
import sys
import threading

import search_path  # noqa: F401
from bulk_client import BulkClient, prefix
from cluster import Cluster, coded, http_get, wait_until
from verdict import case, check, must, run_main, say, skip_without

LIMIT_MIB = 256
CONNECTIONS = 2048  # a few more than the node admits
METHODS = {"kv/put": "KV/Put", "kv/range": "KV/Range", "kv/txn": "KV/Txn", "watch": "Watch/Watch",
           "lease/keepalive": "Lease/LeaseKeepAlive"}
FIELDS = {"key": 1, "value": 2, "create_request": 1, "success": 2, "request_range": 1, "ID": 1}
STREAMS = ("watch", "lease/keepalive")


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def protobuf(message):
    encoded = b""
    for name, value in message.items():
        if isinstance(value, int):
            encoded += varint(FIELDS[name] << 3) + varint(value)
            continue
        value = value[0] if isinstance(value, list) else value
        value = protobuf(value) if isinstance(value, dict) else value
        encoded += varint(FIELDS[name] << 3 | 2) + varint(len(value)) + value
    return encoded


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def http2(headers, body, calls, ends, window):
    """All that a client sends for that many calls."""
    block = b"".join(b"\0" + bytes([len(name)]) + name.encode() + bytes([len(text)]) + text.encode()
                     for name, text in {":method": "POST", ":scheme": "http", **headers}.items())
    parts = [b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", frame(4, 0, 0, struct.pack(">HI", 4, window)),
             frame(4, 1, 0), frame(8, 0, 0, struct.pack(">I", 1 << 30))]
    for stream in range(1, 2 * calls, 2):
        parts.append(frame(1, 4, stream, block))
        parts += [frame(0, ends and at + 16384 >= len(body), stream, body[at:at + 16384])
                  for at in range(0, len(body), 16384)]
    return b"".join(parts)


def over_grpc(path, message, calls=1, repeats=1, window=1 << 20):
    headers = {":path": f"/etcdserverpb.{METHODS[path]}", "content-type": "application/grpc"}
    encoded = protobuf(message)
    body = (struct.pack(">BI", 0, len(encoded)) + encoded) * repeats
    return http2(headers, body, calls, path not in STREAMS, window)


def over_json2(path, message, calls=1, repeats=1, window=1 << 20):
    body = json.dumps(message, default=coded).encode() * repeats
    return http2({":path": f"/v3/{path}"}, body, calls, path not in STREAMS, window)


def over_json(path, message, calls=1, repeats=1, window=None):
    body = json.dumps(message, default=coded).encode() * repeats
    head = f"POST /v3/{path} HTTP/1.1\r\nHost: x\r\nContent-Length: {len(body)}\r\n\r\n"
    return (head.encode() + body) * calls


def call_over_grpc(client, request):
    """Returns when the call has ended, with whatever status."""
    with contextlib.suppress(ConnectionError), client.makefile("rb") as frames:
        client.sendall(request)
        while head := frames.read(9):
            frames.read(int.from_bytes(head[:3], "big"))
            kind, flags = head[3:5]
            if kind == 3 or (kind == 1 and flags & 1):  # a reset, or the trailers
                return


class Load:
    """Many connections to the first node, and one client that behaves well."""
    exhausts_kernel = False

    def __init__(self, cluster, stack):
        self.cluster = cluster
        self.stack = stack
        self.polite = http.client.HTTPConnection(cluster.client[0], timeout=200)
        stack.callback(self.polite.close)
        self.selector = stack.enter_context(selectors.DefaultSelector())
        self.put(b"probe", b"")

    def put(self, key, value):
        self.polite.request("POST", "/v3/kv/put",
                            json.dumps({"key": coded(key), "value": coded(value)}))
        answer = json.load(self.polite.getresponse())
        assert "header" in answer, answer

    def connect(self):
        client = self.stack.enter_context(socket.socket())
        # Ethernet's segment size: with that of loopback, the kernel buffers megabytes for each.
        if not self.exhausts_kernel:
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        host, port = self.cluster.client[0].split(":")
        with contextlib.suppress(ConnectionError):
            client.connect((host, int(port)))
        client.setblocking(False)
        return client

    def send(self, connections, payload, reads=False):
        """The node finds the first bytes of all connections at once."""
        events = selectors.EVENT_WRITE | (selectors.EVENT_READ if reads else 0)
        for _ in range(connections):
            self.selector.register(self.connect(), events, memoryview(payload))
        os.kill(self.cluster.pid(0), signal.SIGSTOP)
        try:
            self.move_bytes()
        finally:
            os.kill(self.cluster.pid(0), signal.SIGCONT)
        self.settle()

    def move_bytes(self):
        """Until no socket is ready."""
        while ready := self.selector.select(0):
            for key, events in ready:
                rest, wanted = key.data, key.events
                try:
                    if events & selectors.EVENT_READ and not key.fileobj.recv(1 << 16):
                        wanted = 0
                    elif events & selectors.EVENT_WRITE:
                        rest = rest[key.fileobj.send(rest):]
                        wanted &= ~0 if rest else ~selectors.EVENT_WRITE
                except BlockingIOError:
                    continue
                except OSError:
                    wanted = 0
                if wanted:
                    self.selector.modify(key.fileobj, wanted, rest)
                else:
                    self.selector.unregister(key.fileobj)

    def settle(self):
        """Until the node does nothing but answer the polite client."""
        others = []

        def quiet():
            self.move_bytes()
            self.polite.request("POST", "/v3/maintenance/status", "{}")
            assert b"header" in self.polite.getresponse().read()
            page = http_get(self.cluster.http[0], "/metrics")[1]
            others.append(re.findall(r'^aspen_grpc_server_\w+_total{(?!.*"Status").*', page, re.M))
            return others[-10:] == 10 * others[-1:]
        wait_until(quiet, "the node has done all that it can", 200)
        self.put(b"probe", b"")


WATCH = {"create_request": {"key": b"k"}}


def paused_watchers(load, over, puts=3):
    load.send(CONNECTIONS, over("watch", WATCH))
    for _ in range(puts):
        load.put(b"k", os.urandom(300_000))
        load.settle()


def exhausted_tcp_memory(load, over):
    """Takes gigabytes of the kernel's socket buffers, so it runs only when it is named."""
    load.exhausts_kernel = True
    paused_watchers(load, over, puts=6)


def watchers_of_small_events(load, over):
    load.send(CONNECTIONS, over("watch", WATCH))
    for _ in range(200):
        load.put(b"k", os.urandom(900))
    load.settle()


def most_watches(load, over):
    load.send(CONNECTIONS, over("watch", WATCH, repeats=40))
    load.put(b"k", os.urandom(100_000))
    load.settle()


def most_streams(load, over):
    load.send(CONNECTIONS, over("watch", WATCH, calls=40, window=1000))
    load.put(b"k", os.urandom(1500))
    load.settle()


def unread_small_responses(load, over):
    load.put(b"k", os.urandom(45_000))
    load.send(CONNECTIONS, over("kv/range", {"key": b"k"}, calls=10))


def unread_transactions(load, over):
    load.put(b"k", os.urandom(45_000))
    load.send(CONNECTIONS, over("kv/txn", {"success": [{"request_range": {"key": b"k"}}]}, 10))


def unread_large_responses(load, over):
    load.put(b"k", os.urandom(200_000))
    load.send(CONNECTIONS, over("kv/range", {"key": b"k"}, calls=2))


def most_calls(load, over):
    load.put(b"k", os.urandom(20_000))
    load.send(20, over("kv/range", {"key": b"k"}, calls=10_000, window=0))


def unread_renewals(load, over):
    load.send(200, over("lease/keepalive", {"ID": 7}, calls=4, repeats=4000, window=0))


def incomplete_requests(load, over):
    load.send(100, over("kv/put", {"key": b"k", "value": bytes(1_000_000)})[:-1])
    load.send(CONNECTIONS - 100, over("kv/put", {"key": b"k", "value": bytes(45_000)})[:-1])


def small_puts(load, over):
    load.send(CONNECTIONS, over("kv/put", {"key": b"k", "value": os.urandom(45_000)}, 4), True)


def large_puts(load, over):
    load.send(400, over("kv/put", {"key": b"k", "value": os.urandom(1_000_000)}), True)


def tiny_puts(load, over):
    load.send(CONNECTIONS, over("kv/put", {"key": b"k", "value": b"v"}, calls=50), True)


def puts_through_all_members(load, over, value_bytes=1_500_000, writers=20, paused=()):
    """The leader also holds what its followers forward, and what it sends to each of them."""
    cluster = load.cluster
    must(cluster.aspenctl("cluster", "transfer-leader", cluster.name(0)))
    load.send(300, over("watch", WATCH, repeats=10))
    put = over_grpc("kv/put", {"key": b"k", "value": os.urandom(value_bytes)})

    def revision():
        return int(cluster.raft_status(0)["header"]["revision"])

    def write(address):
        while not stop.is_set():
            with socket.create_connection(address.split(":"), 200) as client:
                call_over_grpc(client, put)

    stop = threading.Event()
    goal = revision() + 400_000_000 // value_bytes
    running = [address for i, address in enumerate(cluster.client) if i not in paused]
    with concurrent.futures.ThreadPoolExecutor(writers * len(running)) as pool:
        for i in paused:
            os.kill(cluster.pid(i), signal.SIGSTOP)
        try:
            results = pool.map(write, running * writers)
            wait_until(lambda: revision() >= goal, "the puts are stored", 200)
        finally:
            stop.set()
            for i in paused:
                os.kill(cluster.pid(i), signal.SIGCONT)
        list(results)
    for address in cluster.client:
        wait_until(lambda: "header" in BulkClient(address).attempt("kv/range", key=coded(b"probe")),
                   "every member has caught up", 200)


def largest_puts(load, over):
    puts_through_all_members(load, over, 10_000_000, writers=4)


def largest_puts_with_paused_members(load, over):
    puts_through_all_members(load, over, 10_000_000, writers=4, paused=(3, 4))


REPLICATED = (puts_through_all_members, largest_puts, largest_puts_with_paused_members)


def usage_of_long_keys(load, _):
    client = BulkClient(load.cluster.client[0])
    for i in range(100):
        client.put([(b"long/%d/%d" % (i, k) + os.urandom(100_000), b"") for k in range(10)])
    found = json.loads(must(load.cluster.aspenctl("-o", "json", "usage", "long/", limit_s=200)))
    assert found["keys"] == 1000, found["keys"]


def fill_caches(cluster):
    client = BulkClient(cluster.client[0])
    client.call("lease/grant", ID=7, TTL=3600)
    value = os.urandom(20_000)
    for i in range(80):
        client.put([(b"old/%02d/%02d" % (i, k), value) for k in range(50)])
    for i in range(80):
        client.call("kv/range", **prefix(b"old/%02d/" % i))


def run(name, scenario, over):
    # Replication adds to what a put costs.
    nodes = 5 if scenario in REPLICATED else 3 if scenario in (small_puts, large_puts) else 1
    # The election timeout lengthens the request timeout, for a busy machine.
    flags = [f"--memory-limit={LIMIT_MIB}MiB", "--election-timeout=5s"]
    if name.startswith("largest"):
        flags.append("--max-request-bytes=10MiB")
    with Cluster.formed(nodes, flags=flags) as cluster, contextlib.ExitStack() as stack:
        fill_caches(cluster)
        scenario(Load(cluster, stack), over)
        processes = [pathlib.Path(f"/proc/{cluster.pid(i)}") for i in range(nodes)]
        peak = max(int(re.search(r"VmHWM:\s*(\d+)", (process / "status").read_text())[1])
                   for process in processes) // 1024
        say(f"{name}: peak memory {peak} MiB")
        sanitized = "jemalloc" not in (processes[0] / "maps").read_text()
        check(sanitized or peak < LIMIT_MIB, f"{name}: {peak} MiB are within the limit")


def main(chosen):
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    skip_without("8192 open files" if files < 8192 else "")
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    cases = [(scenario, over) for over in (over_grpc, over_json, over_json2)
             for scenario in (paused_watchers, watchers_of_small_events, most_watches,
                              unread_small_responses, unread_transactions, unread_large_responses,
                              unread_renewals, incomplete_requests, small_puts, large_puts,
                              tiny_puts)]
    cases += [(scenario, over) for over in (over_grpc, over_json2)
              for scenario in (most_streams, most_calls)]
    cases += [(scenario, over_grpc) for scenario in REPLICATED]
    if "exhausted_tcp_memory" in chosen:
        cases.append((exhausted_tcp_memory, over_json))
    for scenario, over in [*cases, (usage_of_long_keys, over_json)]:
        name = f"{scenario.__name__} {over.__name__}."
        if not chosen or any(part in name for part in chosen):
            with case(name):
                run(name, scenario, over)


if __name__ == "__main__":
    run_main(main, sys.argv[1:])
