#!/usr/bin/env python3
"""The operator with a fleet, on a real API server. The members are simulated, and speak gRPC over
TLS. Each cluster has three of them, four AspenClients and 40 finished AspenBackups.

It checks the operator's memory, that it lists nothing while idle, and how long a change and a
revocation take while a third of the members are silent. Needs $KUBEBUILDER_ASSETS and $ASPEN_BIN.
"""
import argparse
import base64
import concurrent.futures
import json
import os
import pathlib
import re
import resource
import signal
import sys
import time
import urllib.request
import uuid

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "crd"), str(HERE.parent / "fake")]
import api_server  # noqa: E402
import processes  # noqa: E402
import sandbox  # noqa: E402
from cluster import wait_until  # noqa: E402
from verdict import check, must, run_main, say, skip_without  # noqa: E402

CRDS = HERE.parents[2] / "charts/aspen/files"
ASPEN = "/apis/aspen.io/v1beta1"
MERGE = "application/merge-patch+json"
STEADY, FAILING = "127.0.1.1", "127.0.1.2"
CLIENTS, BACKUPS = 4, 40
TIME = "2026-01-01T00:00:00Z"
WATCHED = ("aspen.*|statefulsets|deployments|jobs|pods|secrets|configmaps|persistentvolumeclaims|"
           "poddisruptionbudgets|networkpolicies|nodes|events")


def space_of(cluster):
    return f"team{cluster // 10}"


def in_parallel(work, items):
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(work, items))


