#!/usr/bin/env python3
"""What tests/run selects, and that no test is left out. usage: run_test.py BUILD"""
import json
import pathlib
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
from checks import commands  # noqa: E402

BUILD = pathlib.Path(sys.argv.pop(1))
TESTS = """\
kv_test unit quick ./kv kv_test
kv_model_test unit extended ./kv kv_model_test
tls_test unit quick ./net/tls tls_test
tls_processes_test interop extended ./e2e processes_test
plan_test unit quick ./operator/plan plan_test
life_test kube special ./operator/kube aspen-node
"""


def select(names="", labels="", every=""):
    result = subprocess.run(
        ["awk", "-f", commands.SOURCE / "tests/select.awk", "-v", f"all={every}",
         "-v", f"labels={labels}", "-v", f"names={names}"],
        input=TESTS, capture_output=True, text=True)
    if result.returncode:
        return result.returncode, result.stderr
    return [line.split()[0].removesuffix("_test") for line in result.stdout.splitlines()]


class Selection(unittest.TestCase):
    def test_tiers(self):
        self.assertEqual(select(), ["kv", "tls", "plan"])
        self.assertEqual(select(every="1"), ["kv", "kv_model", "tls", "tls_processes", "plan"])

    def test_name_selects_from_both_tiers(self):
        self.assertEqual(select("tls"), ["tls", "tls_processes"])
        self.assertEqual(select("model plan"), ["kv_model", "plan"])
        self.assertEqual(select("tls", labels="unit"), ["tls"])

    def test_folder_of_sources_or_of_tests(self):
        for folder in ("node/kv", "tests/kv/", "./node/kv"):
            self.assertEqual(select(folder), ["kv", "kv_model"], folder)
        self.assertEqual(select("node/net"), ["tls"])

    def test_kube_needs_its_label_or_full_name(self):
        self.assertEqual(select("operator"), ["plan"])
        self.assertEqual(select("life_test"), ["life"])
        self.assertEqual(select(labels="kube interop"), ["tls_processes", "life"])

    def test_name_without_a_match_is_an_error(self):
        status, said = select("kv kvv")
        self.assertEqual(status, 2)
        self.assertIn("no test matches 'kvv'", said)


class Build(unittest.TestCase):
    def test_every_ctest_can_be_selected(self):
        shown = subprocess.check_output(["ctest", "--test-dir", BUILD, "--show-only=json-v1"])
        declared = {test["name"] for test in json.loads(shown)["tests"]}
        listed = {line.split()[0] for line in (BUILD / "tests.txt").read_text().splitlines()}
        self.assertIn("kv_test", declared)
        self.assertEqual(declared - listed, set())

    def test_every_test_source_is_compiled(self):
        if "ASPEN_OPERATOR:BOOL=OFF" in (BUILD / "CMakeCache.txt").read_text():
            self.skipTest("the operator's tests are switched off")
        compiled = {pathlib.Path(entry["file"]) for entry in commands.read(BUILD)}
        sources = set((commands.SOURCE / "tests").rglob("*_test.cc"))
        if "ASPEN_QUIC:BOOL=OFF" in (BUILD / "CMakeCache.txt").read_text():
            sources = {source for source in sources if source.parent.name != "quic"}
        self.assertEqual(sources - compiled, set(), "name these in their CMakeLists.txt")


if __name__ == "__main__":
    unittest.main()
