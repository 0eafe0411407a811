"""`aspen-bench kubernetes` at a tiny size: its table, a refused phase and a wrong response.
Also the open loop, there and in `aspen-bench load`.
"""
import base64
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster import Cluster, wait_until  # noqa: E402

BIN = pathlib.Path(os.environ["ASPEN_BIN"])
ETCD = shutil.which(os.environ.get("ASPEN_ETCD", "etcd"))
PHASES = ["create", "update", "node-leases", "get", "count", "first-page",
          "list-namespace", "list-500", "list-10000", "list-stream", "list-keys", "watch-history",
          "list-in-updates", "update-in-lists", "update-compacting", "all phases"]


class KubernetesBench(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def command(self, *flags, objects="1100"):
        return [BIN / "aspen-bench", "kubernetes", "--dir", self.folder, "--objects", objects,
                "--node-flag=--segment-bytes=16MiB", *flags]

    def table(self, *flags, **size):
        """The rows by phase and server, each by column."""
        seconds = [] if "--seconds" in flags else ["--seconds", "0.1"]
        ended = subprocess.run(self.command(*seconds, *flags, **size),
                               capture_output=True, encoding="utf-8", timeout=200)
        self.assertEqual(ended.returncode, 0, ended.stderr)
        self.assertEqual(list(self.folder.iterdir()), [])
        self.printed = ended.stdout
        return self.rows(0)

    def rows(self, index):
        """The rows of a printed table by their first two cells, each by column."""
        table = re.findall(r"(?:^\|.*\n)+", self.printed, re.M)[index]
        header, _, *rows = ([cell.strip() for cell in line.split("|")[1:-1]]
                            for line in table.splitlines())
        self.assertEqual({len(row) for row in rows}, {len(header)})
        return {(row[0], row[1]): dict(zip(header, row)) for row in rows}

    def test_all_phases_run_on_three_members(self):
        table = self.table("--etcd", "", "--rounds", "1")
        self.assertEqual(list(table), [(phase, "aspen") for phase in PHASES])
        for phase in PHASES[:-1]:
            self.assertRegex(table[phase, "aspen"]["rate or time"], r"^[\d.]+(/s| ms)$")
        create = table["create", "aspen"]
        self.assertGreater(float(create["CPU per request, µs"]), 0)
        self.assertGreater(float(create["peak RSS, MiB"]), 1)
        self.assertRegex(create["busiest thread"], r"^\S.* \d+ %$")

    @unittest.skipUnless(ETCD, "etcd is not installed")
    def test_selected_phases_are_compared_with_etcd(self):
        table = self.table("--members", "1", "--rounds", "2", "--phases", "list-500,watch-history")
        phases = ["create", "update", "list-500", "watch-history", "all phases"]
        self.assertEqual(list(table), [(p, server) for p in phases for server in ("aspen", "etcd")])

        def number(phase, server, column="rate or time"):
            return float(re.match(r"[\d.]+", table[phase, server][column])[0])
        leads = {"create": number("create", "aspen") / number("create", "etcd"),
                 "list-500": number("list-500", "etcd") / number("list-500", "aspen")}
        for phase, ratio in leads.items():
            self.assertAlmostEqual(number(phase, "aspen", "lead") / ratio, 1, delta=0.05)

        chart = subprocess.check_output([pathlib.Path(__file__).with_name("chart"), *leads],
                                        input=self.printed, encoding="utf-8")
        bars = [int(width) for width in re.findall(r'<rect x=.* width="(\d+)"', chart)]
        for aspen, etcd, ratio in zip(bars[::2], bars[1::2], leads.values(), strict=True):
            self.assertAlmostEqual(aspen, min(400, 400 * ratio), delta=1)
            self.assertAlmostEqual(etcd, min(400, 400 / ratio), delta=1)

    @unittest.skipUnless(ETCD, "etcd is not installed")
    def test_both_stores_are_offered_shares_of_the_rate_of_etcd(self):
        table = self.table("--members", "1", "--rounds", "1", "--phases", "create",
                           "--offered", "25,50")
        full = float(table["update", "etcd"]["rate or time"].removesuffix("/s"))
        rows = self.rows(1)
        self.assertEqual([server for server, _ in rows], ["aspen", "etcd"] * 2)
        for (_, offered), share in zip(rows, (0.25, 0.25, 0.5, 0.5)):
            self.assertAlmostEqual(float(offered) / full, share, delta=0.01)
        chart = subprocess.check_output([pathlib.Path(__file__).with_name("chart"), "--latency"],
                                        input=self.printed, encoding="utf-8")
        self.assertEqual(len(re.findall(r'<polyline points="\S+ \S+"', chart)), 6)

    def test_an_overloaded_store_leaves_requests_unanswered(self):
        self.table("--etcd", "", "--members", "1", "--rounds", "1", "--phases", "update",
                   "--offered", "10000", "--seconds", "0.5")
        [row] = self.rows(1).values()
        self.assertGreater(int(row["unanswered"]), 0)
        self.assertLess(float(row["achieved, /s"]), float(row["offered, /s"]) / 2)
        self.assertGreater(float(row["p50, ms"]), 1000)

    def test_a_build_that_is_slower_than_its_baseline_fails(self):
        node = self.folder / "node"
        node.write_text('#!/bin/sh\n'
                        '(while kill -STOP $$; do sleep 0.1; kill -CONT $$; sleep 0.005; done) &\n'
                        f'exec {shlex.quote(str(BIN / "aspen-node"))} "$@"\n')
        node.chmod(0o755)

        def compare(build, baseline):
            command = self.command("--etcd", "", "--aspen", build, "--baseline", baseline,
                                   "--members=1", "--rounds=1", "--phases=create", "--random",
                                   objects="3000")
            return subprocess.run(command, capture_output=True, text=True, timeout=100)
        worse = compare(node, BIN / "aspen-node")
        self.assertEqual(worse.returncode, 1)
        self.assertIn("create: time is", worse.stderr)
        better = compare(BIN / "aspen-node", node)
        self.assertIn("| create | baseline |", better.stdout)
        self.assertNotIn("create: time is", better.stderr)

    def test_a_refused_phase_is_reported(self):
        # Far more than fits, so that the node notices the quota before create ends.
        table = self.table("--etcd", "", "--members", "1", "--rounds", "1",
                           "--value-bytes", "32KiB", "--node-flag=--quota-bytes=16MiB",
                           objects="100000")
        self.assertRegex(table["create", "aspen"]["rate or time"], "^refused: .*space exceeded")

    def test_a_wrong_count_fails_the_run(self):
        node = self.folder / "node"
        node.write_text('#!/bin/sh\necho "$@" >"$0.flags"\n'
                        f'exec {shlex.quote(str(BIN / "aspen-node"))} "$@"\n')
        node.chmod(0o755)
        command = self.command("--etcd", "", "--aspen", node, "--members", "1", "--rounds", "1",
                               "--phases", "count", "--seconds", "120")
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                              text=True) as bench:
            try:
                self.assertTrue(any("create" in line for line in bench.stderr))
                flags = (self.folder / "node.flags").read_text()
                address = re.search(r"--listen-client=(\S+)", flags)[1]
                put = json.dumps({"key": base64.b64encode(b"/registry/pods/extra").decode()})
                try:
                    urllib.request.urlopen(f"http://{address}/v3/kv/put", put.encode(), 20).close()
                except ConnectionError:
                    pass  # the benchmark saw the key and stopped the node before it responded
                self.assertRegex(bench.stderr.read(), "count: the count is 1101, expected 1100")
                self.assertEqual(bench.wait(), 1)
            finally:
                bench.kill()


