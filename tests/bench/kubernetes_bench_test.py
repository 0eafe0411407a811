"""`aspen-bench kubernetes` at a tiny size: its table, a refused phase and a wrong response."""
import base64
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile
import unittest
import urllib.request

BIN = pathlib.Path(os.environ["ASPEN_BIN"])
ETCD = shutil.which(os.environ.get("ASPEN_ETCD", "etcd"))
PHASES = ["create", "update", "node-leases", "get", "count", "first-page", "list-namespace",
          "list-500", "list-10000", "list-keys", "watch-history", "list-in-updates",
          "update-in-lists", "update-compacting", "all phases"]


class KubernetesBench(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def command(self, *flags, objects="1100"):
        return [BIN / "aspen-bench", "kubernetes", "--dir", self.folder, "--objects", objects,
                "--node-flag=--segment-bytes=16MiB", *flags]

    def table(self, *flags, **size):
        """The rows by phase and server, each by column."""
        ended = subprocess.run(self.command("--seconds", "0.1", *flags, **size),
                               capture_output=True, encoding="utf-8", timeout=200)
        self.assertEqual(ended.returncode, 0, ended.stderr)
        self.assertEqual(list(self.folder.iterdir()), [])
        self.printed = ended.stdout
        header, _, *rows = ([cell.strip() for cell in line.split("|")[1:-1]]
                            for line in ended.stdout.splitlines() if line.startswith("|"))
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


if __name__ == "__main__":
    unittest.main()
