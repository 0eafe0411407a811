"""aspenctl as a test runs it: to its end, or beside the test while it goes on."""
import json
import os
import signal
import subprocess
import tempfile

import etcdctl
from cluster import ClusterError, wait_until
from verdict import must, run_cases

BINARY = os.path.join(os.environ["ASPEN_BIN"], "aspenctl")


def run(endpoints, *arguments, limit_s=30):
    """The finished process, with text output."""
    return subprocess.run([BINARY, "--endpoints", endpoints, *arguments], capture_output=True,
                          text=True, stdin=subprocess.DEVNULL, timeout=limit_s)


def ask(endpoints, *arguments):
    """What a command that succeeds prints as JSON."""
    text = must(run(endpoints, "-o", "json", *arguments))
    return json.loads(text) if text else None


def answer(cluster, *arguments):
    """The same through Cluster.aspenctl, with time for backups."""
    return json.loads(must(cluster.aspenctl("-o", "json", *arguments, limit_s=60)))


def newest_etcdctl():
    return etcdctl.newest()


def etcd(endpoints, *arguments):
    """What the newest etcdctl prints, which must succeed."""
    return etcdctl.output(newest_etcdctl(), endpoints, *arguments)


def printed(file):
    """What a process that runs has written to the file so far. It writes where the file stands, so
    that a seek would let it overwrite its own output."""
    return os.pread(file.fileno(), os.fstat(file.fileno()).st_size, 0).decode()


class Running:
    """A command that goes on; `binary`: another one with the same flags, such as etcdctl."""

    def __init__(self, endpoints, *arguments, binary=BINARY, stdin=subprocess.DEVNULL):
        self.out = tempfile.TemporaryFile()
        self.complaints = tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            [binary, "--endpoints", endpoints, *arguments], stdin=stdin, stdout=self.out,
            stderr=self.complaints, env=etcdctl.environment())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.out.close()
        self.complaints.close()

    def text(self):
        return printed(self.out)

    def errors(self):
        return printed(self.complaints)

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


def follow_into(endpoints, place):
    """`backup follow`, with a change log each second and a row of JSON for each."""
    return Running(endpoints, "-o", "json", "backup", "follow", place, "--interval", "1")


def expect(got, wanted, what):
    assert got == wanted, f"{what}: expected {wanted}, got {got}"


def main(cases):
    """Runs each of cases(cluster) on three nodes; `--against-etcd` proves them on etcd itself."""
    options, _ = etcdctl.command_line()
    with options.cluster.formed() as cluster:
        run_cases(cases, cluster)
