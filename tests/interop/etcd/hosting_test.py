#!/usr/bin/env python3
"""A hosted control plane: the calls of Kamaji's etcd driver, sent by etcd's own client, and a
kube-apiserver on a prefix that is restored and moved while a client lists and watches.

Needs etcdctl, and kube-apiserver in KUBEBUILDER_ASSETS. Exit 77: they are missing."""
import contextlib
import http.client
import json
import os
import subprocess
import sys
import threading
import urllib.request

import search_path  # noqa: F401
import aspenctl
from aspenctl import expect
from certificates import openssl
from cluster import Cluster, wait_until
from verdict import must, run_main, skip_without

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "..", "operator", "crd"))
import api_server  # noqa: E402

OBJECTS = "/api/v1/namespaces/default/configmaps"


class DataStore:
    """A cluster with authentication, as Kamaji uses it."""

    def __init__(self, cluster):
        self.cluster, self.tls = cluster, cluster.certificates
        for words in (("user", "add", "root", "--no-password"),
                      ("user", "add", "a test", "--no-password"),
                      ("user", "grant-role", "a test", "root"), ("auth", "enable")):
            must(cluster.aspenctl(*words))

    def etcdctl(self, *words, login=None):
        cert, key = login or (self.tls.cert, self.tls.key)
        return subprocess.run(
            [aspenctl.newest_etcdctl(), "--endpoints", f"https://{self.cluster.client[0]}",
             "--cacert", self.tls.ca, "--cert", cert, "--key", key, *words],
            capture_output=True, text=True, timeout=60)

    def add_tenant(self, name):
        """Returns its certificate and key."""
        must(self.etcdctl("auth", "status"))
        assert "user name not found" in self.etcdctl("user", "get", name).stderr
        assert "role name not found" in self.etcdctl("role", "get", name).stderr
        for words in (("user", "add", name, "--no-password"), ("role", "add", name),
                      ("role", "grant-permission", name, "readwrite", f"/{name}/", "--prefix"),
                      ("user", "grant-role", name, name)):
            must(self.etcdctl(*words))
        assert f"Roles: {name}" in must(self.etcdctl("user", "get", name))
        cert, key = (os.path.join(self.tls.folder, name + ending) for ending in (".crt", ".key"))
        openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", cert,
                "-subj", f"/O=system:masters/CN={name}", "-CA", self.tls.ca,
                "-CAkey", os.path.join(self.tls.folder, "ca.key"),
                "-addext", "basicConstraints=CA:FALSE", "-addext", "keyUsage=digitalSignature",
                "-addext", "extendedKeyUsage=clientAuth,serverAuth,codeSigning")
        return cert, key

    def delete_tenant(self, name):
        for words in (("role", "delete", name), ("del", f"/{name}/", "--prefix"),
                      ("user", "delete", name)):
            must(self.etcdctl(*words))

    def api_server(self, name):
        cert, key = self.add_tenant(name)
        return api_server.ApiServer(f"https://{self.cluster.client[0]}", [
            f"--etcd-prefix=/{name}", "--etcd-compaction-interval=0",
            f"--etcd-cafile={self.tls.ca}", f"--etcd-certfile={cert}", f"--etcd-keyfile={key}"])


class Informer(threading.Thread):
    """Lists once, and again only after 410 Gone: it keeps a change that it was not told of."""

    def __init__(self, server):
        super().__init__(daemon=True)
        self.server, self.version, self.names, self.lists = server, None, None, 0
        self.start()

    def run(self):
        while self.server:
            with contextlib.suppress(OSError, http.client.HTTPException, ValueError):
                self.watch() if self.version else self.list()
            threading.Event().wait(0.2)  # backs off

    def list(self):
        status, found = self.server.call("GET", OBJECTS)
        if status == 200:
            self.names = {item["metadata"]["name"] for item in found["items"]}
            self.version, self.lists = found["metadata"]["resourceVersion"], self.lists + 1

    def watch(self):
        request = urllib.request.Request(
            f"{self.server.url}{OBJECTS}?watch=true&resourceVersion={self.version}",
            headers={"Authorization": "Bearer " + api_server.TOKEN})
        with self.server.open(request) as answer:
            for event in map(json.loads, answer):
                if event["type"] == "ERROR":
                    self.version = None if event["object"]["code"] == 410 else self.version
                    return
                meta = event["object"]["metadata"]
                (self.names.discard if event["type"] == "DELETED" else self.names.add)(meta["name"])
                self.version = meta["resourceVersion"]

    def wait_for(self, *names):
        wait_until(lambda: self.names == set(names), f"the informer has {names}", 120)


def create(server, name):
    status, made = server.call("POST", OBJECTS, {"metadata": {"name": name}})
    expect(status, 201, made)
    return int(made["metadata"]["resourceVersion"])


def main():
    skip_without(api_server.missing() or ("" if aspenctl.newest_etcdctl() else "etcdctl"))
    with Cluster.formed(1, tls=True) as one, Cluster.formed(1, tls=True) as two:
        source, destination = DataStore(one), DataStore(two)
        file, other = os.path.join(one.dir, "backup.db"), source.add_tenant("other")
        with source.api_server("shop") as server:
            assert "permission denied" in source.etcdctl("get", "/shop/x", login=other).stderr
            informer = Informer(server)
            create(server, "deleted")
            must(one.aspenctl("snapshot", "save", file))
            server.call("DELETE", f"{OBJECTS}/deleted")
            create(server, "added")
            informer.wait_for("added")
            must(one.aspenctl("prefix", "restore", "/shop/", "--snapshot", file, "--replace"))
            create(server, "restored")
            informer.wait_for("deleted", "restored")
            must(one.aspenctl("prefix", "move", "/shop/", "--to", two.endpoints(),
                              "--to-cacert", destination.tls.ca, "--to-cert", destination.tls.cert,
                              "--to-key", destination.tls.key))
            assert server.call("POST", OBJECTS, {"metadata": {"name": "late"}})[0] >= 500
        lists, version = informer.lists, int(informer.version or 0)
        with destination.api_server("shop") as server:
            server.expect_range_stream(two)
            server.call("DELETE", f"{OBJECTS}/deleted")
            assert create(server, "moved") > version
            informer.server = server
            informer.wait_for("restored", "moved")
            assert informer.lists > lists
            informer.server = None
        source.delete_tenant("shop")
        expect(must(source.etcdctl("get", "/", "--prefix", "--keys-only")), "", "what is left")


if __name__ == "__main__":
    run_main(main)
