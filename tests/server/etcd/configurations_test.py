#!/usr/bin/env python3
"""What starts etcd 3.7 starts aspen-etcd. ASPEN_ORACLE=etcd runs the same cases on etcd 3.7."""
import os
import unittest

from members import ASPEN_ETCD, MembersTest, free_ports, initial_cluster, wait_until
from certificates import openssl
from security_test import admits, call, connect, mutual_tls, path, setUpModule, tls  # noqa: F401

PROGRAM = os.environ.get("ASPEN_ORACLE", ASPEN_ETCD)
aspen_only = unittest.skipIf(PROGRAM != ASPEN_ETCD, "etcd differs")


def https(url):
    return url.replace("http:", "https:")


def status(member, target, host="127.0.0.1", context=None):
    with connect(member, context) as connection:
        body = '{"key":"YQ=="}' if target.startswith("/v3") else None
        connection.request("POST" if body else "GET", target, body, {"Host": host})
        return connection.getresponse().status


def issue_for(name, usage, host=None):
    openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
            "-subj", "/CN=" + name, "-keyout", name + ".key", "-out", name + ".crt",
            "-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE",
            "-addext", "extendedKeyUsage=" + usage,
            *(["-addext", "subjectAltName=IP:" + host] if host else []))


def pair(prefix, name):
    return [f"--{prefix}cert-file={path(name)}.crt", f"--{prefix}key-file={path(name)}.key"]


