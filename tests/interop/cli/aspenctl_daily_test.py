#!/usr/bin/env python3
"""aspenctl in a shell: values through pipes and files, transactions compared with etcdctl's,
compaction, completion in bash and zsh, and progress bars on a terminal.

usage: aspenctl_daily_test.py      exit status: 0 passed, 1 failed
"""
import base64
import json
import os
import pty
import select
import shutil
import subprocess
import tempfile
import unittest

import search_path  # noqa: F401
import aspenctl
import etcdctl
from cluster import Cluster, wait_until

ERASE = "\r\x1b[K"


class Terminal:
    """A program on a pseudo-terminal."""

    def __init__(self, *command, **environment):
        self.text = ""
        self.pid, self.master = pty.fork()
        if self.pid == 0:
            os.execvpe(command[0], command, {**os.environ, "TERM": "xterm", **environment})

    def read(self):
        """False at the end of the output."""
        try:
            while select.select([self.master], [], [], 0)[0]:
                self.text += os.read(self.master, 65536).decode(errors="replace")
        except OSError:
            return False
        return True

    def wait_for(self, text):
        wait_until(lambda: (self.read(), text in self.text)[1], f"{text!r} on the terminal", 30)

    def finish(self):
        wait_until(lambda: not self.read(), "the program ends", 60)
        os.close(self.master)
        return os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])


