#!/usr/bin/env python3
"""The compiler names a field that cannot be stored, and a migration that would not run."""
import os
import subprocess
import unittest

PROGRAM = """
#include "node/actors/durable/state_codec.h"
struct Flat { int fine; std::chrono::steady_clock::time_point deadline; };
struct Inner { std::string fine; std::vector<char*> cursors; };
struct Outer { std::set<int> fine; std::map<int, std::optional<Inner>> inner; };
aspen::durable::StateCodec<Flat> flat;
aspen::durable::StateCodec<Outer> outer;

struct Old { int cents; };
struct Unversioned { static Unversioned migrate(Old); int cents; };
struct Part { static constexpr int durable_version = 2; static Part migrate(Old); int cents; };
struct Whole { Part part; };
bool load(Unversioned& a, Whole& b, std::string& bytes) {
  return aspen::durable::StateCodec<Unversioned>::read(bytes, a, bytes) &&
         aspen::durable::StateCodec<Whole>::read(bytes, b, bytes);
}
"""
NAMESAKES = """
#include "node/actors/durable/durable.h"
namespace email { struct Done { bool ok; }; }
namespace payment { struct Done { bool ok; }; }
struct Plan : aspen::durable::Durable<Plan, email::Done, payment::Done> {
  struct State { int paid; } state;
  void on(email::Done) {}
  bool on(payment::Done) { return true; }
};
auto host(aspen::remote::Node& node) { return node.host<Plan>("plans"); }
"""


def compiled(program):
    return subprocess.run(
        ["c++", "-std=c++23", "-fsyntax-only", "-I", os.environ["ASPEN_SOURCE"], "-xc++", "-"],
        input=program, text=True, capture_output=True, env=dict(os.environ, LC_ALL="C"))


class DiagnosticsTest(unittest.TestCase):
    def test_refuses_messages_that_differ_only_in_namespace_and_reply(self):
        self.assertIn("have the same name and fields", compiled(NAMESAKES).stderr)

    def test_the_first_error_says_what_is_wrong_with_a_state(self):
        for state, advice in (("State { long cents; char iban[34]; }", "C array as a member"),
                              ("State { int pair[2]; }", "C array as a member"),
                              ("State { std::list<int> ids; }", "vector, deque"),
                              ("State { State() {} int paid; }", "with a constructor"),
                              ("State : email::Done { int paid; }", "base class")):
            program = NAMESAKES.replace("State { int paid; }", state).replace(", payment::Done", "")
            lines = compiled("#include <list>" + program).stderr.splitlines()
            self.assertIn(advice, next(line for line in lines if "error:" in line))

    def test_names_the_field(self):
        done = compiled(PROGRAM)
        errors = [line for line in done.stderr.splitlines() if "error:" in line]
        self.assertEqual(len(errors), 4, done.stderr)
        for text, count in (("this field cannot be stored", 2), ("a higher durable_version", 1),
                            ("only in an entity's State", 1)):
            self.assertEqual(sum(text in error for error in errors), count, errors)
        for name in ("deadline", "cursors"):
            self.assertRegex(done.stderr, "UnstorableField<.*" + name)


if __name__ == "__main__":
    unittest.main()
