#!/usr/bin/env python3
"""Users, roles, limits and the audit log on a cluster of three. The cases that name an advisory
repeat a vulnerability that etcd had."""
import contextlib
import io
import json
import os
import subprocess
import tempfile
import time
from unittest import mock

import search_path  # noqa: F401
import aspenctl
from aspenctl import expect
from auth_client import BAD_TOKEN, DENIED, NO_LOGIN, User, enable_auth, prefix
from cluster import Cluster, http_get, wait_until
from gateway_client import FIRST, coded
from verdict import run_main, run_steps

LIMIT = "etcdserver: role limit exceeded: "


def login(name="root", password=None):
    return mock.patch.dict(os.environ, ASPEN_USER=name, ASPEN_PASSWORD=password or name + "-secret")


def ctl(cluster, *words):
    with login():
        return aspenctl.ask(cluster.endpoints(), *words)


def lease_with(user, key):
    lease = user.must("lease/grant", TTL=600)["ID"]
    expect(user.put(key, lease=lease), None, "a put with a lease")
    return lease


def every_call_needs_a_login_and_the_right(cluster, root):
    """CVE-2026-33413, CVE-2023-32082."""
    user, key = root.add_tenant("a"), coded("other/key")
    lease, own = lease_with(root, "other/key"), lease_with(user, "a/key")
    leader = {"name": key, "key": key, "rev": 1, "lease": own}
    calls = {
        "kv/range": {"key": key}, "kv/put": {"key": key}, "kv/deleterange": {"key": key},
        "kv/txn": {"compare": [{"key": key}]}, "kv/compaction": {"revision": 1},
        "watch": {"create_request": {"key": key}}, "lease/revoke": {"ID": lease},
        "lease/keepalive": {"ID": lease}, "lease/timetolive": {"ID": lease, "keys": True},
        "lease/leases": {}, "lock/lock": {"name": key, "lease": own}, "lock/unlock": {"key": key},
        "election/campaign": {"name": key, "lease": own}, "election/leader": {"name": key},
        "election/observe": {"name": key}, "election/proclaim": {"leader": leader},
        "election/resign": {"leader": leader}, "maintenance/snapshot": {},
        "maintenance/alarm": {"action": "ACTIVATE", "alarm": "NOSPACE"}, "maintenance/hashkv": {},
        "cluster/member/remove": {"ID": 1}, "auth/disable": {}, "auth/user/get": {"name": "root"},
        "auth/role/get": {"role": "root"}, "auth/user/grant": {"user": "a", "role": "root"}}
    for address in cluster.client:
        for path, body in calls.items():
            expect(User(address).error(path, **body), NO_LOGIN, f"{path} without a login")
            expect(user.at(address).error(path, **body), DENIED, f"{path} without the right")
    for path in ("cluster/member/list", "maintenance/alarm", "maintenance/status", "lease/grant"):
        expect(User(cluster.client[0]).error(path), NO_LOGIN, f"{path} without a login")
        expect(user.error(path), None, f"{path} of a user")
    user.must("lock/lock", name=coded("a/lock"), lease=own)
    user.must("lease/keepalive", ID=own)
    user.must("lease/revoke", ID=own)


def nested(operation):
    return {"success": [{"request_txn": {"failure": [{"request_txn": {"success": [operation]}}]}}]}


def transactions_and_watches_are_checked_whole(_, root):
    """CVE-2026-33343, CVE-2026-44283, GHSA-xg4h-6gfc-h4m8."""
    key, other = coded("b/key"), coded("other/key")
    root.add_user("b", {"permType": "WRITE", "key": key}, {"permType": "READ", "key": coded("b")})
    user, lease = root.login("b"), lease_with(root, "other/leased")
    expect(user.error("kv/txn", **nested({"request_put": {"key": key}})), None, "its own key")
    for operation in ({"request_put": {"key": other}}, {"request_range": {"key": other}},
                      {"request_delete_range": {"key": key, "range_end": FIRST}},
                      {"request_delete_range": {"key": key, "prev_kv": True}},
                      {"request_put": {"key": key, "prev_kv": True}}):
        expect(user.error("kv/txn", **nested(operation)), DENIED, operation)
    expect(user.error("kv/txn", success=[{"request_put": {"key": key, "lease": lease}}]), DENIED,
           "another user's lease")
    expect(user.error("watch", create_request={"key": coded("b")}), None, "a watch of its key")
    expect(user.error("watch", create_request={"key": coded("b"), "range_end": FIRST}), DENIED,
           "a watch from its key on")


