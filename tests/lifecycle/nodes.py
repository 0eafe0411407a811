"""The processes and disks of a run. A node runs aspen-node or aspen-etcd of two releases, or etcd.

Each node has a volume of its own, so this needs a private mount namespace.
"""
import concurrent.futures
import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess

import processes
from client import DEADLINE_S, ROOT_PASSWORD, Failed, Root, eventually, transport
from cluster import Cluster, http_get
from model import require

MIB = 1 << 20
MEMORY_LIMIT = 256 * MIB
SEGMENT = 16 * MIB
DISK = 1024 * MIB
SLOTS = range(5)  # the nodes that can be members
SPARE = 5  # the node for copies of the cluster, which gets no load
ETCD = os.environ.get("ASPEN_ETCD", "etcd")
SLOW_SYNC = "libaspen_slow_sync.so"  # see tests/e2e/slow_sync.cc


def run_command(*command):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True,
                          stdin=subprocess.DEVNULL, timeout=2 * DEADLINE_S)
    require(done.returncode >= 0 and "Sanitizer" not in done.stderr
            and "runtime error:" not in done.stderr, "a command crashed", done)
    require(done.returncode != 2, "a command line was rejected", done)
    return done


def execute(*command):
    done = run_command(*command)
    if done.returncode:
        raise Failed(f"{' '.join(done.args)}: {done.stderr}")
    return done.stdout


