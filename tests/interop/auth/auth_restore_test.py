#!/usr/bin/env python3
"""A restore brings back nothing that was withdrawn before its target, and lists what it undid."""
import hmac
import os
import pathlib
import tempfile

import search_path  # noqa: F401
import aspenctl
from aspenctl import expect
from auth_client import BAD_TOKEN, NO_LOGIN, User, enable_auth, prefix
from auth_test import ctl, lease_with, login
from certificates import url_base64
from cluster import Cluster, EtcdCluster, wait_until
from verdict import run_main

FLAGS = ["--bcrypt-cost", "4"]


def restore(cluster, folder, revision):
    report = ctl(cluster, "backup", "restore", folder, "--revision", str(revision),
                 *cluster.restore_flags(0))
    return report["auth_enabled"], [row["undone"] for row in report["undone_auth_changes"]]


def to_a_revision(folder):
    with Cluster.formed(1, flags=FLAGS) as cluster:
        with login(), aspenctl.Running(cluster.endpoints(), "backup", "follow", folder,
                                       "--interval", "1") as follow:
            def wait_archived(text):
                wait_until(lambda: any(text.encode() in file.read_bytes() for file
                                       in pathlib.Path(folder).rglob("*") if file.is_file()), text)
            follow.wait_for(lambda f: "created the base backup" in f.errors(), "a base backup")
            User(cluster.client[0]).put("revision-2")
            root = enable_auth(cluster)
            shop = root.add_tenant("shop")
            root.add_user("gone")
            root.add_user("late")
            ctl(cluster, "role", "limit", "shop", "--max-leases", "1")
            lease_with(shop, "shop/revision-3")
            lease_with(root, "revision-4")
            root.must("auth/user/delete", name="gone")
            root.must("auth/role/add", name="last-before")
            wait_archived("last-before")
            root.put("the-bad-write")
            root.must("auth/user/delete", name="late")
            root.must("auth/user/changepw", name="shop", password="new")
            root.must("auth/role/revoke", role="shop", **prefix("shop/"))
            root.must("auth/role/add", name="last-after")
            wait_archived("the-bad-write")
            wait_archived("last-after")
            expect(follow.end(), 0, "the exit status of backup follow")
    with Cluster(1, flags=FLAGS) as cluster:
        enabled, undone = restore(cluster, folder, 1)
        expect((enabled, undone[0]), (False, "authentication was enabled"), "before all users")
        cluster.wipe(0)
        expect(restore(cluster, folder, 4),
               (True, ["user late was deleted", "user shop got a new password",
                       "role shop lost a permission on shop/", "role last-after was added"]),
               "before the bad write")
        cluster.start_ready(0)
        nobody = User(cluster.client[0])
        expect(nobody.get("k"), NO_LOGIN, "a read without a login")
        expect(nobody.login("root").must("auth/user/list")["users"], ["late", "root", "shop"],
               "the users")
        expect(ctl(cluster, "role", "get", "shop")["leases"], 1, "leases from the change logs")


def through_an_etcd_snapshot(folder):
    key, exported = os.path.join(folder, "key"), os.path.join(folder, "etcd.db")
    pathlib.Path(key).write_bytes(b"k" * 32)

    def token(root):
        revision = int(root.must("auth/status")["authRevision"])
        text = ".".join(map(url_base64, ({"alg": "HS256"},
                                         {"username": "shop", "revision": revision})))
        return text + "." + url_base64(hmac.digest(b"k" * 32, text.encode(), "sha256"))
    with Cluster.formed(1, flags=FLAGS) as cluster:
        root = enable_auth(cluster)
        root.add_tenant("shop")
        withdrawn = token(root)
        root.must("auth/user/changepw", name="shop", password="new")
        valid = token(root)
        ctl(cluster, "snapshot", "export", "--format", "etcd", exported)
    with EtcdCluster(1, binary=os.path.join(os.environ["ASPEN_BIN"], "aspen-etcd"),
                     flags=["--auth-token", f"jwt,priv-key={key},sign-method=HS256"]) as cluster:
        ctl(cluster, "snapshot", "restore", exported, "--data-dir", cluster.data_dir(0),
            "--member", f"name=n1,peer={cluster.peer[0]},client={cluster.client[0]}")
        cluster.bootstrap()
        expect([User(cluster.client[0], each).get("shop/key") for each in (withdrawn, valid)],
               [BAD_TOKEN, None], "tokens from before and after a new password")


def main():
    with tempfile.TemporaryDirectory() as folder:
        to_a_revision(os.path.join(folder, "backups"))
        through_an_etcd_snapshot(folder)


if __name__ == "__main__":
    run_main(main)