class Configurations(MembersTest):
    def setUp(self):
        super().setUp()
        self.one, = self.new_members("one")

    def start(self, *flags, **variables):
        self.one.kill()
        self.one.start_ready(*flags, program=PROGRAM, **variables)

    def test_values_beyond_the_limits(self):
        self.start("--max-request-bytes=33_554_432", "--max-txn-ops=100000", "--bcrypt-cost=99",
                   "--auth-token-ttl=99999999", "--watch-progress-notify-interval=100h",
                   "--auto-compaction-mode=revision", "--auto-compaction-retention=5m",
                   "--snapshot-count=18446744073709551615", "--self-signed-cert-validity=5000")
        self.one.put("k", "v")
        self.start("--election-timeout=50", "--heartbeat-interval=5", "--bcrypt-cost=0",
                   "--max-txn-ops=0", "--auth-token-ttl=0", "--watch-progress-notify-interval=1ms",
                   "--auto-compaction-retention=500ms", "--self-signed-cert-validity=0",
                   "--grpc-keepalive-interval=-1s", "--log-level=", "--name=")
        self.assertEqual(self.one.get("k"), "v")

    def test_settings_without_effect(self):
        self.start("-vv", "--snapshot=x", "--version=false", "--cors=http://a.example:80",
                   f"--auth-token=jwt,priv-key={path('a.key')},sign-method=ES256,other=1",
                   "--watch-progress-notify-interval=5s", "--log-level=INFO",
                   ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL="5s", ETCD_ENABLE_V2="true",
                   ETCD_DEBUG="no", ETCD_PROXY="on", ETCD_DISCOVERY="http://127.0.0.1:1/x")

    def test_yaml(self):
        words = self.one.flags()
        with open(self.folder + "/etcd.yml", "w") as file:
            file.write("base: &base\n" + "".join(
                f"  {flag[2:]}: {value}\n" for flag, value in zip(words[::2], words[1::2])))
            file.write("name: overridden\n<<: *base\nenable-v2: true\nproxy: off\ndebug: maybe\n"
                       "quota-backend-bytes: 8.589934592e+09\nEnable-GRPC-Gateway: no\n"
                       "socket-options: {reuse-port: true}\n"
                       "client-transport-security: &tls {ca-file: ''}\n"
                       "peer-transport-security: {<<: *tls, peer-client-cert-auth: true}\n")
        self.start("--config-file=etcd.yml")
        self.assertNotIn("overridden", self.one.log())
        for target, expected in (("/v3/kv/range", 404), ("/v3beta/kv/range", 404),
                                 ("/version", 200)):
            self.assertEqual(status(self.one, target), expected)

    def test_url_spellings_and_overlaps(self):
        port = self.one.client_url.rsplit(":", 1)[1]
        self.start("--socket-reuse-port", "--listen-client-urls",
                   f"HTTP://user@127.0.0.1:{port}?a,http://localhost:{port},unix:{self.folder}/s")
        self.one.put("k", "v")
        self.assertTrue(os.path.exists(self.folder + "/s"))

    def test_a_member_alone_needs_no_peer_port(self):
        self.one.peer_url = "unix://peer:1"
        self.start(initial_cluster([self.one]))
        self.one.put("k", "v")

    def test_a_member_with_data_needs_no_list_and_no_discovery(self):
        self.start()
        self.one.put("k", "v")
        for flags in (["--initial-cluster=stale"],
                      ["--discovery-token=t", "--discovery-endpoints=" + self.one.client_url]):
            self.start(*flags)
            self.assertEqual(self.one.get("k"), "v")

    @aspen_only
    def test_a_blank_member_forms_no_cluster_without_its_list(self):
        for flag in ("--initial-cluster=stale", "--discovery-srv=example.invalid"):
            self.one.start(flag)
            self.assertEqual(self.one.wait_exit(), 2)
            self.assertIn("--initial-cluster", self.one.log().splitlines()[-1])

    def test_http_and_https_on_one_address_with_a_host_whitelist(self):
        url = self.one.client_url
        self.start(*mutual_tls(), f"--listen-client-urls={url},{https(url)}",
                   "--host-whitelist=good.example,::1")
        for host, expected in (("good.example", 200), ("good.example:80", 200), ("[::1]:1", 200),
                               ("bad.example", 421)):
            self.assertEqual(status(self.one, "/version", host), expected, host)
        self.assertEqual(status(self.one, "/v3/kv/range", "bad.example"), 421)
        self.assertEqual(status(self.one, "/version", "bad.example", tls("a")), 200)
        self.assertFalse(admits(self.one, tls()))

    def test_no_password_login_without_a_kind_of_token(self):
        self.start("--auth-token=", "--bcrypt-cost=4")
        call(self.one, "auth/user/add", name="root", password="secret")
        call(self.one, "auth/user/grant", user="root", role="root")
        self.assertIn("header", call(self.one, "auth/enable"))
        login = call(self.one, "auth/authenticate", name="root", password="secret")
        self.assertIsInstance(login, str)

    def test_incomplete_tls_settings(self):
        one = self.one
        one.client_url, one.peer_url = https(one.client_url), https(one.peer_url)
        self.start("--auto-tls", "--client-cert-auth", "--peer-auto-tls", "--peer-client-cert-auth",
                   "--peer-cert-allowed-cn=a", "--client-cert-allowed-hostname=a")
        self.assertTrue(admits(one, tls()))
        issue_for("nameless", "serverAuth")
        self.start(*pair("", "nameless"), *pair("peer-", "nameless"), "--client-cert-auth",
                   SSL_CERT_FILE=path("ca.crt"))
        self.assertEqual(status(one, "/version", context=tls("a")), 200)
        self.assertRaises(OSError, status, one, "/version", context=tls())

    def test_peers_with_a_client_certificate_and_mixed_urls(self):
        issue_for("listens", "serverAuth", "127.0.0.1")
        issue_for("dials", "clientAuth")
        issue_for("elsewhere", "clientAuth", "127.0.0.9")
        members = self.new_members("a", "b")
        for member in members:
            member.peer_url = https(member.peer_url)

        def start(name, *flags):
            for member in members:
                member.kill()
            for member, port in zip(members, free_ports(2)):
                member.start(initial_cluster(members), "--peer-trusted-ca-file", path("ca.crt"),
                             *pair("peer-", "listens"), *pair("peer-client-", name), *flags,
                             f"--listen-peer-urls=http://127.0.0.1:{port},{member.peer_url}",
                             program=PROGRAM)
        start("dials")
        members[0].put("k", "v")
        start("elsewhere")
        wait_until(lambda: any("127.0.0.9" in each.log() for each in members), "a rejected SAN")
        start("elsewhere", "--peer-skip-client-san-verification")
        self.assertEqual(members[1].get("k"), "v")


if __name__ == "__main__":
    unittest.main()
