#!/usr/bin/env python3
"""How long a login lasts on streams and connections, and what the client port's pages show."""
import contextlib
import http.client
import tempfile
import time

import search_path  # noqa: F401
from aspenctl import expect
from auth_client import BAD_TOKEN, Stream, User, enable_auth, prefix
from auth_oidc_test import Key, serve
from auth_test import ctl
from cluster import Cluster, free_ports, http_get, wait_until
from verdict import run_main

WATCH = {"create_request": prefix("a/")}


def page(connection, path, token=None):
    connection.request("GET", path, headers={"Authorization": token} if token else {})
    answer = connection.getresponse()
    return answer.status, answer.read().decode()


def connect(cluster):
    return contextlib.closing(http.client.HTTPConnection(cluster.client[0], timeout=60))


def pages_need_the_role_root(cluster, root, oidc_root):
    user = root.add_tenant("shop")
    user.put("shop/key")
    ctl(cluster, "role", "limit", "shop", "--max-leases", "1")
    wait_until(lambda: 'role="shop"' in http_get(cluster.http[0], "/metrics")[1], "a role's series")
    with connect(cluster) as connection:
        for token, status in ((root.token, 200), (None, 401), ("x", 401), (user.token, 403),
                              (oidc_root.token, 200)):
            for path in ("/actors", "/actors.json", "//actors.json?x"):
                expect(page(connection, path, token)[0], status, path)
            metrics = page(connection, "/metrics", token)[1]
            assert "\netcd_server_has_leader 1" in metrics
            expect("shop" in metrics, status == 200, "names in the metrics")


def expiry_ends_new_requests(sign):
    def opened():
        user = sign(seconds=2)
        both = [(Stream(user, "watch"), WATCH), (Stream(user, "lease/keepalive"), {"ID": 1})]
        return all(stream.accepts(request) for stream, request in both) and (user, both)
    user, both = wait_until(opened, "streams that open before their token expires")
    wait_until(lambda: user.get("a/key") == BAD_TOKEN, "the token expires")
    expect([stream.accepts(request) for stream, request in both], [False, False], "after expiry")


def a_withdrawn_key_ends_new_requests(cluster, sign, published, folder):
    user = sign()
    stream = Stream(user, "watch")
    with connect(cluster) as connection:
        def accepted():
            connection.request("POST", "/v3/lease/leases", "{}", {"Authorization": user.token})
            answer = connection.getresponse().read().decode()
            return [BAD_TOKEN not in answer, stream.accepts(WATCH)]
        expect(accepted(), [True, True], "a valid token")
        for name, kept in (("second", True), ("third", False)):
            key = Key(folder, name, "ES256")
            published[:] = [key.public(), *(published if kept else [])]
            other = sign(key=key)
            wait_until(lambda: other.get("a/key") is None, "the new key is accepted")
            expect(accepted(), [kept, kept], f"the first key's token after the {name} key")


def a_watch_outlives_only_the_password(root):
    stream = Stream(root.add_tenant("a"), "watch")
    assert stream.accepts(WATCH)
    root.must("auth/user/changepw", name="a", password="new")
    root.put("a/key")
    assert '"events"' in stream.next()
    assert not stream.accepts(WATCH)
    root.must("auth/user/delete", name="a")
    assert BAD_TOKEN in stream.next()

    stream = Stream(root, "watch")
    assert stream.accepts(WATCH)
    root.must("auth/disable")
    root.must("auth/enable")
    assert BAD_TOKEN in stream.next()
    assert not stream.accepts(WATCH)


def a_token_in_use_stays_valid():
    with Cluster.formed(1, flags=["--bcrypt-cost", "4", "--auth-token-ttl", "1s"]) as cluster:
        root = enable_auth(cluster)

        def outlives_its_ttl():
            """Each use is a new connection. A stall of this machine only costs an attempt."""
            unused, used = root.login("root"), root.login("root")
            until = time.time() + 1.5
            wait_until(lambda: used.get("k") or time.time() > until, "the TTL has passed")
            return [used.get("k"), unused.get("k")] == [None, BAD_TOKEN]
        wait_until(outlives_its_ttl, "only the token in use stays valid")


def main():
    port = free_ports(1)[0]
    issuer = f"http://127.0.0.1:{port}"
    flags = ["--bcrypt-cost", "4", "--oidc-issuer", issuer, "--oidc-audience", "aspen",
             "--oidc-roles", "groups=admins:root"]
    with tempfile.TemporaryDirectory() as folder, Cluster(1, flags=flags) as cluster:
        first = Key(folder, "first", "ES256")
        published = [first.public()]
        serve(port, published)
        cluster.bootstrap()
        expect(http_get(cluster.client[0], "/actors.json", 60)[0], 200, "actors without auth")
        root = enable_auth(cluster)

        def sign(seconds=600, key=first):
            claims = {"iss": issuer, "aud": "aspen", "sub": "ann", "groups": ["admins"]}
            return User(root.address, key.sign({**claims, "exp": int(time.time()) + seconds}))
        oidc_root = sign()
        wait_until(lambda: oidc_root.get("k") is None, "the issuer's keys are fetched")
        pages_need_the_role_root(cluster, root, oidc_root)
        expiry_ends_new_requests(sign)
        a_withdrawn_key_ends_new_requests(cluster, sign, published, folder)
        a_watch_outlives_only_the_password(root)
    a_token_in_use_stays_valid()


if __name__ == "__main__":
    run_main(main)
