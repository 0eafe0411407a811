#!/usr/bin/env python3
"""spec.auth is turned on in a running cluster. A pod of another namespace gets in with its service
account alone, is refused outside its prefix, and loses access when its AspenClient is deleted.
The booking example runs from its manifest with a certificate, and survives the loss of its pods.
"""
import json
import os
import tempfile

import kube
from kube import kubectl, wait
from verdict import check, run_main, say, told

NAMESPACE, SHOP = "aspen-auth", "aspen-auth-shop"
RULE = {"namespaces": ["*"], "prefix": "/{namespace}/", "access": "ReadWrite"}
AUTH = {"allow": [RULE, {**RULE, "namespaces": [SHOP], "limits": {"maxKeys": 1}}]}


def start_pod(cluster, name, *command, audience=f"aspen.io/{NAMESPACE}/c"):
    """It has the CA and a token, and no certificate."""
    sources = [{"serviceAccountToken": {"audience": audience, "path": "token"}},
               {"secret": {"name": "shop", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}]
    metadata = {"namespace": SHOP, "name": name}
    kube.apply([{"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {
        "restartPolicy": "Never", "serviceAccountName": "shop", "terminationGracePeriodSeconds": 1,
        "volumes": [{"name": "login", "projected": {"sources": sources}}],
        "containers": [{
            "name": "main", "image": cluster.pods()[0]["spec"]["containers"][0]["image"],
            "imagePullPolicy": "IfNotPresent",
            "volumeMounts": [{"name": "login", "mountPath": "/login"}],
            "command": ["aspenctl", "--endpoints", cluster.endpoint(), "--timeout", "30",
                        "--cacert", "/login/ca.crt", "--token-file", "/login/token", *command]}]}}])


def wait_output(pod, text):
    def output():
        return kubectl("-n", SHOP, "logs", pod, check=False)
    try:
        return wait(f"{pod} prints '{text}'", lambda: text in output(), 90)[1]
    except kube.Timeout:
        print(output() + kubectl("-n", SHOP, "describe", "pod", pod, check=False), flush=True)
        raise


def live(cluster):
    kubectl("create", "namespace", SHOP)
    kubectl("-n", SHOP, "create", "serviceaccount", "shop")
    cluster.apply({"replicas": 1, "storage": {"size": "1Gi"}, "clientNamespaces": [SHOP]})
    cluster.wait_ready(1, 180)
    first = cluster.pods()[0]["metadata"]["uid"]
    kubectl("-n", NAMESPACE, "create", "serviceaccount", "members")
    cluster.patch({"auth": AUTH, "serviceAccountName": "members", "networkPolicy": {},
                   "settings": {"auditLog": "admin"}})
    kube.apply([kube.aspen_resource("AspenClient", SHOP, "shop", {
        "cluster": "c", "clusterNamespace": NAMESPACE, "serviceAccountName": "shop",
        "access": [{"prefix": f"/{SHOP}/", "access": "ReadWrite"}]})])
    wait("the member restarts", lambda: [p["metadata"]["uid"] for p in cluster.pods()] != [first],
         120)
    cluster.wait_ready(1, 180)
    wait("the AspenClient is ready",
         lambda: kube.get("aspenclients", "shop", SHOP)["status"]["ready"], 60)
    start_pod(cluster, "watch", "watch", f"/{SHOP}/", "--prefix", "--rev", "1")
    start_pod(cluster, "inside", "put", f"/{SHOP}/key", "hello")
    start_pod(cluster, "outside", "get", "/other/key")
    start_pod(cluster, "foreign", "get", f"/{SHOP}/key", audience="another service")
    wait_output("watch", "hello")
    wait_output("outside", "permission denied")
    wait_output("foreign", "invalid auth token")
    start_pod(cluster, "beyond", "put", f"/{SHOP}/second", "hello")
    wait_output("beyond", "role limit exceeded: max-keys")
    check('"outcome":"denied"' in kubectl("-n", NAMESPACE, "logs", "c-0"), "refusals are audited")
    check(SHOP in kubectl("-n", NAMESPACE, "get", "networkpolicy", "c", "-o", "json"),
          "the NetworkPolicy admits the clients' namespace")
    kubectl("-n", SHOP, "delete", "aspenclient", "shop", "--wait=false")
    took = wait_output("watch", "permission denied")
    say(f"the watch ended {took:.1f} s after the deletion")
    check(cluster.ready(1), "the operator still reaches the cluster")


