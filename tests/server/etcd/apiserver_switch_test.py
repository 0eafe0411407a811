#!/usr/bin/env python3
"""Three members of etcd behind a running kube-apiserver are switched to Aspen in place, written to,
exported and switched back. Prints the downtime of the switch: from the first SIGTERM until the API
server writes again. Exit 77: etcdutl on the PATH,
or etcd or kube-apiserver in KUBEBUILDER_ASSETS, is missing.
"""
import os
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from conversion import ASPENCTL, ETCD, can_restore, pairs, restore_etcd, run, start_etcd
from members import MembersTest, start_cluster, wait_until

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "operator",
                                "crd"))
import api_server  # noqa: E402
from verdict import skip_without  # noqa: E402

OBJECTS = "/api/v1/namespaces/default/configmaps"


def create(server, prefix):
    body = {"metadata": {"generateName": prefix}, "data": {"payload": "x" * 1000}}
    return server.call("POST", OBJECTS, body)[0] == 201


def objects(server, prefix):
    """With their resource versions."""
    items = wait_until(lambda: server.call("GET", OBJECTS)[1].get("items"), "a list")
    return [item for item in items if item["metadata"]["name"].startswith(prefix)]


def stored(member):
    return [pair for pair in pairs(member)[1] if pair["key"].startswith("L3JlZ2lzdHJ5L2NvbmZpZ21h")]


class Switch(MembersTest):
    def switch(self, server, members, name, start):
        before, rows = objects(server, "kept-"), stored(members[0])
        began = time.monotonic()
        for member in members:
            member.process.terminate()
        for member in members:
            member.wait_exit()
        stopped = time.monotonic()
        start()
        ready = time.monotonic()
        wait_until(lambda: create(server, "probe-"), "a write", 120)
        print(f"{name}: {time.monotonic() - began:.1f} s down; {stopped - began:.1f} s to stop, "
              f"{ready - stopped:.1f} s to start; {len(before)} objects", flush=True)
        self.assertEqual(objects(server, "kept-"), before)
        # The API server may have answered from its cache.
        for member in members:
            after = {pair["key"]: pair for pair in stored(member)}
            self.assertEqual([after.get(pair["key"]) for pair in rows], rows)

    def test_there_and_back(self):
        members = self.new_members("a", "b", "c")
        start_etcd(members)
        endpoints = ",".join(member.client_url for member in members)
        with api_server.ApiServer(endpoints) as server, ThreadPoolExecutor(8) as pool:
            self.assertTrue(all(pool.map(lambda n: create(server, f"kept-{n}-"), range(2000))))
            self.assertGreaterEqual(len(stored(members[0])), 2000)
            self.switch(server, members, "to Aspen", lambda: start_cluster(members))
            self.assertTrue(all(pool.map(lambda n: create(server, f"kept-new{n}-"), range(100))))
            file = os.path.join(self.folder, "etcd.db")
            run(ASPENCTL, "--endpoints", endpoints, "snapshot", "export", "--format", "etcd", file)
            before, rows = objects(server, ""), stored(members[0])
        began = time.monotonic()
        for member in members:
            member.stop()
        restore_etcd(members, file)
        start_etcd(members)
        print(f"back to etcd: {time.monotonic() - began:.1f} s without the API server's start")
        self.assertEqual(stored(members[0]), rows)
        with api_server.ApiServer(endpoints) as server:
            self.assertEqual(objects(server, "kept-"),
                             [item for item in before if "kept-" in item["metadata"]["name"]])
            self.assertTrue(create(server, "probe-"))


if __name__ == "__main__":
    skip_without(api_server.missing() or (not (ETCD and can_restore()) and "etcd and etcdutl"))
    unittest.main()
