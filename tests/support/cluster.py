"""Starts clusters of real processes for test scripts. cluster.h is its counterpart in C++.

Only this module knows how a cluster is formed, so that a new flag or step changes one place.
`Cluster` runs aspen-node and `EtcdCluster` runs etcd. They share an interface, so that a test's
expectations can be checked against etcd itself. A node dies with the thread that started it.
"""
import contextlib
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

import processes
from certificates import Certificates
from gateway_client import coded, post
from ports import free_ports

START_WAIT_S = 60
POLL_S = 0.02
EXTRA_PAUSE_MAX_S = 0.5


class ClusterError(Exception):
    pass


def children_cpu_s():
    times = os.times()
    return times.children_user + times.children_system


def wait_until(condition, what, limit_s=START_WAIT_S):
    """The first true value of condition(); fails with `what` and the last exception."""
    began = time.monotonic()
    last = None
    while True:
        spent = children_cpu_s()
        try:
            value = condition()
            if value:
                return value
        except (OSError, ValueError, subprocess.SubprocessError) as error:
            last = error
        waited = time.monotonic() - began
        if waited > limit_s:
            raise ClusterError(f"waited {limit_s} s: {what}" + (f" ({last})" if last else ""))
        # A condition that starts a program would otherwise take a processor from what it awaits.
        cost = children_cpu_s() - spent
        time.sleep(POLL_S + (min(cost + waited / 4, EXTRA_PAUSE_MAX_S) if cost else 0))


def remove_while_in_use(folder):
    """Deletes a folder in which a process may create a file meanwhile."""
    def is_gone():
        shutil.rmtree(folder, ignore_errors=True)
        return not os.path.exists(folder)
    wait_until(is_gone, f"{folder} is deleted")


def http_get(address, path, timeout_s=30):
    """(status, body) of a plain HTTP page; OSError if nobody answers."""
    try:
        with urllib.request.urlopen(f"http://{address}{path}", timeout=timeout_s) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


