#!/usr/bin/env python3
"""aspenctl among other processes: the descendants of a locked command, prompts and Ctrl-C at a
terminal, output that cannot be written, closed streams, and words that CLI11 knows."""
import contextlib
import os
import re
import signal
import subprocess
import unittest

import search_path  # noqa: F401
import aspenctl
from aspenctl_daily_test import Terminal
from cluster import Cluster, wait_until

# A daemon, a stopped child and a child in the foreground, which each print their PID.
WORK = """work='echo "<$$>"; exec sleep 300'
(setsid sh -c "$work" &)
sh -c 'echo "<$$>"; kill -STOP $$' &
sh -c "$work"
echo next step"""


def runs(pid):
    with contextlib.suppress(OSError), open(f"/proc/{pid}/stat") as file:
        return file.read().rsplit(")", 1)[1].split()[0] != "Z"
    return False


class Shell(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        for number in (signal.SIGINT, signal.SIGHUP):  # children inherit an ignored signal
            signal.signal(number, signal.default_int_handler)
        cls.cluster = cls.enterClassContext(Cluster.formed(1))
        cls.ctl = [aspenctl.BINARY, "--endpoints", cls.cluster.client[0], "--timeout", "30"]

    def ask(self, *arguments):
        return aspenctl.ask(self.cluster.client[0], "--timeout", "30", *arguments)

    def lock(self, shell, script, ttl="60"):
        """Runs `shell` at a terminal, with aspenctl as "$@"."""
        return Terminal("sh", "-c", shell, "sh", *self.ctl, "lock", self.id(), "--ttl", ttl, "--",
                        "sh", "-c", script)

    def printed_pids(self, terminal, count):
        wait_until(lambda: (terminal.read(), terminal.text.count(">") >= count)[1], "the PIDs")
        pids = [int(pid) for pid in re.findall(r"<(\d+)>", terminal.text)]
        self.addCleanup(lambda: [os.kill(pid, signal.SIGKILL) for pid in pids if runs(pid)])
        return pids

    def lose(self, terminal, pids):
        self.ask("del", "--prefix", self.id())
        terminal.wait_for("status 3")
        self.assertEqual([pid for pid in pids if runs(pid)], [])
        self.assertNotIn("next step", terminal.text)
        terminal.finish()

    def test_a_lost_lock_ends_all_descendants(self):
        for start in ('"$@"', ': | "$@"', 'setsid -w "$@" </dev/null'):
            terminal = self.lock(start + "; echo status $?", WORK)
            self.lose(terminal, self.printed_pids(terminal, 3))

    def test_a_descendant_that_outlasts_sigterm_is_killed(self):
        terminal = self.lock('"$@"; echo status $?',
                             """sh -c 'trap "" TERM HUP; echo "<$$>"; exec sleep 300'; :""", "10")
        self.lose(terminal, self.printed_pids(terminal, 1))

    def test_descendants_end_when_aspenctl_is_killed(self):
        terminal = self.lock('exec "$@"', WORK)
        pids = self.printed_pids(terminal, 3)
        os.kill(terminal.pid, signal.SIGKILL)
        wait_until(lambda: not any(map(runs, pids)), "the descendants end")
        terminal.finish()

    def test_a_daemon_outlives_a_command_that_kept_its_lock(self):
        terminal = self.lock('exec "$@"', 'trap "" HUP; sleep 300 <&- >&- 2>&- & echo "<$!>"')
        daemon, = self.printed_pids(terminal, 1)
        self.assertEqual(terminal.finish(), 0)
        self.assertTrue(runs(daemon))

    def test_a_command_with_piped_input_prompts_and_gets_ctrl_c(self):
        terminal = self.lock('trap : INT; echo piped | "$@"; exit $?',
                             'read a; read b </dev/tty; echo "$a $b"; read c </dev/tty')
        os.write(terminal.master, b"typed\n")
        terminal.wait_for("piped typed")
        os.write(terminal.master, b"\x03")
        self.assertEqual(terminal.finish(), 128 + signal.SIGINT)
        self.assertEqual(self.ask("get", "--prefix", self.id())["kvs"], [])

    def test_a_hangup_reaches_the_command(self):
        terminal = self.lock('exec "$@"', 'echo "<$$>"; exec sleep 300')
        self.printed_pids(terminal, 1)
        os.close(terminal.master)
        wait_until(lambda: not runs(terminal.pid), "aspenctl ends")
        self.assertEqual(os.WEXITSTATUS(os.waitpid(terminal.pid, 0)[1]), 128 + signal.SIGHUP)

    def test_output_that_cannot_be_written_is_an_error(self):
        self.ask("put", "large", "x" * 100_000)
        lease = self.ask("lease", "grant", "300")["lease"]
        for command in ("get large", "-o json get large", "get large --raw", "put a 1", "--help",
                        "watch large --rev 1", f"lease keep-alive {lease}", "lock full",
                        "elect full me", "cluster status", "--version", "completion bash"):
            with open("/dev/full", "w") as full:
                done = subprocess.run([*self.ctl, *command.split()], stdout=full, text=True,
                                      stderr=subprocess.PIPE, timeout=60)
            self.assertEqual(done.returncode, 1, command)
            self.assertEqual(done.stderr.count("cannot write to stdout: No space"), 1, command)

    def test_closed_streams_become_dev_null(self):
        terminal = self.lock('"$@" 3>&1 <&- >&- 2>&-', "readlink /proc/$$/fd/[012] | cat >&3")
        self.assertEqual((terminal.finish(), terminal.text.split()), (0, ["/dev/null"] * 3))

    def test_no_word_is_special_as_a_key_or_value(self):
        for word in ("++", "+++", "{}", "[1,2]", "%%", "get", "-"):
            self.ask("put", word, word)
            pair, = self.ask("get", word)["kvs"]
            self.assertEqual((pair["key"], pair["value"]), (word, word))
        done = aspenctl.run(self.cluster.client[0], "del", "a", "++")
        self.assertIn("unexpected argument '++'", done.stderr)


if __name__ == "__main__":
    unittest.main()
