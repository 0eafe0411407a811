#!/usr/bin/env python3
"""A real kubeadm runs the image aspen/etcd under real kubelets: init, two joins as learners, an API
server on the members, an upgrade, a failed upgrade with its data put back, and reset.

Run it on a disposable Kubernetes with three nodes that hold no control plane. That
Kubernetes only stores kubeadm's configuration and the mirror pods. Each node needs kubeadm and
kube-apiserver on its PATH, /etc/kubernetes/kubelet.conf, and a kubelet that reads
/etc/kubernetes/manifests. The test overwrites /etc/kubernetes and /var/lib/etcd on the nodes.

Environment: KUBECONFIG, with embedded credentials; ASPEN_IMAGE_LOAD, a command that loads image
archives into the nodes; ASPEN_NODE_EXEC, a command that takes a node's name and a command to run
there. kubectl and etcdctl must be on the PATH, and the nodes' addresses reachable.

usage: kubeadm_test.py      exit status: 0 passed, 1 failed, 77 something is missing
"""
import json
import os
import pathlib
import subprocess
import tempfile
import time

import yaml

from image_test import BIN, SOURCE
from verdict import check, run_main, say, skip_without

API = "kubeadm.k8s.io/v1beta4"
HOME = "/etc/kubernetes"
MANIFEST = f"{HOME}/manifests/etcd.yaml"
DATA = "/var/lib/etcd"
TAGS = ("1.0.0", "1.0.1")
MISSING_TAG = "1.0.2"
# No image is pulled. The other static pods stay pending: kubeadm needs only their mirror pods.
PODS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
PATCHES = {"directory": f"{HOME}/patches"}
SHARED = ("ca.crt", "ca.key", "sa.key", "sa.pub", "front-proxy-ca.crt", "front-proxy-ca.key",
          "etcd/ca.crt", "etcd/ca.key")


def run(*command, stdin="", must=True):
    done = subprocess.run([str(word) for word in command], input=stdin, capture_output=True,
                          text=True, timeout=600)
    if must and done.returncode != 0:
        raise RuntimeError(f"{command}: {done.returncode}\n{done.stdout}{done.stderr}")
    return done


def wait_for(what, condition):
    deadline = time.monotonic() + 120
    while True:
        try:
            if condition():
                return say(what)
            last = "not true"
        except (RuntimeError, KeyError) as error:
            last = error
        if time.monotonic() > deadline:
            raise RuntimeError(f"{what}: {last}")
        time.sleep(0.5)


class Node:
    def __init__(self, item):
        self.name = item["metadata"]["name"]
        self.address = next(each["address"] for each in item["status"]["addresses"]
                            if each["type"] == "InternalIP")
        self.prefix = [*os.environ["ASPEN_NODE_EXEC"].split(), self.name]
        self.registration = {"name": self.name, "criSocket": "unix:///run/unused.sock"}
        self.endpoint = {"advertiseAddress": self.address}

    def shell(self, script, **options):
        return run(*self.prefix, "sh", "-ec", script, **options).stdout

    def write(self, path, text):
        self.shell(f"mkdir -p {os.path.dirname(path)}; cat >{path}", stdin=text)

    def kubeadm(self, words, *documents, must=True):
        config = []
        if documents:
            config = ["--config", f"{HOME}/kubeadm.yaml"]
            self.write(config[1], yaml.safe_dump_all({"apiVersion": API, **each}
                                                     for each in documents))
        return run(*self.prefix, "kubeadm", *words.split(), *config, must=must)

    def pod(self, component="etcd"):
        return json.loads(run("kubectl", "-n", "kube-system", "get", "pod",
                              f"{component}-{self.name}", "-o", "json").stdout)

    def runs(self, tag):
        state, = self.pod()["status"]["containerStatuses"]
        return state["ready"] and self.pod()["spec"]["containers"][0]["image"].endswith(tag)

    def log(self):
        return run("kubectl", "-n", "kube-system", "logs", f"etcd-{self.name}", must=False).stdout


