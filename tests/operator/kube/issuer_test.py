#!/usr/bin/env python3
"""A company's issuer signs the CAs of two clusters: of one from its first day, of the other while
clients write. What is missing is named until it is there. The first CA is renewed, and whoever
trusts the company's root alone, or read ca.crt once, gets in all the while.

ASPEN_CERT_MANAGER  a folder with cert-manager's controller (`controller`) and definitions (`crds/`)
"""
import base64
import os
import shutil
import subprocess
import threading
import time

import kube
import life_test
from kube import kubectl, run, wait
from gateway_client import coded
from verdict import check, run_main, say

NAMESPACE = "aspen-issuer"
COMPANY = os.environ.get("ASPEN_CERT_MANAGER", "")
READ_EVERY = 5  # clients have 20 s for it
# No request may fail, so a stall of the machine must not start an election.
SPEC = {"replicas": 3, "storage": {"size": "1Gi"}, "settings": {"electionTimeout": "10s"}}


class Callers:
    """A client that trusts one CA for ever, reads its own certificate now and then, and connects
    anew for each call."""

    def __init__(self, cluster, folder, trusted):
        self.cluster, self.folder, self.trusted = cluster, folder, trusted
        self.calls, self.failures = 0, []
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self):
        read = 0
        while not self._ended.wait(0.1):
            if time.monotonic() - read > READ_EVERY:
                files, read = self.cluster.credentials(self.folder), time.monotonic()
                files["ca.crt"] = self.trusted or files["ca.crt"]
            done = self.cluster.etcdctl(files, "get", "hello", check=False)
            self.calls += 1
            if done.returncode != 0:
                self.failures.append(done.stdout + done.stderr)

    def end(self):
        self._ended.set()
        self._thread.join()
        say(f"{self.cluster.name}: {self.calls} calls, {len(self.failures)} failed")
        check(not self.failures, f"{self.cluster.name}: calls failed: {self.failures[:3]}")


def make_root(folder):
    """The company's CA, which cert-manager is to have."""
    key, certificate = os.path.join(folder, "root.key"), os.path.join(folder, "root.crt")
    run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "3650", "-subj",
         "/O=Example/CN=Example Root", "-keyout", key, "-out", certificate])
    data = {}
    for name, path in (("tls.crt", certificate), ("tls.key", key)):
        with open(path, "rb") as file:
            data[name] = coded(file.read())
    return certificate, {"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/tls",
                         "metadata": {"name": "company", "namespace": NAMESPACE}, "data": data}


def start_cert_manager():
    kubectl("apply", "-f", os.path.join(COMPANY, "crds"))
    kubectl("wait", "--for=condition=Established", "--timeout=60s", "crd",
            "certificates.cert-manager.io", "issuers.cert-manager.io")
    with open(os.path.join(COMPANY, "log"), "wb") as log:
        return subprocess.Popen([os.path.join(COMPANY, "controller"), "--leader-elect=false",
                                 f"--kubeconfig={os.environ['KUBECONFIG']}",
                                 f"--cluster-resource-namespace={NAMESPACE}"], stderr=log)


def told(cluster, words):
    took = wait(f"{cluster.name} tells: {words}",
                lambda: words in cluster.condition("Degraded")["message"], 120)[1]
    say(f"after {took:.0f} s: {cluster.condition('Degraded')['message']}")


def reasons(cluster):
    return [event["reason"] for event in kube.get("events", space=NAMESPACE)["items"]
            if event["involvedObject"]["name"] == cluster.name]


def refuse_colleague(cluster, folder, root):
    """Who has a certificate of the same issuer, and none of the cluster's CA, stays outside."""
    kube.apply([{"apiVersion": "cert-manager.io/v1", "kind": "Certificate",
                 "metadata": {"name": "colleague", "namespace": NAMESPACE},
                 "spec": {"secretName": "colleague", "commonName": "colleague",
                          "usages": ["digital signature", "client auth"],
                          "issuerRef": {"name": "company"}}}])
    secret, _ = wait("a colleague's certificate",
                     lambda: kube.get("secrets", "colleague", NAMESPACE), 60)
    files = {"ca.crt": root}
    for name in ("tls.crt", "tls.key"):
        files[name] = os.path.join(folder, f"colleague-{name}")
        with open(files[name], "wb") as file:
            file.write(base64.b64decode(secret["data"][name]))
    done = run([os.path.join(kube.BINARIES, "aspenctl"), "--endpoints", cluster.endpoint(),
                *kube.tls_flags(files), "member", "list"], check=False)
    check(done.returncode != 0, "whoever the company has signed gets in")
    say(f"a colleague: {(done.stdout + done.stderr).strip()}")


