#!/usr/bin/env python3
"""Times the join of a learner to an idle cluster, beside `cp -r` and `sync` of a member's state.

Also prints the bytes that were read and sent, as multiples of the state. Needs $ASPEN_BIN, the
folder of the built programs, and room in $TMPDIR for the logs and for founders + 2 states.
"""
import argparse
import os
import pathlib
import shutil
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster import Cluster, ClusterError, wait_until  # noqa: E402
import processes  # noqa: E402
import verdict  # noqa: E402

MIB = 1 << 20
VALUE_BYTES = 16 * 1024
SETTLE_S = 3
SETTLE_LIMIT_S = 600


def fill(cluster: Cluster, mib: int) -> None:
    """The values are random letters, which LZ4 does not compress."""
    keys = mib * MIB // VALUE_BYTES
    verdict.must(subprocess.run(
        [f"{cluster.binaries}/aspen-bench", "load", f"--endpoints={founders_of(cluster)}",
         "--clients=32", "--in-order", f"--keys={keys}", f"--operations={keys}",
         f"--value-bytes={VALUE_BYTES}"], capture_output=True, text=True))


def founders_of(cluster: Cluster) -> str:
    return ",".join(cluster.client[:cluster.founders])


def io_bytes(cluster: Cluster, node: int, counter: str) -> int:
    """rchar and wchar include the page cache, but neither mmap nor recv() and send()."""
    words = pathlib.Path(f"/proc/{cluster.pid(node)}/io").read_text().split()
    return int(words[words.index(f"{counter}:") + 1])


def settled(cluster: Cluster) -> bool:
    """Whether compactions have ended. Reads never end: members check their data all the time."""
    def written() -> int:
        return sum(io_bytes(cluster, node, "wchar") for node in range(cluster.founders))

    before = written()
    time.sleep(SETTLE_S)
    return written() - before < MIB


def copy_state(cluster: Cluster) -> tuple[int, float]:
    """The bytes of a member's state, and the seconds that a durable copy of it takes."""
    copy = pathlib.Path(cluster.dir, "copy")
    for _ in range(5):  # a compaction may remove a file under cp
        shutil.rmtree(copy, ignore_errors=True)
        began = time.monotonic()
        copied = subprocess.run(["cp", "-r", "--reflink=never", f"{cluster.data_dir(0)}/state",
                                 copy], capture_output=True)
        if copied.returncode == 0:
            break
    copied.check_returncode()
    files = list(copy.rglob("*"))
    subprocess.run(["sync", copy, *files], check=True)
    seconds = time.monotonic() - began
    size = sum(file.stat().st_size for file in files)
    shutil.rmtree(copy)
    os.sync()  # otherwise the join's first fsync pays for the removal
    return size, seconds


def join(cluster: Cluster, move_every_s: float, limit_s: float) -> float:
    """The seconds from `member add` until the last node has installed a snapshot and is ready."""
    joiner, log = cluster.founders, pathlib.Path(cluster.dir, "add.log")
    began = moved = time.monotonic()
    adding = processes.start([f"{cluster.binaries}/aspenctl", "--endpoints", founders_of(cluster),
                              "member", "add", "--learner", "--member",
                              cluster.member_argument(joiner)], log)

    def joined() -> bool:
        nonlocal moved
        if cluster.ready(joiner) and cluster.metric(joiner, "aspen_snapshots_installed_total"):
            return True
        if move_every_s and time.monotonic() - moved >= move_every_s:
            moved = time.monotonic()
            cluster.aspenctl("cluster", "transfer-leader", endpoints=founders_of(cluster))
        return False

    try:
        wait_until(joined, "the learner has installed a snapshot", limit_s)
    except ClusterError as error:
        verdict.check(False, str(error))
    finally:
        seconds = time.monotonic() - began
        if adding.poll():
            print(f"member add: {log.read_text()}", file=sys.stderr)
        processes.stop([adding])
    return seconds


def measure(cluster: Cluster, options: argparse.Namespace) -> dict[str, str]:
    founders = range(cluster.founders)
    fill(cluster, options.mib)
    wait_until(lambda: settled(cluster), "the members are idle", SETTLE_LIMIT_S)
    size, copy_s = copy_state(cluster)
    cluster.start_live(cluster.founders)
    changes = cluster.metric(0, "aspen_leader_changes_seen_total")
    read = [io_bytes(cluster, node, "rchar") for node in range(len(cluster))]
    join_s = join(cluster, options.move_leader_every, options.limit)
    read = [io_bytes(cluster, node, "rchar") - before for node, before in enumerate(read)]
    changes = cluster.metric(0, "aspen_leader_changes_seen_total") - changes
    sent = sum(cluster.metric(node, "aspen_snapshot_sent_bytes_total") for node in founders)
    amounts = {"read by the founders": sum(read[:-1]), "read by the learner": read[-1],
               "sent": sent}
    return {"state on disk": f"{size / MIB:.0f} MiB",
            "cp -r and sync": f"{copy_s:.2f} s",
            "join, unfinished" if verdict.failures else "join":
                f"{join_s:.2f} s = {join_s / copy_s:.1f} × the copy",
            **{name: f"{amount / MIB:.0f} MiB = {amount / size:.2f} × the state"
               for name, amount in amounts.items()},
            "leader changes": f"{changes:.0f}"}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mib", type=int, default=2048, help="state before the join")
    parser.add_argument("--founders", type=int, default=3)
    parser.add_argument("--snapshot-rate", default="1024GiB", help="default: the node's maximum")
    parser.add_argument("--move-leader-every", type=float, default=0, metavar="SECONDS")
    parser.add_argument("--limit", type=float, default=300, help="seconds that the join may take")
    options = parser.parse_args()
    if options.move_leader_every and options.founders < 2:
        parser.error("--move-leader-every needs two founders or more")
    with Cluster.formed(options.founders + 1, founders=options.founders, segment=None,
                        flags=["--snapshot-rate", options.snapshot_rate]) as cluster:
        rows = measure(cluster, options)
    for name, value in rows.items():
        print(f"{name:24}{value}")


if __name__ == "__main__":
    verdict.run_main(main)
