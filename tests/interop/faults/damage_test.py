"""Flipped bits in real data directories.

  flips    one bit at each of 200 places across all files of a single member: every answer is right
           or an error, never wrong or short. ASPEN_DAMAGE_SEED chooses other places.
  repair   in a cluster of three, under writes, a member with a damaged state is whole again within
           a minute, and nobody acts.
"""
import concurrent.futures
import glob
import http.client
import json
import os
import random
import subprocess
import sys
import threading

import search_path  # noqa: F401
import cluster as clusters
from gateway_client import FIRST, GatewayClient, coded

PLACES = 200
REPAIR_S = 60
EXIT_REFUSED = (3, 4)  # identity or format; durability
NO_ANSWER = (OSError, http.client.HTTPException)


def fill(client, dice, first, lease=0):
    for start in range(first, first + 300, 50):
        puts = [{"request_put": {"key": coded(f"key{i % 700:04}"), "lease": lease * (i % 2),
                                 "value": coded(dice.randbytes(200).hex())}}
                for i in range(start, start + 50)]
        client.call("kv/txn", success=puts)


def flip(path, offset, bit):
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ (1 << bit)]))


def history(address, revision):
    """The events of all keys up to the revision; OSError if the stream ends before."""
    connection = http.client.HTTPConnection(address, timeout=60)
    request = {"create_request": {"key": FIRST, "range_end": FIRST, "start_revision": 1}}
    events = []
    try:
        connection.request("POST", "/v3/watch", json.dumps(request))
        stream = connection.getresponse()
        while not events or int(events[-1]["kv"]["mod_revision"]) < revision:
            line = stream.readline()
            result = json.loads(line).get("result") if line.endswith(b"\n") else None
            if result is None or result.get("canceled"):
                raise OSError("the watch has ended")
            events += result.get("events", [])
    except TimeoutError as error:
        raise AssertionError("the watch neither goes on nor ends") from error
    finally:
        connection.close()
    return events


