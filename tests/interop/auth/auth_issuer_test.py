#!/usr/bin/env python3
"""OIDC as real issuers serve it: TLS, a firewall, redirects, several algorithms, withdrawn keys."""
import http.server
import json
import os
import shutil
import ssl
import subprocess
import tempfile
import threading
import time
from pathlib import Path

import search_path  # noqa: F401
from aspenctl import expect
from auth_client import BAD_TOKEN, DENIED, User, enable_auth, prefix
from auth_oidc_test import Key
from certificates import Certificates, openssl, url_base64
from cluster import Cluster, free_ports, wait_until
from verdict import run_main

RULES = 'groups=a:"team:shop",groups=b:c:root,admin=true:root,level=7:root,staff=*:root'


class Issuer(http.server.ThreadingHTTPServer):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            issuer = self.server
            issuer.tokens.add(self.headers["Authorization"])
            status = 302 if self.path == "/moved" else 200
            body = json.dumps({"keys": issuer.keys} if self.path == "/keys" else
                              {"issuer": issuer.url, "jwks_uri": issuer.url + "/moved"}).encode()
            self.send_response(status if self.headers["User-Agent"] else 403)
            self.send_header("Location", issuer.moved_to)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    def __init__(self, folder, keys):
        super().__init__(("127.0.0.1", free_ports(1)[0]), self.Handler)
        self.url = f"https://127.0.0.1:{self.server_port}"
        self.keys, self.moved_to, self.tokens = keys, "/keys", set()
        self.claims = {"iss": self.url, "aud": "aspen", "sub": "app", "exp": time.time() + 3600}
        certificates = Certificates(tempfile.mkdtemp(dir=folder))
        self.ca = certificates.ca
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificates.cert, certificates.key)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()


def node(issuer, *flags):
    return Cluster(1, flags=["--bcrypt-cost", "4", "--oidc-audience", "aspen",
                             "--oidc-roles", RULES, "--oidc-issuer", issuer, *flags])


def accepted(cluster, token):
    wait_until(lambda: User(cluster.client[0], token).get("k") is None, "the token is accepted")


def algorithms_fit_their_keys(cluster, issuer, key):
    edwards, text = Path(cluster.dir, "ed25519"), Path(cluster.dir, "text")
    openssl("genpkey", "-algorithm", "ed25519", "-out", edwards)
    point = openssl("pkey", "-in", edwards, "-pubout", "-outform", "DER")[-32:]
    issuer.keys += [{**key.public(), "kid": "pss", "alg": "PS256"},
                    {"kty": "OKP", "crv": "Ed25519", "x": url_base64(point)}]
    claims = {**issuer.claims, "admin": True}
    for algorithm, words in (("EdDSA", [edwards]), ("PS256", [
            key.file, "-digest", "sha256", "-pkeyopt", "rsa_padding_mode:pss",
            "-pkeyopt", "rsa_pss_saltlen:digest"])):
        text.write_text(url_base64({"alg": algorithm}) + "." + url_base64(claims))
        signature = openssl("pkeyutl", "-sign", "-rawin", "-in", text, "-inkey", *words)
        accepted(cluster, text.read_text() + "." + url_base64(signature))
    expect(User(cluster.client[0], key.sign(claims, kid="pss")).get("k"), BAD_TOKEN, "another alg")


def rules_match_claims(cluster, issuer, key):
    for claims, answers in (({"groups": ["a"]}, [None, DENIED]), ({"groups": "b:c"}, [None, None]),
                            ({"level": 7}, [None, None]), ({"staff": [False]}, [DENIED, DENIED])):
        user = User(cluster.client[0], key.sign({**issuer.claims, **claims}))
        expect([user.get("shop/k"), user.get("k")], answers, claims)
    expect(cluster.log(0).count("several colons"), 1, "warnings")
    large = key.sign({**issuer.claims, "groups": "g" * 10_000})
    assert "12 KiB" in User(cluster.client[0], large).get("k")


