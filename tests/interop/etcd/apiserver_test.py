"""A kube-apiserver on three nodes instead of etcd: clients make, change and delete objects while
leaders are killed, and somebody watches. He hears of each change once, in order.

Needs kube-apiserver and kubectl in KUBEBUILDER_ASSETS. Exit 77: they are missing."""
import json
import os
import random
import sys
import threading
import urllib.request

import search_path  # noqa: F401
import cluster as clusters
from verdict import run_main, skip_without

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "..", "operator", "crd"))
import api_server  # noqa: E402

CLIENTS = 10
KILLS = 2
CHANGES_MIN = 300  # between two kills, whatever the machine: below it the test would say little
OBJECTS = "/api/v1/namespaces/default/configmaps"


class Client(threading.Thread):
    """Works on objects of its own, and notes each change that was acknowledged."""

    def __init__(self, server, number, stop):
        super().__init__()
        self.server = server
        self.number = number
        self.stop = stop
        self.dice = random.Random(number)
        self.changes = {}  # (name, resource version): what
        self.names = []

    def run(self):
        steps = 0
        while not self.stop.is_set():
            steps += 1
            try:
                self.step(steps)
            except OSError:
                pass  # the store has no leader: what became of the request is not known

    def step(self, number):
        choice = self.dice.random()
        if not self.names or choice < 0.3:
            self.make(f"of-{self.number}-{number}")
        elif choice < 0.9:
            self.change(self.dice.choice(self.names), number)
        else:
            self.server.call("DELETE", f"{OBJECTS}/{self.names.pop()}")

    def make(self, name):
        self.names.append(name)
        status, made = self.server.call("POST", OBJECTS, {"metadata": {"name": name}})
        self.note(status == 201, made, "ADDED")

    def change(self, name, number):
        status, known = self.server.call("GET", f"{OBJECTS}/{name}")
        if status != 200:
            return
        known["data"] = {"number": str(number)}
        status, changed = self.server.call("PUT", f"{OBJECTS}/{name}", known)
        self.note(status == 200, changed, "MODIFIED")

    def note(self, done, changed, what):
        if done:
            meta = changed["metadata"]
            self.changes[meta["name"], meta["resourceVersion"]] = what


class Watcher(threading.Thread):
    def __init__(self, server, version):
        super().__init__(daemon=True)
        self.server = server
        self.version = version
        self.events = []  # (what, name, resource version)
        self.wrong = []

    def run(self):
        while True:
            try:
                self.watch()
            except (OSError, ValueError):
                pass  # it goes on behind what it has heard

    def watch(self):
        request = urllib.request.Request(f"{self.server.url}{OBJECTS}?watch=true"
                                         f"&resourceVersion={self.version}")
        request.add_header("Authorization", "Bearer " + api_server.TOKEN)
        with self.server.open(request) as answer:
            for line in answer:
                event = json.loads(line)
                if event["type"] == "ERROR":
                    self.wrong.append(event["object"].get("message"))
                    return
                meta = event["object"]["metadata"]
                self.version = meta["resourceVersion"]
                self.events.append((event["type"], meta["name"], self.version))


def compare(clients, watcher):
    acknowledged = {}
    for client in clients:
        acknowledged.update(client.changes)
    heard = {(name, version): what for what, name, version in watcher.events}
    versions = [int(version) for _, _, version in watcher.events]
    missed = [change for change, what in acknowledged.items() if heard.get(change) != what]
    print(f"{len(acknowledged)} changes acknowledged, {len(heard)} heard")
    assert not watcher.wrong, watcher.wrong
    assert not missed, f"not heard: {missed[:5]}"
    assert versions == sorted(set(versions)), "out of order, or twice"


def main():
    skip_without(api_server.missing())
    with clusters.Cluster.formed() as cluster:
        stores = ",".join(f"http://{address}" for address in cluster.client)
        with api_server.ApiServer(stores) as server:
            server.expect_range_stream(cluster)
            _, known = server.call("GET", OBJECTS)
            watcher = Watcher(server, known["metadata"]["resourceVersion"])
            watcher.start()
            stop = threading.Event()
            clients = [Client(server, i, stop) for i in range(CLIENTS)]
            for client in clients:
                client.start()

            def changed():
                return sum(len(client.changes) for client in clients)

            for _ in range(KILLS):
                goal = changed() + CHANGES_MIN
                clusters.wait_until(lambda: changed() >= goal, "objects are changed", 120)
                leader = cluster.wait_leader()
                cluster.kill(leader)
                clusters.wait_until(lambda former=leader: cluster.leader() not in (None, former),
                                    "another node leads")
                cluster.start(leader)
            goal = changed() + CHANGES_MIN
            clusters.wait_until(lambda: changed() >= goal, "objects are changed", 120)
            stop.set()
            for client in clients:
                client.join()
            status, last = server.call("POST", OBJECTS, {"metadata": {"name": "last"}})
            assert status == 201, last
            version = last["metadata"]["resourceVersion"]
            clusters.wait_until(lambda: watcher.version == version, "the watcher hears the last")
            compare(clients, watcher)
            listed = server.kubectl("get", "configmaps", "last", "-o", "name")
            assert listed.stdout.strip() == "configmap/last", listed.stderr


if __name__ == "__main__":
    run_main(main)
