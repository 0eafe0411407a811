"""Bulk data, compaction, full disks and damaged files."""
import contextlib
import os
import random
import shutil
import time

import checks
import load
from client import COMPACTED, NO_SPACE, Failed, eventually, span, transport
from gateway_client import coded
from model import Delete, Put, require
from nodes import MIB, SEGMENT
from plan import ALL_NODES, BULK, HISTORY, REDUNDANCY, Operation

from .members import SIGNALS, replace


def bulk_key(number):
    return f"bulk/{number:06}"


def write_bulk(run, count, size):
    dice, batch = random.Random(run.seed), max(1, min(120, MIB // size))
    for first in range(0, count, batch):
        load.write(run.model, run.nodes, run.model.bulk,
                   [Put(bulk_key(n), load.value(dice, size)) for n in range(first, first + batch)])
        time.sleep(0.01 + 0.04 * batch * size / MIB)


def delete_bulk(run, keep):
    load.write(run.model, run.nodes, run.model.bulk, [Delete(bulk_key(keep), run.model.bulk.end)])


def compact(run, revision, physical=False):
    revisions = run.model.revisions
    if revision > revisions.compacted:
        run.archive.wait_for(revision)  # a gap in the change logs would rule out recovery targets
        revisions.compacting = revision
        run.nodes.request("kv/compaction", done=[COMPACTED], revision=revision, physical=physical)
        revisions.compacted = revision


def defragment(nodes, i):
    eventually(lambda: nodes.roots[i].must("maintenance/defragment") is not None,
               "a member is defragmented")


class Compact(Operation):
    weight = 1.5
    programs = (*Operation.programs, "etcd")

    def draw(self, dice, state):
        self.keep, self.physical = dice.choice((0, 1, 10, 50)), dice.random() < 0.5
        return {HISTORY}

    def apply(self, run):
        floor = run.model.revisions.compacted + 1
        compact(run, max(floor, run.nodes.revision() - self.keep), self.physical)


class Defragment(Operation):
    """Claims no node, so that the member can crash meanwhile."""

    def draw(self, dice, state):
        self.node = dice.choice(state.members)
        return {REDUNDANCY}

    def apply(self, run):
        defragment(run.nodes, self.node)


class Burst(Operation):
    """Writes much, and deletes most of it at once while slow clients read and watch all of it."""

    def draw(self, dice, state):
        self.count, self.size = dice.choice(((8000, 40), (2000, 4000), (400, 100_000), (80, MIB)))
        self.clients = dice.choice((1, 4, 16))
        return {BULK}

    def apply(self, run):
        model, ledger = run.model, run.model.bulk
        write_bulk(run, self.count, self.size)
        eventually(lambda: checks.read(model, run.nodes.root(), ledger, keys_only=True),
                   "the bulk keys are listed")
        requests = [("watch", {"create_request": {**span(ledger), "prev_kv": True}}),
                    ("kv/range", {**span(ledger), "limit": self.count // 8})]
        client = eventually(run.nodes.root, "a member runs")
        with contextlib.ExitStack() as unread:
            for request in requests * self.clients:
                with contextlib.suppress(Failed), transport(client.address):
                    unread.enter_context(client.open(*request))
            delete_bulk(run, keep=self.count // 40)
            time.sleep(1)


class FallBehind(Operation):
    """Keeps a member down for more writes than the log retains, so that it needs a snapshot."""

    def draw(self, dice, state):
        self.node, self.how = dice.choice(state.members), dice.choice(SIGNALS)
        return {self.node, REDUNDANCY, BULK}

    def apply(self, run):
        run.nodes.stop([self.node], self.how)
        write_bulk(run, 4 * SEGMENT // MIB, MIB)
        delete_bulk(run, keep=1)
        run.nodes.start(self.node)


class FillDisk(Operation):
    def draw(self, dice, state):
        self.node, self.free_mib = dice.choice(state.members), dice.choice((0, 4, 20))
        self.full_s = dice.choice((0, 1, 3))
        return {self.node, REDUNDANCY}

    def apply(self, run):
        disk, client = run.nodes.disk(self.node), run.nodes.roots[self.node]
        run.nodes.limit_disk(self.node, 4 * SEGMENT)

        def refuses():
            # The node may free space meanwhile, so each attempt fills the disk again.
            with open(disk / "filler", "ab") as file, contextlib.suppress(OSError):
                os.posix_fallocate(file.fileno(), file.tell(),
                                   shutil.disk_usage(disk).free - self.free_mib * MIB)
            try:
                client.must("kv/put", key=coded("health"))
            except Failed as error:
                # Without any space a member may be unable to follow, which is another error.
                if error.says(NO_SPACE) or error.says("has fallen behind") or self.free_mib < 20:
                    return True
                raise
            return False
        eventually(refuses, "a member with a full disk refuses writes")
        time.sleep(self.full_s)
        (disk / "filler").unlink()
        run.nodes.unlimit_disk(self.node)


def damage(path, position):
    """Inverts a byte, at a fraction of the written part; returns the new content."""
    content = bytearray(path.read_bytes())
    written = content[:-72] if path.suffix == ".log" else content  # without a segment's last hint
    offset = int(len(written.rstrip(b"\0")) * position)
    content[offset] ^= 0xFF
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), content[offset : offset + 1], offset)
    return content


class DamageState(Operation):
    """Damages a table or a blob file. The member must get rid of it without help."""

    def draw(self, dice, state):
        self.node, self.how = dice.choice(state.members), dice.choice(SIGNALS)
        self.file, self.position = dice.randrange(100), dice.randrange(100) / 100
        return {self.node, REDUNDANCY}

    def apply(self, run):
        nodes, i = run.nodes, self.node
        defragment(nodes, i)  # flushes the state to files
        nodes.stop([i], self.how)
        paths = [path for pattern in ("state/*/*.sst", "state/*/*.blob")
                 for path in nodes.files(i, pattern) if path.stat().st_size]
        path = paths[self.file % len(paths)]
        content = damage(path, self.position)
        run.say(f"damaged {path} of {len(content)} bytes")
        nodes.start(i)

        def gone():
            with contextlib.suppress(FileNotFoundError):
                return all(each.read_bytes() != content
                           for each in nodes.files(i, f"state/*/{path.name}"))
        nodes.wait_ready([i])
        eventually(gone, "a damaged file is replaced")


class DamageLog(Operation):
    """Damages the log or the identity. The member exits or serves correct data, and is replaced."""
    weight = 0.7

    def draw(self, dice, state):
        self.node, self.position = dice.choice(state.members), dice.randrange(100) / 100
        self.file = dice.choice(("log/0*.log", "log/0*.log", "identity"))
        return ALL_NODES

    def apply(self, run):
        nodes, i = run.nodes, self.node
        nodes.stop([i], "TERM")
        damage(nodes.files(i, self.file)[0], self.position)
        nodes.start(i, may_exit=True)
        eventually(lambda: not nodes.alive(i)
                   or checks.read(run.model, nodes.roots[i], run.model.ledgers[0]),
                   "a damaged member exits or serves")
        require(nodes.processes[i].poll() in (None, 3, 4), "a damaged member crashed",
                nodes.log(i)[-1500:])
        nodes.stop([i])
        replace(nodes, i)
