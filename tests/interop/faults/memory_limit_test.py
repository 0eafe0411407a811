"""Operations on more data than --memory-limit, under watches with previous values and with clients
that do not read."""
import http.client
import json
import pathlib
import re

import search_path  # noqa: F401
from bulk_client import BulkClient, prefix
from cluster import Cluster, http_get, wait_until
from verdict import run_main

LIMIT_MIB = 256
VALUE = b"v" * 500_000


def fill(client, start, keys, **more):
    for i in range(0, keys, 2):
        client.put([(start + b"%04d" % k, VALUE) for k in (i, i + 1)], **more)


def large_reads(client):
    """Each is served or refused."""
    some = {**prefix(b"pods/"), "limit": 70}
    unread = []
    for path, body in 2 * [("kv/range", some), ("kv/range", {**some, "sort_target": "MOD"}),
                           ("kv/txn", {"success": [{"request_range": some}]}),
                           ("kv/txn", {"success": 100 * [{"request_range": some}]})]:
        connection = client.send(path, **body)
        unread.append((connection, connection.getresponse()))
    assert {response.status for _, response in unread} == {200, 429}
    for connection, _ in unread:
        connection.close()


def shared_events(cluster, client):
    """30 MB for each of 20 streams. Those that do not read are cut off when others need memory."""
    stalled = [client.watch(b"pods/a/", prev_kv=True) for _ in range(20)]
    reader = client.watch(b"pods/", prev_kv=True)
    client.delete(b"pods/a/")
    assert len(next(reader)["events"]) == 60
    client.call("lease/revoke", ID=7)
    assert len(next(reader)["events"]) == 60
    wait_until(lambda: "\naspen_watch_streams 1\n" in http_get(cluster.http[0], "/metrics")[1],
               "the stalled streams have ended")
    try:
        next(stalled[0])
    except (json.JSONDecodeError, ConnectionError, http.client.IncompleteRead):
        return
    raise AssertionError("the response was not broken off")


def revision_beyond_the_budget(client):
    whole = client.watch(b"pods/", prev_kv=True)
    plain = client.watch(b"pods/")
    divided = client.watch(b"pods/", prev_kv=True, fragment=True)
    revision = client.delete(b"pods/")
    late = client.watch(b"pods/", prev_kv=True, start_revision=revision)
    for cancelled in next(whole), next(late):
        assert cancelled["canceled"] and int(cancelled["compact_revision"]) == revision + 1
    keys = []
    for response in divided:
        keys += [event["prev_kv"]["key"] for event in response.get("events", [])]
        if not response.get("fragment"):
            break
    assert len(keys) == 120 and keys == [event["kv"]["key"] for event in next(plain)["events"]]


def main():
    # The election timeout lengthens the request timeout, for a busy machine.
    with Cluster(1, flags=[f"--memory-limit={LIMIT_MIB}MiB", "--election-timeout=5s"]) as cluster:
        cluster.bootstrap()
        client = BulkClient(cluster.client[0])
        client.call("lease/grant", ID=7, TTL=3600)
        fill(client, b"pods/a/", 60)
        fill(client, b"pods/b/", 60, lease=7)
        fill(client, b"pods/c/", 120)
        large_reads(client)
        shared_events(cluster, client)
        revision_beyond_the_budget(client)
        process = pathlib.Path(f"/proc/{cluster.pid(0)}")
        peak = int(re.search(r"VmHWM:\s*(\d+)", (process / "status").read_text())[1]) // 1024
        print(f"peak memory: {peak} MiB")
        sanitized = "jemalloc" not in (process / "maps").read_text()
        assert sanitized or peak <= LIMIT_MIB


if __name__ == "__main__":
    run_main(main)
