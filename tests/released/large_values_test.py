#!/usr/bin/env python3
"""Large values move into blob files without a new format: a released node's data opens here, and
what is written here, in a data directory or a snapshot, opens there again.
Exit status 77: etcdctl or the released programs are missing."""
import json
import pathlib
import random
import subprocess
import sys

sys.dont_write_bytecode = True
from released_test import clusters, etcdctl, exchange, programs_of  # noqa: E402
from verdict import check, run_main, say  # noqa: E402


def ask(cluster, *words):
    done = etcdctl.run(etcdctl.find()[-1][1], cluster.client[0], list(words))
    check(done.returncode == 0, f"etcdctl {words[0]}: {done.stderr}")
    return done.stdout


def write(cluster, values, numbers):
    for number in numbers:
        values[f"k{number}"] = random.Random(len(values) + number).randbytes(3000).hex()
        ask(cluster, "put", f"k{number}", values[f"k{number}"])


def compact_and_defragment(cluster):
    revision = json.loads(ask(cluster, "get", "k", "-w", "json"))["header"]["revision"]
    ask(cluster, "compaction", "--physical", str(revision))
    ask(cluster, "defrag")


def restart_with(cluster, programs, values, who):
    exchange(cluster, 0, programs)
    found = ask(cluster, "get", "k", "--prefix").split()
    check(dict(zip(found[::2], found[1::2])) == values, f"{who} reads every value")


def run(release, folder):
    values = {}
    with clusters.Cluster(1) as cluster:
        today = cluster.programs[0]
        cluster.programs[0] = folder
        cluster.bootstrap()
        write(cluster, values, range(20))
        restart_with(cluster, today, values, "today's node")
        write(cluster, values, range(10, 30))
        compact_and_defragment(cluster)
        check(any(pathlib.Path(cluster.data_dir(0)).glob("state/*/*.blob")), "there are blob files")
        snapshot = f"{cluster.dir}/snapshot"
        subprocess.run([f"{cluster.binaries}/aspenctl", "--endpoints", cluster.client[0],
                        "snapshot", "save", snapshot], check=True, stdout=subprocess.DEVNULL)
        done = subprocess.run([f"{folder}/aspenctl", "snapshot", "restore", snapshot, "--data-dir",
                               f"{cluster.dir}/restored", "--member", cluster.member_argument(0)],
                              capture_output=True, text=True)
        check(done.returncode == 0, f"{release} restores the snapshot: {done.stderr}")
        restart_with(cluster, folder, values, release)
        write(cluster, values, range(20, 40))
        restart_with(cluster, today, values, "today's node, after a rollback,")


def main():
    etcdctl.newest()  # or the test is skipped
    for release in ("794bb6d", "a351925", "09a013e", "135ce28", "edc860c"):
        with programs_of(release) as folder:
            say(f"large values, to and from {release}")
            run(release, folder)


if __name__ == "__main__":
    run_main(main)
