#!/usr/bin/env python3
"""aspen-etcd-failpoints has gofail's interface and every failpoint; shipped programs have none."""
import http.client
import os
import re
import subprocess
import sys
import time
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "tests/support"))
from cluster import EtcdCluster  # noqa: E402
from ports import free_ports  # noqa: E402
from verdict import check, run_main  # noqa: E402

BIN = Path(os.environ["ASPEN_BIN"])
PROGRAM = str(BIN / "aspen-etcd-failpoints")
PORT, = free_ports(1)
NAMES = sorted(name for path in SOURCE.glob("node/**/*.cc")
               for name in re.findall(r'ASPEN_FAILPOINT\w*\(\s*"(\w+)"', path.read_text()))


def call(method, path, body=None, code=200):
    connection = http.client.HTTPConnection("127.0.0.1", PORT, timeout=60)
    connection.request(method, "/" + path, body)
    response = connection.getresponse()
    check(response.status == code, f"{method} /{path} {body}: {response.status}, not {code}")
    return response.read().decode()


def shipped_programs():
    def traces(program):
        content = (BIN / program).read_bytes()
        return [word for word in words if word.encode() in content]
    words = [*NAMES, "GOFAIL_", "reach_failpoint"]
    check(traces(PROGRAM) == words, "the search finds failpoints where there are some")
    for program in ("aspen-etcd", "aspen-node", "aspenctl"):
        found = traces(program)
        check(not found, f"{program} contains {found}")


def bad_input():
    for action in ("", "3", "explode", "sleep()", "sleep(-1)", "return(x)", "50.0%panic"):
        check("expected panic" in call("PUT", "afterCommit", action, 400), f"the error of {action}")
    call("PUT", "unknown", "panic", 400)
    call("GET", "unknown/count", code=404)
    call("GET", "afterCommit", code=404)
    call("GET", "afterCommit/count", code=500)
    call("DELETE", "afterCommit", code=400)
    call("POST", "afterCommit", code=405)
    for name, value in (("GOFAIL_FAILPOINTS", "unknown=panic"), ("GOFAIL_HTTP", "no-port")):
        done = subprocess.run([PROGRAM, "--version"], env={**os.environ, name: value},
                              capture_output=True, text=True)
        check(done.returncode == 1 and name in done.stderr, f"{name}={value}: {done}")


def actions(cluster):
    listed = dict(line.split("=") for line in call("GET", "").splitlines())
    check(listed == {**dict.fromkeys(NAMES, ""), "walAfterSync": "off"}, f"the list: {listed}")
    check(int(call("GET", "walAfterSync/count")) > 0, "GOFAIL_FAILPOINTS applies from the start")
    call("PUT", "failpoints", 'beforeCommit=1*sleep("0.2s");afterCommit=sleep(100)', 204)
    check(call("GET", "afterCommit") == "sleep(100)\n", "the action is shown")
    start = time.monotonic()
    for key in ("a", "b"):
        cluster.put(0, key, 60)
    check(time.monotonic() - start >= 0.4, "sleeps delay the puts")
    check(call("GET", "beforeCommit/count") == "1", "1* limits the executions")
    call("DELETE", "afterCommit", code=204)
    call("GET", "afterCommit", code=404)
    call("PUT", "walBeforeSync", "panic", 204)
    try:
        cluster.put(0, "c", 60)
        check(False, "a put was acknowledged before its sync")
    except OSError:
        check(cluster.processes[0].wait(60) == 2, "a panic exits with status 2")
        check("failpoint panic: walBeforeSync" in cluster.log(0), "a panic names its failpoint")


def main():
    shipped_programs()
    os.environ.update(GOFAIL_HTTP=f"127.0.0.1:{PORT}", GOFAIL_FAILPOINTS="walAfterSync=off",
                      ASPEN_SEGMENT_BYTES="16MiB")
    with EtcdCluster.formed(1, binary=PROGRAM) as cluster:
        cluster.put(0, "first", 60)
        bad_input()
        actions(cluster)
        cluster.start_ready(0)
        check(cluster.terminate(0, 60) == 0, "SIGTERM stops the program")


if __name__ == "__main__":
    run_main(main)
