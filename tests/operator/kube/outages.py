"""Parts that take minutes, and tools of the machine that runs the Kubernetes.

ASPEN_KUBE_COMPONENT  a command that takes "apiserver pause" and "apiserver resume"
ASPEN_KUBE_NODE       a command that takes a Node's number and "cut" or "heal" (its network), or
                      "kill" or "start" (its power). Nodes are named something-N
"""
import base64
import json
import os
import subprocess
import time

import kube
from kube import kubectl, run, wait
from gateway_client import coded
from verdict import check, say


def tool(name, *arguments):
    command = os.environ.get(name)
    if not command:
        raise RuntimeError(f"this part needs {name}")
    subprocess.run(command.split() + list(arguments), check=True, timeout=60)


def control_node(node, action):
    tool("ASPEN_KUBE_NODE", node.rsplit("-", 1)[1], action)


def wait_for_node(node):
    def schedulable():
        found = kube.get("nodes", node)
        return not found["spec"].get("taints") and any(
            each["type"] == "Ready" and each["status"] == "True"
            for each in found["status"]["conditions"])
    wait(f"{node} is back", schedulable, 120)


def reboot(node):
    """Brings a deleted Node back: a kubelet registers only when it starts."""
    control_node(node, "kill")
    control_node(node, "start")
    wait_for_node(node)


def cut_off(node):
    """Moves the operator away first: Kubernetes would take five minutes to evict it."""
    kubectl("drain", node, f"--pod-selector={kube.OPERATORS}", "--delete-emptydir-data")
    wait("the operator runs on another Node", lambda: any(
        pod["status"]["phase"] == "Running"
        for pod in kube.get("pods", labels=kube.OPERATORS)["items"]), 120)
    kubectl("uncordon", node)
    control_node(node, "cut")


def expect_writes(writers, what):
    """Call it while the fault lasts: a write succeeds after this point."""
    writers.mark(what)
    wait(f"{what}: a write succeeds", lambda: writers.mark("since then")["done"] > 0, 120)


def part_api(cluster, writers):
    """The API server is away for two minutes: clients do not notice, and then all is as before."""
    tool("ASPEN_KUBE_COMPONENT", "apiserver", "pause")
    try:
        time.sleep(120)  # what is tested is the length of it
        expect_writes(writers, "the API server is away for two minutes")
    finally:
        tool("ASPEN_KUBE_COMPONENT", "apiserver", "resume")
    took = cluster.wait_ready(3, 180)
    writers.mark(f"ready {took:.1f} s after it was back")
    cluster.scale(5)
    took = cluster.wait_ready(5, 300)
    cluster.scale(3)
    cluster.wait_ready(3, 300)
    writers.mark(f"and scaled to 5 in {took:.1f} s, and back")


def part_node(cluster, writers):
    """The leader's Node is cut off: it is named, nobody is replaced. Deleted: its member is."""
    leader = cluster.leader()
    node = cluster.get("pods", leader)["spec"]["nodeName"]
    def ids():
        return {each["name"]: each["nodeId"] for each in cluster.resource()["status"]["members"]}
    before = ids()
    cut_off(node)
    try:
        took = wait("the lost Node is named", lambda: (
            cluster.condition("Degraded")["reason"] == "NodeLost"
            and node in cluster.condition("Degraded")["message"]), 180)[1]
        say(f"NodeLost after {took:.1f} s: {cluster.condition('Degraded')['message']}")
        expect_writes(writers, f"{node} cut off")
        check(ids() == before, f"a member was replaced whose Node is only silent: {ids()}")
        kubectl("delete", "node", node, "--wait=false")
        took = wait("the member replaced",
                    lambda: ids()[leader] != before[leader] and cluster.ready(3), 400)[1]
        writers.mark(f"{node} deleted: its member replaced after {took:.1f} s")
    finally:
        control_node(node, "heal")
        reboot(node)


def part_silent(cluster, writers):
    """A Node is cut off for longer than spec.replaceAfter: its member is removed, then
    made anew on another Node. It comes back, and what is left of the old pod does no harm."""
    leader = cluster.leader()
    nodes = {pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in cluster.pods()}
    # A follower if possible. After a replacement, one Node may hold two members: the quorum.
    victim = min(nodes, key=lambda name: (list(nodes.values()).count(nodes[name]), name == leader))
    pod = cluster.get("pods", victim)
    node, uid = pod["spec"]["nodeName"], pod["metadata"]["uid"]
    def member():
        return next(each for each in cluster.resource()["status"]["members"]
                    if each["name"] == victim)
    before = member()["nodeId"]
    cluster.patch({"replaceAfter": "60s"})
    cut_off(node)
    try:
        took = wait("the member of the silent Node replaced",
                    lambda: member().get("nodeId") not in (None, before) and cluster.ready(3),
                    400)[1]
        now = cluster.get("pods", victim)
        check(now["metadata"]["uid"] != uid and now["spec"]["nodeName"] != node,
              f"{victim} is on {now['spec']['nodeName']}")
        expect_writes(writers, f"{node} silent: {victim} replaced after {took:.1f} s")
    finally:
        control_node(node, "heal")
        cluster.patch({"replaceAfter": None})
    replaced = member()["nodeId"]
    wait_for_node(node)
    cluster.wait_ready(3, 120)
    check(member()["nodeId"] == replaced, f"{victim} was replaced once more")
    writers.mark(f"{node} is back")


