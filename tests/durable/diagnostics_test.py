#!/usr/bin/env python3
"""The compiler names a field that cannot be stored, wherever it is."""
import os
import subprocess
import unittest

PROGRAM = """
#include "node/durable/state_codec.h"
struct Flat { int fine; std::chrono::steady_clock::time_point deadline; };
struct Inner { std::string fine; std::vector<char*> cursors; };
struct Outer { std::set<int> fine; std::map<int, std::optional<Inner>> inner; };
aspen::durable::StateCodec<Flat> flat;
aspen::durable::StateCodec<Outer> outer;
"""


class DiagnosticsTest(unittest.TestCase):
    def test_names_the_field(self):
        done = subprocess.run(
            ["c++", "-std=c++20", "-fsyntax-only", "-I", os.environ["ASPEN_SOURCE"], "-xc++", "-"],
            input=PROGRAM, text=True, capture_output=True, env=dict(os.environ, LC_ALL="C"))
        errors = [line for line in done.stderr.splitlines() if "error:" in line]
        self.assertEqual(len(errors), 2, done.stderr)
        for error in errors:
            self.assertIn("this field cannot be stored", error)
        for name in ("deadline", "cursors"):
            self.assertRegex(done.stderr, "UnstorableField<.*" + name)


if __name__ == "__main__":
    unittest.main()
