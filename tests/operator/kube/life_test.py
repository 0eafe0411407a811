#!/usr/bin/env python3
"""The life of a cluster on a real Kubernetes, from helm install on, while 16 clients write: nothing
that was acknowledged may be lost.

  life_test.py              all of it
  life_test.py --only A,B   these parts, in this order (after the installation)
  life_test.py --keep       leaves the release and the cluster, as ASPEN_KUBE_KEEP does
  life_test.py --spec JSON  of the cluster, beside that of the sample

The parts of outages.py run when they are named.
"""
import argparse
import json
import os
import shutil
import threading
import time

import yaml

import kube
import outages
import troubles
from kube import kubectl, run, wait
from verdict import check, run_main, say
from writers import WriterProcess

NAMESPACE = "aspen-life"
RELEASE = "aspen"


class Writers(WriterProcess):
    def __init__(self, cluster, files, *flags):
        # A test that sets the election timeout tolerates stalls, and so must its clients.
        settings = cluster.resource()["spec"].get("settings", {})
        flags += ("--long-timeout",) if "electionTimeout" in settings else ()
        super().__init__(kube.BINARIES, "--endpoints", cluster.endpoint(), *kube.tls_flags(files),
                         *flags)
        super().mark()

    def mark(self, what):
        figures = super().mark()
        say(f"{what}: {figures['done']} writes, {figures['failed']} failed in "
            f"{figures['failing_ms']} ms, paused for {figures['paused_ms']} ms, longest "
            f"{figures['longest_ms']} ms")
        if figures["failed"]:
            say(f"the last failure: {figures['last_failure']}")
        return figures


# ---- parts

def scale(cluster, writers, replicas):
    cluster.scale(replicas)
    took = cluster.wait_ready(replicas, 300)
    for ordinal in range(replicas, 5):
        if cluster.claim(ordinal) is not None:
            wait(f"the claim of {ordinal} is gone", lambda o=ordinal: cluster.claim(o) is None, 60)
    writers.mark(f"scaled to {replicas} in {took:.1f} s")


def part_scale(cluster, writers):
    for replicas in (5, 3, 1, 3):
        scale(cluster, writers, replicas)


def part_pod(cluster, writers):
    leader = cluster.leader()
    uid = cluster.get("pods", leader)["metadata"]["uid"]
    kubectl("-n", NAMESPACE, "delete", "pod", leader, "--grace-period=0", "--force")
    wait("another pod", lambda: cluster.get("pods", leader)["metadata"]["uid"] != uid, 60)
    took = cluster.wait_ready(3, 180)
    writers.mark(f"the leader's pod killed: ready after {took:.1f} s")


def part_all_pods(cluster, writers):
    uids = {pod["metadata"]["uid"] for pod in cluster.pods()}
    kubectl("-n", NAMESPACE, "delete", "pods", "-l", f"aspen.io/cluster={cluster.name}",
            "--grace-period=0", "--force")
    wait("other pods", lambda: len(cluster.pods()) == 3 and not uids.intersection(
        pod["metadata"]["uid"] for pod in cluster.pods()), 60)
    took = cluster.wait_ready(3, 240)
    writers.mark(f"all pods killed at once: ready after {took:.1f} s")


def part_disk(cluster, writers):
    """The content of a follower's volume is lost while its process is down."""
    names = [pod["metadata"]["name"] for pod in cluster.pods()]
    victim = next(name for name in sorted(names) if name != cluster.leader())
    ordinal = int(victim.rsplit("-", 1)[1])
    volume = kube.get("persistentvolumes", cluster.claim(ordinal)["spec"]["volumeName"])
    path = volume["spec"]["local"]["path"]
    before = cluster.resource()["status"]["members"][ordinal]["nodeId"]
    kubectl("-n", NAMESPACE, "exec", victim, "--", "aspenctl", "--version")
    # Where the log has a volume of its own, the data is at the top of this one.
    identities = [os.path.join(path, *folder, "identity") for folder in ((), ("data",))]
    check(any(map(os.path.exists, identities)), f"{victim} has no data in {path}")
    run(["find", path, "-mindepth", "1", "-delete"])
    kubectl("-n", NAMESPACE, "delete", "pod", victim, "--grace-period=0", "--force")
    def replaced():
        member = cluster.resource()["status"]["members"][ordinal]
        return member["nodeId"] != before and cluster.ready(3)
    took = cluster.wait("the member replaced", replaced, 300)[1]
    check(took > 29, f"a lost disk was replaced after {took:.1f} s, without a second look")
    writers.mark(f"the disk of {victim} lost: replaced after {took:.1f} s")


