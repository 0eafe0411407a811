"""A Kubernetes, by kubectl and helm as the environment gives them, and the images of this build."""
import base64
import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time

import yaml

from api import get  # also for those who import this

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..", "support"))
from verdict import check, need_programs, say, skip_without  # noqa: E402

SOURCE = os.environ.get("ASPEN_SOURCE", os.path.join(os.path.dirname(__file__), "../../.."))
BINARIES = os.environ.get("ASPEN_BIN", os.path.join(SOURCE, "build/release/bin"))
CHART = os.path.join(SOURCE, "charts/aspen")
SAMPLE = os.path.join(SOURCE, "charts/samples/cluster.yaml")
with open(os.path.join(CHART, "Chart.yaml"), encoding="utf-8") as _file:
    VERSION = yaml.safe_load(_file)["appVersion"]


def need(variables=(), programs=()):
    """Ends the process as skipped without a Kubernetes, or without one of these."""
    variables = ("KUBECONFIG", "ASPEN_IMAGE_LOAD", *variables)
    skip_without(", ".join(name for name in variables if not os.environ.get(name)))
    need_programs("kubectl", "helm", "etcdctl", *programs)


def run(arguments, stdin=None, timeout=120, check=True):
    done = subprocess.run(arguments, input=stdin, text=True, timeout=timeout,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    if check and done.returncode != 0:
        raise RuntimeError(f"{' '.join(arguments)}: {done.returncode}\n{done.stdout}{done.stderr}")
    return done


def kubectl(*arguments, **options):
    return run(["kubectl", *arguments], **options).stdout


def apply(objects):
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
    kubectl("apply", "-f", "-", stdin=text)


def aspen_resource(kind, namespace, name, spec):
    return {"apiVersion": "aspen.io/v1beta1", "kind": kind,
            "metadata": {"name": name, "namespace": namespace}, "spec": spec}


def tls_flags(files):
    """Of a client, for the files that Cluster.credentials() returns."""
    return ["--cacert", files["ca.crt"], "--cert", files["tls.crt"], "--key", files["tls.key"]]


class Timeout(Exception):
    pass


def wait(what, condition, seconds):
    """Until `condition` gives something; that, and after how long. The API has no other way to be
    told of what is not one object's condition."""
    began = time.monotonic()
    while True:
        try:
            value = condition()
        except (RuntimeError, KeyError, TypeError):
            value = None
        if value:
            return value, time.monotonic() - began
        if time.monotonic() - began > seconds:
            raise Timeout(f"{what}: not within {seconds} s")
        time.sleep(0.3)


@contextlib.contextmanager
def reporting(describe=None):
    """A timeout or a failed command ends the block as a failed check. describe() is printed."""
    try:
        yield
    except (Timeout, RuntimeError, subprocess.SubprocessError) as error:
        check(False, str(error))
        if describe:
            print(describe(), flush=True)


def delete_namespaces(*names):
    """Once their pods are gone: a namespace that has some looks again after half of their grace."""
    for name in names:
        run(["kubectl", "wait", "--for=delete", "pods", "--all", "-n", name, "--timeout=90s"],
            check=False)
    run(["kubectl", "delete", "namespace", *names, "--ignore-not-found", "--timeout=120s"],
        timeout=150, check=False)


def delete_data(namespace, name):
    """What a deleted cluster leaves: its claims and its CA."""
    kubectl("-n", namespace, "delete", "pvc,secret", "-l", f"aspen.io/cluster={name}",
            "--timeout=120s")


def remove_definitions():
    """What stays when a release is uninstalled, and would belong to that one."""
    plurals = ("aspenclusters", "aspenbackups", "aspenclients")
    # Kubernetes' CRD finalizer fails while the resource's watch cache is not initialized, and its
    # retry can take over a minute. A list initializes the cache.
    for plural in plurals:
        run(["kubectl", "get", "--raw", f"/apis/aspen.io/v1beta1/{plural}"], check=False)
    policies = [f"{what}-protection.aspen.io"
                for what in ("deletion", "namespace", "namespace-label", "volume", "revocation")]
    for kind, *names in (("crd", *(f"{plural}.aspen.io" for plural in plurals)),
                         ("validatingadmissionpolicybinding", *policies),
                         ("validatingadmissionpolicy", *policies)):
        run(["kubectl", "delete", kind, *names, "--ignore-not-found", "--timeout=60s"], check=False)


def helm_upgrade(namespace, *flags, chart=CHART):
    """Installs or upgrades the release `aspen`, and waits for it."""
    run(["helm", "upgrade", "--install", "aspen", chart, "-n", namespace, "--create-namespace",
         "--wait", "--timeout", "120s", *flags], timeout=180)


def install(namespace, *flags, chart=CHART):
    remove_definitions()
    helm_upgrade(namespace, *flags, chart=chart)


def uninstall(namespace, *others):
    """Deletes its clusters, the release, the namespace and the other namespaces."""
    kubectl("-n", namespace, "delete", "aspen", "--all", "--wait=true", check=False)
    run(["helm", "uninstall", "aspen", "-n", namespace, "--wait"], check=False, timeout=180)
    delete_namespaces(namespace, *others)


@contextlib.contextmanager
def workspace(namespace):
    """A temporary folder. It goes at the end of the block, after all in the namespace."""
    folder = temporary()
    try:
        yield folder
    finally:
        uninstall(namespace)
        shutil.rmtree(folder, ignore_errors=True)


def load_images():
    """aspen/node and aspen/operator of this build, by the names that the chart gives them. A note
    in the Kubernetes says which it has, so that the next test does not make them again."""
    parts = [os.path.join(BINARIES, name) for name in ("aspen-node", "aspenctl", "aspen-operator")]
    with os.scandir(os.path.join(SOURCE, "docker")) as recipe:
        parts += sorted(entry.path for entry in recipe)
    made_of = "\n".join(f"{path} {os.stat(path).st_mtime_ns}" for path in parts)
    place = {"name": "aspen-test-images", "namespace": "kube-system"}
    note = get("configmaps", *place.values())
    if note is not None and note["data"] == {"parts": made_of}:
        return
    with tempfile.TemporaryDirectory() as folder:
        run([os.path.join(SOURCE, "docker/build"), "--binaries", BINARIES, "--out", folder,
             "--only", "node,operator", "--tag", VERSION], timeout=900)
        archives = [os.path.join(folder, f"aspen-{name}.tar") for name in ("node", "operator")]
        for path in archives:
            say(f"{os.path.basename(path)}: {os.path.getsize(path) / 2**20:.1f} MiB")
        run(os.environ["ASPEN_IMAGE_LOAD"].split() + archives, timeout=600)
    apply([{"apiVersion": "v1", "kind": "ConfigMap", "metadata": place,
            "data": {"parts": made_of}}])


def load_program(folder, program):
    """An image with nothing but a program of this machine and its libraries."""
    name, path = os.path.basename(program), shutil.which(program)
    tree = os.path.join(folder, name)
    os.makedirs(os.path.join(tree, "bin"))
    shutil.copy(path, os.path.join(tree, "bin", name))
    for library in run(["ldd", path], check=False).stdout.split():
        if library.startswith("/"):
            # The program names only the loader by its path; that searches /usr/lib.
            place = tree + (os.path.dirname(library) if "/ld-linux" in library else "/usr/lib")
            os.makedirs(place, exist_ok=True)
            shutil.copy(library, place)
    tool = os.path.join(SOURCE, "docker/image-archive")
    layer, archive = os.path.join(folder, f"{name}.layer"), os.path.join(folder, f"{name}.tar")
    run([tool, "layer", "--tree", tree, "--out", layer])
    run([tool, "image", "--layer", layer, "--tag", f"aspen-test/{name}:{VERSION}",
         "--entrypoint", f"/bin/{name}", "--out", archive])
    run(os.environ["ASPEN_IMAGE_LOAD"].split() + [archive], timeout=300)
    return f"aspen-test/{name}:{VERSION}"


OPERATORS = "app.kubernetes.io/component=operator"


def ended_operators():
    """Containers of operators that ended and were started again in their pods: namespace and pod,
    how often, and the exit code of the last one."""
    found = []
    for pod in get("pods", labels=OPERATORS)["items"]:
        for each in pod["status"].get("containerStatuses", []):
            if each["restartCount"] > 0:
                place = pod["metadata"]["namespace"], pod["metadata"]["name"]
                code = each["lastState"].get("terminated", {}).get("exitCode")
                found.append((place, each["restartCount"], code))
    return found


def describe_operators():
    """What they did, why they ended and what their pods met: also of the process before."""
    text = ""
    for pod in get("pods", labels=OPERATORS)["items"]:
        place = ["-n", pod["metadata"]["namespace"]]
        name = pod["metadata"]["name"]
        text += kubectl(*place, "describe", "pod", name, check=False)
        for which in ("--previous", "--previous=false"):
            text += f"--- {name} {which}\n" + kubectl(*place, "logs", "--tail=40", which, name,
                                                      check=False)
    return text


class Cluster:
    """One AspenCluster and what belongs to it."""

    def __init__(self, namespace, name):
        self.namespace = namespace
        self.name = name

    def get(self, kind, name=None):
        return get(kind, name or self.name, self.namespace)

    def resource(self):
        return self.get("aspenclusters")

    def apply(self, spec):
        apply([aspen_resource("AspenCluster", self.namespace, self.name, spec)])

    def patch(self, spec):
        kubectl("-n", self.namespace, "patch", "aspen", self.name, "--type=merge", "-p",
                json.dumps({"spec": spec}))

    def scale(self, replicas):
        kubectl("-n", self.namespace, "scale", "aspen", self.name, f"--replicas={replicas}")

    def condition(self, type_):
        for each in self.resource()["status"].get("conditions", []):
            if each["type"] == type_:
                return each
        return {"status": "Unknown", "reason": "", "message": ""}

    def ready(self, replicas):
        """Ready for the present generation, with so many members, each in its role."""
        resource = self.resource()
        status = resource["status"]
        if status.get("observedGeneration") != resource["metadata"]["generation"]:
            return False
        if self.condition("Ready")["status"] != "True" or "operation" in status:
            return False
        pods = self.pods()
        if status["readyMembers"] != f"{replicas}/{replicas}" or len(pods) != replicas:
            return False
        # The status may still be that of pods that were replaced a moment ago.
        if not all(pod["status"].get("containerStatuses", [{}])[0].get("ready") for pod in pods):
            return False
        voters = min(replicas if replicas % 2 else replicas - 1, 7)
        roles = [member["role"] for member in status["members"]]
        return sum(role in ("Leader", "Voter") for role in roles) == voters

    def wait(self, what, condition, seconds):
        """As wait(), and describes the cluster if the time runs out."""
        try:
            return wait(what, condition, seconds)
        except Timeout:
            print(self.describe(), flush=True)
            raise

    def wait_ready(self, replicas, seconds):
        what = f"{self.name} ready with {replicas}"
        return self.wait(what, lambda: self.ready(replicas), seconds)[1]

    def pods(self):
        labels = f"app.kubernetes.io/instance={self.name},app.kubernetes.io/component=node"
        return get("pods", space=self.namespace, labels=labels)["items"]

    def leader(self):
        """Its name, once there is one: the status shows none while nobody leads."""
        found, _ = wait(f"{self.name} has a leader",
                        lambda: self.resource()["status"].get("leader"), 60)
        return found

    def claim(self, ordinal):
        return self.get("persistentvolumeclaims", f"data-{self.name}-{ordinal}")

    def describe(self, *more):
        """`more` are the arguments of another `kubectl describe` in its namespace."""
        text = kubectl("-n", self.namespace, "describe", "aspen", self.name, check=False)
        text += kubectl("-n", self.namespace, "get", "pods,pvc,sts", "-o", "wide", check=False)
        for pod in self.pods():
            name = pod["metadata"]["name"]
            text += f"--- {name}\n" + run(["kubectl", "-n", self.namespace, "logs", "--tail=15",
                                           name], check=False).stdout
        text += describe_operators()
        if more:
            text += kubectl("-n", self.namespace, "describe", *more, check=False)
        return text

    def credentials(self, folder):
        """Files of c-client-tls."""
        secret = self.get("secrets", f"{self.name}-client-tls")
        os.makedirs(folder, exist_ok=True)
        paths = {}
        for key in ("ca.crt", "tls.crt", "tls.key"):
            paths[key] = os.path.join(folder, key)
            with open(paths[key], "wb") as file:
                file.write(base64.b64decode(secret["data"][key]))
        return paths

    def endpoint(self):
        return f"{self.name}-client.{self.namespace}.svc:2379"

    def etcdctl(self, files, *arguments, check=True):
        return run(["etcdctl", "--endpoints", "https://" + self.endpoint(), *tls_flags(files),
                    *arguments], check=check)

    def wait_serving(self, files, *command, seconds=60):
        """Until a command of etcdctl succeeds. Who forwards the client Service's address hears of
        its endpoints later than the resource does."""
        wait(f"{self.name} serves {command}",
             lambda: self.etcdctl(files, *command, check=False).returncode == 0, seconds)


def temporary():
    return tempfile.mkdtemp(prefix="aspen-kube-")
