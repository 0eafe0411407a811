#!/usr/bin/env python3
"""etcd's clients name three members and write all the time, while each member in turn is drained,
removed and replaced: they lose no write, and need no new endpoints.

Every etcdctl there is takes part in two ways: one after the other, each a new client; and as
`check perf`, fifty clients that stay for a minute. What that says of speed does not count. Exit 77:
there is no etcdctl.
"""
import re
import threading

import search_path  # noqa: F401
import etcdctl
from cluster import Cluster, http_get, wait_until
from verdict import check, must, run_main

NODES = 3
EACH_PHASE = 12  # writes of every client between two steps


class Writer(threading.Thread):
    """Repeats `write()`, which returns how many writes were made and the errors."""

    def __init__(self, name, write):
        super().__init__(name=name, daemon=True)
        self.write = write
        self.done = 0
        self.errors = []
        self.ended = threading.Event()
        self.start()

    def run(self):
        while not self.ended.is_set():
            count, errors = self.write(self.done)
            self.errors += errors
            self.done += count

    def end(self):
        self.ended.set()
        self.join()


def etcdctl_writer(version, binary, endpoints):
    def write(number):
        done = etcdctl.run(binary, endpoints, ["put", f"written/{version}/{number}", str(number)])
        return 1, [] if done.returncode == 0 else [done.stderr.strip().splitlines()[-1]]
    return Writer(f"etcdctl {version[0]}.{version[1]}", write)


def staying_writer(version, binary, endpoints):
    prefix = f"/stays/{version[0]}.{version[1]}/"

    def write(_):
        done = etcdctl.run(binary, endpoints, ["check", "perf", "--load=s", f"--prefix={prefix}"],
                           limit_s=200)
        lost = re.findall(r"ERROR\(.*", done.stdout)
        return 1, lost if "Throughput" in done.stdout else [done.stdout[-300:] + done.stderr]
    return Writer(f"check perf of etcdctl {version[0]}.{version[1]}", write)


class Rolling:
    """Takes the cluster from step to step, with writes between them."""

    def __init__(self, cluster, writers, staying):
        self.cluster = cluster
        self.writers = writers
        self.staying = staying

    def expect(self, *arguments):
        must(self.cluster.aspenctl(*arguments, limit_s=90))

    def writes_after(self, step):
        before = [writer.done for writer in self.writers]
        wait_until(lambda: all(writer.done >= count + EACH_PHASE
                               for writer, count in zip(self.writers, before)),
                   f"writes after: {step}", 120)
        self.report(step)
        print(f"{step}: {[writer.done for writer in self.writers]} writes", flush=True)

    def report(self, step):
        for writer in self.writers + self.staying:
            for error in writer.errors:
                check(False, f"{writer.name}, by the time that {step}: {error}")
            writer.errors.clear()

    def replace(self, node):
        cluster, name = self.cluster, self.cluster.name(node)
        self.expect("node", "drain", "--data-dir", cluster.data_dir(node))
        self.writes_after(f"{name} is drained")
        self.expect("member", "remove", name)
        wait_until(lambda: "removed" in http_get(cluster.http[node], "/readyz")[1],
                   f"{name} says that it was removed")
        self.writes_after(f"{name} is removed and runs")
        assert cluster.terminate(node) == 0
        # It is the one that went, not those that still call it.
        assert "is not a member of this cluster" not in cluster.log(node), cluster.log(node)
        self.writes_after(f"{name} is stopped")
        cluster.start_live(node)
        self.writes_after(f"{name} runs and has no cluster")
        self.expect("--timeout", "60", "member", "add", "--member", cluster.member_argument(node))
        cluster.wait_ready([node])
        self.writes_after(f"{name} is a member again")


def main():
    _, tools = etcdctl.command_line(against_etcd=False)
    with Cluster.formed(NODES) as cluster:
        writers = [etcdctl_writer(*tool, cluster.endpoints()) for tool in tools]
        staying = [staying_writer(*tool, cluster.endpoints()) for tool in tools]
        rolling = Rolling(cluster, writers, staying)
        for node in range(NODES):
            rolling.replace(node)
        for writer in writers + staying:
            writer.end()
        rolling.report("all were replaced")
        for version, binary in tools:
            done = etcdctl.run(binary, cluster.client[0],
                               ["get", f"written/{version}/", "--prefix", "--keys-only"])
            writer = next(w for w in writers if w.name == f"etcdctl {version[0]}.{version[1]}")
            found = done.stdout.count("written/")
            check(found == writer.done, f"{found} of {writer.done} keys are there")


if __name__ == "__main__":
    run_main(main)
