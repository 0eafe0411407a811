"""An API server with its store, as envtest starts them: from KUBEBUILDER_ASSETS.

ASPEN_STORES  URLs of what is to be its store instead of an etcd of its own: an empty Aspen
"""
import json
import os
import re
import shutil
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "support"))
import processes  # noqa: E402
from cluster import EtcdCluster, http_get, wait_until  # noqa: E402
from ports import free_ports  # noqa: E402

TOKEN = "of-the-test"
NEEDED = ("etcd", "kube-apiserver", "kubectl")


def missing():
    """What this test lacks; empty: nothing."""
    assets = os.environ.get("KUBEBUILDER_ASSETS", "")
    if not assets:
        return "KUBEBUILDER_ASSETS, a folder with " + ", ".join(NEEDED)
    return ", ".join(name for name in NEEDED if not os.access(os.path.join(assets, name), os.X_OK))


class ApiServer:
    """Begins with `with`; ends its processes at its end. `stores`: as ASPEN_STORES."""

    def __init__(self, stores=os.environ.get("ASPEN_STORES"), flags=()):
        self.assets = os.environ["KUBEBUILDER_ASSETS"]
        self.folder = tempfile.mkdtemp(prefix="aspen-crd-")
        self.port = free_ports(1)[0]
        self.url = f"https://127.0.0.1:{self.port}"
        self._processes = []
        self._context = ssl._create_unverified_context()
        self._flags = flags
        self.stores = stores or self._start_etcd()
        self._start_server(self.stores, flags)

    def __enter__(self):
        self._wait_ready()
        return self

    def __exit__(self, *_):
        processes.stop(reversed(self._processes))
        shutil.rmtree(self.folder, ignore_errors=True)

    def restart(self):
        """Kills the API server and starts another on the same store, without waiting for it."""
        former = self._processes.pop()
        former.kill()
        former.wait()
        self._start_server(self.stores, self._flags)

    def _path(self, name):
        return os.path.join(self.folder, name)

    def _start(self, name, *arguments):
        command = [os.path.join(self.assets, name), *arguments]
        self._processes.append(processes.start(command, self._path(name + ".log")))

    def _start_etcd(self):
        """Returns its URL."""
        etcd = EtcdCluster(1, self._path("etcd"), binary=os.path.join(self.assets, "etcd"),
                           flags=["--unsafe-no-fsync"])
        etcd.start_all()
        self._processes += etcd.processes
        return f"http://{etcd.client[0]}"

    def _start_server(self, stores, flags):
        with open(self._path("tokens"), "w") as tokens:
            tokens.write(f'{TOKEN},admin,admin,"system:masters"\n')
        subprocess.run(["openssl", "genrsa", "-out", self._path("sa.key"), "2048"], check=True,
                       capture_output=True)
        self._start("kube-apiserver", f"--etcd-servers={stores}",
                    f"--secure-port={self.port}", "--bind-address=127.0.0.1",
                    "--cert-dir=" + self._path("certificates"),
                    "--token-auth-file=" + self._path("tokens"), "--authorization-mode=RBAC",
                    "--service-account-issuer=https://kubernetes.default.svc",
                    "--service-account-key-file=" + self._path("sa.key"),
                    "--service-account-signing-key-file=" + self._path("sa.key"),
                    "--service-cluster-ip-range=10.0.0.0/16",
                    "--disable-admission-plugins=ServiceAccount", *flags)

    def _wait_ready(self):
        deadline = time.monotonic() + 120
        while time.monotonic() < deadline:
            if any(process.poll() is not None for process in self._processes):
                break
            try:
                if self.call("GET", "/readyz")[0] == 200:
                    return
            except OSError:
                pass
            time.sleep(0.2)  # it has no other way to say that it is up
        with open(self._path("kube-apiserver.log")) as log:
            print(log.read()[-4000:])
        self.__exit__()
        raise RuntimeError("the API server does not become ready")

    def open(self, request):
        """The answer, to be read as it comes."""
        return urllib.request.urlopen(request, context=self._context, timeout=60)

    def call(self, method, path, body=None, content="application/json"):
        """Status and decoded body."""
        request = urllib.request.Request(self.url + path, method=method,
                                         data=None if body is None else json.dumps(body).encode())
        request.add_header("Authorization", "Bearer " + TOKEN)
        request.add_header("Content-Type", content)
        try:
            with self.open(request) as answer:
                return answer.status, _decode(answer.read())
        except urllib.error.HTTPError as error:
            return error.code, _decode(error.read())

    def expect_range_stream(self, cluster):
        """From 1.37, it fills its caches by RangeStream, but silently falls back to Range."""
        version = self.call("GET", "/version")[1]["gitVersion"]
        if int(version.split(".")[1]) < 37:
            return
        series = r'^aspen_grpc_server_handled_total{(?=.*"RangeStream")(?=.*"OK").*} (\S+)$'

        def served():
            pages = "".join(http_get(address, "/metrics")[1] for address in cluster.http)
            return sum(map(float, re.findall(series, pages, re.M)))

        print(f"{version}: {wait_until(served, 'RangeStream is in use'):.0f} calls of RangeStream")

    def kubectl(self, *arguments, text=None):
        command = [os.path.join(self.assets, "kubectl"), "--server", self.url, "--token", TOKEN,
                   "--insecure-skip-tls-verify", "--cache-dir", self._path("cache"), *arguments]
        environment = {k: v for k, v in os.environ.items() if k != "KUBECONFIG"}
        environment["KUBECONFIG"] = os.devnull
        return subprocess.run(command, input=text, capture_output=True, text=True, timeout=120,
                              env=environment)


def _decode(body):
    try:
        return json.loads(body)
    except ValueError:
        return {"message": body.decode(errors="replace")}
