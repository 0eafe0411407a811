#!/usr/bin/env python3
"""`aspenctl backup follow`: while clients write, with leases, deletes and transactions, the
follower and a member are killed, and history is compacted, also before it was read. Then the
cluster is restored to revisions and times, and has each key as a reader saw it there."""
import base64
import json
import os
import random
import shutil
import signal
import threading

import search_path  # noqa: F401
from aspenctl import follow_into
from cluster import Cluster, wait_until
from gateway_client import FIRST, GatewayClient, coded
from verdict import check, run_main, say

WRITERS = 4
KEYS = 40
LEASE_TTL_S = 600
ENDED_TTL_S = 60  # of a lease that was over before anybody could ask


class Clients:
    """Writers at random members, and a reader that remembers what there was at which revision."""

    def __init__(self, cluster, seed):
        self.members = [GatewayClient(address) for address in cluster.client[:3]]
        self.stopped = threading.Event()
        self.written = 0
        self.seen = {}
        self.revoked = set()
        self.threads = [threading.Thread(target=self.write, args=(random.Random(seed + i),))
                        for i in range(WRITERS)] + [threading.Thread(target=self.read)]
        for thread in self.threads:
            thread.start()

    def write(self, dice):
        lease = None
        while not self.stopped.is_set():
            member = dice.choice(self.members)
            try:
                lease = lease or member.call("lease/grant", TTL=LEASE_TTL_S)["ID"]
                lease = self.change(member, dice, lease)
                self.written += 1
            except OSError:
                continue  # this member is down, or its leader

    def change(self, member, dice, lease):
        key, other = (coded(f"key-{number:02}") for number in dice.sample(range(KEYS), 2))
        value = coded(str(dice.random()) * dice.randrange(1, 20))
        kind = dice.randrange(20)
        if kind == 0:
            self.revoked.add(lease)
            member.call("lease/revoke", ID=lease)
            return None
        if kind < 4:
            member.call("kv/deleterange", key=min(key, other), range_end=max(key, other))
        elif kind < 8:
            member.call("kv/txn", success=[{"requestPut": {"key": key, "value": value}},
                                           {"requestDeleteRange": {"key": other}}])
        elif kind == 19:  # one revision changes a key twice, in either order
            last = max(key, other, key=base64.b64decode)
            both = [{"requestPut": {"key": last, "value": value}},
                    {"requestDeleteRange": {"key": last, "range_end": FIRST}}]
            member.call("kv/txn", success=dice.sample(both, 2))
        else:
            member.call("kv/put", key=key, value=value, lease=lease if kind < 12 else "0")
        return lease

    def read(self):
        dice = random.Random(0)
        while not self.stopped.is_set():
            try:
                revision, pairs = dice.choice(self.members).everything()
                self.seen[revision] = pairs
            except OSError:
                continue

    def wait_for(self, writes):
        so_many = self.written + writes
        wait_until(lambda: self.written >= so_many, f"{writes} writes")

    def stop(self):
        """The revision behind the last write."""
        self.stopped.set()
        for thread in self.threads:
            thread.join()
        revision, pairs = self.members[0].everything()
        self.seen[revision] = pairs
        return revision


class World:
    def __init__(self, cluster):
        self.cluster = cluster
        self.place = os.path.join(cluster.dir, "backups")
        self.seen = {}
        self.revoked = set()
        self.seed = 0

    def follow(self, first=0):
        addresses = self.cluster.client[first:3] + self.cluster.client[:first]
        return follow_into(",".join(addresses), self.place)

    def write(self, steps=lambda clients: None):
        """Clients write while the steps are taken; the revision behind them."""
        self.seed += WRITERS
        clients = Clients(self.cluster, self.seed)
        try:
            clients.wait_for(50)
            steps(clients)
            clients.wait_for(50)
        finally:
            revision = clients.stop()
            self.seen.update(clients.seen)
            self.revoked |= clients.revoked
        return revision

    def restore(self, *point):
        return self.cluster.aspenctl(
            "-o", "json", "backup", "restore", self.place, *self.cluster.restore_flags(3),
            "--bump-revision", "0", *point, limit_s=120)

    def expect(self, revision, *point):
        """The restored cluster is at this revision and has what was seen there."""
        done = self.restore(*point)
        check(done.returncode == 0, f"{point}: {done.stderr}")
        if done.returncode != 0:
            return
        made = json.loads(done.stdout)
        check(made["old_revision"] == revision, f"{point} is {revision}: {made}")
        self.cluster.start_ready(3)
        member = GatewayClient(self.cluster.client[3])
        found, pairs = member.everything()
        check(found == revision, f"{point}: revision {found} instead of {revision}")
        wrong = [pair for pair in pairs + self.seen[revision]
                 if pair not in pairs or pair not in self.seen[revision]]
        check(pairs == self.seen[revision], f"{point}: these differ: {wrong[:4]}")
        for lease in {pair["lease"] for pair in pairs if pair.get("lease", "0") != "0"}:
            left = int(member.call("lease/timetolive", ID=lease)["grantedTTL"])
            ended = left == ENDED_TTL_S and lease in self.revoked
            check(left == LEASE_TTL_S or ended, f"{point}: lease {lease} has {left} s")
        self.cluster.kill(3)
        shutil.rmtree(self.cluster.data_dir(3))

    def refuse(self, point, *texts):
        done = self.restore(*point)
        check(done.returncode == 1, f"{point} is refused: {done.stdout}{done.stderr}")
        for text in texts:
            check(text in done.stderr, f"'{text}' for {point}: {done.stderr}")


