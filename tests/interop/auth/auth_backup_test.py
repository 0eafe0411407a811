#!/usr/bin/env python3
"""Users, roles and usage come back from a backup, at a point in time, and from etcd."""
import datetime
import os
import tempfile
import time
from unittest import mock

import search_path  # noqa: F401
import aspenctl
import etcdctl
from aspenctl import expect
from auth_client import BAD_TOKEN, DENIED, NO_LOGIN, User, enable_auth
from auth_test import ctl, login
from cluster import Cluster, EtcdCluster, wait_until
from verdict import run_main

FLAGS = ["--bcrypt-cost", "4"]


def restored(*command):
    cluster = Cluster(1, flags=FLAGS)
    aspenctl.ask(cluster.endpoints(), *command, *cluster.restore_flags(0))
    cluster.start_ready(0)
    return cluster


def users_of(cluster):
    return [row["user"] for row in ctl(cluster, "user", "list")["users"]]


def next_second():
    """A time after all that has happened, and before all that will."""
    second = int(time.time()) + 1
    wait_until(lambda: time.time() > second + 1, "the next second is over")
    return datetime.datetime.fromtimestamp(second, datetime.timezone.utc).strftime("%FT%TZ")


def point_in_time(folder):
    with Cluster.formed(1, flags=FLAGS) as cluster:
        root = enable_auth(cluster)
        early = root.add_tenant("early")
        ctl(cluster, "role", "limit", "early", "--prefix", "early/", "--max-keys", "9")
        with login(), aspenctl.Running(cluster.endpoints(), "backup", "follow", folder,
                                       "--interval", "1") as follow:
            follow.wait_for(lambda f: "created the base backup" in f.errors(), "a base backup")

            def archived_put(user, key):
                user.put(key)
                at = int(root.must("maintenance/status")["header"]["revision"])
                follow.wait_for(lambda f: f"\n{at} " in f.text(), f"a change log up to {at}")
                return at
            early.put("early/key")
            late = root.add_tenant("late")
            archived_put(late, "late/key")
            # Between two change logs the command samples the revision, which dates the first.
            revision = archived_put(late, "late/key")
            before_deletion = next_second()
            lines = follow.text().count("\n")
            root.must("auth/user/delete", name="late")  # makes no revision
            follow.wait_for(lambda f: f.text().count("\n") > lines, "a change log")
            expect(follow.end(), 0, "the exit status of backup follow")
    for point, users in ((["--until", before_deletion], ["early", "late", "root"]),
                         (["--revision", str(revision)], ["early", "root"]),
                         ([], ["early", "root"])):
        with restored("backup", "restore", folder, *point) as cluster:
            expect(users_of(cluster), users, f"the users at {point}")
            expect(ctl(cluster, "role", "get", "early")["keys"], 1, "the usage")
            expect(early.at(cluster.client[0]).get("early/key"), BAD_TOKEN, "an old token")


def from_etcd(file):
    with EtcdCluster(1, flags=FLAGS) as etcd, Cluster(1) as target:
        etcd.bootstrap()
        enable_auth(etcd).add_tenant("shop").put("shop/key")
        aspenctl.etcd(etcd.endpoints(), "--user", "root:root-secret", "snapshot", "save", file)
        target.bootstrap()
        with mock.patch.dict(os.environ, ASPEN_FROM_USER="root", ASPEN_FROM_PASSWORD="root-secret"):
            copied = aspenctl.ask(target.endpoints(), "import", "etcd", "--from", etcd.endpoints())
        expect(copied["keys"], 1, "the imported keys")
    with restored("snapshot", "restore", file) as cluster:
        nobody = User(cluster.client[0])
        shop = nobody.login("shop")
        expect([nobody.get("shop/key"), shop.get("shop/key"), shop.get("other")],
               [NO_LOGIN, None, DENIED], "reads after a restore from etcd")
        expect(nobody.login("root").add_tenant("new").put("new/key"), None, "a new user's write")


def main():
    with tempfile.TemporaryDirectory() as folder:
        point_in_time(os.path.join(folder, "backups"))
        etcdctl.need_etcd()
        from_etcd(os.path.join(folder, "etcd.db"))


if __name__ == "__main__":
    run_main(main)
