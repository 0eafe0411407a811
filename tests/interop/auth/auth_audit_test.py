#!/usr/bin/env python3
"""Which user a login names, why it is refused, and what the audit log records at its default."""
import json
import os
import tempfile
import uuid
from pathlib import Path

import search_path  # noqa: F401
import aspenctl
from aspenctl import expect
from auth_client import enable_auth, prefix
from auth_rate_test import grpc
from auth_test import LIMIT, ctl, login
from certificates import openssl
from cluster import Cluster, wait_until
from gateway_client import coded
from verdict import run_main


def records(cluster, operation):
    """Of all requests that have been answered."""
    mark, log = uuid.uuid4().hex, Path(cluster.dir, "audit.log")
    aspenctl.run(cluster.endpoints(), "role", "delete", mark, "--data-dir", cluster.data_dir(0))
    wait_until(lambda: mark in log.read_text(), "the audit log is written")
    lines = map(json.loads, log.read_text().split("\n")[:-1])
    return [line for line in lines if line["operation"].endswith(operation)]


def refusals_and_administration_are_recorded(cluster, root):
    user = root.add_tenant("a")
    user.call("auth/authenticate", name="a", password="wrong")
    expect(records(cluster, "/Authenticate")[-1]["outcome"], "denied", "a wrong password")
    ctl(cluster, "role", "limit", "a", "--max-watches", "1")
    expect(records(cluster, "/SetLimits")[0]["max_watches"], "1", "the limit")
    user.watch(**prefix("a/"))
    user.call("watch", create_request={"key": coded("a/b")})
    expect([(line["outcome"], line["error"], line["keys"]) for line in records(cluster, "/Watch")],
           [("denied", LIMIT + "max-watches", [{"key": "a/b"}])], "a watch over the limit")
    root.call("maintenance/defragment")
    grpc(root, "aspen.v1.Access/Export")
    for operation in ("/Defragment", "/Export"):
        expect([line["principal"] for line in records(cluster, operation)], ["root"], operation)
    keys = [{"key": coded(str(i))} for i in range(257)]
    reads = [{"request_range": key} for key in keys]
    for compared in (keys[0], keys[256]):
        user.call("kv/txn", compare=[compared], success=reads[:128], failure=reads[128:256])
    user.call("kv/txn", compare=[{"key": coded("k" * 1025)}])
    expect([line.get("truncated") for line in records(cluster, "/Txn")], [None, True, True], "cut")


def unusable_passwords_are_explained(cluster, root):
    file = Path(cluster.dir, "password")
    ctl(cluster, "user", "add", "b", "--no-password")
    for password, words, reason in (
            (b"secret", ("user", "passwd", "b", "--new-password-file"), "--no-password"),
            (b"secret\r\r\n", ("user", "add", "c", "--new-password-file"), "CR alone"),
            (b"secret\x1a", ("user", "add", "c", "--new-password-file"), "Ctrl-Z"),
            ("secret".encode("utf-16-le"), ("user", "list", "--password-file"), "UTF-16"),
            (b"caf\xe9", ("user", "add", "c", "--new-password-file"), "must be UTF-8"),
            (b"caf\xe9", ("user", "list", "--password-file"), "must be UTF-8")):
        file.write_bytes(password)
        with login():
            done = aspenctl.run(cluster.endpoints(), *words, str(file))
        assert done.returncode and reason in done.stderr and "protobuf" not in done.stderr, done
    assert "UTF-8" in grpc(root, "etcdserverpb.Auth/Authenticate", b"root", b"caf\xe9")[1]
    assert "protobuf" not in cluster.log(0)


def a_certificate_names_the_user_that_etcd_takes(cluster):
    for name in ("root", "zoë"):
        cluster.aspenctl("user", "add", name, "--no-password")
    cluster.aspenctl("auth", "enable")
    ca = cluster.certificates
    config, cert = Path(cluster.dir, "openssl.cnf"), os.path.join(cluster.dir, "client.crt")
    utf8, bmp, t61 = "0x2000", "0x800", "0x4"
    for subject, encoding in (("/CN=root/CN=zoë", utf8), ("/CN=zoë", bmp), ("/CN=zoë/O=a", t61),
                              ("/CN=root/CN=no user", utf8)):
        config.write_text(f"[req]\nstring_mask=MASK:{encoding}\ndistinguished_name=dn\n[dn]\n")
        openssl("req", "-x509", "-config", config, "-utf8", "-subj", subject, "-key", ca.key,
                "-CA", ca.ca, "-CAkey", os.path.join(ca.folder, "ca.key"), "-out", cert)
        aspenctl.ask(cluster.endpoints(), "--cacert", ca.ca, "--cert", cert, "--key", ca.key,
                     "auth", "status")
    expect([line["principal"] for line in records(cluster, "login")], ["zoë"] * 3, "the logins")


def main():
    for tls in (False, True):
        with tempfile.TemporaryDirectory() as folder, Cluster(1, folder, tls=tls, flags=[
                "--bcrypt-cost", "4", "--audit-log", folder + "/audit.log"]) as cluster:
            cluster.bootstrap()
            if tls:
                a_certificate_names_the_user_that_etcd_takes(cluster)
                continue
            root = enable_auth(cluster)
            refusals_and_administration_are_recorded(cluster, root)
            unusable_passwords_are_explained(cluster, root)


if __name__ == "__main__":
    run_main(main)
