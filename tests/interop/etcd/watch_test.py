#!/usr/bin/env python3
"""etcdctl watches a cluster: each change of its range once and in order, from now on, from the
past, with the pair before it, on any member, and while the leader dies.

Every etcdctl there is takes part. `--against-etcd` shows that etcd itself meets the expectations.
Exit 77: there is no etcdctl.
"""
import re
import subprocess

import search_path  # noqa: F401
import etcdctl
from aspenctl import Running
from cluster import ClusterError, wait_until
from verdict import run_main

ROUNDS = 3  # of a leader's death
PUTS = 60   # in each of them


class Watch(Running):
    """`etcdctl watch`; `stdin` is typed into it."""

    def __init__(self, binary, endpoints, *arguments, stdin=None):
        super().__init__(endpoints, "watch", *arguments, binary=binary,
                         stdin=subprocess.PIPE if stdin else subprocess.DEVNULL)
        if stdin:
            self.type(stdin)

    def type(self, text):
        self.process.stdin.write(text.encode())
        self.process.stdin.flush()

    def lines(self):
        return self.text().splitlines()

    def expect(self, *lines):
        try:
            wait_until(lambda: len(self.lines()) >= len(lines), f"{len(lines)} lines", 20)
        except ClusterError:
            pass
        assert self.lines() == list(lines), f"expected {list(lines)}, got {self.lines()}"


class Cases(etcdctl.Cases):
    def revision(self):
        return int(re.search(r'"revision":(\d+)', self.run("get", "x", "-w", "json"))[1])

    def established(self, watch, member):
        """A watch from now on begins when it is known to the member: a first change shows it."""
        key = self.prefix + "first"

        def told():
            self.run("put", key, "0", member=member)
            return bool(watch.lines())
        wait_until(told, "the watch is told a change", 20)
        count = len(watch.lines())
        self.run("put", key, "1", member=member)
        wait_until(lambda: watch.lines()[-3:] == ["PUT", key, "1"], "the last one", 20)
        return max(count, len(watch.lines()))

    def on_every_member(self):
        for member in range(len(self.cluster)):
            with Watch(self.binary, self.cluster.client[member], "--prefix", self.prefix) as watch:
                before = self.established(watch, member)
                key = f"{self.prefix}k{member}"
                self.run("put", key, "1", member=(member + 1) % len(self.cluster))
                self.run("put", "elsewhere", "1")
                self.run("del", key, member=(member + 2) % len(self.cluster))
                wait_until(lambda w=watch, n=before: len(w.lines()) >= n + 6, "two changes", 20)
                got = watch.lines()[before:]
                assert got == ["PUT", key, "1", "DELETE", key, ""], f"member {member}: {got}"

    def from_the_past(self):
        key = self.prefix + "past"
        self.run("put", key, "1")
        start = self.revision()
        self.run("put", key, "2")
        self.run("del", key)
        history = ["PUT", key, "1", "PUT", key, "2", "DELETE", key, ""]
        for member in range(len(self.cluster)):
            with Watch(self.binary, self.cluster.client[member], key, f"--rev={start}") as watch:
                watch.expect(*history)
        with Watch(self.binary, self.cluster.client[0], key, f"--rev={start + 1}",
                   "--prev-kv") as watch:
            watch.expect("PUT", key, "1", key, "2", "DELETE", key, "2", key, "")
        with Watch(self.binary, self.cluster.client[0], "-i",
                   stdin=f"watch {key} --rev={start}\n") as watch:
            watch.expect(*history)

    def behind_a_compaction(self):
        key = self.prefix + "compacted"
        self.run("put", key, "1")
        start = self.revision()
        self.run("put", key, "2")
        self.run("del", key)
        floor = self.revision()
        self.run("compact", str(floor))
        with Watch(self.binary, self.cluster.client[0], key, f"--rev={start}") as watch:
            wait_until(lambda: "required revision has been compacted" in watch.errors(),
                       "the reason", 20)
        with Watch(self.binary, self.cluster.client[0], key, f"--rev={floor}") as watch:
            watch.expect("DELETE", key, "")

    def tells_how_far_it_is(self):
        """Asked for by a word, and by a flag where there is one."""
        key = self.prefix + "progress"
        self.run("put", key, "1")
        start = self.revision()
        flags = "--progress-notify" if "--progress-notify" in self.run("watch", "--help") else ""
        with Watch(self.binary, self.cluster.client[0], "-i",
                   stdin=f"watch {key} --rev={start} {flags}\n") as watch:
            watch.expect("PUT", key, "1")
            watch.type("progress\n")
            watch.expect("PUT", key, "1", f"progress notify: {start}")

    def while_leaders_die(self):
        key = self.prefix + "numbered"
        endpoints = self.cluster.endpoints()
        start = self.revision() + 1
        with Watch(self.binary, endpoints, key, f"--rev={start}") as watch:
            for number in range(ROUNDS * PUTS):
                if number % PUTS == PUTS // 2:
                    leader = self.cluster.leader()
                    self.cluster.kill(leader)
                done = etcdctl.run(self.binary, endpoints, ["put", key, str(number)])
                if done.returncode != 0:  # perhaps written: the next one has another value
                    print(f"put {number}: {done.stderr.splitlines()[-1]}", flush=True)
                if number % PUTS == PUTS - 1:
                    self.cluster.start(leader)
                    self.cluster.wait_ready()
            wait_until(lambda: watch.lines()[-1:] == [str(ROUNDS * PUTS - 1)], "the last", 60)
            told = [int(line) for line in watch.lines()[2::3]]
        stored = self.stored(key, start)
        assert told == stored, f"told {told}, stored {stored}"

    def stored(self, key, start):
        """The values of the key by its history."""
        values = []
        newest = self.revision()
        for revision in range(start, newest + 1):
            value = self.run("get", key, "--print-value-only", f"--rev={revision}").strip()
            if value and (not values or values[-1] != int(value)):
                values.append(int(value))
        return values


def main():
    options, tools = etcdctl.command_line()
    with options.cluster.formed() as cluster:
        for version, binary in tools:
            cases = Cases(cluster, version, binary)
            cases.run_cases(cases.on_every_member, cases.from_the_past, cases.behind_a_compaction,
                            cases.tells_how_far_it_is)
            if not options.etcd:  # which member leads is not asked there
                cases.run_cases(cases.while_leaders_die)


if __name__ == "__main__":
    run_main(main)
