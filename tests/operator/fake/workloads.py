"""What else a Kubernetes does: StatefulSets make pods and claims, claims get volumes, pods run the
real aspen-node, each on a loopback address of its own, and what has lost its owner goes.

Names of pods stand in the hosts file of this mount namespace (sandbox.py). The programs are started
as the pod's template says, with the paths of its volumes in place of those of a container.
"""
import base64
import copy
import hashlib
import itertools
import json
import os
import shutil
import signal
import subprocess
import threading
import time
import urllib.error
import urllib.request

import budgets
from objects import SOURCE, Refused, timestamp

BINARIES = os.environ.get("ASPEN_BIN", os.path.join(SOURCE, "build/release/bin"))
IMAGES = {}  # image: the folder of its programs, where that is not BINARIES
TICK = 0.1          # seconds between looks
RESTART_AFTER = 1   # seconds, where a kubelet waits ten
PROTECTION = "kubernetes.io/pvc-protection"


def condition(name, yes):
    return {"type": name, "status": "True" if yes else "False", "lastTransitionTime": timestamp()}


def owner_of(kind, item):
    return {"apiVersion": item["apiVersion"], "kind": kind, "name": item["metadata"]["name"],
            "uid": item["metadata"]["uid"], "controller": True, "blockOwnerDeletion": True}


def revision_of(stateful_set):
    text = json.dumps(stateful_set["spec"]["template"], sort_keys=True)
    digest = hashlib.sha256(text.encode()).hexdigest()[:10]
    return f"{stateful_set['metadata']['name']}-{digest}"


class Hosts:
    """The names of pods, in a file that is written in place: it is a mount point."""

    def __init__(self, path):
        self._path, self._names, self._mutex = path, {}, threading.Lock()

    def set(self, name, address):
        with self._mutex:
            if address:
                self._names[name] = address
            else:
                self._names.pop(name, None)
            lines = ["127.0.0.1 localhost\n"]
            lines += [f"{ip} {host}\n" for host, ip in sorted(self._names.items())]
            with open(self._path, "r+") as file:
                file.write("".join(lines))
                file.truncate()