def quiet_moment(follower, revision):
    """A time when the cluster had this revision for long, by a file that has nothing but time."""
    rows = follower.wait_for(
        lambda f: [row for row in f.rows() if row["revision"] == revision and row["changes"] == 0],
        f"nothing happens behind {revision}", 60)
    return rows[0]["until"]


def killed_at_any_moment(world):
    """Gives the last revision."""
    def steps(clients):
        for turn in range(3):
            with world.follow(turn) as follower:
                follower.wait_for(lambda f: len(f.rows()) > 1, "files")
                if turn == 1:
                    world.cluster.kill(1)
                clients.wait_for(20 * turn)
                follower.process.kill()
        world.cluster.start(1)
        world.cluster.wait_ready()
    return world.write(steps)


def before_it_was_read(world):
    """Writes whose history is gone before anybody follows: a revision among them."""
    lost = world.write()
    last = world.write()
    GatewayClient(world.cluster.client[0]).compact(last)
    return lost


def backups(world):
    done = world.cluster.aspenctl("-o", "json", "backup", "list", world.place)
    return json.loads(done.stdout)["backups"]


def damage_is_named(world, revision):
    """The file that leads to this revision."""
    def leads(name):
        ends = name.split("-")
        return name.endswith(".changes") and int(ends[1]) < revision <= int(ends[2])
    name = next(name for name in sorted(os.listdir(world.place)) if leads(name))
    path = os.path.join(world.place, name)
    os.rename(path, path + ".away")
    world.refuse(("--revision", str(revision)), "are missing", "A restore is possible up to")
    shutil.copy(path + ".away", path)
    os.truncate(path, os.path.getsize(path) - 1)
    world.refuse(("--revision", str(revision)), name, "a restore is possible up to")
    os.rename(path + ".away", path)


def only_what_is_needed_stays(world, last):
    files = len(os.listdir(world.place))
    done = world.cluster.aspenctl("-o", "json", "backup", "create", world.place, "--keep", "1")
    made = json.loads(done.stdout)
    check(made["removed_changes"] > 0 and len(os.listdir(world.place)) < files, f"{made}")
    world.expect(last)


def main():
    with Cluster.formed(4, founders=3) as cluster:
        world = World(cluster)
        first = killed_at_any_moment(world)
        say("followers were killed")
        with world.follow() as follower:
            first_time = quiet_moment(follower, first)
            second = world.write(lambda _: GatewayClient(cluster.client[0]).compact(first))
            second_time = quiet_moment(follower, second)
        say("two quiet times are known")
        lost = before_it_was_read(world)
        with world.follow(1) as follower:
            wait_until(lambda: len(backups(world)) == 2, "a backup behind the gap")
            last = world.write()
            follower.wait_for(lambda f: f.rows()[-1]["revision"] == last, "the last write is kept")
            check(follower.end(signal.SIGINT) == 0, f"{follower.errors()}")
        say("the cluster was followed")
        world.expect(first, "--until", first_time)
        world.expect(second, "--until", second_time)
        world.expect(last)
        between = sorted(revision for revision in world.seen if first < revision < second)
        begin = backup_revision(world)
        before = sorted(revision for revision in world.seen if begin <= revision < first)
        for revision in (before[len(before) // 2], between[len(between) // 3], second):
            world.expect(revision, "--revision", str(revision))
        say("revisions and times were restored")
        world.refuse(("--revision", str(lost)), "are missing", f"--revision {second}")
        world.refuse(("--revision", str(last + 1)), f"--revision {last}")
        world.refuse(("--until", "2001-01-01T00:00Z"), "no backup precedes the recovery target")
        damage_is_named(world, between[0])
        only_what_is_needed_stays(world, last)


def backup_revision(world):
    path = os.path.join(world.place, backups(world)[0]["name"])
    done = world.cluster.aspenctl("-o", "json", "snapshot", "verify", path)
    return json.loads(done.stdout)["revision"]


if __name__ == "__main__":
    run_main(main)