class Writing:
    """Clients that write all the time, and others that relieve them with the files of the day."""

    def __init__(self, cluster, folder):
        self.cluster, self.folder = cluster, folder
        self.writers = life_test.Writers(cluster, cluster.credentials(folder))

    def relieve(self, what):
        figures = self.writers.mark(f"{self.cluster.name}: {what}")
        check(figures["failed"] == 0, f"{what}: {figures['failed']} writes failed")
        before = self.writers
        self.writers = life_test.Writers(self.cluster, self.cluster.credentials(self.folder))
        before.end_without_loss(what)


def exchange(clusters, folder, root):
    """Both at once, as kubelets take up to two minutes at each step."""
    shop, old = clusters
    writing = [Writing(each, os.path.join(folder, each.name)) for each in clusters]
    read_once = shutil.copy(os.path.join(folder, "shop", "ca.crt"), folder)
    callers = [Callers(shop, os.path.join(folder, "root-alone"), root),
               Callers(shop, os.path.join(folder, "read-once"), read_once),
               Callers(old, os.path.join(folder, "bundle"), None)]
    # As `cmctl renew` does.
    kubectl("-n", NAMESPACE, "patch", "certificate", "shop-issued-ca", "--subresource=status",
            "--type=json", "-p", '[{"op": "add", "path": "/status/conditions/-", "value": '
            '{"type": "Issuing", "status": "True", "reason": "ManuallyTriggered"}}]')
    old.patch({"tls": {"issuerRef": {"name": "company"}}})
    began = time.monotonic()
    for reason in ("CAAnnounced", "CAExchanged", "CARenewed"):
        for each, writers in zip(clusters, writing):
            wait(f"{each.name}: {reason}", lambda c=each, r=reason: r in reasons(c), 360)
            check(each.condition("Ready")["status"] == "True", f"{each.name} is not ready")
            writers.relieve(f"{reason} after {time.monotonic() - began:.0f} s")
    for caller in callers:
        caller.end()
    for each in writing:
        each.writers.end()


def live(folder):
    shop, old = (kube.Cluster(NAMESPACE, name) for name in ("shop", "old"))
    root, secret = make_root(folder)
    shop.apply({**SPEC, "tls": {"issuerRef": {"name": "company"}}})
    old.apply({**SPEC, "tls": {}})
    told(shop, "needs cert-manager")
    old.wait_ready(3, 300)
    cert_manager = start_cert_manager()
    try:
        told(shop, "not found")
        kube.apply([secret, {"apiVersion": "cert-manager.io/v1", "kind": "Issuer",
                             "metadata": {"name": "company", "namespace": NAMESPACE},
                             "spec": {"ca": {"secretName": "company"}}}])
        say(f"ready {shop.wait_ready(3, 300):.0f} s after there was an issuer")
        for each in (shop, old):
            files = each.credentials(os.path.join(folder, each.name))
            if each is shop:
                files["ca.crt"] = root
            each.wait_serving(files, "put", "hello", "world")
        refuse_colleague(shop, folder, root)
        exchange((shop, old), folder, root)
        files = {**old.credentials(os.path.join(folder, "old")), "ca.crt": root}
        # Who trusts the root alone gets into the other cluster, too.
        old.wait_serving(files, "get", "hello", seconds=240)
        shop.patch({"tls": {"issuerRef": None}})
        wait("nothing is left of an issuer that is not asked for any more", lambda: (
            shop.get("secrets", "shop-issued-ca") is None), 120)
        wait("the operator signs again", lambda: reasons(shop).count("CAAnnounced") > 0, 60)
        check(not kube.ended_operators(), f"operators ended: {kube.ended_operators()}")
    except (kube.Timeout, RuntimeError):
        for each in (shop, old):
            print(each.describe(), flush=True)
        print(kubectl("-n", NAMESPACE, "get", "certificates,certificaterequests,issuers", "-o",
                      "yaml", check=False), flush=True)
        raise
    finally:
        cert_manager.terminate()
        cert_manager.wait(30)


def main():
    kube.need(["ASPEN_CERT_MANAGER"])
    try:
        with kube.workspace(NAMESPACE) as folder, kube.reporting():
            kube.load_images()
            kube.install(NAMESPACE, "--set", "ca.grace=20s")
            live(folder)
    finally:
        kubectl("delete", "-f", os.path.join(COMPANY, "crds"), "--ignore-not-found", check=False)


if __name__ == "__main__":
    run_main(main)
