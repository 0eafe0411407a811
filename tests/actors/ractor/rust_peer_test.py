#!/usr/bin/env python3
"""Our node beside a real one: ASPEN_RACTOR_PEER names a program that joins a ractor cluster with an
actor in the group "echo", takes `listen` and `dial`, and prints its events as lines of JSON.

With ASPEN_LONG=1 it makes a million calls each way. Exit 77: there is no such program."""
import json
import os
import pathlib
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.environ["ASPEN_SOURCE"], "tests", "support"))
import processes  # noqa: E402
from ports import free_ports  # noqa: E402
from verdict import run_main, skip_without  # noqa: E402

RUST = os.environ.get("ASPEN_RACTOR_PEER", "")
OURS = os.path.join(os.environ["ASPEN_BIN"], "ractor-echo")
COOKIE = "0123456789abcdef"
CALLS = 1_000_000 if os.environ.get("ASPEN_LONG") == "1" else 100_000
REFUSED = 3  # the peer's exit status
LIMIT_S = 120


class Program:
    """A node that runs, and what it has said."""

    def __init__(self, folder, *words):
        self.log = pathlib.Path(tempfile.mkstemp(dir=folder)[1])
        self.process = processes.start([str(word) for word in words], self.log)

    def events(self, *kinds):
        lines = self.log.read_text().splitlines(keepends=True)
        said = [json.loads(line) for line in lines if line.startswith("{") and line.endswith("\n")]
        return [event for event in said if event["event"] in kinds]

    def wait_for(self, kind, count=1):
        by = time.monotonic() + LIMIT_S
        while len(self.events(kind)) < count:
            assert time.monotonic() < by, f"no {kind}: {self.log.read_text()}"
            time.sleep(0.02)
        return self.events(kind)

    def end(self, status):
        ended = self.process.wait(LIMIT_S)
        assert ended == status, f"{ended}, not {status}: {self.log.read_text()}"
        return self

    def kill(self):
        self.process.kill()
        self.process.wait()


def address(port):
    return f"127.0.0.1:{port}"


def rust(folder, *words, name="rust", cookie=COOKIE):
    return Program(folder, RUST, *words, "--name", name, "--cookie", cookie)


def rust_dials(folder, ours, _theirs):
    node = Program(folder, OURS, "aspen", COOKIE, address(ours))
    done = rust(folder, "dial", "--to", address(ours), "--calls", CALLS, "--in-flight", 64,
                "--casts", 5000).end(0)
    calls, casts = done.events("calls")[0], done.events("casts")[0]
    assert calls["ok"] == CALLS and calls["mismatches"] == 0 and casts["ok"], (calls, casts)
    print(f"Rust calls Aspen: {CALLS} calls, {calls['calls_per_s']:.0f} per s, {calls['us']}")
    assert rust(folder, "dial", "--to", address(ours), cookie="wrong").end(REFUSED)
    refused = node.wait_for("refused")[0]["error"]
    assert refused.startswith("unauthenticated"), refused
    node.kill()


def aspen_dials(folder, ours, theirs):
    peer = rust(folder, "listen", "--port", theirs)
    done = Program(folder, OURS, "aspen", COOKIE, address(ours), address(theirs), CALLS).end(0)
    used = done.events("used")[0]
    assert used["right"] == CALLS and used["total"] == 999 * 500, used
    print(f"Aspen calls Rust: {CALLS} calls, {used['calls_per_s']} per s")
    stranger = Program(folder, OURS, "other", "a wrong cookie", address(ours), address(theirs))
    refused = stranger.wait_for("refused", 2)[1]["error"]
    assert refused.startswith("connection_lost") and "cookies" in refused, refused
    assert not stranger.events("ready")
    stranger.kill()
    peer.kill()


def either_is_killed(folder, ours, theirs):
    peer = rust(folder, "listen", "--port", theirs)
    node = Program(folder, OURS, "aspen", COOKIE, address(ours), address(theirs))
    node.wait_for("ready")
    peer.wait_for("ready")
    peer.kill()
    node.wait_for("lost")
    peer = rust(folder, "listen", "--port", theirs)
    node.wait_for("ready", 2)
    peer.wait_for("ready")
    node.kill()
    peer.wait_for("disconnected")
    node = Program(folder, OURS, "aspen", COOKIE, address(ours), address(theirs))
    node.wait_for("ready")
    peer.wait_for("ready", 2)
    node.kill()
    peer.kill()


def both_dial(folder, ours, theirs):
    """The node whose name sorts last keeps its connection: once Rust's, once ours."""
    for name in ("zoe", "ada"):
        peer = rust(folder, "dial", "--port", theirs, "--to", address(ours), "--stay", 5, name=name)
        node = Program(folder, OURS, "aspen", COOKIE, address(ours), address(theirs))
        peer.end(0)  # it had a session to the last
        ready = node.wait_for("ready")
        assert len(ready) <= 2, node.log.read_text()
        assert len(node.wait_for("lost", len(ready))) == len(ready)
        node.kill()


def main():
    skip_without(not RUST and "a program in ASPEN_RACTOR_PEER")
    with tempfile.TemporaryDirectory(prefix="aspen-ractor-") as folder:
        for case in (rust_dials, aspen_dials, either_is_killed, both_dial):
            case(folder, *free_ports(2))
            print(f"{case.__name__}: passed", flush=True)


if __name__ == "__main__":
    run_main(main)
