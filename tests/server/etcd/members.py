"""Members that are started with etcd's flags, and talked to through the JSON gateway."""
import base64
import os
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "support"))
import processes  # noqa: E402
from cluster import wait_until  # noqa: E402
from gateway_client import coded, post  # noqa: E402
from ports import free_ports  # noqa: E402

ASPEN_ETCD = os.path.join(os.environ["ASPEN_BIN"], "aspen-etcd")
READY = "ready to serve client requests"


class Member:
    def __init__(self, folder, name):
        self.name = name
        self.data_dir = os.path.join(folder, name)
        self.log_file = self.data_dir + ".log"
        self.client_url, self.peer_url = (f"http://127.0.0.1:{port}" for port in free_ports(2))
        self.context = None  # an ssl.SSLContext, for an https client URL
        self.process = None

    def flags(self):
        """A flag that follows these replaces the one here."""
        return ["--name", self.name, "--data-dir", self.data_dir,
                "--listen-client-urls", self.client_url, "--advertise-client-urls", self.client_url,
                "--listen-peer-urls", self.peer_url, "--initial-advertise-peer-urls", self.peer_url]

    def start(self, *flags, program=ASPEN_ETCD, **variables):
        self.run([program, *self.flags(), *flags], **variables)

    def start_ready(self, *flags, **options):
        self.start(*flags, **options)
        self.wait_ready()

    def run(self, command, **variables):
        """The log is of this run alone."""
        open(self.log_file, "w").close()
        variables = {"ASPEN_SEGMENT_BYTES": "16MiB", **variables}
        self.process = processes.start(
            ["env", "-C", os.path.dirname(self.data_dir),
             *(f"{name}={value}" for name, value in variables.items()), *command], self.log_file)

    def log(self):
        with open(self.log_file, errors="replace") as file:
            return file.read()

    def wait_log(self, text):
        wait_until(lambda: self.process.poll() is not None or text in self.log(),
                   f"{self.name} logs '{text}'")
        assert text in self.log(), f"{self.name} exited without '{text}':\n{self.log()}"

    def wait_ready(self):
        self.wait_log(READY)

    def wait_exit(self):
        return self.process.wait(60)

    def stop(self):
        self.process.terminate()
        return self.wait_exit()

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def call(self, path, **body):
        """The answer; OSError if there is none, or a refusal."""
        return post(self.client_url, path, body, 20, self.context)

    def put(self, key, value):
        """The revision. Retries through an election."""
        answer = wait_until(lambda: self.call("kv/put", key=coded(key), value=coded(value)), "put")
        return int(answer["header"]["revision"])

    def get(self, key):
        pairs = wait_until(lambda: self.call("kv/range", key=coded(key)), "get").get("kvs")
        return base64.b64decode(pairs[0].get("value", "")).decode() if pairs else None

    def members(self):
        """By name."""
        listed = wait_until(lambda: self.call("cluster/member/list"), "member list")
        return {each.get("name"): each for each in listed["members"]}


def initial_cluster(members):
    return "--initial-cluster=" + ",".join(f"{each.name}={each.peer_url}" for each in members)


def start_cluster(members, *flags, **options):
    for member in members:
        member.start(initial_cluster(members), *flags, **options)
    for member in members:
        member.wait_ready()


def run_once(*arguments):
    return subprocess.run([ASPEN_ETCD, *arguments], capture_output=True, text=True, timeout=60)


class MembersTest(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="aspen-etcd-"))

    def new_members(self, *names):
        members = [Member(self.folder, name) for name in names]
        for member in members:
            self.addCleanup(member.kill)
        return members
