#!/usr/bin/env python3
"""aspen-etcd honours etcd's flags for TLS, JWT, request limits and the quota."""
import contextlib
import hmac
import http.client
import json
import os
import ssl
import tempfile
import time
import unittest
from unittest import mock

from members import READY, MembersTest, coded, initial_cluster, wait_until
from certificates import openssl, raw_signature, url_base64

BAD_TOKEN = "etcdserver: invalid auth token"


def write(path, data):
    with open(path + ".new", "wb") as file:
        file.write(data)
    os.rename(path + ".new", path)


def issue(name, host="127.0.0.1"):
    """NAME.crt and NAME.key, of the authority `ca`."""
    leaf = ["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE",
            "-addext", f"subjectAltName=IP:{host},DNS:{name}.example"]
    openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
            "-subj", "/CN=" + name, "-keyout", name + ".key", "-out", name + ".crt",
            *([] if name == "ca" else leaf))


def revoke(path, *names, form="PEM"):
    write("index", b"")
    write("ca.cnf", b"[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\n")
    authority = ["ca", "-config", "ca.cnf", "-cert", "ca.crt", "-keyfile", "ca.key"]
    for name in names:
        openssl(*authority, "-revoke", name + ".crt")
    write(path, openssl("crl", "-outform", form,
                        data=openssl(*authority, "-gencrl", "-crldays", "1")))


def tls(name=None, version=None, ciphers=None):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if name:
        context.load_cert_chain(name + ".crt", name + ".key")
    if version:
        context.minimum_version = context.maximum_version = version
    if ciphers:
        context.set_ciphers(ciphers)
    return context


def asks(connection):
    try:
        connection.request("GET", "/version")
        return bool(connection.getresponse().read())
    except OSError:
        return False


def jwt(method, key, **claims):
    text = url_base64({"alg": method}) + "." + url_base64(claims)
    if method == "HS256":
        with open(key, "rb") as file:
            signature = hmac.digest(file.read(), text.encode(), "sha256")
    elif method == "EdDSA":
        write("content", text.encode())
        signature = openssl("pkeyutl", "-sign", "-rawin", "-inkey", key, "-in", "content")
    else:
        padding = ["-sigopt", "rsa_padding_mode:pss"] if method.startswith("PS") else []
        signature = openssl("dgst", "-sha" + method[2:], "-sign", key, *padding, data=text.encode())
    if method == "ES256":
        signature = raw_signature(signature)
    return text + "." + url_base64(signature)


def connect(member, context=None):
    """For `with`. Over TLS if there is a context."""
    address = member.client_url.split("//")[1]
    return contextlib.closing(http.client.HTTPSConnection(address, timeout=60, context=context)
                              if context else http.client.HTTPConnection(address, timeout=60))


def call(member, path, context=None, token=None, **body):
    """The response, or the text of the error."""
    with connect(member, context) as connection:
        connection.request("POST", "/v3/" + path, json.dumps(body),
                           {"Authorization": token} if token else {})
        answer = json.load(connection.getresponse())
    return answer.get("message", answer)


def refusal(member, context=None, token=None, value="v"):
    """The error of a put, or None."""
    answer = call(member, "kv/put", context, token, key=coded("k"), value=coded(value))
    return answer if isinstance(answer, str) else None


def admits(member, context):
    try:
        return refusal(member, context) is None
    except OSError:
        return False


def path(name):
    return os.path.abspath(name)


def server_tls():
    return ["--cert-file", path("server.crt"), "--key-file", path("server.key")]


def mutual_tls():
    return [*server_tls(), "--trusted-ca-file", path("ca.crt"), "--client-cert-auth"]


def peer_tls(name):
    return ["--peer-cert-file", path(name + ".crt"), "--peer-key-file", path(name + ".key"),
            "--peer-trusted-ca-file", path("ca.crt"), "--peer-client-cert-auth",
            "--peer-crl-file", path("peer.crl")]