def a_full_store_still_checks(_, root):
    user = root.add_tenant("c")
    member = root.must("kv/range", key=FIRST)["header"]["member_id"]
    alarm = {"alarm": "NOSPACE", "memberID": member}
    root.must("maintenance/alarm", action="ACTIVATE", **alarm)
    expect(user.error("auth/disable"), DENIED, "disabling auth")
    expect(user.error("kv/deleterange", **prefix("other/")), DENIED, "a delete")
    root.must("maintenance/alarm", action="DEACTIVATE", **alarm)


def a_token_works_everywhere_until_its_password_changes(cluster, root):
    user = root.add_tenant("d")
    index = root.must("maintenance/status")["raftIndex"]
    user = user.login("d")
    expect(root.must("maintenance/status")["raftIndex"], index, "the log after a login")
    root.add_tenant("e")
    for i in range(len(cluster)):
        cluster.restart(i)
    cluster.wait_ready()
    for address in cluster.client:
        wait_until(lambda: user.at(address).put("d/key") is None, "a write after the restart")
    for token in ("x", user.token[:-4] + "AAAA", "a.b.c", "x" * 6000):
        expect(User(user.address, token).get("d/key"), BAD_TOKEN, f"the token {token[:20]}")
    root.must("auth/user/changepw", name="d", password="another")
    for address in cluster.client:
        expect(user.at(address).get("d/key"), BAD_TOKEN, "a token of the former password")


def a_revocation_ends_the_watches_that_needed_it(cluster, root):
    user = root.add_tenant("f").at(cluster.client[1])
    root.must("auth/role/grant", name="f", perm=prefix("shared/"))
    own, shared = user.watch(**prefix("f/")), user.watch(**prefix("shared/"))
    root.must("auth/role/revoke", role="f", **prefix("shared/"))
    root.put("shared/key")
    root.put("f/key")
    ended = shared.get(timeout=30)
    assert ended["canceled"] and DENIED in ended["cancel_reason"] and "events" not in ended, ended
    expect(len(own.get(timeout=30)["events"]), 1, "events of the other watch")


def limits_name_themselves_and_deletes_work(cluster, root):
    user = root.add_tenant("g")
    user.put("g/1", "x" * 97)
    role = ctl(cluster, "role", "limit", "g", "--prefix", "g/", "--max-bytes", "1KiB",
               "--max-keys", "3", "--max-leases", "1", "--max-watches", "1")
    expect((role["bytes"], role["keys"]), (100, 1), "the usage of existing keys")
    expect(user.put("g/2", "x" * 1000), LIMIT + "max-bytes", "a large value")
    large = {"request_put": {"key": coded("g/2"), "value": coded("x" * 1000)}}
    expect(user.error("kv/txn", success=[{"request_txn": {"success": [large]}}]),
           LIMIT + "max-bytes", "a large value in a nested transaction (CVE-2026-73500)")
    lease = lease_with(user, "g/2")
    expect([user.put("g/3"), user.put("g/4")], [None, LIMIT + "max-keys"], "two more keys")
    expect(user.error("lease/grant", TTL=60), LIMIT + "max-leases", "a second lease")
    user.watch(**prefix("g/"))
    expect(user.error("watch", create_request=prefix("g/")), LIMIT + "max-watches", "a watch")
    ctl(cluster, "role", "limit", "g", "--max-bytes", "1")
    user.must("lease/revoke", ID=lease)
    user.must("kv/deleterange", key=coded("g/3"))
    role = ctl(cluster, "role", "limit", "g", "--max-requests-per-second", "2")
    expect((role["bytes"], role["keys"], role["leases"]), (100, 1, 0), "the usage after deletes")
    wait_until(lambda: user.get("g/1") == LIMIT + "max-requests-per-second", "a rate limit")
    user.must("kv/deleterange", **prefix("g/"))
    top = ctl(cluster, "top", "--interval", "10ms")
    assert "g" in [row["principal"] for row in top["clients"]], top
    expect([row["role"] for row in top["limits"][0]["roles"]], ["g"], "roles with limits")
    metrics = http_get(cluster.http[0], "/metrics")[1]
    assert 'aspen_principal_requests_total{principal="g"}' in metrics


