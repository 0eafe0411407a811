#!/usr/bin/env python3
"""`aspenctl watch`: each change once and in order, also while its member and the leader die; what
it says when the history is gone; how it ends. `--against-etcd` proves it on etcd itself.
"""
import os
import signal
import subprocess

import search_path  # noqa: F401
import aspenctl
from aspenctl import Running, ask, expect, run
from verdict import run_main

PUTS = 20  # with each member dead in turn


def revision(cluster):
    return ask(cluster.endpoints(), "get", "x")["revision"]


def changes_of(rows):
    return [(row["type"], row["key"], row.get("value")) for row in rows]


def the_changes_of_a_range(cluster):
    start = str(revision(cluster) + 1)
    for command in (["put", "a/1", "x"], ["put", "a/2", "y"], ["put", "b", "z"],
                    ["put", "a/1", "w"], ["del", "a/1"]):
        ask(cluster.endpoints(), *command)
    one, two, three, end = (("put", "a/1", "x"), ("put", "a/2", "y"), ("put", "a/1", "w"),
                            ("delete", "a/1", None))
    for member, (flags, wanted) in enumerate((
            (["a/1"], [one, three, end]),
            (["a/", "--prefix"], [one, two, three, end]),
            (["a/1", "a/2"], [one, three, end]),
            (["a/", "--prefix", "--no-put"], [end]),
            (["a/", "--prefix", "--no-delete"], [one, two, three]))):
        endpoint = cluster.client[member % len(cluster)]
        with Running(endpoint, "-o", "json", "watch", *flags, "--rev", start) as watch:
            watch.wait_for(lambda w, n=len(wanted): len(w.rows()) >= n, f"watch {flags}")
            expect(changes_of(watch.rows()), wanted, f"watch {flags}")
    with Running(cluster.endpoints(), "-o", "json", "watch", "a/1", "--prev", "--rev",
                 start) as watch:
        watch.wait_for(lambda w: len(w.rows()) >= 3, "with what was there before")
        before = [row.get("previous_value") for row in watch.rows()]
        expect(before, [None, "x", "w"], "with what was there before")
        expect([row.get("version") for row in watch.rows()], [1, 2, None], "versions")


def a_table_from_now_on(cluster):
    with Running(cluster.endpoints(), "watch", "now") as watch:
        watch.wait_for(lambda w: "watching from revision" in w.errors(), "it says that it watches")
        at = ask(cluster.endpoints(), "put", "now", "two words")["revision"]
        watch.wait_for(lambda w: w.text().count("\n") == 2, "a heading and a row")
        heading, row = watch.text().splitlines()
        expect(heading.split(), ["REVISION", "TYPE", "KEY", "VALUE"], "heading")
        expect(row.split(maxsplit=3), [str(at), "put", "now", "two words"], "row")


def behind_a_compaction(cluster):
    start = ask(cluster.endpoints(), "put", "old", "1")["revision"]
    floor = ask(cluster.endpoints(), "put", "old", "2")["revision"]
    aspenctl.etcd(cluster.endpoints(), "compact", str(floor))
    done = run(cluster.endpoints(), "watch", "old", "--rev", str(start))
    expect(done.returncode, 1, done.stderr)
    assert f"begins at revision {floor}" in done.stderr, done.stderr
    with Running(cluster.endpoints(), "-o", "json", "watch", "old", "--rev", str(floor)) as watch:
        watch.wait_for(lambda w: len(w.rows()) == 1, "the change at the floor")


def while_members_die(cluster):
    """Each member is dead once, so the leader and the one that tells are, too."""
    start = str(revision(cluster) + 1)
    written = []
    with Running(cluster.endpoints(), "-o", "json", "watch", "counter", "--rev", start) as watch:
        for member in range(len(cluster)):
            cluster.kill(member)
            for _ in range(PUTS):
                value = str(len(written))
                done = run(cluster.endpoints(), "--timeout", "20", "put", "counter", value)
                written.append((value, done.returncode))
            cluster.start(member)
            cluster.wait_ready()
        ask(cluster.endpoints(), "put", "counter", "last")
        watch.wait_for(lambda w: w.rows()[-1:] and w.rows()[-1]["value"] == "last", "the last one")
        told = watch.rows()
    revisions = [row["revision"] for row in told]
    expect(revisions, sorted(set(revisions)), "each once and in order")
    values = [row["value"] for row in told[:-1]]
    unknown = {value for value, status in written if status != 0}
    expect([value for value in values if value not in unknown],
           [value for value, status in written if status == 0], "all that was acknowledged")
    assert len(unknown) <= PUTS, f"{len(unknown)} of {len(written)} writes failed"
    with Running(cluster.endpoints(), "-o", "json", "watch", "counter", "--rev", start) as watch:
        watch.wait_for(lambda w: len(w.rows()) >= len(told), "the history")
        expect(watch.rows(), told, "the history")


def it_ends_in_order(cluster):
    def watching(watch):
        return "watching from" in watch.errors()
    for number in (signal.SIGINT, signal.SIGTERM):
        with Running(cluster.endpoints(), "watch", "quiet") as watch:
            watch.wait_for(watching, "it watches")
            expect(watch.end(number), 0, f"status after {number.name}")
    # Nobody reads any more, and nothing is there to be written.
    reader, writer = os.pipe()
    command = [aspenctl.BINARY, "--endpoints", cluster.endpoints(), "watch", "quiet"]
    watch = subprocess.Popen(command, stdout=writer, stderr=subprocess.PIPE, text=True)
    os.close(writer)
    watch.stderr.readline()
    os.close(reader)
    expect(watch.wait(timeout=20), 0, "status after the reader's end")
    expect(watch.stderr.read(), "", "complaints")


if __name__ == "__main__":
    run_main(aspenctl.main, [the_changes_of_a_range, a_table_from_now_on, behind_a_compaction,
                             while_members_die, it_ends_in_order])
