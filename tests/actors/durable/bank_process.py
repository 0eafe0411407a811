"""A durable-bank process (bank_node.cc), driven through its standard streams."""
import os
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "../../support"))
from cluster import Cluster, EtcdCluster, wait_until  # noqa: E402, F401
from ports import free_ports  # noqa: E402


def program(name, folder=None):
    return os.path.join(folder or os.environ["ASPEN_BIN"], name)


def addresses(count):
    return [f"127.0.0.1:{port}" for port in free_ports(count)]


class Bank:
    """Options are the program's arguments; a list repeats one. It ends when its input does."""

    def __init__(self, log=None, build=None, **options):
        self.log = log
        self.build = build
        self.options = options
        self.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()

    def start(self):
        words = [f"{name}={value}" for name, values in self.options.items()
                 for value in (values if isinstance(values, list) else [values])]
        self.process = subprocess.Popen([program("durable-bank", self.build), *words], text=True,
                                        stderr=self.log,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def ask(self, *words):
        """The code, and the rest of the answer."""
        print(*words, file=self.process.stdin, flush=True)
        code, _, rest = self.process.stdout.readline().rstrip("\n").partition(" ")
        return code, rest

    def must(self, *words):
        code, rest = self.ask(*words)
        assert code == "ok", (words, code, rest)
        return rest

    def metric(self, name):
        return int(self.must("metric", name))

    def kill(self):
        self.process.kill()
        self.process.communicate()

    def stop(self):
        self.process.communicate(timeout=60)
        assert self.process.returncode == 0

    def key_on(self, host):
        """The key of a counter that `host` owns, once it owns any."""
        def find():
            return next((str(key) for key in range(40)
                         if self.must("where", key) == host.options["address"]), None)
        return wait_until(find, "the host owns a shard")