def part_hibernate(cluster, writers):
    """All pods end, the leader's last, and the same cluster comes back with its data."""
    def state():
        status = cluster.resource()["status"]
        return status["clusterId"], [member["nodeId"] for member in status["members"]]
    before = state()
    cluster.patch({"hibernated": True})
    took = wait("the cluster hibernates",
                lambda: cluster.condition("Hibernated")["status"] == "True", 180)[1]
    check(not cluster.pods(), f"pods of a hibernated cluster: {len(cluster.pods())}")
    check(cluster.condition("Degraded")["status"] == "False", "it is degraded while it sleeps")
    cluster.patch({"hibernated": False})
    back = cluster.wait_ready(3, 300)
    check(state() == before, f"another cluster came back: {state()}")
    writers.mark(f"asleep after {took:.1f} s, ready again after {back:.1f} s")


# ---- another CA

def new_authority(folder):
    key, certificate = os.path.join(folder, "new-ca.key"), os.path.join(folder, "new-ca.crt")
    run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
         "-nodes", "-keyout", key, "-out", certificate, "-days", "3650", "-subj", "/CN=a new CA",
         "-addext", "basicConstraints=critical,CA:TRUE",
         "-addext", "keyUsage=critical,keyCertSign,cRLSign"])
    with open(key, encoding="ascii") as first, open(certificate, encoding="ascii") as second:
        return first.read(), second.read()


def hello(cluster, files):
    return cluster.etcdctl(files, "get", "hello", "--print-value-only", check=False)


def part_renewal(life):
    """The operator exchanges its CA when it is asked to, while clients write that take the new
    credentials at each step: no request fails, and the old ones are refused at the end."""
    cluster = life.cluster
    def reasons():
        return [event["reason"] for event in kube.get("events", space=cluster.namespace)["items"]]
    old = life.credentials("renewal-old")
    kubectl("-n", cluster.namespace, "annotate", "aspen", cluster.name, "--overwrite",
            "aspen.io/renew-ca=now")
    for reason in ("CAAnnounced", "CAExchanged", "CARenewed"):
        # Kubelets take up to two minutes, and clients have their time.
        took = wait(reason, lambda r=reason: r in reasons(), 360)[1]
        figures = life.writers.mark(f"{reason} after {took:.0f} s")
        check(figures["failed"] == 0, f"{reason}: {figures['failed']} writes failed")
        check(cluster.condition("Ready")["status"] == "True", f"{reason}: the cluster is not ready")
        life.write(life.credentials(reason))
    wait("the old CA is refused", lambda: hello(cluster, old).returncode != 0, 240)
    new = life.credentials("renewal-new")
    check(hello(cluster, new).stdout.strip() == "world", "the new CA is refused")


def part_authority(life):
    """docs/security/tls.md's three steps, by the Secret of the CA, while clients write that
    take the new credentials between them: no request fails."""
    cluster, folder = life.cluster, life.folder
    secret = f"{cluster.name}-ca"
    def text_of(name, entry):
        return base64.b64decode(cluster.get("secrets", name)["data"][entry]).decode()
    def set_authority(**entries):
        data = {name.replace("_", "."): coded(text) for name, text in entries.items()}
        kubectl("-n", cluster.namespace, "patch", "secret", secret, "--type=merge", "-p",
                json.dumps({"data": data}))
    def spread(what):
        """Until every pod has it: a probe inside of each, as kubelets take up to two minutes."""
        for pod in cluster.pods():
            name = pod["metadata"]["name"]
            wait(f"{name} has {what}", lambda n=name: what in kubectl(
                "-n", cluster.namespace, "exec", n, "--", "cat", "/etc/aspen/tls/ca.crt",
                "/etc/aspen/tls/tls.crt").replace("\n", ""), 240)
    def serial(pem):
        return "".join(pem.strip().splitlines()[1:-1])
    def first(pem):
        return serial(pem[:pem.index("-----END CERTIFICATE-----") + 25] + "\n")
    old = text_of(secret, "ca.crt")
    key, certificate = new_authority(folder)
    old_files = life.credentials("old")
    for step, entries in (
            ("both trusted", {"ca_crt": old + certificate}),
            ("the new one signs", {"tls_crt": certificate, "tls_key": key})):
        began = time.monotonic()
        before = text_of(f"{cluster.name}-peer-tls", "tls.crt")
        set_authority(**entries)
        wait("certificates anew", lambda b=before: text_of(
            f"{cluster.name}-peer-tls", "tls.crt") != b, 60)
        spread(first(text_of(f"{cluster.name}-peer-tls", "tls.crt")))
        figures = life.writers.mark(f"{step}: everywhere after {time.monotonic() - began:.0f} s")
        check(figures["failed"] == 0, f"{step}: {figures['failed']} writes failed")
        life.write(life.credentials(step))
    before = text_of(f"{cluster.name}-peer-tls", "tls.crt")
    set_authority(ca_crt=certificate)
    wait("certificates anew", lambda: text_of(
        f"{cluster.name}-peer-tls", "tls.crt") != before, 60)
    spread(first(text_of(f"{cluster.name}-peer-tls", "tls.crt")))
    files = life.credentials("new")
    wait("the old CA is refused", lambda: hello(cluster, old_files).returncode != 0, 120)
    check(hello(cluster, files).stdout.strip() == "world", "the new CA alone is refused")
    cluster.wait_ready(3, 120)
    figures = life.writers.mark("the new CA alone")
    check(figures["failed"] == 0, f"the new CA alone: {figures['failed']} writes failed")
    life.write(files)