def datagrams(pod):
    """How many have come to it. Only links over QUIC bring more than a few."""
    lines = kubectl("-n", NAMESPACE, "exec", pod, "--", "cat", "/proc/net/snmp").splitlines()
    names, values = (line.split() for line in lines if line.startswith("Udp: "))
    return int(values[names.index("InDatagrams")])


def part_roll(life):
    """Another image and QUIC for the members' links roll, the leader last, with hardly a pause."""
    cluster, writers = life.cluster, life.writers
    # The same by its full name, which is another to Kubernetes.
    image = f"docker.io/aspen/node:{kube.VERSION}"
    leader = cluster.leader()
    uids = {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in cluster.pods()}
    cluster.patch({"image": image, "peerTransport": "quic"})
    order = []
    def rolled():
        for pod in cluster.pods():
            name = pod["metadata"]["name"]
            if pod["metadata"]["uid"] != uids[name] and name not in order:
                order.append(name)
        return len(order) == 3 and cluster.ready(3)
    took = cluster.wait("all pods rolled", rolled, 300)[1]
    figures = writers.mark(f"rolled {', '.join(order)} in {took:.1f} s")
    images = {pod["spec"]["containers"][0]["image"] for pod in cluster.pods()}
    check(images == {image}, f"pods run {images}")
    check(order[-1] == leader, f"the leader {leader} was rolled before others: {order}")
    for pod in order:
        cluster.wait(f"{pod} has links over QUIC", lambda: datagrams(pod) > 1000, 30)
    check(figures["failed"] < figures["done"], f"most writes failed: {figures}")


def part_drain(cluster, writers):
    pod = cluster.pods()[0]
    node = pod["spec"]["nodeName"]
    kubectl("drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=120s",
            timeout=180)
    writers.mark(f"{node} drained")
    kubectl("uncordon", node)
    took = cluster.wait_ready(3, 180)
    writers.mark(f"{node} back: ready after {took:.1f} s")


def part_operator(cluster, writers):
    """The operator is killed again and again while the cluster grows and shrinks."""
    for replicas in (5, 3):
        cluster.scale(replicas)
        for _ in range(3):
            kubectl("-n", NAMESPACE, "delete", "pod", "-l", "app.kubernetes.io/component=operator",
                    "--grace-period=0", "--force")
            kubectl("-n", NAMESPACE, "rollout", "status", f"deployment/{operator_name()}",
                    "--timeout=60s")
        took = cluster.wait_ready(replicas, 300)
        writers.mark(f"scaled to {replicas}, the operator killed thrice: after {took:.1f} s")


def with_grace(part):
    """Clients have seconds to read their certificates again, where a day is the default."""
    def run_part(life):
        run(["helm", "upgrade", RELEASE, kube.CHART, "-n", NAMESPACE, "--reuse-values",
             "--set", "ca.grace=20s", "--wait", "--timeout", "120s"], timeout=180)
        part(life)
    return run_part


def at_cluster(part):
    return lambda life: part(life.cluster, life.writers)


OUTAGES = {
    "api": at_cluster(outages.part_api), "node": at_cluster(outages.part_node),
    "silent": at_cluster(outages.part_silent), "hibernate": at_cluster(outages.part_hibernate),
    "authority": outages.part_authority, "renewal": with_grace(outages.part_renewal)}
# In this order. Troubles mostly wait, so they run beside others.
PARTS = {
    "client": lambda life: life.beside(
        lambda cluster: troubles.part_client(cluster, life.folder)),
    "troubles": lambda life: life.beside(troubles.part_image, troubles.part_foreign,
                                         troubles.part_refused),
    "scale": at_cluster(part_scale), "pod": at_cluster(part_pod),
    "all-pods": at_cluster(part_all_pods),
    "rights": lambda life: life.beside(troubles.part_rights),
    "disk": at_cluster(part_disk),
    "rights-again": lambda life: life.beside(troubles.part_rights_again),
    "roll": part_roll, "drain": at_cluster(part_drain), "operator": at_cluster(part_operator),
    "names": lambda life: life.beside(troubles.part_names),
    "two": lambda life: troubles.part_two(life.cluster, operator_name())}