def diagnostics_need_no_flags():
    """Through kubectl, and inside the pod."""
    os.environ["PATH"] += os.pathsep + kube.BINARIES

    def plugin(*words):
        return kube.run(["kubectl", "aspen", *words, "-n", NAMESPACE], check=False)
    told(plugin("status", "c"), 0, "authentication: enabled", "valid until", "not configured")
    told(plugin("usage", "c", f"/{SHOP}/"), 0, f"/{SHOP}/key")
    told(plugin("top", "c", "--window", "1h"), 0, f"/{SHOP}/key", "write")
    told(plugin("status", "absent"), 1, "kubectl get aspenclusters")
    findings = json.loads(plugin("diagnose", "c", "-o", "json", "--interval", "1").stdout)
    check(not findings["not_checked"], findings)
    check("open_port" not in [each["check"] for each in findings["findings"]], findings)
    inside = ["kubectl", "-n", NAMESPACE, "exec", "c-0", "--", "aspenctl"]
    told(kube.run([*inside, "status"], check=False), 0, "authentication: enabled")
    told(kube.run([*inside, "get", f"/{SHOP}/key"], check=False), 0, "hello")


def run_booking():
    with tempfile.TemporaryDirectory() as folder:
        image = kube.load_program(folder, os.path.join(kube.BINARIES, "booking"))
    with open(os.path.join(kube.SOURCE, "examples/durable/booking.yaml")) as file:
        manifest = file.read()
    for old, new in (("booking:1", image), ("cluster: demo", "cluster: c"),
                     ("demo-client.default", f"c-client.{NAMESPACE}"),
                     ("/apps/default/", f"/{NAMESPACE}/")):
        manifest = manifest.replace(old, new)
    kubectl("-n", NAMESPACE, "create", "secret", "generic", "booking-peers",
            f"--from-literal=secret={os.urandom(16).hex()}")
    kubectl("-n", NAMESPACE, "apply", "-f", "-", stdin=manifest)

    def booking(*words):
        return kubectl("-n", NAMESPACE, "exec", "booking-2", "--", "booking", *words).strip()
    kubectl("-n", NAMESPACE, "rollout", "status", "statefulset/booking", "--timeout=100s")
    say("the booking pods are ready")
    check(booking("add", "hamlet", "100") == "100", "the show has its seats")
    booking("book", "first", "hamlet", "3")
    say("an order is booked")
    kubectl("-n", NAMESPACE, "delete", "pod", "booking-0", "booking-1", "--grace-period=1")
    wait("the seats are held", lambda: booking("free", "hamlet") == "97", 60)
    say("the order has survived two of three pods")
    kubectl("-n", NAMESPACE, "delete", "-f", "-", "--cascade=foreground", stdin=manifest)
    say("the booking pods are gone")


def main():
    kube.need()
    cluster = kube.Cluster(NAMESPACE, "c")
    try:
        with kube.reporting(cluster.describe):
            kube.load_images()
            kube.install(NAMESPACE, "--set-json", "networkPolicy.clusters=" + json.dumps([{
                "namespace": NAMESPACE, "name": "c", "clients": [{"namespaceSelector": {}}]}]))
            live(cluster)
            diagnostics_need_no_flags()
            run_booking()
    finally:
        kubectl("-n", SHOP, "delete", "pods", "--all", "--wait=false", check=False)
        kube.uninstall(NAMESPACE, SHOP)


if __name__ == "__main__":
    run_main(main)
