#!/usr/bin/env python3
"""Removes or empties each file and directory of a single member in turn, and starts it twice. The
member serves all its data, or exits and names the file; with the file back, it serves all its data.

usage: missing_files_test.py aspen-node|aspen-etcd [RELEASE]
With RELEASE, it takes the archive of a member that this release restored from an etcd backup.
"""
import http.client
import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import sys

from conversion import ASPENCTL, RESTORER, can_restore, run
from cluster import Cluster, EtcdCluster, wait_until
from gateway_client import GatewayClient, coded
import releases
from verdict import case, must, run_main, skip_without

EXIT_REFUSED = (3, 4)  # identity or format; durability


def write(node, first, count, dice):
    """Values on both sides of the size from which they go to blob files."""
    for i in range(first, first + count):
        GatewayClient(node.client[0]).call("kv/put", key=coded(f"key{i}"),
                                           value=coded(dice.randbytes(dice.choice((20, 2000)))))


def purge_log(node):
    """Afterwards only the state has the first keys."""
    client = GatewayClient(node.client[0])
    for _ in range(20):
        client.call("kv/put", key=coded("filler"), value=coded("x" * 1_000_000))
    client.compact(client.call("kv/deleterange", key=coded("filler"))["header"]["revision"])
    client.call("maintenance/defragment")
    wait_until(lambda: not any(pathlib.Path(node.data_dir(0)).rglob("0000000000000001.log")),
               "the first log segment is purged")


def restore(node, source):
    """Stops the source, and makes the node's directory of its backup."""
    backup = f"{node.dir}/backup"
    run("etcdctl", "--endpoints", source.client[0], "snapshot", "save", backup)
    source.terminate(0)
    shutil.rmtree(node.data_dir(0))
    if isinstance(node, Cluster):
        must(node.aspenctl("snapshot", "restore", backup, *node.restore_flags(0)))
    else:
        peer = f"http://{node.peer[0]}"
        run(RESTORER, "snapshot", "restore", backup, "--name", "n1", "--data-dir", node.data_dir(0),
            "--initial-advertise-peer-urls", peer, "--initial-cluster", f"n1={peer}")


def start_once(node):
    """All pairs, or None if the member exits by itself. Its log is of this start alone."""
    open(node.log_file(0), "w").close()
    node.start(0)
    found = []

    def ended_or_read():
        if not node.alive(0):
            return True
        try:
            found.append(GatewayClient(node.client[0]).everything()[1])
        except http.client.HTTPException:
            pass
        return found

    wait_until(ended_or_read, "the member serves or exits", 30)
    if found:
        node.terminate(0)
        return found[0]
    assert node.processes[0].returncode in EXIT_REFUSED, node.log(0)
    return None


def copy(source, target):
    subprocess.run(["cp", "-aT", "--sparse=always", source, target], check=True)


def remove(path):
    shutil.rmtree(path) if path.is_dir() else path.unlink(missing_ok=True)


def empty(path):
    if not path.is_dir():
        return os.truncate(path, 0)
    for each in path.iterdir():
        remove(each)


def current_path(directory, relative):
    """aspen-etcd renames its numbered folder at each start and stop."""
    numbers = [int(each.name) for each in directory.glob("member/aspen/[1-9]*")]
    if not numbers:
        return directory / relative
    return directory / re.sub(r"^member/aspen/[1-9]\d*", f"member/aspen/{max(numbers)}", relative)


def try_without(node, original, relative, damage, pairs):
    directory = pathlib.Path(node.data_dir(0))
    shutil.rmtree(directory)
    copy(original, directory)
    damage(directory / relative)
    name = re.sub(r"^member/aspen/[1-9]\d*$", "aspen", relative).rsplit("/", 1)[-1]
    if name.endswith(".log") and damage is remove and len(list(original.rglob("0*1.log"))) < 2:
        name += "|the log is missing"  # nothing records the number of the only segment
    name = re.sub(r"^\w+\.manifest$", "/[*].manifest", name)  # named after its own checksum
    for _ in range(2):
        found = start_once(node)
        assert found in (pairs, None), f"wrong data:\n{node.log(0)}"
        errors = [line for line in node.log(0).splitlines() if not re.search(r"(^| )I ", line)]
        assert found or re.search(name, "\n".join(errors)), f"{name} is not named:\n{node.log(0)}"
    if found is None:
        path = current_path(directory, relative)
        remove(path)
        copy(original / relative, path)
        assert start_once(node) == pairs, f"data is lost:\n{node.log(0)}"


