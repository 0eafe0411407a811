"""The examples of docs/actors/ with several nodes: as two processes, and simulated in one."""
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(os.environ["ASPEN_SOURCE"]) / "tests" / "support"))
import ports  # noqa: E402
from verdict import run_main  # noqa: E402

PROGRAM = pathlib.Path(os.environ["ASPEN_BIN"]) / "two-nodes"
CHILD = pathlib.Path(os.environ["ASPEN_BIN"]) / "child-node"
SIMULATED = pathlib.Path(os.environ["ASPEN_BIN"]) / "partition"


def main():
    there, here = (f"127.0.0.1:{port}" for port in ports.free_ports(2))
    with subprocess.Popen([PROGRAM, "serve", there], stdin=subprocess.PIPE) as server:
        done = subprocess.run([PROGRAM, "count", here, there], capture_output=True, text=True,
                              timeout=60, check=False)
        # The address is taken now.
        again = subprocess.run([PROGRAM, "serve", there], capture_output=True, text=True,
                               timeout=60, check=False)
        server.stdin.close()
    print(done.stdout, done.stderr, again.stderr)
    if (done.stdout, server.returncode, again.returncode) != ("42\n", 0, 1):
        return 1
    # The pipe ends when both have: the child does not outlive its parent.
    brought = subprocess.run([CHILD], capture_output=True, text=True, timeout=60, check=False)
    print(brought.stdout, brought.stderr)
    if (brought.stdout, brought.returncode) != ("42\n", 0):
        return 1
    return subprocess.run([SIMULATED], timeout=60, check=False).returncode


if __name__ == "__main__":
    run_main(main)