class Fleet:
    def __init__(self, server, store, size):
        self.server, self.store, self.size = server, store, size
        self.folder = pathlib.Path(server.folder)
        self.healthy = range(size // 10)
        self.operator = self.steady = self.failing = None

    def silent_members(self, cluster):
        """A third of all: none in the first tenth of the clusters, and two in the last."""
        if cluster in self.healthy:
            return []
        count = 2 if self.size - 1 - cluster in self.healthy else 1
        return [cluster % 3, (cluster + 1) % 3][:count]

    def call(self, method, path, body=None):
        status, answer = self.server.call(method, path, body,
                                          MERGE if method == "PATCH" else "application/json")
        assert status < 300, (path, answer)
        return answer

    def create(self, space, plural, name, spec, labels=None):
        kinds = {"aspenclusters": "AspenCluster", "aspenclients": "AspenClient"}
        body = {"metadata": {"name": name, "labels": labels or {}}, "spec": spec}
        if plural in kinds:
            body.update(apiVersion="aspen.io/v1beta1", kind=kinds[plural])
        base = ASPEN if plural in kinds else "/api/v1"
        return self.call("POST", f"{base}/namespaces/{space}/{plural}", body)

    def set_ready(self, cluster, member, ready):
        condition = {"type": "Ready", "status": str(ready), "lastTransitionTime": TIME}
        pod = f"/api/v1/namespaces/{space_of(cluster)}/pods/c{cluster}-{member}"
        self.call("PATCH", f"{pod}/status",
                  {"status": {"phase": "Running", "conditions": [condition]}})

    def add_cluster(self, cluster):
        """Its pods run already, and the operator's StatefulSet takes them over."""
        name, space = f"c{cluster}", space_of(cluster)
        rule = {"namespaces": ["*"], "prefix": "/{namespace}/", "access": "ReadWrite"}
        self.create(space, "aspenclusters", name, {
            "auth": {"allow": [rule]}, "backup": {"keep": BACKUPS, "to": {"claim": "backups"}}})
        labels = {"app.kubernetes.io/name": "aspen", "app.kubernetes.io/instance": name,
                  "app.kubernetes.io/component": "node", "aspen.io/cluster": name}
        for member in range(3):
            self.create(space, "persistentvolumeclaims", f"data-{name}-{member}", {
                "accessModes": ["ReadWriteOnce"], "volumeName": f"{name}-{member}",
                "resources": {"requests": {"storage": "10Gi"}}}, labels)
            node = "failing" if member in self.silent_members(cluster) else "steady"
            self.create(space, "pods", f"{name}-{member}",
                        {"nodeName": node, "containers": [{"name": "aspen", "image": "aspen"}]},
                        {**labels, "controller-revision-hash": "r1"})
            self.set_ready(cluster, member, True)
        for client in range(CLIENTS):
            self.create(space, "aspenclients", f"{name}-app{client}", {
                "cluster": name, "access": [{"prefix": f"/{space}/", "access": "ReadWrite"}]})
        self.add_backups(name, space)

    def add_backups(self, cluster, space):
        """Straight into the store: the API server would need minutes."""
        puts = []
        for number in range(BACKUPS):
            name, at = f"{cluster}-2026010100{number:02}", f"2026-01-01T00:{number:02}:00Z"
            status = {"phase": "Succeeded", "startedAt": at, "completedAt": at, "revision": 1000,
                      "file": f"/backups/{space}/{cluster}/aspen-{at}-00000000000003e8.db",
                      "sizeBytes": 10**8, "member": f"{cluster}-1", "restorableFrom": TIME,
                      "restorableUntil": at}
            fields = {"manager": "aspen-operator", "operation": "Update", "time": at,
                      "apiVersion": "aspen.io/v1beta1", "fieldsType": "FieldsV1",
                      "fieldsV1": {"f:status": {f"f:{field}": {} for field in status}}}
            metadata = {"name": name, "namespace": space, "uid": str(uuid.uuid4()), "generation": 1,
                        "creationTimestamp": at, "managedFields": [fields],
                        "annotations": {"aspen.io/result": json.dumps({"name": name, **status})}}
            put = {"key": f"/registry/aspen.io/aspenbackups/{space}/{name}",
                   "value": json.dumps({"apiVersion": "aspen.io/v1beta1", "kind": "AspenBackup",
                                        "metadata": metadata, "spec": {"cluster": cluster},
                                        "status": status})}
            puts.append({"requestPut": {field: base64.b64encode(text.encode()).decode()
                                        for field, text in put.items()}})
        urllib.request.urlopen(f"{self.store}/v3/kv/txn", json.dumps({"success": puts}).encode())

    def populate(self, hosts):
        for plural in ("aspenclusters", "aspenclients", "aspenbackups"):
            must(self.server.kubectl("create", "-f", f"{CRDS}/{plural}.yaml"))
        must(self.server.kubectl("wait", "--for=condition=Established", "crd", "--all"))
        for space in {space_of(cluster) for cluster in range(self.size)}:
            self.call("POST", "/api/v1/namespaces", {"metadata": {"name": space}})
        for node in ("steady", "failing"):
            self.call("POST", "/api/v1/nodes", {"metadata": {"name": node}})
        in_parallel(self.add_cluster, range(self.size))
        pathlib.Path(hosts).write_text("".join(
            f"{FAILING if member in self.silent_members(cluster) else STEADY} "
            f"c{cluster}-{member}.c{cluster}-peer.{space_of(cluster)}.svc\n"
            for cluster in range(self.size) for member in range(3)))

    def start(self, name, *arguments, log):
        return processes.start([os.path.join(os.environ["ASPEN_BIN"], name), *arguments],
                               self.folder / log)

    def start_operator(self):
        config = self.folder / "kubeconfig"
        config.write_text(json.dumps({
            "current-context": "c", "users": [{"name": "u", "user": {"token": api_server.TOKEN}}],
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {
                "server": self.server.url,
                "certificate-authority": f"{self.folder}/certificates/apiserver.crt"}}]}))
        self.operator = self.start("aspen-operator", f"--kubeconfig={config}", "--identity=fleet",
                                   "--listen-http=127.0.0.1:8080", log="operator.log")

    def metric(self, name):
        """The sum over the labels."""
        try:
            with urllib.request.urlopen("http://127.0.0.1:8080/metrics") as page:
                text = page.read().decode()
        except OSError:
            return 0
        return sum(map(float, re.findall(rf"^{name}\S* (\S+)$", text, re.M)))

    def wait_for(self, name, count):
        end = time.monotonic() + 120 + self.size
        while (value := self.metric(name)) < count:
            assert time.monotonic() < end, (
                name, value, (self.folder / "operator.log").read_text()[-3000:])
            time.sleep(1)  # a scrape of a fleet is not free

    def start_members(self):
        """With the certificates that the operator has issued."""
        self.wait_for('aspen_operator_cache_objects{resource="statefulsets"', self.size)
        certificates = self.folder / "members"
        certificates.mkdir()
        for secret in self.call("GET", "/api/v1/secrets?labelSelector=aspen.io/cluster")["items"]:
            if secret["metadata"]["name"].endswith("-peer-tls"):
                for part in ("crt", "key"):
                    (certificates / f"{secret['metadata']['name']}.{part}").write_bytes(
                        base64.b64decode(secret["data"][f"tls.{part}"]))
        self.steady, self.failing = (
            self.start("simulated-members", f"{host}:2379", certificates, log=host)
            for host in (STEADY, FAILING))
        in_parallel(lambda cluster: self.call(
            "PATCH", f"/apis/apps/v1/namespaces/{space_of(cluster)}/statefulsets/c{cluster}/status",
            {"status": {"observedGeneration": 99, "updateRevision": "r1"}}), range(self.size))

    def wait_ready(self):
        self.wait_for('aspen_operator_cache_objects{resource="client-secrets"', self.size * CLIENTS)
        self.wait_for("aspen_operator_cluster_auth_enforced", self.size)

    def lists(self):
        pattern = rf'^apiserver_request_total.*[,{{]resource="(?:{WATCHED})".*verb="LIST".* (\S+)$'
        counts = re.findall(pattern, self.call("GET", "/metrics")["message"], re.M)
        assert counts
        return sum(map(float, counts))

    def peak_mib(self):
        status = pathlib.Path(f"/proc/{self.operator.pid}/status").read_text()
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) / 1024

    def cpu_seconds(self):
        fields = pathlib.Path(f"/proc/{self.operator.pid}/stat").read_text().split()
        return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")

    def time_change(self, cluster):
        path = f"{ASPEN}/namespaces/{space_of(cluster)}/aspenclusters/c{cluster}"
        changed = self.call("PATCH", path, {"spec": {"clientService": {"annotations": {"a": "b"}}}})
        began = time.monotonic()
        wait_until(lambda: self.call("GET", path)["status"]["observedGeneration"]
                   == changed["metadata"]["generation"], "the change is observed")
        return time.monotonic() - began

    def time_revocation(self, cluster):
        space, name = space_of(cluster), f"c{cluster}-app0"
        self.call("DELETE", f"{ASPEN}/namespaces/{space}/aspenclients/{name}")
        began = time.monotonic()
        wait_until(lambda: f"deleted {space}/{name}\n" in (self.folder / STEADY).read_text(),
                   "the user is deleted")
        return time.monotonic() - began


