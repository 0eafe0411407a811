#!/usr/bin/env python3
"""clang-tidy-changed with the real clang-tidy, on a small repository of its own."""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
CLEAN = "int twice(int x) { return x + x; }\n"
FAULTY = "inline bool {}(int x) {{ return x == x; }}\n"


class Changed(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp()).resolve()
        self.addCleanup(shutil.rmtree, self.root)
        self.write(".clang-tidy", (HERE / "../../.clang-tidy").read_text())
        self.write("node/a.cc", '#include "node/a.h"\n' + FAULTY.format("old") + "\n" * 5)
        self.write("node/a.h", "#pragma once\n")
        self.write("node/b.cc", "\n")
        unity = self.root / "build/release/Unity/part_1.cc"
        self.write(unity, "".join(f'#include "{self.root}/node/{name}.cc"\n' for name in "ab"))
        self.write("build/release/compile_commands.json", json.dumps([
            {"file": str(unity), "directory": str(self.root),
             "command": f"c++ -I{self.root} -c {unity}"}]))
        self.git("init", "-q")
        self.git("add", "node")
        self.git("-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "-qm", "a")
        self.write("tests/tidy/clang-tidy-baseline.txt", self.git("rev-parse", "HEAD"))
        os.environ["XDG_CACHE_HOME"] = str(self.root / "cache")

    def git(self, *words):
        return subprocess.check_output(["git", *words], cwd=self.root, text=True)

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        with (self.root / path).open("a") as file:
            file.write(text)

    def expect(self, status, text, *arguments):
        result = subprocess.run([HERE / "clang-tidy-changed", "--root", self.root, *arguments],
                                capture_output=True, text=True)
        self.assertIn(text, result.stdout + result.stderr)
        self.assertEqual(result.returncode, status)

    def test_a_file_that_passed_is_checked_again_only_after_a_change(self):
        self.write("node/b.cc", CLEAN)
        self.expect(0, "1 files checked, 0 passed before")
        self.expect(0, "0 files checked, 1 passed before")
        self.write(".clang-tidy", "# other rules\n")
        self.expect(0, "1 files checked, 0 passed before")
        self.write("node/b.cc", FAULTY.format("added"))
        self.expect(1, "node/b.cc:3:")

    def edit_flags(self, old, new):
        path = self.root / "build/release/compile_commands.json"
        path.write_text(path.read_text().replace(old, new))

    def test_the_cache_key_covers_library_headers_and_flags(self):
        self.write("library/l.h", "\n")
        self.write("node/b.cc", f"#include <library/l.h>\n#if ON\n{FAULTY.format('on')}#endif\n")
        self.expect(0, "1 files checked")
        self.edit_flags("c++ ", "c++ -DON ")
        self.expect(1, "node/b.cc:4:")
        self.edit_flags("-DON ", "")
        self.expect(0, "1 passed before")
        self.write("library/l.h", "#define ON 1\n")
        self.expect(1, "node/b.cc:4:")

    def test_another_checkout_shares_the_cache(self):
        self.write("node/b.cc", CLEAN)
        self.expect(0, "1 files checked")
        first, self.root = self.root, self.root.with_suffix(".copy")
        shutil.copytree(first, self.root)
        self.addCleanup(shutil.rmtree, self.root)
        self.edit_flags(str(first), str(self.root))
        (self.root / "build/release/Unity/part_1.cc").write_text(
            f'#include "{self.root}/node/b.cc"\n')
        self.expect(0, "0 files checked, 1 passed before")

    def test_a_finding_is_reported_at_its_line_every_time(self):
        self.write("node/a.cc", CLEAN)
        self.write("node/b.cc", FAULTY.format("added"))
        for _ in range(2):
            self.expect(1, "node/b.cc:2:")

    def test_lines_of_the_baseline_count_only_with_all(self):
        self.write("node/a.cc", CLEAN)
        self.expect(0, "1 files checked, 0 passed before, 0 findings")
        self.expect(1, "node/a.cc:2:", "--all")

    def test_a_moved_file_keeps_its_old_lines(self):
        self.git("mv", "node/a.cc", "node/moved.cc")
        self.write("node/moved.cc", "// x\n")
        self.expect(0, "1 files checked")

    def test_a_header_is_checked_through_a_source_that_includes_it(self):
        self.write("node/a.h", FAULTY.format("added"))
        self.expect(1, "node/a.h:2:")

    def test_what_cannot_be_checked_fails(self):
        self.write("node/unused.h", "#pragma once\n")
        self.expect(1, "node/unused.h: not checked")
        (self.root / "node/unused.h").unlink()
        (self.root / "node/a.h").unlink()
        self.write("node/a.cc", CLEAN)
        self.expect(1, "'node/a.h' file not found")

    def test_unknown_base(self):
        self.expect(2, "there is no commit nonesuch", "nonesuch")


if __name__ == "__main__":
    if not shutil.which("clang-tidy-22"):
        print("skipped: clang-tidy is missing (package clang-tidy-22)")
        sys.exit(77)
    unittest.main()
