#!/usr/bin/env python3
"""What tests/run selects, and that no test is left out. usage: run_test.py BUILD"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
from checks import commands  # noqa: E402

BUILD = pathlib.Path(sys.argv.pop(1))
TESTS = """\
kv_test unit short ./kv kv_test
kv_model_test unit extended ./kv kv_model_test
tls_test contract quick ./net/tls tls_test
tls_processes_test interop extended ./e2e processes_test
plan_test unit short ./operator/plan plan_test
life_test kube special ./operator/kube aspen-node
"""


def select(names="", labels="", every="", tier="", skips=""):
    result = subprocess.run(
        ["awk", "-f", commands.SOURCE / "tests/select.awk", "-v", f"all={every}",
         "-v", f"labels={labels}", "-v", f"names={names}", "-v", f"tier={tier}",
         "-v", f"skips={skips}"],
        input=TESTS, capture_output=True, text=True)
    if result.returncode:
        return result.returncode, result.stderr
    return [line.split()[0].removesuffix("_test") for line in result.stdout.splitlines()]


class Selection(unittest.TestCase):
    def test_tiers(self):
        self.assertEqual(select(), ["kv", "plan"])
        self.assertEqual(select(tier="quick"), ["kv", "tls", "plan"])
        self.assertEqual(select(every="1"), ["kv", "kv_model", "tls", "tls_processes", "plan"])

    def test_name_selects_from_all_tiers(self):
        self.assertEqual(select("tls"), ["tls", "tls_processes"])
        self.assertEqual(select("model plan"), ["kv_model", "plan"])
        self.assertEqual(select("tls", labels="contract"), ["tls"])
        self.assertEqual(select("kv", tier="quick"), ["kv"])
        self.assertEqual(select("kv", tier="extended"), ["kv_model"])

    def test_folder_of_sources_or_of_tests(self):
        for folder in ("node/kv", "tests/kv/", "./node/kv"):
            self.assertEqual(select(folder), ["kv", "kv_model"], folder)
        self.assertEqual(select("node/net"), ["tls"])

    def test_skip_takes_names_and_folders(self):
        self.assertEqual(select(every="1", skips="model node/net"), ["kv", "tls_processes", "plan"])
        self.assertIn("no test matches 'kvv'", select(skips="kvv")[1])

    def test_kube_needs_its_label_or_full_name(self):
        self.assertEqual(select("operator"), ["plan"])
        self.assertEqual(select("life_test"), ["life"])
        self.assertEqual(select(labels="kube interop"), ["tls_processes", "life"])

    def test_name_without_a_match_is_an_error(self):
        status, said = select("kv kvv")
        self.assertEqual(status, 2)
        self.assertIn("no test matches 'kvv'", said)


class DefaultPreset(unittest.TestCase):
    def preset(self, *arguments, files=()):
        """The build that tests/run begins in a checkout whose set-up then fails."""
        with tempfile.TemporaryDirectory() as folder:
            checkout = pathlib.Path(folder)
            for name in ("tests/run", "CMakePresets.json", "docker/install-packages", *files):
                (checkout / name).parent.mkdir(parents=True, exist_ok=True)
                (checkout / name).touch()
            for name in ("tests/run", "CMakePresets.json"):
                shutil.copy(commands.SOURCE / name, checkout / name)
            result = subprocess.run(["bash", "-x", checkout / "tests/run", *arguments],
                                    capture_output=True, text=True, env={"PATH": os.defpath})
            self.assertEqual(result.returncode, 3, result.stderr)
            return re.search(r"mkdir -p build/(.*)", result.stderr)[1]

    def test_a_first_run_of_the_short_tier_builds_short(self):
        self.assertEqual(self.preset(), "short")
        self.assertEqual(self.preset("--jobs", "1", "--skip", "kv"), "short")
        self.assertEqual(self.preset(files=["build/release/build.ninja"]), "short")

    def test_the_build_of_a_quickstart_is_reused(self):
        self.assertEqual(self.preset(files=["build/release/bin/aspen-node"]), "release")

    def test_other_selections_build_release(self):
        for arguments in ("--quick", "--extended", "--all", "--label bench", "kv", "--seeds 9"):
            self.assertEqual(self.preset(*arguments.split()), "release", arguments)

    def test_a_named_preset_wins(self):
        self.assertEqual(self.preset("--preset", "release"), "release")
        self.assertEqual(self.preset("--preset", "short", "kv"), "short")


class Skips(unittest.TestCase):
    RESULTS = """<testsuite>
      <testcase name="whole"><skipped message="SKIP_RETURN_CODE=77"/>
        <system-out>etcd is missing</system-out></testcase>
      <testcase name="gtest"><system-out>[case skipped] Peer.Dials</system-out></testcase>
      <testcase name="python"><system-out>OK (skipped=2)</system-out></testcase>
    </testsuite>"""

    def summary(self, expected):
        with tempfile.NamedTemporaryFile("w") as file:
            print(*expected or [], sep="\n", file=file, flush=True)
            named = "" if expected is None else file.name
            result = subprocess.run(
                [sys.executable, commands.SOURCE / "tests/summary", "/dev/stdin"],
                input=self.RESULTS, capture_output=True, text=True,
                env=dict(os.environ, ASPEN_EXPECTED_SKIPS=named))
        return result.returncode, result.stdout.splitlines()[-1]

    def test_skips_pass_outside_ci(self):
        self.assertEqual(self.summary(None), (0, "2 passed, 0 failed, 1 skipped"))

    def test_unexpected_skips_fail(self):
        self.assertEqual(self.summary([]), (1, "0 passed, 3 failed, 0 skipped"))
        self.assertEqual(self.summary(["whole", "gtest/Other.*", "python/skipped=1"]),
                         (1, "0 passed, 2 failed, 1 skipped"))

    def test_expected_skips_pass(self):
        self.assertEqual(self.summary(["whole", "gtest/Peer.*", "python/skipped=2"]),
                         (0, "2 passed, 0 failed, 1 skipped"))


class Jobs(unittest.TestCase):
    def test_every_job_runs_and_the_workflows_name_the_same(self):
        scheduled = []
        for script, workflow in (("run", "ci"), ("nightly", "nightly")):
            text = (commands.SOURCE / ".ci" / script).read_text()
            jobs = " ".join(re.findall(r"^(?:per_commit|full|nightly)=\((.*)\)$", text, re.M))
            jobs = jobs.split()
            text = (commands.SOURCE / f".github/workflows/{workflow}.yml").read_text()
            self.assertEqual(re.search(r"job: \[(.*?)\]", text, re.S)[1].replace(",", "").split(),
                             jobs)
            scheduled += jobs
        self.assertCountEqual(scheduled,
                              [job.name for job in (commands.SOURCE / ".ci/jobs").glob("[a-z]*")])


class Build(unittest.TestCase):
    def test_every_ctest_can_be_selected(self):
        shown = subprocess.check_output(["ctest", "--test-dir", BUILD, "--show-only=json-v1"])
        declared = {test["name"] for test in json.loads(shown)["tests"]}
        listed = {line.split()[0] for line in (BUILD / "tests.txt").read_text().splitlines()}
        self.assertIn("kv_test", declared)
        self.assertEqual(declared - listed, set())

    def test_a_ctest_names_every_header_that_defines_tests(self):
        named = "".join(path.read_text() for path in BUILD.glob("tests/**/CTestTestfile.cmake"))
        for header in (commands.SOURCE / "tests").rglob("*.h"):
            if re.search(r"^(TYPED_)?TEST(_F|_P)?\(", header.read_text(), re.M):
                self.assertIn(header.name, named, "add it to the SOURCES of its test")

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
