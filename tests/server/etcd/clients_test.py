#!/usr/bin/env python3
"""What load balancers, pinging clients, strict TLS clients, HTTP proxies and JSON encoders get from
a member, and how it starts with closed standard streams or on a volume without a size."""
import base64
import contextlib
import http.client
import http.server
import json
import os
import select
import socket
import ssl
import struct
import subprocess
import threading
import unittest

from members import ASPEN_ETCD, MembersTest, free_ports, wait_until
from certificates import Certificates

ASPENCTL = os.path.join(os.environ["ASPEN_BIN"], "aspenctl")
DATA, HEADERS, SETTINGS, PING = 0, 1, 4, 6


class Http2:
    def __init__(self, link):
        self.link = link
        link.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(SETTINGS)

    def send(self, kind, body=b"", flags=0, stream=0):
        self.link.sendall(struct.pack(">IBBI", len(body), kind, flags, stream)[1:] + body)

    def read(self, size):
        data = b""
        while len(data) < size and (part := self.link.recv(size - len(data))):
            data += part
        return data

    def wait_for(self, kind):
        """The frame's payload; None if the connection ends first."""
        while head := self.read(9):
            body = self.read(int.from_bytes(head[:3], "big"))
            if head[3] == kind:
                return body
        return None

    def watch(self):
        fields = {b":method": b"POST", b":scheme": b"http", b":path": b"/etcdserverpb.Watch/Watch",
                  b":authority": b"store", b"content-type": b"application/grpc"}
        self.send(HEADERS, b"".join(b"\0%c%s%c%s" % (len(name), name, len(value), value)
                                    for name, value in fields.items()), flags=4, stream=1)
        self.send(DATA, b"\0\0\0\0\5\n\3\n\1k", stream=1)
        self.wait_for(DATA)
        return self

    def may_ping(self):
        with contextlib.suppress(ConnectionError):
            return all(self.send(PING, b"12345678") or self.wait_for(PING) for _ in range(10))
        return False


class Tunnel(http.server.BaseHTTPRequestHandler):
    """A proxy that connects every client to `server.member`, whatever host it asks for."""

    def do_CONNECT(self):
        self.server.asked.append((self.path, self.headers["Proxy-Authorization"]))
        self.send_response_only(self.server.status)
        self.end_headers()
        with socket.create_connection(self.server.member) as member, contextlib.suppress(OSError):
            other = {member: self.connection, self.connection: member}
            while data := (source := select.select(other, [], [])[0][0]).recv(65536):
                other[source].sendall(data)


