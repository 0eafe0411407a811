#!/usr/bin/env python3
"""The tutorial's commands, typed into one shell, print what the page shows."""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

SOURCE = pathlib.Path(os.environ["ASPEN_SOURCE"])
sys.path.insert(0, str(SOURCE / "tests" / "support"))
from ports import free_ports  # noqa: E402
from verdict import need_programs, run_main  # noqa: E402

PAGE_PORTS = [2379, 2380, 2381, 22379, 22380, 22381, 32379, 32380, 32381]
END = "exit status of the step: "


def steps(page):
    """Each command, with the lines that the page shows below it."""
    for block in re.findall(r"^```console\n(.*?)^```$", page, re.M | re.S):
        for step in re.split(r"^\$ ", block.replace("\\\n", ""), flags=re.M)[1:]:
            command, *shown = step.splitlines()
            yield command, shown


def general(line):
    """Without what differs between runs: ids, numbers, who leads, and the widths of columns."""
    return re.sub(r"[0-9a-f]{16}|\d+|leader|follower", "#", " ".join(line.split()))


def type_into(shell, command):
    print("$", command, flush=True)
    print(f"{{ {command}\n}} </dev/null; echo '{END}'$?", file=shell.stdin, flush=True)
    printed = []
    for line in shell.stdout:
        if line.startswith(END):
            return int(line.removeprefix(END)), printed
        print(line, end="", flush=True)
        printed.append(general(line))
    raise AssertionError("the shell exited")


def follow(page, **where):
    with subprocess.Popen(["node/quickstart", "start"], stdout=subprocess.PIPE, **where) as first:
        try:
            assert any("Press Ctrl-C" in line for line in first.stdout), "the quickstart failed"
            with subprocess.Popen(["bash"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, **where) as shell:
                for command, shown in steps(page):
                    if command.startswith("rm -r"):  # the restored cluster starts again, too
                        subprocess.run(["node/quickstart", "--demo-only"], check=True, **where)
                    status, printed = type_into(shell, command)
                    if shown and shown[0].startswith("aspenctl: "):
                        assert status != 0, "the page shows an error"
                        continue
                    assert status == 0, f"exit status {status}"
                    if command == "node/quickstart stop":
                        first.wait()
                    for line in shown:
                        assert line == "..." or general(line) in printed, f"not printed: {line}"
        finally:
            subprocess.run(["node/quickstart", "stop"], check=False, **where)
            first.terminate()


def main():
    need_programs("etcdctl")
    first_port = free_ports(len(PAGE_PORTS))[0]
    page = re.sub(r"\b[23]?23(79|80|81)\b",
                  lambda port: str(first_port + PAGE_PORTS.index(int(port[0]))),
                  (SOURCE / "docs/getting-started/tutorial.md").read_text())
    assert len(list(steps(page))) > 20, "the page has its commands"
    with tempfile.TemporaryDirectory() as folder:
        checkout = pathlib.Path(folder)
        (checkout / "node").mkdir()
        shutil.copy(SOURCE / "node/quickstart", checkout / "node")
        (checkout / "build/release").mkdir(parents=True)
        (checkout / "build/release/bin").symlink_to(os.environ["ASPEN_BIN"])
        follow(page, cwd=checkout, text=True, env={**os.environ, "ASPEN_PORTS": str(first_port)})


if __name__ == "__main__":
    run_main(main)