class OpenLoop(unittest.TestCase):
    def load(self, stall_s):
        """The exit status and output of 600 puts in 3 s, during which the server stalls."""
        cluster = self.enterContext(Cluster.formed(1))
        command = [BIN / "aspen-bench", "load", "--endpoints", cluster.endpoints(), "--rate=200",
                   "--clients=1", "--seconds=3", "--warmup=0"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True) as bench:
            wait_until(lambda: int(cluster.raft_status(0)["header"]["revision"]) > 1, "a put")
            os.kill(cluster.pid(0), signal.SIGSTOP)
            try:
                if stall_s is None:
                    bench.wait(60)
                else:
                    time.sleep(stall_s)
            finally:
                os.kill(cluster.pid(0), signal.SIGCONT)
            return bench.wait(60), bench.stdout.read()

    def test_a_stall_counts_for_every_request_that_was_due_in_it(self):
        # In a closed loop, one request of the 600 would be slow, which is below the p99.
        _, printed = self.load(stall_s=1)
        self.assertGreater(float(re.search(r"p99 (\S+)", printed)[1]), 900)
        counts = re.findall(r"ops (\d+)", printed) + re.findall(r"(\d+) requests are", printed)
        self.assertEqual(sum(map(int, counts)), 600, printed)

    def test_the_load_ends_and_fails_if_the_server_hangs(self):
        status, printed = self.load(stall_s=None)
        self.assertEqual(status, 1)
        self.assertRegex(printed, r"the rate was not sustained: \d+ requests are unanswered")


if __name__ == "__main__":
    unittest.main()
