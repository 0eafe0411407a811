#!/usr/bin/env python3
"""A new cluster takes over a running etcd, over TLS, while somebody writes there: it follows, and
switches at a word; whatever the etcd accepted is there.

Needs etcd and etcdctl on PATH, and that pods reach this machine."""
import json
import os
import socket
import ssl
import threading
import time

import kube
from cluster import EtcdCluster
from kube import kubectl, run, wait
from gateway_client import coded, post
from verdict import check, run_main, say

NAMESPACE = "aspen-takeover"
KEYS = int(os.environ.get("ASPEN_TAKEOVER_KEYS", "2000"))
WRITES_A_SECOND = 200


def own_address():
    """Where pods reach this machine: what it speaks to their Nodes from."""
    node = kube.get("nodes")["items"][0]
    address = next(each["address"] for each in node["status"]["addresses"]
                   if each["type"] == "InternalIP")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        probe.connect((address, 9))
        return probe.getsockname()[0]


class Etcd(EtcdCluster):
    """One member with mutual TLS, at an address that pods reach, and a client for it."""

    def __init__(self, folder):
        super().__init__(1, os.path.join(folder, "etcd"), binary="etcd", tls=True,
                         host=own_address())
        self.url = f"https://{self.client[0]}"
        self.tls = ssl.create_default_context(cafile=self.certificates.ca)
        self.tls.load_cert_chain(self.certificates.cert, self.certificates.key)

    def call(self, path, body):
        return post(self.url, path, body, 10, self.tls)

    def answers(self):
        try:
            return self.call("maintenance/status", {})
        except OSError:
            return None

    def put(self, key, value, lease=0):
        self.call("kv/put", {"key": coded(key), "value": coded(value), "lease": str(lease)})

    def fill(self):
        """A hundred keys a transaction, some of them with a lease."""
        lease = self.call("lease/grant", {"TTL": "600"})["ID"]
        for first in range(0, KEYS, 100):
            puts = [{"requestPut": {"key": coded(f"app/{number:08}"), "value": coded("x" * 100),
                                    "lease": lease if number % 10 == 0 else "0"}}
                    for number in range(first, first + 100)]
            self.call("kv/txn", {"success": puts})


class Writer(threading.Thread):
    """Writes to the etcd until that refuses it."""

    def __init__(self, etcd):
        super().__init__()
        self.etcd = etcd
        self.accepted = {}
        self.refused_at = None
        self.start()

    def run(self):
        begun = time.monotonic()
        while self.refused_at is None:
            number = len(self.accepted)
            key = f"live/{number % 500:04}"
            try:
                self.etcd.put(key, str(number))
                self.accepted[key] = str(number)
            except OSError:
                self.refused_at = time.monotonic()
            time.sleep(max(0, begun + number / WRITES_A_SECOND - time.monotonic()))


def etcdctl(endpoint, files, *arguments):
    return run(["etcdctl", "--endpoints", endpoint, "--cacert", files[0], "--cert", files[1],
                "--key", files[2], *arguments]).stdout


def content(endpoint, files):
    answer = json.loads(etcdctl(endpoint, files, "get", "", "--prefix", "-w", "json"))
    return {pair["key"]: (pair["value"], pair.get("lease", 0)) for pair in answer["kvs"]}


def phase(cluster):
    return cluster.resource().get("status", {}).get("etcd", {}).get("phase")


def live(cluster, folder, etcd):
    etcd.start_all()
    wait("the etcd answers", etcd.answers, 30)
    etcd.fill()
    kube.install(NAMESPACE)
    etcd_files = (etcd.certificates.ca, etcd.certificates.cert, etcd.certificates.key)
    kubectl("-n", NAMESPACE, "create", "secret", "generic", "old-etcd",
            *(f"--from-file={file}" for file in etcd_files))  # as ca.crt, tls.crt and tls.key
    source = {"endpoints": [etcd.url], "secret": "old-etcd"}
    cluster.apply({"storage": {"size": "1Gi", "log": {"size": "1Gi"}},
                   "bootstrap": {"etcd": source}})
    cluster.wait_ready(3, 240)
    writer = Writer(etcd)
    _, took = wait("it follows", lambda: phase(cluster) == "Following", 240)
    say(f"{KEYS} keys are copied {took:.1f} s after the cluster was ready")
    check(cluster.resource()["status"]["etcd"].get("readOnly"), "read-only until the cutover")
    cluster.patch({"bootstrap": {"etcd": {"switch": True}}})
    wait("it has switched", lambda: phase(cluster) == "Switched", 120)
    switched_at = time.monotonic()
    writer.join(30)
    check(writer.refused_at is not None, "the etcd refuses writes")
    say(f"switched {switched_at - writer.refused_at:.1f} s after the first write that was refused, "
        f"the {len(writer.accepted)} keys of a writer included")
    files = cluster.credentials(folder)
    shown = [files[name] for name in ("ca.crt", "tls.crt", "tls.key")]
    there = content(etcd.url, etcd_files)
    here = content("https://" + cluster.endpoint(), shown)
    check(here == there, f"{len(here)} keys of {len(there)}, and what differs: "
          f"{sorted(set(here.items()) ^ set(there.items()))[:3]}")
    lost = [key for key, value in writer.accepted.items()
            if here.get(coded(key), ("",))[0] != coded(value)]
    check(not lost, f"accepted by the etcd, and not here: {lost[:5]}")
    etcdctl("https://" + cluster.endpoint(), shown, "put", "new", "1")
    lose_status(cluster)
    check(coded("new") in content("https://" + cluster.endpoint(), shown), "the new key is gone")


def lose_status(cluster):
    """Without its status and its Job the migration is still known to be over."""
    wait("its Job is suspended", lambda: kube.get("jobs", f"{cluster.name}-takeover", NAMESPACE)[
        "spec"]["suspend"], 60)
    kubectl("-n", NAMESPACE, "delete", "job", f"{cluster.name}-takeover")
    kubectl("-n", NAMESPACE, "patch", "aspen", cluster.name, "--subresource=status", "--type=json",
            "-p", json.dumps([{"op": "replace", "path": "/status", "value": {}}]))
    wait("the status is back", lambda: phase(cluster) == "Switched", 120)
    check(not kube.get("jobs", space=NAMESPACE)["items"], "the import runs again")


def main():
    kube.need(programs=["etcd", "openssl"])
    cluster = kube.Cluster(NAMESPACE, "new")
    kube.load_images()
    importer = ("jobs,pods", "-l", "app.kubernetes.io/component=takeover")
    with kube.workspace(NAMESPACE) as folder, Etcd(folder) as etcd:
        with kube.reporting(lambda: cluster.describe(*importer)):
            live(cluster, folder, etcd)


if __name__ == "__main__":
    run_main(main)