class Daily(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster.formed(1))
        cls.endpoint = cls.cluster.client[0]
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())

    def ctl(self, *arguments, stdin=b"", status=0):
        done = subprocess.run([aspenctl.BINARY, "--endpoints", self.endpoint, *arguments],
                              input=stdin, capture_output=True, timeout=60)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout if status == 0 else done.stderr

    def ask(self, *arguments, stdin=b""):
        return json.loads(self.ctl("-o", "json", *arguments, stdin=stdin))

    def test_values_keep_their_bytes(self):
        value = bytes(range(256)) * 1000 + b"\n"
        path = os.path.join(self.folder, "value")
        with open(path, "wb") as file:
            file.write(value)
        for words, stdin, stored in (([], value, value), (["-"], b"ignored", b"-"),
                                     (["--value-file", path], b"", value), ([""], b"ignored", b""),
                                     (["--value-file", "-"], b"x", b"x"),
                                     (["--value-file", "-"], b"", b"")):
            self.ctl("put", "v/a", *words, stdin=stdin)
            self.assertEqual(self.ctl("get", "v/a", "--raw"), stored, words)
        self.ctl("put", "v/b", "two")
        self.assertEqual(self.ctl("get", "v/", "--prefix", "--print-value-only"), b"\ntwo\n")
        self.assertEqual(self.ctl("get", "absent", "--print-value-only"), b"")
        self.assertIn(b"not found", self.ctl("get", "absent", "--raw", status=1))

    def test_bad_input_changes_nothing(self):
        revision = self.ask("put", "kept", "old")["revision"]
        for words, said in ((["put", "kept"], b"value is required"),
                            (["put", "kept", "--value-file", "/absent"], b"No such file"),
                            (["put", "kept", "--value-file", self.folder], b"Is a directory"),
                            (["put", "kept", "--value-file", "/dev/zero"], b"larger than"),
                            (["put", "kept", "v", "--value-file", "-"], b"excludes"),
                            (["put", "kept", "v", "--lease", ""], b"not a lease ID"),
                            (["-o", "json", "get", "kept", "--raw"], b"-o json"),
                            (["compact", "0"], b"revision")):
            self.assertIn(said, self.ctl(*words, status=2))
        for text, said in (("", "is empty"), ("put a b", "line 1: expected a comparison"),
                           ('size("a") = "1"', "unknown target"), ('mod("a") >= "1"', "operator"),
                           ('mod("a") = "x"', "not a number"), ('\nput a "b', "closing"),
                           ('\nput a "\\q"', "escape"), ("\nput a b c", "line 2: expected put"),
                           ("\nput a b\ndel a --prefx", "line 3: del has no flag"),
                           ("\ndel a b --prefix", "exclude"), ("\nget a --limit", "number"),
                           ("\nwatch a", "expected get"), ("\n\n\nput a b", "third section")):
            self.assertIn(said, self.ctl("txn", stdin=text.encode(), status=2).decode(), text)
        self.assertEqual(self.ask("get", "kept")["revision"], revision)

    def test_lease(self):
        lease = self.ask("lease", "grant", "10m")["lease"]
        self.ctl("put", "leased", "v", "--lease", lease)
        text = f'lease("leased") = "{lease}"\n\nput leased2 v --lease {lease}\n'
        self.assertTrue(self.ask("txn", stdin=text.encode())["succeeded"])
        self.assertEqual(self.ask("get", "leased", "--prefix")["count"], 2)
        self.ctl("lease", "revoke", lease)
        self.assertEqual(self.ask("get", "leased", "--prefix")["count"], 0)

    def test_transactions_do_what_etcdctl_does(self):
        def outcome(command, text):
            self.ctl("txn", stdin=b"\ndel t/ --prefix")
            self.ctl("txn", stdin=b"\nput t/a 1\nput t/b 2\nput t/c 3")
            done = subprocess.run([*command, "json", "--endpoints", self.endpoint, "txn"],
                                  input=text.encode(), capture_output=True, check=True,
                                  env=etcdctl.environment(), timeout=60)
            answer = json.loads(done.stdout)
            return (answer.get("succeeded", False), len(answer.get("responses", [])),
                    [(kv["key"], kv.get("value") or base64.b64decode(kv["value_base64"]))
                     for kv in self.ask("get", "t/", "--prefix")["kvs"]])

        for text in ('value("t/a") = "1"\nver("t/b") < "2"\n\nput t/a "x y"\n\nput t/a no\n\n',
                     'c("t/z") != "0"\n\nput t/a yes\n\ndel t/a t/c\nget t/ --prefix\n\n',
                     'mod("t/a") > "0"\n\nput "t/\\u00e9\\U0001F332" "\\xff\\101\\n\\"\\\\"\n\n\n',
                     "\nput t/a 'a \\n b'\nput -- t/b -1\nput t/c --ignore-value\n\n\n"):
            self.assertEqual(outcome([aspenctl.BINARY, "-o"], text),
                             outcome([aspenctl.newest_etcdctl(), "-w"], text), text)
        get, delete = self.ask("txn", stdin=b"\nget t/b\ndel t/b --prev-kv")["responses"]
        self.assertEqual((get["kvs"], 1), (delete["prev_kvs"], delete["deleted"]))

    def test_compact(self):
        old = self.ask("put", "history", "1")["revision"]
        self.ctl("put", "history", "2")
        self.assertEqual(self.ask("compact", str(old + 1), "--physical")["compacted_revision"],
                         old + 1)
        self.assertIn(b"compacted", self.ctl("get", "history", "--rev", str(old), status=1))
        self.assertIn(b"future", self.ctl("compaction", str(old + 100), status=1))

    def test_completion(self):
        path = os.path.dirname(aspenctl.BINARY) + ":" + os.environ["PATH"]
        shells = {"bash": ("--norc", ""), "zsh": ("-f", "autoload compinit; compinit -uD; ")}
        with open(os.path.join(self.folder, "unique.db"), "w"):
            pass
        for shell, (flag, setup) in shells.items():
            self.assertTrue(shutil.which(shell), f"{shell}: docker/install-packages test-all")
            terminal = Terminal(shell, flag, PATH=path, HISTFILE="/dev/null")
            os.write(terminal.master, f"cd {self.folder}; {setup}source <(aspenctl completion "
                                      f"{shell}); echo $((6*7))-ready\n".encode())
            terminal.wait_for("42-ready")
            for typed, line in (("snap\tsa\t--allow\t", "snapshot save --allow-stale"),
                                ("--endpoints h:1 --user get mem\tpro\t",
                                 "--endpoints h:1 --user get member promote"),
                                ("get k -o j\t--output=t\t", "get k -o json --output=table"),
                                ("snapshot verify uniq\t", "snapshot verify unique.db")):
                # Ctrl-A moves to the start of the line, so that echo shows the completed words.
                os.write(terminal.master, f"aspenctl {typed}\x01echo $((6*7)) \n".encode())
                terminal.wait_for(f"42 aspenctl {line}\r\n")
            os.write(terminal.master, b"exit\n")
            terminal.finish()

    def on_terminal(self, *arguments):
        terminal = Terminal(aspenctl.BINARY, "--endpoints", self.endpoint, *arguments)
        self.assertEqual(terminal.finish(), 0, terminal.text)
        return terminal.text

    def test_progress_bars(self):
        self.ctl("put", "large", stdin=os.urandom(1_000_000))
        file = os.path.join(self.folder, "saved")
        self.assertRegex(self.on_terminal("snapshot", "save", file),
                         r"saving \[#+\] 100% of .*iB.*\r\x1b\[Kfile: ")
        self.assertNotIn(ERASE, self.on_terminal("-o", "json", "snapshot", "save", file + "2"))
        self.assertEqual(aspenctl.run(self.endpoint, "snapshot", "save", file + "3").stderr, "")
        restored = self.on_terminal("snapshot", "restore", file, "--data-dir", file + ".data",
                                    "--member", self.cluster.member_argument(0))
        self.assertRegex(restored, r"verifying \[.*restoring \[")
        with Cluster.formed(1) as other:
            terminal = Terminal(aspenctl.BINARY, "--endpoints", other.client[0], "import", "etcd",
                                "--from", self.endpoint)
            self.assertEqual(terminal.finish(), 0, terminal.text)
            self.assertRegex(terminal.text, r"copying \[#+\] 100% of \d+ keys")


if __name__ == "__main__":
    unittest.main()