class Pod:
    """A pod's processes, on a thread that ends with it."""

    def __init__(self, cluster, item, address):
        self.cluster, self.item, self.address = cluster, item, address
        self.space = item["metadata"]["namespace"]
        self.name = item["metadata"]["name"]
        self.uid = item["metadata"]["uid"]
        self.host = f"{self.name}.{item['spec']['subdomain']}.{self.space}.svc"
        self.folder = os.path.join(cluster.folder, "pods", self.uid)
        self.process = None
        self.ready, self.waiting = None, ""
        self.restarts = 0
        self.failed_probes = 0
        self.wounded = False  # killed by a test, at once and without its preStop
        self.container = item["spec"]["containers"][0]
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    # ---- volumes

    def _volume(self):
        return self.cluster.path_of_claim(self.space, f"data-{self.name}")

    def _replace(self, text):
        for inside, outside in (("/var/lib/aspen", self._volume()),
                                ("/etc/aspen", self.folder)):
            text = text.replace(inside, outside)
        return text

    def _write(self, folder, name, data):
        path = os.path.join(self.folder, folder, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        try:
            with open(path, "rb") as file:
                if file.read() == data:
                    return
        except OSError:
            pass
        with open(path + ".new", "wb") as file:
            file.write(data)
        os.rename(path + ".new", path)

    def _mount(self):
        """False while something is missing."""
        if self.process is not None and self.name in self.cluster.held:
            return True
        objects = self.cluster.objects
        for volume in self.item["spec"].get("volumes", []):
            if "configMap" in volume:
                found = objects.find("configmaps", self.space, volume["configMap"]["name"])
                data = {key: self._replace(text).encode()
                        for key, text in (found or {}).get("data", {}).items()}
            elif "secret" in volume:
                found = objects.find("secrets", self.space, volume["secret"]["secretName"])
                data = {key: base64.b64decode(text)
                        for key, text in (found or {}).get("data", {}).items()}
            else:
                continue
            if found is None:
                return False
            for key, content in data.items():
                self._write(volume["name"], key, content)
        return self._volume() is not None

    # ---- the process

    def _environment(self):
        values = {}
        for each in self.container.get("env", []):
            value = each.get("value", self.name)
            for name, before in values.items():
                value = value.replace(f"$({name})", before)
            values[each["name"]] = value
        return {"PATH": os.environ["PATH"], **values}

    def _program(self, name):
        return os.path.join(IMAGES.get(self.container["image"], BINARIES), name)

    def _with_own_etc(self, command):
        """Runs it in a mount namespace in which /etc/aspen holds the pod's volumes. The process
        keeps its pid, and knows only the host names that exist at its start."""
        etc = os.path.join(self.folder, "etc")
        shutil.rmtree(etc, ignore_errors=True)
        os.mkdir(etc)
        os.symlink(self.folder, os.path.join(etc, "aspen"))
        for path in ("/etc/hosts", "/etc/nsswitch.conf", "/etc/ld.so.cache"):
            if os.path.exists(path):
                shutil.copy(path, etc)
        return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc && exec "$@"', etc,
                *command]

    def _start(self):
        program = self._program("aspen-node")
        arguments = self.container.get("args", [])
        environment = self._environment()
        if self.cluster.listen_flags:
            command = [program, *map(self._replace, arguments)]
            for name, port in (("client", 2379), ("peer", 2380), ("http", 2381)):
                command.append(f"--listen-{name}={self.address}:{port}")
        else:
            command = self._with_own_etc([program, *arguments])
            environment.setdefault("ASPEN_LISTEN_HOST", "*")  # as the image does
        with open(os.path.join(self.folder, "log"), "ab") as log:
            self.process = subprocess.Popen(command, env=environment,
                                            stdout=log, stderr=log, cwd=self.folder)

    def _stop(self):
        if self.process is None or self.process.poll() is not None:
            return
        if not self.wounded:
            hook = self.container.get("lifecycle", {}).get("preStop", {}).get("exec", {})
            command = [self._replace(each) for each in hook.get("command", [])]
            if command:
                command[0] = self._program(command[0])
                subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                               timeout=self.item["spec"]["terminationGracePeriodSeconds"],
                               check=False)
            self.process.send_signal(signal.SIGTERM)
            try:
                self.process.wait(self.item["spec"]["terminationGracePeriodSeconds"])
            except subprocess.TimeoutExpired:
                self.process.kill()
        self.process.kill()
        self.process.wait()

    def _probe(self):
        try:
            with urllib.request.urlopen(f"http://{self.address}:2381/readyz", timeout=3) as answer:
                return answer.status == 200
        except (urllib.error.URLError, OSError):
            return False

    def _check_readiness(self):
        self.failed_probes = 0 if self._probe() else self.failed_probes + 1
        threshold = self.container["readinessProbe"].get("failureThreshold", 3)
        self._report(self.failed_probes < (threshold if self.ready else 1))

    def _report(self, ready, waiting=""):
        if (ready, waiting) == (self.ready, self.waiting):
            return
        self.ready, self.waiting = ready, waiting
        state = {"waiting": {"reason": waiting}} if waiting else {"running": {}}
        status = {"phase": "Pending" if waiting else "Running", "podIP": self.address,
                  "conditions": [condition("PodScheduled", True), condition("Ready", ready)],
                  "containerStatuses": [{"name": self.container["name"], "state": state,
                                         "ready": bool(ready), "restartCount": self.restarts}]}
        if waiting == "CrashLoopBackOff":
            status["containerStatuses"][0]["lastState"] = {
                "terminated": {"exitCode": self.process.returncode}}
        try:
            self.cluster.objects.patch("pods", self.space, self.name,
                                       {"metadata": {"uid": self.uid}, "status": status},
                                       "kubelet", status=True)
        except Refused:
            pass

    def _run(self):
        os.makedirs(self.folder, exist_ok=True)
        self.cluster.hosts.set(self.host, self.address)
        while not self._deleted():
            if self.cluster.frozen:
                pass
            elif not self._mount():
                self._report(False, "ContainerCreating")
            elif self.process is None or self.process.poll() is not None:
                if self.process is not None:
                    self.restarts += 1
                    self._report(False, "CrashLoopBackOff" if self.restarts > 1 else "")
                    time.sleep(RESTART_AFTER)
                if not self._deleted():
                    self._start()
            else:
                self._check_readiness()
            time.sleep(self.cluster.probe_seconds if self.ready else TICK)
        self._stop()
        self.cluster.hosts.set(self.host, None)
        shutil.rmtree(self.folder, ignore_errors=True)
        live = self.cluster.objects.find("pods", self.space, self.name)
        if live is not None and live["metadata"]["uid"] == self.uid:
            self.cluster.objects.gone("pods", self.space, self.name)

    def _deleted(self):
        if self.cluster.stopped.is_set() or self.wounded:
            return True
        live = self.cluster.objects.find("pods", self.space, self.name)
        return (live is None or live["metadata"]["uid"] != self.uid
                or "deletionTimestamp" in live["metadata"])