class _BaseCluster:
    """Nodes are numbered from 0. Node 0 is named n1; its data is in DIR/n1, its log in DIR/n1.log.

    dir       default: a temporary folder, which stop_all() removes unless $ASPEN_KEEP is set
    flags     further flags of every node
    founders  how many of the nodes are the initial members (default: all); a test starts the rest
    tls       mutual TLS on the client port, with `certificates`
    host      the address of the client port
    `launchers[i]` may be set to a command, such as `nice`, through which node i starts.
    """

    def __init__(self, nodes=3, dir=None, *, flags=(), founders=None, tls=False, host="127.0.0.1"):
        self.flags = list(flags)
        self.founders = nodes if founders is None else founders
        self.own_dir = dir is None
        self.dir = dir or tempfile.mkdtemp(prefix="aspen-cluster-")
        ports = free_ports(3 * nodes)
        self.client = [f"{host}:{p}" for p in ports[:nodes]]
        self.peer = [f"127.0.0.1:{p}" for p in ports[nodes : 2 * nodes]]
        self.http = [f"127.0.0.1:{p}" for p in ports[2 * nodes :]]
        self.certificates = Certificates(os.path.join(self.dir, "tls"), host) if tls else None
        self.processes = [None] * nodes
        self.launchers = [[] for _ in range(nodes)]
        for i in range(nodes):
            os.makedirs(self.data_dir(i), mode=0o700, exist_ok=True)

    @classmethod
    @contextlib.contextmanager
    def formed(cls, *arguments, **options):
        """For `with`: a new cluster after bootstrap()."""
        with cls(*arguments, **options) as cluster:
            cluster.bootstrap()
            yield cluster

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop_all()

    def __len__(self):
        return len(self.processes)

    def name(self, i):
        return f"n{i + 1}"

    def data_dir(self, i):
        return os.path.join(self.dir, self.name(i))

    def log_file(self, i):
        return os.path.join(self.dir, f"{self.name(i)}.log")

    def log(self, i):
        with open(self.log_file(i), errors="replace") as file:
            return file.read()

    def endpoints(self):
        return ",".join(self.client)

    def pid(self, i):
        return self.processes[i].pid

    def alive(self, i):
        return self.processes[i] is not None and self.processes[i].poll() is None

    def start(self, i):
        assert not self.alive(i)
        command = self.launchers[i] + self.command(i) + self.flags
        self.processes[i] = processes.start(command, self.log_file(i))

    def start_all(self):
        for i in range(self.founders):
            self.start(i)

    def bootstrap(self):
        """Starts the founders, makes them a cluster, and waits until each is ready."""
        self.start_all()
        self.init()
        self.wait_ready()

    def put(self, i, key, timeout_s):
        """Writes a key through the JSON gateway of a node without TLS; OSError if that fails."""
        post(f"http://{self.client[i]}", "kv/put", {"key": coded(key)}, timeout_s)

    def raft_status(self, i):
        """The response of Maintenance.Status, from the same gateway."""
        return post(f"http://{self.client[i]}", "maintenance/status", {}, START_WAIT_S)

    def metric(self, i, name):
        """The value of the first series of that name; 0 if there is none."""
        page = http_get(self.http[i], "/metrics")[1]
        found = re.search(rf"^{name}(?:{{.*}})? (\S+)$", page, re.M)
        return float(found[1]) if found else 0

    def ready(self, i):
        self.must_live(i)
        return http_get(self.http[i], "/readyz", 2)[0] == 200

    def wait_ready(self, which=None, limit_s=START_WAIT_S):
        for i in range(self.founders) if which is None else which:
            wait_until(lambda i=i: self.ready(i), f"{self.name(i)} is ready", limit_s)

    def start_ready(self, i):
        self.start(i)
        self.wait_ready([i])

    def kill(self, i):
        """As kill -9; returns when the process is gone."""
        self.processes[i].kill()
        self.processes[i].wait()

    def terminate(self, i, limit_s=15):
        """SIGTERM; the exit status."""
        self.processes[i].terminate()
        return self.processes[i].wait(timeout=limit_s)

    def restart(self, i):
        if self.alive(i):
            self.kill(i)
        self.start(i)

    def wipe(self, i):
        """Empties the data directory of a stopped node."""
        assert not self.alive(i)
        shutil.rmtree(self.data_dir(i))
        os.makedirs(self.data_dir(i), mode=0o700)

    def stop_all(self):
        processes.stop(process for process in self.processes if process is not None)
        if self.own_dir and not os.environ.get("ASPEN_KEEP"):
            shutil.rmtree(self.dir, ignore_errors=True)

    def must_live(self, i):
        if not self.alive(i):
            raise ClusterError(f"{self.name(i)} ended, its log:\n{self.log(i)[-4000:]}")


