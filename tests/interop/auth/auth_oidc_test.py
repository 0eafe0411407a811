#!/usr/bin/env python3
"""Logins with the tokens of an OpenID Connect issuer, which the test serves on loopback."""
import hmac
import http.server
import json
import os
import tempfile
import threading
import time

import search_path  # noqa: F401
import aspenctl
from aspenctl import expect
from auth_client import BAD_TOKEN, DENIED, User, enable_auth, prefix
from certificates import openssl, raw_signature, url_base64
from cluster import Cluster, free_ports, wait_until
from verdict import run_main


class Key:
    def __init__(self, folder, name, algorithm):
        self.file, self.name, self.algorithm = os.path.join(folder, name), name, algorithm
        kind = ["RSA"] if algorithm == "RS256" else ["EC", "-pkeyopt", "ec_paramgen_curve:P-256"]
        openssl("genpkey", "-out", self.file, "-algorithm", *kind)

    def public(self):
        if self.algorithm == "RS256":
            modulus = openssl("rsa", "-in", self.file, "-modulus", "-noout").decode().split("=")[1]
            return {"kty": "RSA", "kid": self.name, "e": "AQAB",
                    "n": url_base64(bytes.fromhex(modulus))}
        point = openssl("pkey", "-in", self.file, "-pubout", "-outform", "DER")[-64:]
        return {"kty": "EC", "kid": self.name, "crv": "P-256", "x": url_base64(point[:32]),
                "y": url_base64(point[32:])}

    def sign(self, claims, **header):
        text = url_base64({"alg": self.algorithm, "kid": self.name, **header})
        text += "." + url_base64({name: value for name, value in claims.items() if value})
        signature = openssl("dgst", "-sha256", "-sign", self.file, data=text.encode())
        if self.algorithm == "ES256":
            signature = raw_signature(signature)
        return text + "." + url_base64(signature)


def serve(port, keys):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            url = f"http://127.0.0.1:{port}"
            body = {"keys": keys} if self.path == "/keys" else {"issuer": url,
                                                                "jwks_uri": url + "/keys"}
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

        def log_message(self, *_):
            pass
    server = http.server.HTTPServer(("127.0.0.1", port), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def bad_tokens(key, foreign, claims):
    now = int(time.time())
    body = url_base64(claims)
    as_secret = url_base64({"alg": "HS256", "kid": key.name}) + "." + body
    pem = openssl("pkey", "-in", key.file, "-pubout")
    head, _, signature = key.sign({**claims, "sub": "nobody"}).split(".")
    return {"expired": key.sign({**claims, "exp": now - 600}),
            "without expiry": key.sign({**claims, "exp": None}),
            "not valid yet": key.sign({**claims, "nbf": now + 600}),
            "of another audience": key.sign({**claims, "aud": "other"}),
            "of another issuer": key.sign({**claims, "iss": "https://other.example"}),
            "of another key": foreign.sign(claims, kid=key.name),
            "of an unknown key": foreign.sign(claims),
            "unsigned": url_base64({"alg": "none", "kid": key.name}) + f".{body}.",
            "signed with the public key as a secret":
                as_secret + "." + url_base64(hmac.digest(pem, as_secret.encode(), "sha256")),
            "altered": f"{head}.{body}.{signature}"}


def check(cluster, folder, port):
    first, foreign = Key(folder, "first", "RS256"), Key(folder, "foreign", "RS256")
    keys = [first.public()]
    issuer = serve(port, keys)
    cluster.bootstrap()
    root = enable_auth(cluster)
    root.add_user("shop", {"permType": "READWRITE", **prefix("shop/")})
    root.must("auth/user/add", name="oidc:app", options={"no_password": True})
    root.must("auth/user/grant", user="oidc:app", role="shop")
    claims = {"iss": f"http://127.0.0.1:{port}", "aud": ["aspen"], "sub": "app",
              "exp": int(time.time()) + 600}

    def user(token):
        return User(cluster.client[0], token)
    app = user("Bearer " + first.sign(claims))
    expect([app.put("shop/key"), app.put("other")], [None, DENIED], "a user by its subject")
    member = user(first.sign({**claims, "sub": "someone", "groups": ["sales"]}))
    expect([member.put("shop/key"), member.put("other")], [None, DENIED], "a role by a claim")
    expect(user(first.sign({**claims, "sub": "root"})).put("shop/key"), DENIED, "the subject root")
    for what, token in bad_tokens(first, foreign, claims).items():
        expect(user(token).get("shop/key"), BAD_TOKEN, f"a token {what}")
    second = Key(folder, "second", "ES256")
    keys[:] = [second.public()]
    rotated = user(second.sign(claims))
    wait_until(lambda: rotated.get("shop/key") is None, "the new key is accepted")
    expect(app.get("shop/key"), BAD_TOKEN, "a token of the retired key")
    issuer.shutdown()
    issuer.server_close()
    with open(os.path.join(folder, "token"), "w") as file:
        file.write(second.sign({**claims, "jti": "while the issuer is down"}) + "\n")
    aspenctl.ask(cluster.endpoints(), "--token-file", file.name, "put", "shop/key", "v")
    root.must("auth/user/delete", name="oidc:app")
    expect(rotated.get("shop/key"), DENIED, "a token of a deleted user")


def main():
    port = free_ports(1)[0]
    flags = ["--bcrypt-cost", "4", "--oidc-issuer", f"http://127.0.0.1:{port}",
             "--oidc-audience", "aspen", "--oidc-roles", "groups=sales:shop"]
    with tempfile.TemporaryDirectory() as folder, Cluster(1, flags=flags) as cluster:
        check(cluster, folder, port)


if __name__ == "__main__":
    run_main(main)