def rest(fleet, seconds):
    lists, cpu = fleet.lists(), fleet.cpu_seconds()
    time.sleep(seconds)  # how long it rests is what is measured
    lists, cpu = fleet.lists() - lists, fleet.cpu_seconds() - cpu
    say(f"idle for {seconds} s: {lists:.0f} LISTs, {1000 * cpu / seconds:.0f} millicores, "
        f"peak RSS {fleet.peak_mib():.0f} MiB")
    check(lists == 0, "the idle operator lists")


def lose_a_third(fleet):
    """Returns the longest change and the longest revocation, from the moment of the loss on."""
    fleet.failing.send_signal(signal.SIGSTOP)
    in_parallel(lambda pod: fleet.set_ready(*pod, False),
                [(cluster, member) for cluster in range(fleet.size)
                 for member in fleet.silent_members(cluster)])
    changes, revocations = zip(*((fleet.time_change(cluster), fleet.time_revocation(cluster))
                                 for cluster in fleet.healthy))
    for what, times in (("a change is observed", changes), ("a client is locked out", revocations)):
        say(f"a third of the members silent: {what} after {sorted(times)[len(times) // 2]:.2f} s "
            f"(median of {len(times)}), at most {max(times):.2f} s")
    say(f"peak RSS {fleet.peak_mib():.0f} MiB")
    return max(changes + revocations)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--clusters", type=int, default=500)
    parser.add_argument("--idle", type=int, default=100, help="seconds")
    parser.add_argument("--within", type=float, default=2, help="seconds for each reaction")
    arguments = parser.parse_args()
    skip_without(api_server.missing())
    hosts = sandbox.enter()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    # The sandbox has no address but loopback, which an API server refuses to publish.
    flags = ["--advertise-address=192.0.2.1", "--endpoint-reconciler-type=none"]
    with api_server.ApiServer(stores=None, flags=flags) as server:
        fleet = Fleet(server, server.stores, arguments.clusters)
        fleet.populate(hosts)
        fleet.start_operator()
        fleet.start_members()
        fleet.wait_ready()
        say(f"{fleet.size} clusters formed: peak RSS {fleet.peak_mib():.0f} MiB")
        processes.stop([fleet.operator])
        fleet.start_operator()
        fleet.wait_ready()
        rest(fleet, arguments.idle)
        slowest = lose_a_third(fleet)
        check(fleet.peak_mib() < 128, "the operator needs more than 128 MiB")
        check(slowest < arguments.within, "silent members delay healthy clusters")
        processes.stop([fleet.operator])


if __name__ == "__main__":
    run_main(main)
