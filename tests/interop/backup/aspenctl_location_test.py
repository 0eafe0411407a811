#!/usr/bin/env python3
"""A backup location belongs to one cluster and its restored successors: other clusters neither
write nor delete there. One node stands for all clusters, one after the other."""
import os
import pathlib
import shutil

import search_path  # noqa: F401
from aspenctl import answer, expect, follow_into
from cluster import Cluster, wait_until
from gateway_client import GatewayClient, coded
from s3_server import BUCKET, S3Server
from verdict import run_main, run_steps

KEY_FILE = "ASPEN_BACKUP_KEY_FILE"


class Site:
    def __init__(self, cluster):
        self.cluster = cluster
        self.member = cluster.restore_flags(0)

    def path(self, name):
        return os.path.join(self.cluster.dir, name)

    def run(self, *command):
        return answer(self.cluster, *command)

    def put(self, *keys, value="v"):
        for key in keys:
            GatewayClient(self.cluster.client[0]).call("kv/put", key=coded(key), value=coded(value))

    def keys(self):
        return [pair["key"] for pair in self.run("get", "", "--prefix").get("kvs", [])]

    def lose(self):
        if self.cluster.alive(0):
            self.cluster.kill(0)
        self.cluster.wipe(0)

    def start(self):
        self.cluster.start_ready(0)

    def create_again(self, cluster_id=None):
        self.lose()
        self.cluster.start(0)
        self.cluster.init(cluster_id)
        self.cluster.wait_ready()

    def restore(self, *command):
        self.lose()
        made = self.run(*command, *self.member)
        self.start()
        return made

    def recover(self):
        self.cluster.terminate(0)
        directory = self.member[:2]
        self.run("recover", *directory, "--give-up", self.run("recover", *directory)["cluster_id"])
        self.start()

    def names(self, place):
        return [backup["name"] for backup in self.run("backup", "list", place)["backups"]]

    def cluster_id(self):
        header = GatewayClient(self.cluster.client[0]).call("kv/range", key=coded("a"))["header"]
        return f"{int(header['cluster_id']):016x}"

    def take_over(self, place, *flags):
        return self.run("backup", "create", place, "--take-over", self.cluster_id(), *flags)

    def owns(self, place, others=()):
        name = os.path.basename(self.take_over(place, "--keep", "1")["file"])
        expect(self.names(place), [*others, name], "the backups that stay")

    def is_refused(self, place, content=None, follows=True):
        content = content or (lambda: {file.name: file.read_bytes()
                                       for file in pathlib.Path(place).iterdir()})
        before = content()
        for command in [("create", place, "--keep", "1")] + [("follow", place)] * follows:
            done = self.cluster.aspenctl("backup", *command)
            expect(done.returncode, 1, f"status of {command}: {done.stdout}")
            for text in ("belongs to another cluster", "backup restore", "another path"):
                assert text in done.stderr, f"'{text}' in {done.stderr}"
        assert content() == before, f"{place} has changed"

    def make_key(self):
        """The paths of a secret key and of its public half."""
        key = self.path("backup.key")
        pathlib.Path(key + ".public").write_text(self.run("backup", "key", key)["public_key"])
        return key, key + ".public"


def only_successors_are_admitted(site):
    place, copy, other = site.path("place"), site.path("copy.db"), site.path("other.db")
    site.create_again(cluster_id=7)
    site.put("a", "b")
    shutil.copy(site.run("backup", "create", place)["file"], copy)
    site.create_again(cluster_id=7)
    site.is_refused(place)
    site.create_again()
    site.is_refused(place)
    site.put("a", "b", "c")
    site.is_refused(place)
    site.run("snapshot", "save", other)
    site.restore("snapshot", "restore", other)
    site.is_refused(place)
    site.restore("backup", "restore", place)
    site.recover()
    site.owns(place)
    # No backup of this cluster's parent is left there.
    site.restore("snapshot", "restore", copy, "--bump-revision", "0")
    site.owns(place, others=site.names(place))
    site.create_again()
    for name in site.names(place):
        os.remove(os.path.join(place, name))
    site.owns(place)


def a_second_restore_to_an_earlier_point_is_followed(site):
    place = site.path("followed")

    def follow(*keys):
        before = site.names(place)
        with follow_into(site.cluster.client[0], place) as follower:
            wait_until(lambda: site.names(place) != before, "the base backup")
            site.put(*keys)
            last = site.run("put", keys[-1], "last")["revision"]
            follower.wait_for(lambda f: f.rows()[-1]["revision"] == last, "the changes")
            return follower.rows()[-1]

    site.create_again()
    site.put("base")
    until = follow("a1", "a2")["until"]
    window = site.run("backup", "list", place)
    expect(window["restorable_until"], until, "the end of the window")
    site.restore("backup", "restore", place)
    follow("b1", "b2")
    site.restore("backup", "restore", place, "--until", window["restorable_from"])
    expect(site.keys(), ["base"], "keys at the start of the window")
    made = site.take_over(place, "--keep-for", "1h")
    expect((made["restorable_from"], made["removed"]), (window["restorable_from"], []), "window")
    site.restore("backup", "restore", place)
    expect(site.keys(), ["base"], "keys without the abandoned changes")
    follow("c1", "c2", "c3", "c4", "c5", "c6", "c7")
    site.restore("backup", "restore", place)
    expect(site.keys(), ["base", "c1", "c2", "c3", "c4", "c5", "c6", "c7"], "keys")


def a_bucket_is_guarded_with_the_public_key_alone(site):
    place = f"s3://{BUCKET}/shop"
    secret, public = site.make_key()
    with S3Server() as server:
        os.environ.update(server.environment())
        os.environ[KEY_FILE] = public
        site.run("backup", "create", place)
        site.create_again()
        site.put("a")
        site.is_refused(place, lambda: (dict(server.objects), list(server.uploads)), follows=False)
        os.environ[KEY_FILE] = secret
        site.restore("backup", "restore", place)
        os.environ[KEY_FILE] = public
        site.owns(place)
        os.environ["TMPDIR"] = site.path("missing")
        file = site.run("snapshot", "save", f"s3://{BUCKET}/one.db")["file"]
        os.environ[KEY_FILE] = secret
        done = site.cluster.aspenctl("snapshot", "verify", file)
        assert done.returncode == 1 and "set TMPDIR" in done.stderr, done


def main(*cases):
    with Cluster(1, flags=["--election-timeout", "200ms"]) as cluster:
        run_steps(cases, Site(cluster))


if __name__ == "__main__":
    run_main(main, only_successors_are_admitted, a_second_restore_to_an_earlier_point_is_followed,
             a_bucket_is_guarded_with_the_public_key_alone)