class Nodes(Cluster):
    def __init__(self, folder, program, ext4=False):
        super().__init__(SPARE + 1, folder, segment=None, founders=3)
        self.ext4 = ext4
        self.disks_can_hang = False
        self.kinds = [program] * len(self)
        self.members = [0, 1, 2]
        self.joined = set()  # the nodes that start with --initial-cluster-state existing
        self.paused = set()
        self.watched = {}  # node: its process, while that must not exit
        self.roots = [Root(address) for address in self.client]
        # A process dies with the thread that started it, and this thread lasts.
        self.starter = concurrent.futures.ThreadPoolExecutor(1)
        for i in range(len(self)):
            self.mount(i)
            os.mkdir(self.data_dir(i), 0o700)

    def mount(self, i):
        if not self.ext4:
            return execute("mount", "-t", "tmpfs", "-o", f"size={DISK}", "none", self.disk(i))
        image = f"{self.disk(i)}.ext4"
        execute("truncate", "-s", DISK, image)
        execute("mkfs.ext4", "-q", image)
        execute("mount", "-o", "loop", image, self.disk(i))
        os.unlink(image)

    def limit_disk(self, i, free):
        """Leaves so many bytes free. A tmpfs shrinks, as a file on it would take memory."""
        usage = shutil.disk_usage(self.disk(i))
        if self.ext4:
            execute("fallocate", "-l", usage.free - free, self.disk(i) / "limit")
        else:
            execute("mount", "-o", f"remount,size={usage.used + free}", self.disk(i))

    def unlimit_disk(self, i):
        if self.ext4:
            (self.disk(i) / "limit").unlink()
        else:
            execute("mount", "-o", f"remount,size={DISK}", self.disk(i))

    def disk(self, i):
        return pathlib.Path(self.dir, self.name(i))

    def data_dir(self, i):
        return str(self.disk(i) / "data")

    def files(self, i, pattern):
        """Aspen's files, wherever the program keeps them."""
        found = (pathlib.Path(folder, name) for folder, _, names in os.walk(self.data_dir(i))
                 for name in names if not re.search("/member/(snap|wal)", folder))
        return sorted(path for path in found if path.match(pattern))

    def under_test(self, i):
        return self.kinds[i] != "etcd" and self.programs[i] is None

    def etcd_identity(self, i):
        listed = [i] if i == SPARE else sorted({*self.members, i})
        return ["--name", self.name(i), "--initial-advertise-peer-urls", f"http://{self.peer[i]}",
                "--initial-cluster",
                ",".join(f"{self.name(k)}=http://{self.peer[k]}" for k in listed)]

    def command(self, i):
        settings = ["env", f"ASPEN_MEMORY_LIMIT={MEMORY_LIMIT}", f"ASPEN_SEGMENT_BYTES={SEGMENT}",
                    f"ASPEN_LOG_KEEP_BYTES={2 * SEGMENT}"]
        if self.disks_can_hang and self.under_test(i):
            # However long diagnose takes, a node must not exit because of its hung disk.
            settings += [f"LD_PRELOAD={self.binaries}/{SLOW_SYNC}", "ASPEN_HANG_AFTER=10m",
                         f"ASAN_OPTIONS={os.getenv('ASAN_OPTIONS', '')}:verify_asan_link_order=0"]
        if self.kinds[i] == "aspen-node":
            return settings + super().command(i) + ["--bcrypt-cost=4"]
        program = os.path.join(self.programs[i] or self.binaries, "aspen-etcd")
        return [*settings, ETCD if self.kinds[i] == "etcd" else program, *self.etcd_identity(i),
                "--data-dir", self.data_dir(i), "--bcrypt-cost=4", "--auth-token-ttl=86400",
                f"--listen-client-urls=http://{self.client[i]}",
                f"--advertise-client-urls=http://{self.client[i]}",
                f"--listen-peer-urls=http://{self.peer[i]}",
                f"--listen-metrics-urls=http://{self.http[i]}",
                "--initial-cluster-state", "existing" if i in self.joined else "new"]

    def spawn(self, command, log):
        return self.starter.submit(processes.start, command, log).result()

    def start(self, i, *flags, may_exit=False):
        assert not self.alive(i)
        self.roots[i].token = None
        self.processes[i] = self.spawn([*self.command(i), *flags], self.log_file(i))
        if not may_exit:
            self.watched[i] = self.processes[i]

    def stop(self, which, how="KILL"):
        for i in list(which):
            watched = self.watched.pop(i, None) and self.under_test(i)
            self.processes[i].send_signal(signal.Signals["SIG" + how])
            eventually(lambda: not self.alive(i), f"a node exits on SIG{how}")
            status = self.processes[i].returncode
            require(not watched or status == (0 if how == "TERM" else -signal.SIGKILL),
                    f"a node exited with status {status}", self.log(i)[-1500:])

    def erase(self, i):
        """Wipes a stopped node as the manual says for its program."""
        if self.kinds[i] == "aspen-etcd":
            shutil.rmtree(os.path.join(self.data_dir(i), "member"), ignore_errors=True)
        else:
            self.wipe(i)

    def ready(self, i):
        with transport(self.name(i)):
            status, text = http_get(self.http[i], "/readyz", 30)
        if status != 200:
            raise Failed(f"{self.name(i)}: {text}")
        return True

    def wait_ready(self, which=None):
        for i in which or self.members:
            eventually(lambda: self.ready(i), "a member is ready")

    def running(self):
        """The members that can answer, in random order."""
        found = [i for i in list(self.members) if self.alive(i) and i not in self.paused]
        if not found:
            raise Failed("no member is running")
        return random.sample(found, len(found))

    def root(self):
        return self.roots[self.running()[0]]

    def revision(self):
        return eventually(lambda: self.root().revision(), "a read succeeds")

    def request(self, path, done=(), **body):
        """Repeats a request until it succeeds, or an error in `done` shows that it has before."""
        def attempt():
            try:
                return self.root().must(path, **body)
            except Failed as error:
                if error.says(*done):
                    return True
                raise
        return eventually(attempt, f"{path} succeeds")

    def ctl_command(self, which, login=True, timeout_s=20):
        user = ["env", "ASPEN_USER=root", f"ASPEN_PASSWORD={ROOT_PASSWORD}"] if login else []
        return [*user, os.path.join(self.binaries, "aspenctl"), "-o", "json",
                "--timeout", str(timeout_s), "--endpoints", ",".join(self.client[i] for i in which)]

    def ctl(self, *arguments, at=None, login=True):
        return json.loads(execute(*self.ctl_command(at or self.running(), login), *arguments))

    def retry_ctl(self, *arguments, **options):
        return eventually(lambda: self.ctl(*arguments, **options),
                          f"aspenctl {arguments[0]} {arguments[1]} succeeds")