def failed_logins_slow_down(_, root):
    root.add_user("h")
    for name, password in (("h" * 100_000, "x"), ("h", "x" * 100_000), ("nobody", "x")):
        assert root.error("auth/authenticate", name=name, password=password)
    began = time.monotonic()
    for _ in range(6):
        assert "authentication failed" in root.error("auth/authenticate", name="h", password="no")
    assert time.monotonic() - began > 0.3
    root.login("h")


def aspenctl_manages_users(cluster, root):
    with tempfile.NamedTemporaryFile() as file:
        file.write(b"\xef\xbb\xbfi-secret\r\n")
        file.flush()
        ctl(cluster, "user", "add", "i", "--new-password-file", file.name)
        ctl(cluster, "role", "add", "web")
        ctl(cluster, "user", "grant-role", "i", "web")
        ctl(cluster, "role", "grant-permission", "web", "readwrite", "i/", "--prefix")
        as_user = (cluster.endpoints(), "--user", "i", "--password-file", file.name)
        aspenctl.ask(*as_user, "put", "i/key", "v")
        expect(aspenctl.ask(*as_user, "role", "get", "web")["permissions"],
               [{"access": "readwrite", "key": "i/", "range_end": "i0"}], "its role")
        with aspenctl.Running(*as_user, "-o", "json", "watch", "i/key", "--rev", "1") as watch:
            watch.wait_for(lambda w: w.rows(), "an event")
            ctl(cluster, "role", "revoke-permission", "web", "i/", "--prefix")
            expect(watch.wait(), 1, "the exit status of a revoked watch")
        without = aspenctl.run(cluster.endpoints(), "--user", "i", "get", "k")
        assert "a password is required" in without.stderr
        assert "--user" in aspenctl.run(cluster.endpoints(), "get", "k").stderr
    expect(ctl(cluster, "user", "get", "i")["roles"], ["web"], "its roles")
    reset = [aspenctl.BINARY, "user", "passwd", "root", "--new-password-file", "-",
             "--data-dir", cluster.data_dir(1)]
    subprocess.run(reset, input=b"root-secret\n", check=True, capture_output=True)
    expect(root.get("k"), BAD_TOKEN, "root's token after a reset through the control socket")
    root.token = root.login("root").token


def the_audit_log_has_refusals_and_no_secrets(cluster, root):
    user = root.add_tenant("j")
    user.put("j/key", "a-value")
    user.put("other/\n", "a-value")
    path = os.path.join(cluster.dir, "audit.log")
    wait_until(lambda: "other/\\n" in open(path).read(), "the refusal is in the audit log")
    with open(path) as file:
        text = file.read()
    own = [(line["operation"].split("/")[1], line["outcome"], line.get("keys"))
           for line in map(json.loads, text.splitlines()) if line["principal"] == "j"]
    expect(own[-2:], [("Put", "ok", [{"key": "j/key"}]), ("Put", "denied", [{"key": "other/\n"}])],
           "its lines")
    assert "Auth/Authenticate" in text and "Auth/RoleGrantPermission" in text
    text += "".join(cluster.log(i) + http_get(cluster.http[i], "/metrics")[1] for i in range(3))
    for secret in ("j-secret", "root-secret", "a-value", user.token, "$2"):
        assert secret not in text, secret


