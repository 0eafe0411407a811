#!/usr/bin/env python3
"""A migration that 0.5.0 began ends under these programs, and 0.5.0 keeps the fence of a migration
that it finds in a snapshot. Exit status 77: the released programs are missing."""
import os
import signal
import sys
import tempfile

sys.dont_write_bytecode = True
import search_path  # noqa: E402, F401
from aspenctl import Running, ask, expect, run  # noqa: E402
from aspenctl_import_test import equal, following, import_etcd  # noqa: E402
from cluster import Cluster  # noqa: E402
import releases  # noqa: E402
from verdict import must, run_cases, run_main, skip_without, told  # noqa: E402

RELEASE = "edc860c"
PROGRAMS = tempfile.TemporaryDirectory(prefix="aspen-released-")


def a_migration_of_the_release_ends_after_the_upgrade(source):
    command = ("import", "etcd", "--from", source.endpoints(), "--follow")
    with Cluster(3) as target:
        for i in range(3):
            target.programs[i] = PROGRAMS.name
        target.bootstrap()
        with Running(target.endpoints(), *command,
                     binary=os.path.join(PROGRAMS.name, "aspenctl")) as old:
            old.wait_for(lambda m: "copying further changes" in m.errors(), "the first pass")
        with following(target, *command, "--prefix", "shop/") as move:
            told(run(target.endpoints(), "put", "shop/a", "x"), 1, "read-only")
            expect(move.end(signal.SIGINT), 0, move.errors())
        must(import_etcd(source, target, "--allow-writes"))
        for i in range(3):
            told(import_etcd(source, target), 1, "0.6.0", "--allow-writes")
            target.programs[i] = None
            target.restart(i)
            target.wait_ready()
        with following(target, *command) as move:
            told(run(target.endpoints(), "put", "other", "x"), 1, "until the cutover")
            ask(source.endpoints(), "put", "shop/b", "1")
            expect(move.end(signal.SIGINT), 0, move.errors())
        expect(equal(source, target), 2, "keys")


def the_release_enforces_a_restored_fence(source):
    with Cluster.formed(1) as target, Cluster(1) as copy:
        file = os.path.join(target.dir, "snapshot")
        with following(target, "import", "etcd", "--from", source.endpoints(), "--follow"):
            ask(target.endpoints(), "snapshot", "save", file)
        must(copy.aspenctl("snapshot", "restore", file, *copy.restore_flags(0)))
        copy.programs[0] = PROGRAMS.name
        copy.start_ready(0)
        told(run(copy.endpoints(), "put", "other", "x"), 1, "read-only")
        equal(source, copy)


def main():
    with Cluster.formed(1) as source:
        ask(source.endpoints(), "put", "shop/a", "1")
        run_cases((a_migration_of_the_release_ends_after_the_upgrade,
                   the_release_enforces_a_restored_fence), source)


if __name__ == "__main__":
    with PROGRAMS:
        skip_without(releases.missing(RELEASE))
        releases.unpack(RELEASE, PROGRAMS.name)
        run_main(main)