def read_and_stop(node):
    pairs = GatewayClient(node.client[0]).everything()[1]
    assert pairs
    node.terminate(0)
    return pairs


def sweep(node, history, pairs):
    """Leaves the directory of the stopped member as it was."""
    original = pathlib.Path(node.dir, history)
    copy(node.data_dir(0), original)
    # Deleting member/ is how etcd's tools wipe a member.
    for path in sorted(set(original.rglob("*")) - {original / "member"}):
        relative = str(path.relative_to(original))
        has_content = any(path.iterdir()) if path.is_dir() else path.stat().st_size > 0
        for damage in (remove, empty) if has_content else (remove,):
            with case(f"{history}: {damage.__name__} {relative}"):
                try:
                    try_without(node, original, relative, damage, pairs)
                finally:
                    node.kill(0)
    shutil.rmtree(node.data_dir(0))
    copy(original, node.data_dir(0))


def lose_end_of_log(node):
    node.start_ready(0)
    GatewayClient(node.client[0]).call("kv/put", key=coded("last"), value=coded("z" * 5000))
    node.kill(0)
    segment = max(pathlib.Path(node.data_dir(0)).rglob("log/*.log"))
    content = segment.read_bytes()
    segment.write_bytes(content[:content.rindex(b"z" * 2500)].ljust(len(content), b"\0"))
    assert start_once(node)
    report = rf"dropped an incomplete write.*{segment.name}.*bytes\W+5\d\d\d\b"
    assert re.search(report, node.log(0)), node.log(0)


def put_back_under_an_old_number(node):
    pathlib.Path(node.data_dir(0), "member/aspen/1/state").mkdir(parents=True)
    assert start_once(node)
    assert "highest number" in node.log(0) and "can be deleted" not in node.log(0), node.log(0)


def restored_by(release, node, program):
    """The log of such a member begins at entry 1, but lacks the restored keys."""
    archive = releases.extract(f"{release}-restored", node.dir)
    os.rename(archive / program, node.data_dir(0))
    pairs = json.loads((archive / f"{program}.json").read_text())
    sweep(node, f"restored-by-{release}", pairs)
    with case("the purge of entry 1 is recorded, and the previous release reads the log"):
        assert start_once(node) == pairs
        dump = run(ASPENCTL, "log", "dump", "--data-dir", node.data_dir(0))
        assert json.loads(dump.splitlines()[0])["index"] == 2, dump
        if not releases.missing(releases.PREVIOUS, [program]):
            releases.unpack(releases.PREVIOUS, node.dir, [program])
            if isinstance(node, Cluster):
                node.programs[0] = node.dir
            else:
                node.binary = os.path.join(node.dir, program)
            assert start_once(node) == pairs


def main(program, release=None):
    os.environ["ASPEN_SEGMENT_BYTES"] = "16MiB"
    if program == "aspen-node":
        node = Cluster(1)
    else:
        skip_without(not can_restore() and "etcdutl")
        node = EtcdCluster(1, binary=os.path.join(os.environ["ASPEN_BIN"], program))
    dice = random.Random(1)
    with node:
        if release:
            return restored_by(release, node, program)
        node.bootstrap()
        write(node, 0, 80, dice)
        purge_log(node)
        write(node, 80, 10, dice)
        pairs = read_and_stop(node)
        sweep(node, "fresh", pairs)
        node.start_ready(0)
        restore(node, node)
        if program == "aspen-node":  # the other has only etcd's files until its first start
            sweep(node, "restored-and-never-started", pairs)
        node.start_ready(0)
        write(node, 90, 10, dice)
        sweep(node, "restored", read_and_stop(node))
        with case("a zeroed end of the log is reported"):
            lose_end_of_log(node)
        if program == "aspen-etcd":
            put_back_under_an_old_number(node)


if __name__ == "__main__":
    run_main(main, *sys.argv[1:])