class Scenario:
    def __init__(self, folder):
        self.folder = folder
        items = json.loads(run("kubectl", "get", "nodes", "-o", "json").stdout)["items"]
        self.nodes = [Node(item) for item in items[-3:]]
        self.first = self.nodes[0]
        self.kubeconfig = pathlib.Path(os.environ["KUBECONFIG"]).read_text()
        self.version = self.first.kubeadm("version -o short").stdout.strip()
        self.api_server = None
        self.objects = 0

    def init_phase(self, phase, tag=TAGS[0]):
        node = self.first
        return node.kubeadm(
            f"init phase {phase}",
            {"kind": "InitConfiguration", "nodeRegistration": node.registration,
             "localAPIEndpoint": node.endpoint, "patches": PATCHES},
            {"kind": "ClusterConfiguration", "kubernetesVersion": self.version,
             "controlPlaneEndpoint": f"{node.address}:6443",
             "etcd": {"local": {"imageRepository": "docker.io/aspen", "imageTag": tag}}})

    def etcdctl(self, node, *words):
        return run("etcdctl", f"--endpoints=https://{node.address}:2379",
                   f"--cacert={self.folder}/ca.crt", f"--cert={self.folder}/healthcheck-client.crt",
                   f"--key={self.folder}/healthcheck-client.key", *words).stdout

    def voters(self):
        listed = json.loads(self.etcdctl(self.first, "member", "list", "-w", "json"))["members"]
        return sorted(each["name"] for each in listed if not each.get("isLearner"))

    def kubectl(self, *words, **options):
        """Asks the API server that stores its objects in the members."""
        return run("kubectl", f"--kubeconfig={self.folder}/admin.conf", *words, **options).stdout

    def write_objects(self):
        items = [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": f"c{n}"}}
                 for n in range(self.objects, self.objects + 20)]
        wait_for("the API server is ready", lambda: self.kubectl("get", "--raw", "/readyz"))
        self.kubectl("create", "--validate=false", "-f", "-",
                     stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
        self.objects += len(items)

    def check_objects(self, nodes):
        for node in nodes:
            keys = self.etcdctl(node, "get", "/registry/configmaps/default/c", "--prefix",
                                "--keys-only").split()
            check(len(keys) == self.objects, f"{node.name} has {len(keys)} of {self.objects}")

    def prepare(self):
        for tag in TAGS:
            run(SOURCE / "docker/build", "--with", "none", "--only", "etcd", "--binaries", BIN,
                "--tag", tag, "--out", self.folder)
            run(*os.environ["ASPEN_IMAGE_LOAD"].split(), self.folder / "aspen-etcd.tar")
        for node in self.nodes:
            node.write(f"{HOME}/admin.conf", self.kubeconfig)
            node.write(f"{HOME}/outer.conf", self.kubeconfig)
            run("kubectl", "annotate", "--overwrite", "node", node.name,
                f"kubeadm.alpha.kubernetes.io/cri-socket={node.registration['criSocket']}")
            for pod in PODS:
                node.write(f"{PATCHES['directory']}/{pod}.json", json.dumps(
                    {"spec": {"containers": [{"name": pod, "imagePullPolicy": "Never"}]}}))
        cluster = yaml.safe_load(self.kubeconfig)["clusters"][0]
        public = {"apiVersion": "v1", "kind": "Config", "clusters": [{**cluster, "name": ""}]}
        run("kubectl", "-n", "kube-public", "create", "configmap", "cluster-info",
            f"--from-literal=kubeconfig={yaml.safe_dump(public)}", must=False)

    def init(self):
        for phase in ("certs all", "etcd local", "control-plane all",
                      f"kubeconfig super-admin --kubeconfig-dir {HOME}/inner",
                      f"upload-config all --kubeconfig {HOME}/outer.conf"):
            self.init_phase(phase)
        for name in ("ca.crt", "healthcheck-client.crt", "healthcheck-client.key"):
            (self.folder / name).write_text(self.first.shell(f"cat {HOME}/pki/etcd/{name}"))
        (self.folder / "admin.conf").write_text(
            self.first.shell(f"cat {HOME}/inner/super-admin.conf"))
        wait_for("the first member passes its probes", lambda: self.first.runs(TAGS[0]))
        manifest = yaml.safe_load(self.first.shell(f"cat {HOME}/manifests/kube-apiserver.yaml"))
        with open(self.folder / "apiserver.log", "w") as log:
            self.api_server = subprocess.Popen(
                self.first.prefix + manifest["spec"]["containers"][0]["command"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.write_objects()

    def join(self):
        for node in self.nodes[1:]:
            for name in SHARED:
                node.write(f"{HOME}/pki/{name}", self.first.shell(f"cat {HOME}/pki/{name}"))
            config = {"kind": "JoinConfiguration", "nodeRegistration": node.registration,
                      "controlPlane": {"localAPIEndpoint": node.endpoint}, "patches": PATCHES,
                      "discovery": {"file": {"kubeConfigPath": f"{HOME}/outer.conf"}}}
            for phase in ("certs", "control-plane"):
                node.kubeadm(f"join phase control-plane-prepare {phase}", config)
            newer = "etcd-join" in node.kubeadm("join phase --help").stdout
            done = node.kubeadm("join -v=1 phase " +
                                ("etcd-join" if newer else "control-plane-join etcd"), config)
            check("was promoted" in done.stderr, f"{node.name} joined as a learner")
            wait_for(f"{node.name} has joined", lambda: node.runs(TAGS[0]))
        voters = self.voters()
        check(voters == [node.name for node in self.nodes], f"three voters: {voters}")
        self.write_objects()
        self.check_objects(self.nodes)

    def upgrade_node(self, node, tag, timeout):
        self.init_phase(f"upload-config kubeadm --kubeconfig {HOME}/outer.conf", tag)
        return node.kubeadm("upgrade node phase control-plane", {
            "kind": "UpgradeConfiguration", "timeouts": {"upgradeManifests": timeout},
            "node": {"certificateRenewal": False, "patches": PATCHES}}, must=tag != MISSING_TAG)

    def upgrade(self):
        for node in self.nodes:
            self.upgrade_node(node, TAGS[1], "3m")
            wait_for(f"{node.name} is upgraded", lambda: node.runs(TAGS[1]))
        self.write_objects()
        self.check_objects(self.nodes)

    def fail_upgrade(self):
        node = self.nodes[2]
        node.shell(f"rm -rf {HOME}/tmp/kubeadm-backup-etcd-*")
        done = self.upgrade_node(node, MISSING_TAG, "20s")
        check("rolled the state back" in done.stderr, f"a rollback: {done.stdout}{done.stderr}")
        wait_for("kubeadm has rolled back", lambda: node.runs(TAGS[1]))
        self.write_objects()
        self.check_objects(self.nodes)

    def while_stopped(self, node, script):
        node.shell(f"mv {MANIFEST} {HOME}/etcd.yaml")
        wait_for("the member has stopped", lambda: not run(
            "kubectl", "-n", "kube-system", "get", "pod", f"etcd-{node.name}",
            "--ignore-not-found").stdout)
        node.shell(f"{script}; mv {HOME}/etcd.yaml {MANIFEST}")

    def put_back(self):
        """Restores kubeadm's copy of the live directory: first alone, then over the newer data."""
        node = self.nodes[2]
        copy = f"cp -r {HOME}/tmp/kubeadm-backup-etcd-*/etcd/. {DATA}"
        self.while_stopped(node, f"mv {DATA}/member {DATA}/original; {copy}")
        wait_for("the member refuses the copy alone",
                 lambda: "is a copy of a running member" in node.log())
        self.write_objects()
        self.while_stopped(node, f"rm -r {DATA}/member; mv {DATA}/original {DATA}/member; {copy}")
        wait_for("the member runs on its newer data", lambda: node.runs(TAGS[1]))
        check("ignoring an older copy" in node.log(), "the log names the copy")
        self.check_objects(self.nodes)

    def reset(self):
        for node in reversed(self.nodes[1:]):
            done = node.kubeadm("reset phase remove-etcd-member")
            check(node.name not in self.voters(), f"{node.name} is removed: {done.stderr}")
            node.shell(f"rm {HOME}/manifests/*")
            self.write_objects()
        self.check_objects([self.first])


def main():
    needed = ("KUBECONFIG", "ASPEN_IMAGE_LOAD", "ASPEN_NODE_EXEC")
    skip_without(", ".join(name for name in needed if not os.environ.get(name)))
    with tempfile.TemporaryDirectory() as folder:
        scenario = Scenario(pathlib.Path(folder))
        try:
            for step in (scenario.prepare, scenario.init, scenario.join, scenario.upgrade,
                         scenario.fail_upgrade, scenario.put_back, scenario.reset):
                step()
                say(f"done: {step.__name__} (kubeadm {scenario.version})")
        except RuntimeError as error:
            check(False, str(error))
            for node in scenario.nodes:
                print(f"{node.name}:\n{node.log()[-5000:]}")
        finally:
            if scenario.api_server:
                scenario.api_server.kill()


if __name__ == "__main__":
    run_main(main)
