"""A Range that is larger than a member's memory for responses is answered whole, over gRPC and
JSON, from one snapshot."""
import base64
import json
import os
import subprocess
import threading

import search_path  # noqa: F401
import etcdctl
from bulk_client import BulkClient, prefix
from cluster import Cluster
from verdict import run_cases, run_main

KEYS, VALUE_BYTES = 900, 100_000  # the budget is 64 MiB


def pairs_of(response):
    return [(base64.b64decode(pair["key"]), base64.b64decode(pair["value"]))
            for pair in response["kvs"]]


def the_go_client_gets_a_page(cluster, client, pairs):
    done = subprocess.run([etcdctl.newest(), "--endpoints", cluster.client[0], "--command-timeout",
                           "120s", "-w", "json", "get", "--prefix", "large/", "--limit", "800"],
                          capture_output=True, check=True)
    response = json.loads(done.stdout)
    assert (response["count"], response["more"]) == (KEYS, True)
    assert pairs_of(response) == pairs[:800]


def concurrent_lists_are_all_answered(cluster, client, pairs):
    for connection in [client.send("kv/range", **prefix(b"large/")) for _ in range(3)]:
        assert pairs_of(json.load(connection.getresponse())) == pairs


def compactions_do_not_overtake_a_list(cluster, client, pairs):
    listed = threading.Event()

    def compact():
        while not listed.is_set():
            client.call("kv/compaction", revision=client.put([(b"z", b"")])["header"]["revision"])
    compactor = threading.Thread(target=compact)
    compactor.start()
    try:
        assert pairs_of(client.call("kv/range", **prefix(b"large/"))) == pairs
    finally:
        listed.set()
        compactor.join()


def a_client_may_leave_in_the_middle(cluster, client, pairs):
    for _ in range(3):
        connection = client.send("kv/range", **prefix(b"large/"))
        assert connection.getresponse().read(1) == b"{"
        connection.close()
    assert client.count(b"large/") == KEYS


def a_compaction_does_not_disturb_a_slow_reader(cluster, client, pairs):
    connection = client.send("kv/range", **prefix(b"large/"))
    response = connection.getresponse()
    client.call("kv/compaction", revision=client.delete(b"large/"), physical=True)
    assert pairs_of(json.load(response)) == pairs


def main():
    with Cluster.formed(1, flags=["--memory-limit", "256MiB"]) as cluster:
        client = BulkClient(cluster.client[0])
        pairs = [(b"large/%04d" % i, os.urandom(VALUE_BYTES)) for i in range(KEYS)]
        for first in range(0, KEYS, 10):
            client.put(pairs[first:first + 10])
        run_cases((the_go_client_gets_a_page, concurrent_lists_are_all_answered,
                   compactions_do_not_overtake_a_list, a_client_may_leave_in_the_middle,
                   a_compaction_does_not_disturb_a_slow_reader), cluster, client, pairs)


if __name__ == "__main__":
    run_main(main)