def only_a_key_set_withdraws_keys(cluster, issuer, key):
    claims = {**issuer.claims, "admin": True}
    user, unknown = (User(cluster.client[0], key.sign(claims, kid=kid)) for kid in (key.name, "?"))
    for issuer.moved_to, issuer.keys, logged, answer in (
            ("/moved", issuer.keys, "too many redirects", None),
            (issuer.url.replace("https", "http"), issuer.keys, "it redirects to", None),
            ("/keys", "garbage", "not a JWKS", None), ("/keys", [], "no usable key", BAD_TOKEN)):
        wait_until(lambda: unknown.get("k") and logged in cluster.log(0), logged)
        expect(user.get("k"), answer, logged)


def useless_flags_stop_the_start(issuer, key):
    plain = issuer.url.replace("https://", "http://user@")
    for flag, words in (("--oidc-issuer", [plain]),
                        ("--oidc-jwks", [issuer.url, "--oidc-jwks", plain]),
                        ("--oidc-ca", [issuer.url, "--oidc-ca", key.file + ".absent"]),
                        ("--oidc-ca", [issuer.url, "--oidc-ca", key.file])):
        with node(*words) as cluster:
            cluster.start(0)
            expect(cluster.processes[0].wait(60), 2, words)
            assert flag in cluster.log(0)


def mount(cluster, folder, target):
    """Only the node sees the folder there."""
    command = cluster.command
    cluster.command = lambda i: ["unshare", "-rm", "sh", "-c",
                                 f'mount -n --bind "$0" {target} && exec "$@"', folder, *command(i)]


def the_ca_replaces_the_trust_store(folder, issuer, other):
    store = tempfile.mkdtemp(dir=folder)
    shutil.copy(issuer.ca, store + "/ca-certificates.crt")
    openssl("rehash", store)
    unrelated = store + "/unrelated"
    openssl("req", "-x509", "-subj", "/CN=unrelated", "-key", other.file, "-out", unrelated)
    with node(issuer.url, "--oidc-ca", unrelated) as cluster:
        mount(cluster, store, "/etc/ssl/certs")
        cluster.start(0)
        wait_until(lambda: "SSL peer certificate" in cluster.log(0), "the issuer is not trusted")


def kubernetes_takes_other_keys(folder, issuer, key):
    api_server = Issuer(folder, [])
    account = Path(folder, "run/secrets/kubernetes.io/serviceaccount")
    account.mkdir(parents=True)
    (account / "token").write_text("pod")
    shutil.copy(api_server.ca, account)
    os.environ.update(KUBERNETES_SERVICE_HOST="127.0.0.1",
                      KUBERNETES_SERVICE_PORT=str(api_server.server_port))
    with node("kubernetes", "--oidc-jwks", issuer.url + "/keys", "--oidc-ca", issuer.ca) as cluster:
        mount(cluster, folder + "/run", "/var/run")
        cluster.bootstrap()
        enable_auth(cluster)
        accepted(cluster, key.sign({**api_server.claims, "admin": True}))
    expect([api_server.tokens, issuer.tokens], [{"Bearer pod"}, {None}], "who got the pod's token")


def main():
    os.environ["no_proxy"] = "*"
    with tempfile.TemporaryDirectory() as folder:
        key = Key(folder, "key", "RS256")
        issuer = Issuer(folder, [key.public()])
        useless_flags_stop_the_start(issuer, key)
        if subprocess.run(["unshare", "-rm", "mount", "-n", "--bind", folder, "/etc/ssl/certs"],
                          capture_output=True).returncode == 0:
            the_ca_replaces_the_trust_store(folder, issuer, key)
            kubernetes_takes_other_keys(folder, issuer, key)
        else:
            print("skipped two cases: they need a mount namespace")
        with node(issuer.url, "--oidc-ca", issuer.ca) as cluster:
            cluster.bootstrap()
            enable_auth(cluster).add_user("team:shop", prefix("shop/"))
            algorithms_fit_their_keys(cluster, issuer, key)
            rules_match_claims(cluster, issuer, key)
            only_a_key_set_withdraws_keys(cluster, issuer, key)


if __name__ == "__main__":
    run_main(main)