class Clients(MembersTest):
    def setUp(self):
        super().setUp()
        self.member, = self.new_members("one")
        self.port = int(self.member.client_url.rsplit(":", 1)[1])

    def start(self, *flags):
        self.member.start_ready(*flags)

    def start_with_tls(self, address="127.0.0.1"):
        files = Certificates(self.folder, address)
        self.member.client_url = f"https://127.0.0.1:{self.port}"
        self.member.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.member.context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
        self.member.context.load_verify_locations(files.ca)
        self.start("--cert-file", files.cert, "--key-file", files.key)
        return files

    def connect(self, protocol="h2"):
        link = socket.create_connection(("127.0.0.1", self.port), 60)
        if self.member.context:
            self.member.context.set_alpn_protocols([protocol])
            link = self.member.context.wrap_socket(link, server_hostname="127.0.0.1",
                                                   suppress_ragged_eofs=False)
        return self.enterContext(link)

    def request(self, method, path, body=None):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, 60)) as link:
            link.request(method, path, body)
            response = link.getresponse()
            return response.status, response.read()

    def test_options_succeeds_for_every_path(self):
        self.start()
        for path in ("/", "*", "/health", "/readyz", "/metrics", "/v3/kv/put", "/v3beta/none"):
            self.assertEqual(self.request("OPTIONS", path), (200, b""), path)

    def test_a_health_check_without_headers_may_arrive_line_by_line(self):
        self.start()
        link = self.connect()
        for part in (b"GET /livez HTTP/1.0\r\n", b"\r", b"\n"):
            link.sendall(part)
            self.request("GET", "/livez")  # the member reads the part meanwhile
        self.assertIn(b" 200 ", link.recv(4096))

    def test_json_integers_are_exact_in_every_notation(self):
        self.start()
        for text, number in {
                "7.5878225564861e+18": 7587822556486100000, "9007199254740993.0": 2**53 + 1,
                "9.223372036854775807E18": 2**63 - 1, "-9223372036854775808.00": -2**63,
                "10.0": 10, "1200e-2": 12, "0.013e3": 13, "-0.0": 0, "0e99": 0, "1.5": None,
                "1.00000000000000000001": None, "9.223372036854775808e18": None, "1e30": None,
                "1e-99999999999": None, "1.": None, ".0": None, "1e+-0": None, "": None}.items():
            for written in (text, f'"{text}"'):
                status, body = self.request("POST", "/v3/lease/timetolive", '{"ID":%s}' % written)
                self.assertEqual(status, 400 if number is None else 200, written)
                self.assertEqual(int(json.loads(body).get("ID", 0)), number or 0, written)

    def test_pings_over_tls_are_not_limited(self):
        self.start_with_tls()
        self.assertTrue(Http2(self.connect()).may_ping())
        self.assertTrue(Http2(self.connect()).watch().may_ping())

    def test_min_time_limits_pings_over_plaintext(self):
        for min_time, allowed in (("1h", False), ("0.000001ms", True)):
            self.start("--grpc-keepalive-min-time", min_time)
            self.assertEqual(Http2(self.connect()).watch().may_ping(), allowed)
            self.assertFalse(Http2(self.connect()).may_ping())
            self.member.kill()

    def test_a_client_that_ignores_pings_is_disconnected(self):
        self.start("--grpc-keepalive-interval=1s", "--grpc-keepalive-timeout=500ms")
        client = Http2(self.connect())
        self.assertIsNotNone(client.wait_for(PING))
        self.assertIsNone(client.wait_for(DATA))

    def test_tls_ends_with_close_notify(self):
        self.start_with_tls()
        self.member.put("big", "x" * 1_000_000)
        for request, part in (
                (b'POST /v3/kv/range HTTP/1.0\r\nContent-Length: 14\r\n\r\n{"key":"Ymln"}',
                 b'"count":"1"'),
                (b"GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n", b"etcdserver"),
                (b"nonsense\r\n\r\n", b"400")):
            link = self.connect("http/1.1")
            link.sendall(request)
            with link.makefile("rb") as response:
                self.assertIn(part, response.read())
        self.connect("http/1.1").unwrap()
        client = Http2(self.connect()).watch()
        self.member.stop()
        self.assertIsNone(client.wait_for(None))

    def start_proxy(self):
        address = ("127.0.0.1", free_ports(1)[0])
        self.proxy = self.enterContext(http.server.ThreadingHTTPServer(address, Tunnel))
        self.proxy.member, self.proxy.status = ("127.0.0.1", self.port), 200
        threading.Thread(target=self.proxy.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(self.proxy.shutdown)
        return f"127.0.0.1:{self.proxy.server_port}"

    def get_from(self, host, *flags, **variables):
        """0.0.0.0 is this machine too, but is not exempt from proxies."""
        self.proxy.asked = []
        return subprocess.run([ASPENCTL, "--endpoints", f"{host}:{self.port}", *flags, "get", "a"],
                              env=variables, capture_output=True, text=True, timeout=60)

    def test_proxy_variables_follow_the_rules_of_go(self):
        self.start()
        proxy = self.start_proxy()

        def proxied(host, **variables):
            wait_until(lambda: self.get_from(host, **variables).returncode == 0, f"{variables}")
            return bool(self.proxy.asked)
        for name in ("https_proxy", "HTTPS_PROXY", "http_proxy", "HTTP_PROXY"):
            self.assertEqual(proxied("0.0.0.0", **{name: f"http://{proxy}/"}),
                             name != "HTTP_PROXY")
        for host in ("127.0.0.1", "localhost"):
            self.assertFalse(proxied(host, https_proxy=f"http://{proxy}"))
        for entry in ("*", "a, 0.0.0.0", f"0.0.0.0:{self.port}", "0.1.0.0/15"):
            self.assertFalse(proxied("0.0.0.0", https_proxy=proxy, NO_PROXY=entry), entry)
        for entry in (",", "0.0", "0.0.0.0:1", "0.1.0.0/16", "0.0.0.0/33"):
            self.assertTrue(proxied("0.0.0.0", https_proxy=proxy, no_proxy=entry), entry)
        self.assertTrue(proxied("0.0.0.0", https_proxy=f"http://me:p%40ss@{proxy}"))
        login = "Basic " + base64.b64encode(b"me:p@ss").decode()
        self.assertEqual(self.proxy.asked[0], (f"0.0.0.0:{self.port}", login))

    def test_tls_through_a_proxy_verifies_the_endpoint(self):
        trust = ["--cacert", self.start_with_tls("0.0.0.0").ca]
        proxy = self.start_proxy()
        wait_until(lambda: self.get_from("0.0.0.0", *trust, HTTPS_PROXY=proxy).returncode == 0,
                   "a read through the proxy")
        self.assertTrue(self.proxy.asked)
        for self.proxy.status, reason in ((200, "does not match"), (403, "returned status 403")):
            def error():
                text = self.get_from("[::]", *trust, "--timeout=1",
                                     HTTPS_PROXY=f"me:secret@{proxy}").stderr
                return reason in text and text
            self.assertIn(f"HTTPS_PROXY selects the proxy {proxy},", wait_until(error, reason))

    def test_help_that_cannot_be_written_is_an_error(self):
        full = self.enterContext(open("/dev/full", "w"))
        for program in (ASPEN_ETCD, os.environ["ASPEN_BIN"] + "/aspen-node"):
            for flag in ("--help", "--version"):
                self.assertEqual(subprocess.call([program, flag], stdout=full), 2)

    def test_closed_standard_streams_become_dev_null(self):
        self.member.run(["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh", ASPEN_ETCD,
                         *self.member.flags()])
        self.member.put("a", "1")
        for number in range(3):
            self.assertEqual(os.readlink(f"/proc/{self.member.process.pid}/fd/{number}"),
                             "/dev/null")

    def test_a_volume_without_a_size_is_not_full(self):
        os.mkdir(self.member.data_dir)
        mounted = ["unshare", "-rm", "sh", "-c", 'mount -t ramfs none "$0" && exec "$@"',
                   self.member.data_dir]
        if subprocess.run([*mounted, "true"], capture_output=True).returncode != 0:
            self.skipTest("cannot mount ramfs")
        self.member.run([*mounted, ASPEN_ETCD, *self.member.flags()])
        self.member.wait_ready()
        self.member.call("kv/compaction", revision=self.member.put("a", "1"))
        self.member.call("maintenance/defragment")
        self.assertEqual(self.member.get("a"), "1")


if __name__ == "__main__":
    unittest.main()
