"""One Kubernetes of this folder with the real operator in it, and what tests ask of it."""
import base64
import json
import os
import shutil
import signal
import subprocess
import tempfile
import threading
import time
import urllib.error
import urllib.request

from api_server import ApiServer
from objects import Objects
from workloads import BINARIES, Workloads
from writers import WriterProcess

SPACE = "default"
PATIENCE = float(os.environ.get("ASPEN_TEST_PATIENCE", 120))  # seconds for one wait


class Timeout(Exception):
    pass


def wait(what, happened, seconds=None):
    """Until `happened` gives something; that. Looks often: it is no call to anybody."""
    seconds = seconds or PATIENCE
    end = time.monotonic() + seconds
    while True:
        value = happened()
        if value:
            return value
        if time.monotonic() > end:
            raise Timeout(f"{what}: not within {seconds:.0f} s")
        time.sleep(0.03)


class Operator:
    """The process. The identity stays, so that a new one need not wait for the lease to expire."""

    def __init__(self, server, folder, watch_log=None):
        self.server, self.folder = server, folder
        self.watch_log = watch_log   # called with each line of its log, as an object
        self.process = None
        self.starts = 0
        self.arguments = []          # further ones
        self.token = os.path.join(folder, "token")
        self.port = 8080
        self._mutex = threading.Lock()
        self._kubeconfig = os.path.join(folder, "kubeconfig")
        self.set_token("first")
        with open(self._kubeconfig, "w") as file:
            file.write(f"""apiVersion: v1
kind: Config
current-context: here
clusters: [{{name: here, cluster: {{server: "{server.url}"}}}}]
contexts: [{{name: here, context: {{cluster: here, user: me}}}}]
users: [{{name: me, user: {{tokenFile: {self.token}}}}}]
""")

    def set_token(self, text):
        with open(self.token + ".new", "w") as file:
            file.write(text)
        os.rename(self.token + ".new", self.token)

    def start(self, programs=BINARIES):
        with self._mutex:
            self.starts += 1
            self.process = subprocess.Popen(
                [os.path.join(programs, "aspen-operator"), "--kubeconfig", self._kubeconfig,
                 "--identity=operator", f"--listen-http=127.0.0.1:{self.port}",
                 *self.arguments],
                stderr=subprocess.PIPE, text=True)
        threading.Thread(target=self._read, args=(self.process,), daemon=True).start()

    def _read(self, process):
        with open(os.path.join(self.folder, "operator.log"), "a") as log:
            for line in process.stderr:
                log.write(line)
                log.flush()
                if self.watch_log is not None:
                    try:
                        self.watch_log(json.loads(line))
                    except ValueError:
                        pass

    def last_lines(self):
        with open(os.path.join(self.folder, "operator.log")) as log:
            return "".join(log.readlines()[-12:])

    def kill(self):
        """-9"""
        with self._mutex:
            self.process.kill()
            self.process.wait()

    def ended(self):
        """The exit status if it has ended."""
        return self.process.poll()

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        try:
            return self.process.wait(30)
        except subprocess.TimeoutExpired:
            self.process.kill()
            return self.process.wait()

    def serves(self):
        try:
            return self.metric("aspen_operator_build_info") == 1
        except (urllib.error.URLError, OSError):
            return False

    def metric(self, name):
        """The sum of all series of that name and labels' beginning."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/metrics", timeout=30) as answer:
            lines = answer.read().decode().splitlines()
        values = [float(line.rsplit(" ", 1)[1]) for line in lines
                  if line.startswith(name) and line[len(name)] in " {"]
        return sum(values)

    def cpu_seconds(self):
        with open(f"/proc/{self.process.pid}/stat") as file:
            fields = file.read().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def resident_bytes(self):
        with open(f"/proc/{self.process.pid}/statm") as file:
            return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")


class World:
    """Begins with `with`; the operator is started by the test."""

    def __init__(self, hosts_file):
        self.folder = tempfile.mkdtemp(prefix="aspen-fake-")
        self.objects = Objects()
        self.server = ApiServer(self.objects)
        self.workloads = Workloads(self.objects, self.folder, hosts_file)
        self.server.log_of = self.workloads.log_of
        self.operator = None
        self.writers = []

    def __enter__(self):
        self.server.__enter__()
        self.workloads.__enter__()
        self.operator = Operator(self.server, self.folder)
        return self

    def __exit__(self, kind, *_):
        if kind is not None:
            print(self.tail(), flush=True)
        for writers in self.writers:
            writers.abandon()
        if self.operator.process is not None:
            self.operator.kill()
        self.workloads.__exit__()
        self.server.__exit__()
        shutil.rmtree(self.folder, ignore_errors=True)

    def tail(self, lines=40):
        """What people would look at."""
        text = ""
        for item in self.objects.list("aspenclusters")[0]:
            text += json.dumps({"spec": item["spec"], "status": item.get("status")}) + "\n"
        for item in self.objects.list("pods")[0]:
            text += f"{item['metadata']['name']} {json.dumps(item.get('status'))}\n"
        try:
            with open(os.path.join(self.folder, "operator.log")) as file:
                text += "".join(file.readlines()[-lines:])
        except OSError:
            pass
        for pod in list(self.workloads.pods.values()):
            try:
                with open(os.path.join(pod.folder, "log")) as file:
                    text += f"--- {pod.name}\n" + "".join(file.readlines()[-8:])
            except OSError:
                pass
        return text

    # ---- clusters

    def make(self, name, replicas, **spec):
        spec = {"replicas": replicas, "storage": {"size": "1Gi"}, **spec}
        self.objects.create("aspenclusters", SPACE, {"metadata": {"name": name}, "spec": spec})

    def patch(self, name, **spec):
        self.objects.patch("aspenclusters", SPACE, name, {"spec": spec})

    def annotate(self, name, annotations):
        self.objects.patch("aspenclusters", SPACE, name, {"metadata": {"annotations": annotations}})

    def scale(self, name, replicas):
        self.patch(name, replicas=replicas)

    def uids(self, plural="pods"):
        return {item["metadata"]["name"]: item["metadata"]["uid"]
                for item in self.objects.list(plural)[0]}

    def cluster(self, name):
        return self.objects.get("aspenclusters", SPACE, name)

    def condition(self, name, kind):
        for each in self.cluster(name).get("status", {}).get("conditions", []):
            if each["type"] == kind:
                return each
        return {"status": "Unknown", "reason": "", "message": ""}

    def ready(self, name, replicas):
        """Ready for the present generation, with so many members, each in its role."""
        item = self.cluster(name)
        status = item.get("status", {})
        if status.get("observedGeneration") != item["metadata"]["generation"]:
            return False
        if self.condition(name, "Ready")["status"] != "True" or "operation" in status:
            return False
        pods = [pod for pod in self.objects.list("pods", SPACE)[0]
                if pod["metadata"]["labels"].get("aspen.io/cluster") == name]
        if status["readyMembers"] != f"{replicas}/{replicas}" or len(pods) != replicas:
            return False
        roles = [member["role"] for member in status["members"]]
        voters = min(replicas if replicas % 2 else replicas - 1, 7)
        return sum(role in ("Leader", "Voter") for role in roles) == voters

    def wait_ready(self, name, replicas, seconds=None):
        began = time.monotonic()
        wait(f"{name} ready with {replicas}", lambda: self.ready(name, replicas), seconds)
        return time.monotonic() - began

    def events(self):
        return [item["reason"] for item in self.objects.list("events")[0]]

    def credentials(self, name, folder):
        """Flags of a client, with the files of its Secret as they are now."""
        secret = self.objects.get("secrets", SPACE, f"{name}-client-tls")
        folder = os.path.join(self.folder, folder)
        os.makedirs(folder, exist_ok=True)
        flags = []
        for flag, key in (("--cacert", "ca.crt"), ("--cert", "tls.crt"), ("--key", "tls.key")):
            path = os.path.join(folder, key)
            with open(path, "wb") as file:
                file.write(base64.b64decode(secret["data"][key]))
            flags += [flag, path]
        return flags


class Writers(WriterProcess):
    def __init__(self, world, name, replicas, clients=4):
        number = len(world.writers)
        endpoints = [f"{name}-{i}.{name}-peer.{SPACE}.svc:2379" for i in range(replicas)]
        super().__init__(BINARIES, "--endpoints", ",".join(endpoints), f"--clients={clients}",
                         f"--prefix=writers{number}/",
                         *world.credentials(name, f"writers{number}"))
        world.writers.append(self)

    def abandon(self):
        self.process.kill()
        self.process.wait()