def questions(address, revision):
    client = GatewayClient(address)

    def ask(path, field, **body):
        return lambda: client.call(path, **body).get(field)

    return {
        "count": ask("kv/range", "count", key=FIRST, range_end=FIRST, count_only=True),
        "one key": ask("kv/range", "kvs", key=coded("key0333")),
        "all keys": client.everything,
        "old revision": ask("kv/range", "kvs", key=FIRST, range_end=FIRST, revision=revision // 2),
        "lease": ask("lease/timetolive", "keys", ID=7, keys=True),
        "hash": ask("maintenance/hashkv", "hash"),
        "watch": lambda: history(address, revision),
        "delete": ask("kv/deleterange", "deleted", key=FIRST, range_end=FIRST),
    }


def make_data(node, dice):
    """Three table files, and writes that only the log has."""
    client = GatewayClient(node.client[0])
    node.bootstrap()
    client.call("lease/grant", ID=7, TTL=100_000)
    for first in range(0, 1200, 300):
        fill(client, dice, first, lease=7)
        client.call("kv/deleterange", key=coded(f"key{first // 3:04}"))
        if first < 900:
            node.terminate(0)
            node.start_ready(0)
    # After a crash, damage to the log's last write looks like a torn write: let it change nothing.
    client.call("kv/deleterange", key=coded("no such key"))
    revision = client.everything()[0]
    node.kill(0)
    return revision


def choose_places(directory, dice):
    """(file, offset, bit): the files in turn, each up to its last byte that is not zero."""
    sizes = {}
    for path in sorted(glob.glob("**", root_dir=directory, recursive=True)):
        if os.path.isfile(os.path.join(directory, path)):
            with open(os.path.join(directory, path), "rb") as file:
                content = file.read()
            if content:
                # A log segment ends with a hint, behind its unused part.
                written = content[:-72] if path.startswith("log/") else content
                sizes[path] = len(written.rstrip(b"\0")) or len(content)
    # Tables and the log hold the data, and come three times as often.
    turns = [path for path in sizes for _ in range(3 if path.endswith((".sst", ".log")) else 1)]
    files = [turns[i % len(turns)] for i in range(PLACES)]
    return [(path, dice.randrange(sizes[path]), dice.randrange(8)) for path in files]


def answers_of(source, revision, place=None):
    """What a node on a copy of the directory answers; errors are left out."""
    with clusters.Cluster(1) as node:
        subprocess.run(["cp", "-aT", "--sparse=always", source, node.data_dir(0)], check=True)
        if place:
            flip(os.path.join(node.data_dir(0), place[0]), *place[1:])
        node.start(0)
        clusters.wait_until(lambda: not node.alive(0)
                            or clusters.http_get(node.http[0], "/readyz")[0] == 200,
                            f"the node with {place} is ready or has ended")
        answers = {}
        for name, question in questions(node.client[0], revision).items():
            try:
                answers[name] = question()
            except NO_ANSWER:
                pass
        if len(answers) < len(questions("", revision)):
            status = node.processes[0].wait(timeout=30)
            assert status in EXIT_REFUSED, f"{place}: exit status {status}\n{node.log(0)}"
            if place[0].endswith(".sst"):
                assert os.path.basename(place[0]) in node.log(0), f"{place}:\n{node.log(0)}"
        elif node.alive(0):
            node.kill(0)
        return answers


def flips():
    seed = int(os.environ.get("ASPEN_DAMAGE_SEED", 1))
    dice = random.Random(seed)
    with clusters.Cluster(1) as node:
        revision = make_data(node, dice)
        source = node.data_dir(0)
        right = answers_of(source, revision)
        places = choose_places(source, dice)
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            results = list(pool.map(lambda place: answers_of(source, revision, place), places))
    for place, answers in zip(places, results):
        wrong = [name for name, answer in answers.items() if answer != right[name]]
        assert not wrong, f"seed {seed}, {place}: wrong answers: {wrong}"
    noticed = sum(len(answers) < len(right) for answers in results)
    print(f"seed {seed}: {noticed} of {PLACES} flips gave errors, the others changed no answer")
    assert noticed > PLACES // 4


class Writer(threading.Thread):
    """Puts through all members in turn, and remembers what was acknowledged."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.clients = [GatewayClient(address) for address in cluster.client]
        self.done = threading.Event()
        self.acknowledged = []

    def run(self):
        number = 0
        while not self.done.wait(0.01):
            number += 1
            try:
                self.clients[number % 3].call("kv/put", key=coded(f"w{number}"), value=FIRST)
                self.acknowledged.append(coded(f"w{number}"))
            except NO_ANSWER:
                pass


def largest_in_state(cluster, member, pattern):
    files = glob.glob(os.path.join(cluster.data_dir(member), "state", "db*", pattern))
    return max(files, key=os.path.getsize)


def damage_the_manifest(cluster, member):
    manifest = largest_in_state(cluster, member, "MANIFEST-*")
    flip(manifest, 10, 4)
    return os.path.basename(manifest)


def damage_the_table_of_keys(cluster, member):
    """Its name, once the member has noticed. After a restart the member may still have to write
    that table, or may replace it with what it read before the flip."""
    flipped = ""

    def noticed():
        nonlocal flipped
        if flipped and os.path.basename(flipped) in cluster.log(member):
            return flipped
        table = largest_in_state(cluster, member, "*.sst")
        if not os.path.exists(flipped) and os.path.getsize(table) > 100_000:
            flip(table, os.path.getsize(table) // 2, 4)
            flipped = table
        return None
    return os.path.basename(clusters.wait_until(noticed, "the damage is noticed", REPAIR_S))


def await_repair(cluster, member, file):
    def whole():
        metrics = clusters.http_get(cluster.http[member], "/metrics")[1]
        alarms = GatewayClient(cluster.client[member]).call("maintenance/alarm").get("alarms")
        return "aspen_state_repairs_total 1" in metrics and cluster.ready(member) and not alarms
    try:
        clusters.wait_until(whole, f"{cluster.name(member)} is whole again", REPAIR_S)
    except clusters.ClusterError:
        print(*(cluster.log(i) for i in range(len(cluster))), sep="\n")
        raise
    assert file in cluster.log(member), cluster.log(member)


def member_ids(cluster):
    return [GatewayClient(address).call("maintenance/status")["header"]["member_id"]
            for address in cluster.client]


def repair():
    with clusters.Cluster.formed(3) as cluster:
        fill(GatewayClient(cluster.client[0]), random.Random(1), 0)
        members = member_ids(cluster)
        writer = Writer(cluster)
        writer.start()

        # A state that cannot be opened.
        first = (cluster.wait_leader() + 1) % 3
        cluster.terminate(first)
        file = damage_the_manifest(cluster, first)
        cluster.start(first)
        await_repair(cluster, first, file)

        # A leader's table, while it runs and no client reads it. The restart makes the table.
        second = (first + 1) % 3
        cluster.terminate(second)
        cluster.start(second)
        cluster.wait_ready()
        clusters.wait_until(lambda: cluster.leader() == second or cluster.aspenctl(
            "cluster", "transfer-leader", cluster.name(second)).returncode == 0, "it leads")
        await_repair(cluster, second, damage_the_table_of_keys(cluster, second))

        writer.done.set()
        writer.join()
        states = [GatewayClient(address).everything()[1] for address in cluster.client]
        assert states[0] == states[1] == states[2]
        assert writer.acknowledged
        assert set(writer.acknowledged) <= {pair["key"] for pair in states[0]}
        assert member_ids(cluster) == members


if __name__ == "__main__":
    {"flips": flips, "repair": repair}[sys.argv[1]]()