class Cluster(_BaseCluster):
    """Nodes of aspen-node.

    segment   --segment-bytes; None for the node's default. The smallest size starts fastest,
              because a new node fills two segments with zeros.
    The attribute `binaries` is the folder of aspen-node and aspenctl, at first $ASPEN_BIN. To mix
    releases, set `programs[i]` to the folder of another aspen-node before node i starts.
    """

    def __init__(self, nodes=3, dir=None, *, segment="16MiB", **options):
        super().__init__(nodes, dir, **options)
        self.binaries = os.environ["ASPEN_BIN"]
        self.programs = [None] * nodes
        if segment:
            self.flags += ["--segment-bytes", segment]
        if self.certificates:
            self.flags += ["--client-tls-cert", self.certificates.cert,
                           "--client-tls-key", self.certificates.key,
                           "--client-tls-ca", self.certificates.ca]
        self.secret = os.path.join(self.dir, "secret")
        if not os.path.exists(self.secret):
            with open(os.open(self.secret, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
                file.write("a secret of a test's cluster\n")

    def command(self, i):
        program = os.path.join(self.programs[i] or self.binaries, "aspen-node")
        return [program, "--name", self.name(i),
                "--data-dir", self.data_dir(i), "--listen-client", self.client[i],
                "--advertise-client", self.client[i],
                "--listen-peer", self.peer[i], "--listen-http", self.http[i],
                "--peer-secret-file", self.secret]

    def aspenctl(self, *arguments, endpoints=None, limit_s=30):
        """The finished process of an aspenctl command, with text output."""
        shown = self.certificates
        tls = ["--cacert", shown.ca, "--cert", shown.cert, "--key", shown.key] if shown else []
        command = [os.path.join(self.binaries, "aspenctl"),
                   "--endpoints", endpoints or self.endpoints(), *tls, *arguments]
        return subprocess.run(command, capture_output=True, text=True, timeout=limit_s)

    def init_arguments(self, *nodes):
        """The aspenctl command that makes these nodes a cluster."""
        return ["cluster", "init",
                *(word for i in nodes for word in ("--member", self.member_argument(i)))]

    def member_argument(self, i):
        return f"name={self.name(i)},peer={self.peer[i]},client={self.client[i]}"

    def restore_flags(self, i):
        """What aspenctl needs to restore a backup as node i."""
        return ["--data-dir", self.data_dir(i), "--member", self.member_argument(i)]

    def start_on(self, i, directory):
        """Moves a data directory to a stopped node, and starts the node until it is live."""
        self.wipe(i)
        os.rename(directory, self.data_dir(i))
        self.start_live(i)

    def init(self, cluster_id=None):
        """Makes the running founders a cluster; returns what aspenctl printed as JSON."""
        for i in range(self.founders):
            self.wait_started(i)
        arguments = self.init_arguments(*range(self.founders))
        if cluster_id is not None:
            arguments += ["--cluster-id", str(cluster_id)]

        def made():
            done = self.aspenctl("-o", "json", "--timeout", "20", *arguments,
                                 endpoints=self.client[0])
            # On a slow machine a member may be late; a node says when to ask again.
            if done.returncode != 0 and "the same Init again" not in done.stderr:
                raise ClusterError(f"init failed: {done.stderr}")
            return json.loads(done.stdout) if done.returncode == 0 else None

        return wait_until(made, "the nodes are a cluster")

    def wait_started(self, i):
        """Until it is live and knows whether it has a cluster, which it learns a moment later."""
        def started():
            self.must_live(i)
            return (http_get(self.http[i], "/livez")[0] == 200
                    and "the node is starting\n" not in http_get(self.http[i], "/readyz")[1])
        wait_until(started, f"{self.name(i)} has started")

    def start_live(self, i):
        """Starts a node that need not become ready, such as one that is no member yet."""
        self.start(i)
        self.wait_started(i)

    def status(self):
        """`aspenctl cluster status` as JSON; empty if no node answers."""
        done = self.aspenctl("-o", "json", "--timeout", "2", "cluster", "status")
        return json.loads(done.stdout) if done.returncode == 0 else {}

    def leader(self):
        """The number of the node that says that it leads, in the highest term; None if none."""
        rows = [row for row in self.status().get("members", []) if row["role"] == "leader"]
        if not rows:
            return None
        return self.client.index(max(rows, key=lambda row: row["term"])["endpoint"])

    def wait_leader(self, limit_s=START_WAIT_S):
        wait_until(lambda: self.leader() is not None, "a leader is known", limit_s)
        return self.leader()


class EtcdCluster(_BaseCluster):
    """Nodes of etcd: `binary`, by default $ASPEN_ETCD or the etcd on PATH."""

    def __init__(self, nodes=3, dir=None, *, binary=None, **options):
        super().__init__(nodes, dir, **options)
        self.binary = binary or os.environ.get("ASPEN_ETCD", "etcd")

    def command(self, i):
        known = [k for k in range(len(self)) if k < self.founders or k == i]
        members = ",".join(f"{self.name(k)}=http://{self.peer[k]}" for k in known)
        shown = self.certificates
        scheme = "https" if shown else "http"
        tls = ["--cert-file", shown.cert, "--key-file", shown.key,
               "--trusted-ca-file", shown.ca, "--client-cert-auth"] if shown else []
        return [self.binary, "--name", self.name(i), "--data-dir", self.data_dir(i), *tls,
                "--listen-client-urls", f"{scheme}://{self.client[i]}",
                "--advertise-client-urls", f"{scheme}://{self.client[i]}",
                "--listen-peer-urls", f"http://{self.peer[i]}",
                "--initial-advertise-peer-urls", f"http://{self.peer[i]}",
                "--listen-metrics-urls", f"http://{self.http[i]}",
                "--initial-cluster", members,
                "--initial-cluster-state", "new" if i < self.founders else "existing",
                "--log-level", "warn"]

    def init(self):
        """Does nothing: etcd takes its members from the command line."""

    def ready(self, i):
        self.must_live(i)
        status = http_get(self.http[i], "/readyz", 2)[0]
        if status == 404:  # Debian 12's etcd
            status = http_get(self.http[i], "/health", 2)[0]
        return status == 200
