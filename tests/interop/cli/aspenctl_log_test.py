#!/usr/bin/env python3
"""`aspenctl log dump` on running, killed and damaged members, and on the data of every release."""
import json
import subprocess
import tempfile
from pathlib import Path

import search_path  # noqa: F401
from aspenctl import BINARY
from auth_client import enable_auth
from cluster import Cluster
from verdict import check, run_main


def dump(directory, *flags, code=0, says=""):
    done = subprocess.run([BINARY, "log", "dump", "--data-dir", directory, *map(str, flags)],
                          capture_output=True, text=True, timeout=120)
    check(done.returncode == code and says in done.stderr and bool(says) == bool(done.stderr),
          f"{directory} {flags}: expected {code} '{says}', got {done.returncode} '{done.stderr}'")
    return [json.loads(line) for line in done.stdout.splitlines()]


def requests(entries, kind):
    return [entry["request"][kind] for entry in entries if kind in entry.get("request", {})]


def modification_times(directory):
    return {path: path.stat().st_mtime_ns for path in Path(directory).rglob("*")}


def running(cluster):
    root = enable_auth(cluster)
    for value in ("first-value", "second-value", "third-value"):
        check(root.put("key", value) is None, "a put succeeds")
    entries = dump(cluster.data_dir(0))
    check([each["index"] for each in entries] == list(range(1, len(entries) + 1)), "no gaps")
    check({each["type"] for each in entries} == {"membership", "noop", "request"}, f"{entries}")
    check(entries[0]["members"][0]["peer_address"] == cluster.peer[0], f"{entries[0]}")
    check(requests(entries, "put")[-1] == {"key": "key", "value": "third-value"}, "the last put")
    check(entries[-1]["user"] == "root", f"the caller: {entries[-1]}")
    changes = requests(entries, "auth")
    check(changes[0] == {"action": "add_user", "user": "root"}, "no password hash")
    check(changes[-1] == {"action": "enable"}, "no token key")
    return entries


def arguments(directory, entries):
    check(dump(directory, "--from-index", 2, "--to-index", 4) == entries[1:4], "a range")
    check(dump(directory, "--from-index", 999, says=f"entries 1 to {len(entries)}") == [], "beyond")
    dump(directory, "--from-index", 3, "--to-index", 2, code=2, says="must not exceed")
    for index in (0, -1, "x", 2**64):
        dump(directory, f"--to-index={index}", code=2, says="expected a log index")
    dump("", code=2, says="--data-dir")
    dump(directory + "/absent", code=1, says="expected the --data-dir")


def damaged(directory, entries):
    segment, = Path(directory).glob("log/*.log")
    sound = segment.read_bytes()
    torn = sound[:sound.index(b"third-value")].ljust(len(sound), b"\0")
    segment.write_bytes(torn)
    check(dump(directory, says=f"torn tail in {segment}") == entries[:-1], "before a torn tail")
    check(segment.read_bytes() == torn, "the torn tail stays")
    segment.write_bytes(sound.replace(b"second-value", b"SECOND-value"))
    check(dump(directory, code=1, says=f"corrupt: {segment}") == entries[:-2], "before damage")


def released():
    archives = sorted((Path(__file__).resolve().parents[2] / "released").glob("*.tar.xz"))
    check(len(archives) >= 3, "the releases' data is there")
    for archive in archives:
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run(["tar", "-xf", archive, "-C", folder, "--exclude=spare-*"], check=True)
            for member in Path(folder).glob("data/as-etcd"):
                check(dump(member), f"{archive.name}: the log of aspen-etcd")
            for member in ("n1", "n2", "n3"):
                check(requests(dump(f"{folder}/data/{member}"), "put"), f"{archive.name}: puts")


def main():
    with Cluster.formed(1) as cluster:
        entries = running(cluster)
        cluster.kill(0)
        directory = cluster.data_dir(0)
        before = modification_times(directory)
        check(dump(directory) == entries, "a killed member has the same entries")
        arguments(directory, entries)
        check(modification_times(directory) == before, "no file is created or changed")
        damaged(directory, entries)
    released()


if __name__ == "__main__":
    run_main(main)