def a_stalled_audit_log_blocks_no_request():
    """The log is a pipe that is not read until the queue has overflowed."""
    with tempfile.TemporaryDirectory() as folder:
        os.mkfifo(path := folder + "/audit")
        with open(path, "r+b", buffering=0) as pipe, Cluster(1, flags=[
                "--audit-log", path, "--audit-level", "reads"]) as cluster:
            cluster.bootstrap()
            user = User(cluster.endpoints())
            reads = [{"request_range": {"key": coded(f"{i}" * 500)}} for i in range(64)]

            def dropped():
                for _ in range(100):
                    user.must("kv/txn", success=reads)
                metrics = http_get(cluster.http[0], "/metrics")[1]
                return "\naspen_audit_dropped_total 0\n" not in metrics
            wait_until(dropped, "records are dropped", 120)
            assert any(json.loads(line).get("dropped") for line in io.BufferedReader(pipe))


def expiry_ends_no_watch():
    with Cluster.formed(1, flags=["--bcrypt-cost", "4", "--auth-token-ttl", "1s"]) as cluster:
        nobody = User(cluster.client[0])
        for name in "ab":
            nobody.add_user(name, {"permType": "READWRITE", **prefix(name + "/")})
        enable_auth(cluster)

        def watching():
            """On a busy machine a token may expire before its first use."""
            user = nobody.login("a")
            with contextlib.suppress(AssertionError):
                return user, user.watch(**prefix("a/"))
        user, events = wait_until(watching, "a watch")
        last_use = time.time()
        wait_until(lambda: time.time() > last_use + 1, "the TTL has passed")
        expect(user.get("a/key"), BAD_TOKEN, "an unused token")
        wait_until(lambda: not nobody.login("root").error("auth/user/delete", name="b"),
                   "a policy change")
        wait_until(lambda: not nobody.login("a").put("a/key"), "a write")
        expect(len(events.get(timeout=30)["events"]), 1, "events after the expiry")


def certificates_are_users():
    with Cluster.formed(1, tls=True, flags=["--client-certificate", "optional"]) as cluster:
        without = (cluster.endpoints(), "--cacert", cluster.certificates.ca, "get", "k")
        assert "a client certificate is required" in aspenctl.run(*without).stderr
        for words in (("user", "add", "root", "--no-password"), ("role", "add", "r"),
                      ("user", "add", "a test", "--no-password"),
                      ("user", "grant-role", "a test", "r"),
                      ("role", "grant-permission", "r", "write", "k"), ("auth", "enable"),
                      ("put", "k", "v")):
            expect(cluster.aspenctl(*words).stderr, "", words)
        assert DENIED in cluster.aspenctl("get", "k").stderr
        assert NO_LOGIN in aspenctl.run(*without).stderr


def main():
    with tempfile.TemporaryDirectory() as folder, Cluster(dir=folder, flags=[
            "--bcrypt-cost", "4", "--audit-log", folder + "/audit.log",
            "--audit-level", "writes"]) as cluster:
        cluster.bootstrap()
        root = enable_auth(cluster)
        run_steps((every_call_needs_a_login_and_the_right,
                   transactions_and_watches_are_checked_whole, a_full_store_still_checks,
                   a_token_works_everywhere_until_its_password_changes,
                   a_revocation_ends_the_watches_that_needed_it,
                   limits_name_themselves_and_deletes_work, failed_logins_slow_down,
                   aspenctl_manages_users,
                   the_audit_log_has_refusals_and_no_secrets), cluster, root)
    a_stalled_audit_log_blocks_no_request()
    expiry_ends_no_watch()
    certificates_are_users()


if __name__ == "__main__":
    run_main(main)
