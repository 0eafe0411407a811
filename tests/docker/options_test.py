#!/usr/bin/env python3
"""The CMake options, on a machine that seems to lack libraries or whose compiler warns."""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

SOURCE = pathlib.Path(os.environ.get("ASPEN_SOURCE", pathlib.Path(__file__).parents[2]))
HIDDEN = ["-DCMAKE_DISABLE_FIND_PACKAGE_cpprestsdk=ON"]

WARNING_PROJECT = """cmake_minimum_required(VERSION 4.4)
project(warns C)
add_compile_options(-Wall $<$<BOOL:${ASPEN_WERROR}>:-Werror>)
add_executable(aspen-node main.c)
add_executable(aspenctl main.c)
enable_testing()
add_test(NAME main_test COMMAND aspenctl)
file(WRITE ${CMAKE_BINARY_DIR}/tests.txt "main_test unit short . aspenctl")
"""


class Options(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def configure(self, *options):
        return subprocess.run(
            ["cmake", "-S", SOURCE, "-B", self.home / "build", "-G", "Ninja", *HIDDEN, *options],
            capture_output=True, text=True, env={**os.environ, "PKG_CONFIG_PATH": str(self.home)})

    def test_a_missing_library_names_the_option_that_avoids_it(self):
        (self.home / "libngtcp2.pc").write_text("Name: n\nDescription: old\nVersion: 0.1.0\n")

        done = self.configure()
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, r"libngtcp2 0\.12 or newer.*-DASPEN_QUIC=OFF")
        self.assertRegex(done.stderr, r"cpprestsdk 2\.10\.18 or newer.*-DASPEN_OPERATOR=OFF")

        done = self.configure("-DASPEN_QUIC=OFF", "-DASPEN_OPERATOR=OFF")
        self.assertEqual(done.returncode, 0, done.stderr)
        rules = (self.home / "build/build.ninja").read_text()
        self.assertTrue("bin/aspen-node" in rules and "-DASPEN_WITHOUT_QUIC" in rules)
        for absent in ("ngtcp2", "cpprest", "bin/aspen-operator", " -Werror"):
            self.assertFalse(absent in rules, absent)

    def run_on_a_warning(self, script, *arguments, **variables):
        for folder in ("node", "cmake", "docker", "tests"):
            (self.home / folder).mkdir(exist_ok=True)
        for file in (script, "CMakePresets.json", "cmake/build-programs", "tests/select.awk",
                     "tests/summary"):
            shutil.copy(SOURCE / file, self.home / file)
        shutil.copy("/bin/true", self.home / "docker/install-packages")
        (self.home / "tests/requirements.txt").touch()
        (self.home / "CMakeLists.txt").write_text(WARNING_PROJECT)
        (self.home / "main.c").write_text("int main(void) { int unused; return 0; }\n")
        inherited = {name: value for name, value in os.environ.items()
                     if not name.startswith("ASPEN_")}
        return subprocess.run([self.home / script, *arguments], capture_output=True, text=True,
                              env={**inherited, **variables})

    def test_the_quickstart_builds_despite_a_warning(self):
        # It stops after the build, at the directory that cannot be made.
        done = self.run_on_a_warning("node/quickstart", "--dir", self.home / "main.c/nodes")
        self.assertIn("up to date", done.stdout, done.stderr)

    def test_a_warning_fails_the_tests_only_in_ci(self):
        done = self.run_on_a_warning("tests/run", ASPEN_WERROR="ON")
        self.assertEqual(done.returncode, 3, done)
        done = self.run_on_a_warning("tests/run")
        self.assertEqual(done.returncode, 0, done)
        self.assertIn("-Wunused-variable", done.stdout)


if __name__ == "__main__":
    unittest.main()