class Workloads:
    """All controllers, and Nodes n1.internal to n5.internal, whose labels say n1 to n5 as on many
    clouds. Begins with `with`."""

    def __init__(self, objects, folder, hosts_file):
        self.objects, self.folder, self.domain = objects, folder, ".internal"
        self.hosts = Hosts(hosts_file)
        self.stopped = threading.Event()
        self.frozen = False         # nothing is started
        self.probe_seconds = 0.5
        self.listen_flags = True    # False: a node has the arguments and the paths of its pod
        self.held = set()           # names of pods whose files stay as they are
        self.pods = {}              # uid: Pod
        self._addresses = itertools.count(1)
        self._nodes = [f"n{i}" for i in range(1, 6)]
        self._next_node = itertools.cycle(self._nodes)
        self._thread = threading.Thread(target=self._run, daemon=True)
        for name in self._nodes:
            labels = {"kubernetes.io/hostname": name}
            objects.create("nodes", "", {"metadata": {"name": name + self.domain, "labels": labels},
                                         "spec": {},
                                         "status": {"conditions": [condition("Ready", True)]}})

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        for pod in list(self.pods.values()):
            pod.wounded = True  # no preStop: this is the end
        self.stopped.set()
        self._thread.join()
        for pod in list(self.pods.values()):
            pod.thread.join()

    def path_of_claim(self, space, name):
        claim = self.objects.find("persistentvolumeclaims", space, name)
        volume = claim and claim["spec"].get("volumeName")
        return volume and os.path.join(self.folder, "volumes", volume)

    def log_of(self, uid, lines):
        try:
            with open(os.path.join(self.folder, "pods", uid, "log"), "rb") as log:
                return b"".join(log.readlines()[-lines:])
        except FileNotFoundError:
            raise Refused(400, "BadRequest", "the container has not started") from None

    def wipe(self, space, name):
        """Empties a pod's volume under its running process, which has to notice that itself."""
        volume = self.path_of_claim(space, f"data-{name}")
        os.rename(volume, volume + ".wiped")
        os.makedirs(volume, exist_ok=True)
        shutil.rmtree(volume + ".wiped")

    def _run(self):
        while not self.stopped.is_set():
            try:
                self._step()
            except Refused:
                pass  # something else was changed meanwhile
            with self.objects.changed:
                self.objects.changed.wait(TICK)
            time.sleep(0.02)  # several changes at a time

    def _step(self):
        self._collect_garbage()
        for item in self.objects.list("statefulsets")[0]:
            self._sync(item)
        self._bind_claims()
        self._start_pods()
        self._release_claims()
        self._count_budgets()

    def _count_budgets(self):
        for budget in self.objects.list("poddisruptionbudgets")[0]:
            space = budget["metadata"]["namespace"]
            pods = self.objects.list("pods", space)[0]
            expected = sum(item["spec"]["replicas"]
                           for item in self.objects.list("statefulsets", space)[0]
                           if budgets.matches(budget, {"metadata": {
                               "namespace": space, **item["spec"]["template"]["metadata"]}}))
            status = budgets.status_of(budget, pods, expected)
            if budget.get("status") != status:
                self.objects.update("poddisruptionbudgets", space, {**budget, "status": status},
                                    "controller", True)

    # ---- StatefulSets

    def _own(self, plural, item):
        uid = item["metadata"]["uid"]
        return {other["metadata"]["name"]: other
                for other in self.objects.list(plural, item["metadata"]["namespace"])[0]
                if any(owner["uid"] == uid
                       for owner in other["metadata"].get("ownerReferences", []))}

    def _adopt(self, item):
        """Pods that nobody controls and that the selector finds, if it is there still."""
        space, name = item["metadata"]["namespace"], item["metadata"]["name"]
        labels = item["spec"]["selector"]["matchLabels"].items()
        with self.objects.changed:
            live = self.objects.get("statefulsets", space, name)
            if live["metadata"]["uid"] != item["metadata"]["uid"]:
                return
            for pod in list(self.objects.list("pods", space)[0]):
                meta = pod["metadata"]
                if not meta.get("ownerReferences") and labels <= meta.get("labels", {}).items():
                    self.objects.patch("pods", space, meta["name"], {"metadata": {
                        "ownerReferences": [owner_of("StatefulSet", item)]}}, "controller")

    def _sync(self, item):
        name, space = item["metadata"]["name"], item["metadata"]["namespace"]
        self._adopt(item)
        replicas = item["spec"]["replicas"]
        revision = revision_of(item)
        pods = self._own("pods", item)
        wanted = [f"{name}-{i}" for i in range(replicas)]
        for pod in wanted:
            if pod not in pods:
                self._make_claim(item, pod)
                self._make_pod(item, pod, revision)
        for pod in pods:
            if pod not in wanted:
                self.objects.delete("pods", space, pod)
        ready = sum(pod.get("status", {}).get("containerStatuses", [{}])[0].get("ready", False)
                    for pod in pods.values())
        status = {"observedGeneration": item["metadata"]["generation"], "replicas": len(pods),
                  "readyReplicas": ready, "updateRevision": revision, "currentRevision": revision}
        if item.get("status") != status:
            self.objects.patch("statefulsets", space, name, {"status": status}, "controller", True)

    def _make_claim(self, item, pod):
        space = item["metadata"]["namespace"]
        for template in item["spec"].get("volumeClaimTemplates", []):
            name = f"{template['metadata']['name']}-{pod}"
            if self.objects.find("persistentvolumeclaims", space, name):
                continue
            meta = {"name": name, "labels": dict(template["metadata"].get("labels", {})),
                    "finalizers": [PROTECTION]}
            policy = item["spec"].get("persistentVolumeClaimRetentionPolicy", {})
            if policy.get("whenDeleted") == "Delete":
                meta["ownerReferences"] = [owner_of("StatefulSet", item)]
            self.objects.create("persistentvolumeclaims", space,
                                {"metadata": meta, "spec": copy.deepcopy(template["spec"])})

    def _make_pod(self, item, pod, revision):
        if self.objects.find("pods", item["metadata"]["namespace"], pod):
            return
        template = copy.deepcopy(item["spec"]["template"])
        template["metadata"]["name"] = pod
        template["metadata"]["labels"]["controller-revision-hash"] = revision
        template["metadata"]["labels"]["statefulset.kubernetes.io/pod-name"] = pod
        template["metadata"]["ownerReferences"] = [owner_of("StatefulSet", item)]
        template["spec"].update(hostname=pod, subdomain=item["spec"]["serviceName"])
        template["status"] = {"phase": "Pending"}
        self.objects.create("pods", item["metadata"]["namespace"], template)

    # ---- volumes

    def _bind_claims(self):
        for claim in self.objects.list("persistentvolumeclaims")[0]:
            if "volumeName" in claim["spec"] or "deletionTimestamp" in claim["metadata"]:
                continue
            volume = "pv-" + claim["metadata"]["uid"]
            os.makedirs(os.path.join(self.folder, "volumes", volume), exist_ok=True)
            term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In",
                                          "values": [next(self._next_node)]}]}
            self.objects.create("persistentvolumes", "", {
                "metadata": {"name": volume},
                "spec": {"local": {"path": volume},
                         "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}})
            self.objects.patch("persistentvolumeclaims", claim["metadata"]["namespace"],
                               claim["metadata"]["name"], {"spec": {"volumeName": volume}})

    def _release_claims(self):
        for claim in self.objects.list("persistentvolumeclaims")[0]:
            meta = claim["metadata"]
            pod = meta["name"].split("-", 1)[1]
            if "deletionTimestamp" not in meta or self.objects.find("pods", meta["namespace"], pod):
                continue
            self.objects.gone("persistentvolumeclaims", meta["namespace"], meta["name"])
            volume = claim["spec"].get("volumeName")
            if volume:
                self.objects.gone("persistentvolumes", "", volume)
                shutil.rmtree(os.path.join(self.folder, "volumes", volume), ignore_errors=True)

    # ---- pods

    def _start_pods(self):
        live = {item["metadata"]["uid"]: item for item in self.objects.list("pods")[0]}
        for uid, pod in list(self.pods.items()):
            if uid not in live and not pod.thread.is_alive():
                del self.pods[uid]
        for uid, item in live.items():
            if uid in self.pods:
                if not self.pods[uid].thread.is_alive():
                    # Killed by a test, or deleted before it ran.
                    self.objects.gone("pods", item["metadata"]["namespace"],
                                      item["metadata"]["name"])
                continue
            meta = item["metadata"]
            if "nodeName" not in item["spec"]:
                host = self._host_of(meta["namespace"], f"data-{meta['name']}")
                if host is None or self.objects.find("nodes", "", host) is None:
                    continue
                self.objects.patch("pods", meta["namespace"], meta["name"],
                                   {"spec": {"nodeName": host}})
                continue
            number = next(self._addresses)
            address = f"127.{10 + number // 62500}.{number // 250 % 250}.{number % 250 + 1}"
            self.pods[uid] = Pod(self, copy.deepcopy(item), address)

    def _host_of(self, space, claim):
        found = self.objects.find("persistentvolumeclaims", space, claim)
        if found is None or "volumeName" not in found["spec"]:
            return None
        volume = self.objects.get("persistentvolumes", "", found["spec"]["volumeName"])
        (term,) = volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"]
        return term["matchExpressions"][0]["values"][0] + self.domain

    # ---- owners

    def _collect_garbage(self):
        kinds = ("aspenclusters", "statefulsets", "services", "configmaps", "secrets", "pods",
                 "persistentvolumeclaims", "poddisruptionbudgets", "aspenclients", "jobs")
        lists = {plural: self.objects.list(plural)[0] for plural in kinds}
        alive = {item["metadata"]["uid"] for items in lists.values() for item in items}
        for plural, items in lists.items():
            for item in items:
                owners = item["metadata"].get("ownerReferences", [])
                if owners and not any(owner["uid"] in alive for owner in owners):
                    self.objects.delete(plural, item["metadata"]["namespace"],
                                        item["metadata"]["name"])
