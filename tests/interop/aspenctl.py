"""aspenctl as a test runs it: to its end, or beside the test while it goes on."""
import json
import os
import signal
import subprocess
import tempfile

import etcdctl
from cluster import Cluster, ClusterError, EtcdCluster, wait_until

BINARY = os.path.join(os.environ["ASPEN_BIN"], "aspenctl")


def run(endpoints, *arguments, limit_s=30):
    """The finished process, with text output."""
    return subprocess.run([BINARY, "--endpoints", endpoints, *arguments], capture_output=True,
                          text=True, stdin=subprocess.DEVNULL, timeout=limit_s)


def ask(endpoints, *arguments):
    """What a command that succeeds prints as JSON."""
    done = run(endpoints, "-o", "json", *arguments)
    if done.returncode != 0:
        raise AssertionError(f"{arguments}: {done.returncode}, {done.stderr}")
    return json.loads(done.stdout) if done.stdout else None


def newest_etcdctl():
    return etcdctl.find()[-1][1]


def etcd(endpoints, *arguments):
    """What the newest etcdctl prints, which must succeed."""
    done = etcdctl.run(newest_etcdctl(), endpoints, list(arguments))
    if done.returncode != 0:
        raise AssertionError(f"etcdctl {arguments}: {done.stdout}{done.stderr}")
    return done.stdout


class Running:
    """A command that goes on; `binary`: another one with the same flags, such as etcdctl."""

    def __init__(self, endpoints, *arguments, binary=BINARY):
        self.out = tempfile.TemporaryFile()
        self.complaints = tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            [binary, "--endpoints", endpoints, *arguments], stdin=subprocess.DEVNULL,
            stdout=self.out, stderr=self.complaints,
            env=etcdctl.environment())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.out.close()
        self.complaints.close()

    def text(self):
        return etcdctl.printed(self.out)

    def errors(self):
        return etcdctl.printed(self.complaints)

    def rows(self):
        """The whole lines, as JSON."""
        return [json.loads(line) for line in self.text().splitlines(True) if line.endswith("\n")]

    def wait_for(self, condition, what, limit_s=30):
        """The first true value of condition(self)."""
        try:
            return wait_until(lambda: condition(self), what, limit_s)
        except ClusterError as error:
            raise AssertionError(f"{error}; printed: {self.text()}{self.errors()}") from error

    def end(self, number=signal.SIGTERM, limit_s=20):
        """The exit status after a signal."""
        self.process.send_signal(number)
        return self.wait(limit_s)

    def wait(self, limit_s=30):
        return self.process.wait(timeout=limit_s)


def expect(got, wanted, what):
    if got != wanted:
        raise AssertionError(f"{what}: expected {wanted}, got {got}")


def main(cases):
    """Runs each of cases(cluster) on three nodes; `--against-etcd` proves them on etcd itself.
    Gives the exit status."""
    options, _ = etcdctl.command_line()
    failed = False
    with EtcdCluster() if options.etcd else Cluster() as cluster:
        cluster.bootstrap()
        for case in cases:
            try:
                case(cluster)
                print(f"ok {case.__name__}", flush=True)
            except (AssertionError, ClusterError, subprocess.TimeoutExpired) as error:
                failed = True
                print(f"FAILED {case.__name__}: {error}", flush=True)
    return 1 if failed else 0