def setUpModule():
    os.chdir(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    for name in ("ca", "server", "a", "b", "c", "d"):
        issue(name)


class SecurityTest(MembersTest):
    count = 0

    def start(self, *flags_of_each, client="http", peer="http", ready=True):
        """A new cluster."""
        self.count += 1
        members = self.new_members(*(f"m{self.count}-{i}" for i in range(len(flags_of_each))))
        for member in members:
            member.client_url = member.client_url.replace("http", client)
            member.peer_url = member.peer_url.replace("http", peer)
        for member, flags in zip(members, flags_of_each):
            member.start(*flags, *([initial_cluster(members)] if len(members) > 1 else []))
        for member in members if ready else []:
            member.wait_ready()
        return members

    def enable_auth(self, member, context=None):
        """The auth revision."""
        call(member, "auth/user/add", context, name="root", password="secret")
        call(member, "auth/user/grant", context, user="root", role="root")
        revision = int(call(member, "auth/status", context)["authRevision"])
        self.assertIn("header", call(member, "auth/enable", context))
        return revision


class Tls(SecurityTest):
    def test_a_client_certificate_is_neither_revoked_nor_of_another_host(self):
        revoke("client.crl", "c", form="DER")
        member, = self.start([*mutual_tls(), "--client-crl-file", path("client.crl"),
                              "--client-cert-allowed-hostname=a.example,b.example,c.example"],
                             client="https")
        admitted = [name for name in ("a", "b", "c", "d", None) if admits(member, tls(name))]
        self.assertEqual(admitted, ["a", "b"])
        write("client.crl", b"damaged")
        member.wait_log("reload failed")
        self.assertFalse(admits(member, tls("c")), "the old list stays in use")
        revoke("client.crl", "b")
        wait_until(lambda: not admits(member, tls("b")), "the new list is in use")
        self.assertTrue(admits(member, tls("c")))

    def test_a_revocation_closes_the_connections_of_that_certificate_alone(self):
        revoke("client.crl", "c")
        member, = self.start([*mutual_tls(), "--client-crl-file", path("client.crl")],
                             client="https")
        with connect(member, tls("a")) as valid, connect(member, tls("b")) as revoked:
            self.assertTrue(asks(valid) and asks(revoked))
            kept = valid.sock
            revoke("client.crl", "b")
            wait_until(lambda: not asks(revoked), "the open connection is closed")
            self.assertTrue(asks(valid))
            self.assertIs(valid.sock, kept)

    def test_a_common_name_is_a_login_only_with_client_cert_auth(self):
        for flags, of_a, of_b in ((mutual_tls(), None, "etcdserver: permission denied"),
                                  (mutual_tls()[:-1], *["etcdserver: user name is empty"] * 2)):
            member, = self.start([*flags, "--bcrypt-cost=4"], client="https")
            call(member, "auth/user/add", tls("a"), name="a", options={"no_password": True})
            call(member, "auth/user/grant", tls("a"), user="a", role="root")
            self.enable_auth(member, tls("a"))
            self.assertEqual((refusal(member, tls("a")), refusal(member, tls("b"))), (of_a, of_b))

    def test_versions_and_cipher_suites(self):
        v12, v13 = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3
        member, = self.start(
            [*server_tls(), "--tls-max-version=TLS1.2", "--cipher-suites",
             "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_RSA_WITH_3DES_EDE_CBC_SHA"],
            client="https")
        self.assertTrue(admits(member, tls(ciphers="ECDHE-ECDSA-AES256-GCM-SHA384")))
        self.assertFalse(admits(member, tls(ciphers="ECDHE-ECDSA-AES128-GCM-SHA256")))
        self.assertFalse(admits(member, tls(version=v13)))
        member, = self.start([*server_tls(), "--tls-min-version=TLS1.3"], client="https")
        self.assertTrue(admits(member, tls(version=v13)))
        self.assertFalse(admits(member, tls(version=v12)))

    def test_a_peer_certificate_is_neither_revoked_nor_of_another_name(self):
        def flags(name):
            return [*peer_tls(name), "--peer-cert-allowed-cn=a,b,c,server"]
        revoke("peer.crl", "server")
        first, _, third = self.start(flags("a"), flags("b"), flags("c"), peer="https")
        for name, why in (("server", "is revoked"), ("d", "has no allowed common name")):
            third.kill()
            first.put(name, "v")
            third.start(*flags(name))
            wait_until(lambda: why in first.log() + third.log(), f"a peer's certificate {why}")
            self.assertNotIn(READY, third.log())
        third.kill()
        third.start_ready(*flags("c"))
        self.assertEqual(third.get("d"), "v")

    def test_a_revocation_closes_the_links_of_that_peer_alone(self):
        for transport in ("tcp", "quic"):
            revoke("peer.crl", "server")
            with mock.patch.dict(os.environ, ASPEN_PEER_TRANSPORT=transport):
                first, second, third = self.start(*map(peer_tls, "abc"), peer="https")
            third.put("k", "before")
            revoke("peer.crl", "c")
            for member in (first, second):
                member.wait_log("is revoked")
            wait_until(lambda: refusal(first, value="after") is None, "a write without the third")
            self.assertEqual(second.get("k"), "after")
            self.assertIsInstance(call(third, "kv/range", key=coded("k")), str)

    def test_auto_tls_keeps_its_certificate(self):
        flags = ["--auto-tls", "--peer-auto-tls"]
        first, second = self.start(flags, flags, client="https", peer="https")
        first.context = second.context = tls()
        first.put("k", "v")
        address = second.client_url.split("//")[1].split(":")
        before = ssl.get_server_certificate(address)
        second.kill()
        second.start_ready(*flags)
        self.assertEqual(second.get("k"), "v")
        self.assertEqual(ssl.get_server_certificate(address), before)

    def test_wrong_values_stop_the_start(self):
        tokens = f"--auth-token=jwt,pub-key={path('a.crt')},sign-method="
        with open(path("a.key")) as key, open(path("wide.key"), "w", encoding="utf-16") as wide:
            wide.write(key.read())
        for flags, text in (
                ([*mutual_tls(), "--client-crl-file", path("ca.crt")], "revocation lists"),
                (["--cipher-suites=TLS_OTHER"], "cipher suite"),
                ([tokens + "none"], "sign-method"),
                ([tokens + "RS256"], "key for RS256"),
                ([tokens + "ES256,priv-key=" + path("b.key")], "do not belong together"),
                ([tokens + "ES256,priv-key=" + path("wide.key")], "save it as UTF-8"),
                (["--max-request-bytes=-1"], "max-request-bytes")):
            member, = self.start([*server_tls(), *flags], client="https", ready=False)
            self.assertNotEqual(member.wait_exit(), 0)
            self.assertIn(text, member.log())


class Tokens(SecurityTest):
    def check_tokens(self, member, method, key):
        revision = self.enable_auth(member)

        def token(**claims):
            return jwt(method, key, **{"username": "root", "revision": revision,
                                       "exp": time.time() + 600, **claims})
        good = token()
        self.assertIsNone(refusal(member, token=good))
        changed = token(exp=9e9).rsplit(".", 1)[0] + "." + good.split(".")[2]
        for bad in (changed, good.rsplit(".", 1)[0] + ".", token(exp=1), token(nbf=9e9),
                    token(username="nobody"), token(revision=0), token(revision="1"),
                    jwt("HS256", "rsa.pub", username="root", revision=revision)):
            self.assertEqual(refusal(member, token=bad), BAD_TOKEN, bad)
        call(member, "auth/user/changepw", token=good, name="root", password="new")
        self.assertEqual(refusal(member, token=good), BAD_TOKEN)
        self.assertIsNone(refusal(member, token=token(revision=revision + 1)))

    def test_each_kind_of_key(self):
        openssl("genpkey", "-algorithm", "RSA", "-out", "rsa.key")
        openssl("pkey", "-in", "rsa.key", "-pubout", "-out", "rsa.pub")
        openssl("genpkey", "-algorithm", "ED25519", "-out", "ed.key")
        for method, key, files in (("RS256", "rsa.key", "pub-key=rsa.pub"),
                                   ("PS384", "rsa.key", "pub-key=rsa.pub,priv-key=rsa.key"),
                                   ("ES256", "a.key", "pub-key=a.crt,priv-key=a.key"),
                                   ("EdDSA", "ed.key", "priv-key=ed.key"),
                                   ("HS256", "b.key", "priv-key=b.key")):
            files = files.replace("=", f"={os.getcwd()}/")
            with self.subTest(method):
                member, = self.start([f"--auth-token=jwt,{files},sign-method={method},ttl=10m",
                                      "--bcrypt-cost=4"])
                self.check_tokens(member, method, key)
                login = call(member, "auth/authenticate", name="root", password="new")
                self.assertEqual(isinstance(login, dict), "priv-key" in files, login)
                member.kill()


class Limits(SecurityTest):
    def test_members_with_different_limits_have_the_same_keys(self):
        large = "x" * (10 * 1024 * 1024 - 100)
        puts = [{"request_put": {"key": coded(str(i))}} for i in range(5001)]
        lowered = ["--max-request-bytes=1000", "--max-txn-ops=2"]
        members = self.start(["--max-request-bytes=10485760", "--max-txn-ops=5000"], [], lowered)
        high, default, low = members
        for member, size, count in ((high, len(large) + 100, 5001), (default, 1600_000, 129),
                                    (low, 1000, 3)):
            self.assertEqual(refusal(member, value="x" * size), "etcdserver: request is too large")
            self.assertEqual(call(member, "kv/txn", success=puts[:count]),
                             "etcdserver: too many operations in txn request")
        high.put("k", large)
        low.kill()
        wait_until(lambda: high.call("kv/txn", success=puts[:5000]), "5,000 operations")
        high.put("missed", large)
        low.start_ready(*lowered)
        hashes = set()
        for member in members:
            self.assertTrue(member.get("k") == member.get("missed") == large, member.name)
            self.assertEqual(member.get("4999"), "")
            hashes.add(member.call("maintenance/hashkv")["hash"])
        self.assertEqual(len(hashes), 1)

    def test_the_quota_alarm_can_be_disarmed_until_the_next_write(self):
        member, = self.start(["--quota-backend-bytes=5120"])
        for _ in range(2):
            error = wait_until(lambda: refusal(member, value=os.urandom(4096).hex()), "a refusal")
            self.assertEqual(error, "etcdserver: mvcc: database space exceeded")
            alarm, = member.call("maintenance/alarm")["alarms"]
            disarmed = member.call("maintenance/alarm", action="DEACTIVATE", **alarm)
            self.assertEqual(disarmed.get("alarms"), [alarm])
            self.assertNotIn("alarms", member.call("maintenance/alarm"))


if __name__ == "__main__":
    unittest.main()