# These first wait for the troubles: they need the operator's rights, or disturb other clusters.
AFTER_TROUBLES = ("rights", "rights-again", "drain", "operator", "names", *OUTAGES)


# ---- installation

def operator_name():
    items = kube.get("deployments", space=NAMESPACE,
                     labels=f"app.kubernetes.io/instance={RELEASE}")["items"]
    return items[0]["metadata"]["name"]


def form(cluster, spec):
    with open(kube.SAMPLE, encoding="utf-8") as sample:
        resource = yaml.safe_load(sample)
    resource["spec"].update(spec)
    resource["metadata"]["namespace"] = NAMESPACE
    began = time.monotonic()
    kube.apply([resource])
    cluster.wait_ready(3, 300)
    took = time.monotonic() - began
    say(f"three members are ready after {took:.1f} s")


def look(cluster, files):
    line = kubectl("-n", NAMESPACE, "get", "aspen", cluster.name)
    say("kubectl get aspen\n" + line.rstrip())
    check("3/3" in line and "True" in line, f"kubectl get aspen shows no 3/3 and True: {line}")
    cluster.wait_serving(files, "put", "hello", "world")
    check(cluster.etcdctl(files, "get", "hello", "--print-value-only").stdout.strip() == "world",
          "etcdctl does not read what it wrote")


class Life:
    """What the parts share."""

    def __init__(self, cluster, folder):
        self.cluster, self.folder = cluster, folder
        self.writers = None
        self.threads = []
        self.ended = set()

    def beside(self, *parts):
        """Each on its own, until join()."""
        def run_part(part):
            with kube.reporting():
                part(self.cluster)
        for part in parts:
            self.threads.append(threading.Thread(target=run_part, args=(part,)))
            self.threads[-1].start()

    def join(self):
        while self.threads:
            self.threads.pop().join()

    def credentials(self, name):
        """As they are now, in a folder of that name."""
        return self.cluster.credentials(os.path.join(self.folder, name))

    def write(self, files):
        """From here on with these credentials."""
        self.end_writers()
        self.writers = Writers(self.cluster, files, "--light")

    def look_at_operator(self):
        """Parts end its pod. What ends in a pod that stays did so by itself, or a probe did it."""
        for place, times, code in kube.ended_operators():
            if (place, times) in self.ended:
                continue
            self.ended.add((place, times))
            say(f"the operator {place[1]} ended with {code}\n{kube.describe_operators()}")
            check(code == 0, f"the operator ended by itself with {code}")

    def end_writers(self):
        if self.writers is not None:
            self.writers.end_without_loss(self.cluster.name)
            self.writers = None


def live(life, parts, spec):
    kube.install(NAMESPACE)
    say("the operator is installed")
    form(life.cluster, spec)
    files = life.cluster.credentials(life.folder)
    look(life.cluster, files)
    life.write(files)
    try:
        for part in parts:
            if part in AFTER_TROUBLES:
                life.join()
            say(f"part {part}")
            {**PARTS, **OUTAGES}[part](life)
            life.look_at_operator()
    finally:
        life.join()
        life.end_writers()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--only", default=",".join(PARTS))
    parser.add_argument("--keep", action="store_true", default="ASPEN_KUBE_KEEP" in os.environ)
    parser.add_argument("--spec", type=json.loads, default={})
    arguments = parser.parse_args()
    kube.need()
    folder = kube.temporary()
    cluster = kube.Cluster(NAMESPACE, "demo")
    try:
        with kube.reporting(kube.describe_operators):
            kube.load_images()
            live(Life(cluster, folder), [part for part in arguments.only.split(",") if part],
                 arguments.spec)
    finally:
        if not arguments.keep:
            kube.uninstall(NAMESPACE, f"{NAMESPACE}-refused")
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    run_main(main)
