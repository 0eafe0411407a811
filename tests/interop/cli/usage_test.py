"""`aspenctl usage` agrees with a model of all writes: live, after a restart, in a backup, and for a
user who may read only some keys."""
import base64
import json
import os
import random
import subprocess

import search_path  # noqa: F401
from auth_client import User, enable_auth, prefix
from cluster import Cluster, http_get, wait_until
from gateway_client import coded
from verdict import must, run_main, run_steps, told

FIELDS = ("keys", "live_bytes", "history_versions", "history_bytes")


class Model:
    """For each key the sizes of its live version and of its history."""

    def __init__(self, client):
        self.client = client
        self.live, self.history = {}, {}

    def retire(self, key):
        if key in self.live:
            self.history.setdefault(key, []).append(self.live.pop(key))

    def put(self, key, value):
        self.client.must("kv/put", key=coded(key), value=coded(value))
        self.retire(key)
        self.live[key] = len(key) + len(value)

    def delete(self, key):
        self.client.must("kv/deleterange", key=coded(key))
        if key in self.live:
            self.retire(key)
            self.history[key].append(len(key))

    def sums(self, start):
        live = [size for key, size in self.live.items() if key.startswith(start)]
        old = [size for key, sizes in self.history.items() if key.startswith(start)
               for size in sizes]
        return [len(live), sum(live), len(old), sum(old)]


def usage(cluster, *words):
    return json.loads(must(cluster.aspenctl("-o", "json", "usage", *words)))


def name_of(row, field):
    return row[field].encode() if field in row else base64.b64decode(row[field + "_base64"])


def agrees(found, model, start=b""):
    assert [found[field] for field in FIELDS] == model.sums(start), (found, model.sums(start))
    for row in found["prefixes"]:
        assert [row[field] for field in FIELDS] == model.sums(name_of(row, "prefix")), row


def counts_every_version(cluster, model):
    dice = random.Random(1)
    levels = [b"a", b"ab", b"b", b"", b"\0", b"\xff\xff"]
    for _ in range(1500):
        key = dice.choice([b"/", b"k"]) + b"/".join(dice.choices(levels, k=dice.randint(1, 4)))
        if dice.random() < 0.2:
            model.delete(key)
        else:
            size = dice.choice([0, 10, 1500, 9000])
            model.put(key, dice.randbytes(size) if dice.random() < 0.5 else b"x" * size)
    for _ in range(12):
        model.put(b"/a/churn", b"y" * 300_000)
    found = usage(cluster, "--depth", "9", "--limit", "10000")
    agrees(found, model)
    assert found["omitted_prefixes"] == 0 and len(found["prefixes"]) > 100, found
    assert found["largest_keys"][0]["key"] == "/a/churn", found["largest_keys"]
    assert found["largest_keys"][0]["history_versions"] == 11
    agrees(usage(cluster, "/a", "--depth", "1"), model, b"/a")


def keeps_the_largest_prefixes(cluster, model):
    found = usage(cluster, "--depth", "9", "--limit", "3")
    agrees(found, model)
    assert len(found["prefixes"]) == 3 and found["prefixes"][0]["prefix"] == "/a/", found
    assert found["omitted_prefixes"] > 100
    told(cluster.aspenctl("usage", "--depth", "65"), 2, "--depth")


def counts_what_is_in_files(cluster, model):
    assert cluster.terminate(0) == 0
    cluster.start_ready(0)
    agrees(usage(cluster, "--depth", "9", "--limit", "10000"), model)
    file = os.path.join(cluster.dir, "backup.db")
    must(cluster.aspenctl("snapshot", "save", file))
    agrees(usage(cluster, "--file", file, "--depth", "9", "--limit", "10000"), model)
    exported = os.path.join(cluster.dir, "etcd.db")
    must(cluster.aspenctl("snapshot", "export", exported, "--format", "etcd"))
    told(cluster.aspenctl("usage", "--file", exported), 1, "a snapshot of etcd", "snapshot restore")
    with open(file, "r+b") as damaged:
        damaged.seek(100_000)
        damaged.write(b"damage")
    told(cluster.aspenctl("usage", "--file", file), 1, "damaged")


def a_compaction_frees_the_history(cluster, model):
    found = usage(cluster)
    assert found["compaction_frees_bytes"] == model.sums(b"")[3]
    must(cluster.aspenctl("compact", "--physical", str(found["revision"])))
    model.history.clear()
    agrees(usage(cluster), model)


def a_large_delete_leaves_history(cluster, model):
    keys = 40_000
    must(subprocess.run([f"{cluster.binaries}/aspen-bench", "load", "--in-order", "--clients=32",
                         f"--endpoints={cluster.endpoints()}", f"--keys={keys}",
                         f"--operations={keys}", "--value-bytes=400"],
                        capture_output=True, text=True))
    assert usage(cluster)["keys"] == len(model.live) + keys
    must(cluster.aspenctl("del", "--all"))
    found = usage(cluster)
    assert found["keys"] == 0 and found["history_versions"] >= keys, found
    model.live.clear()
    model.put(b"/tenant/key", b"12345")
    model.put(b"/other/key", b"12345")
    must(cluster.aspenctl("compact", "--physical", str(usage(cluster)["revision"])))
    agrees(usage(cluster), model)


def prefixes_are_metrics_that_only_root_sees(cluster, model):
    series = 'aspen_prefix_size_bytes{prefix="/tenant/",kind="live"} 16'
    wait_until(lambda: series in http_get(cluster.http[0], "/metrics")[1], "sizes are counted")
    assert cluster.metric(0, "aspen_prefix_operations_per_second") > 0
    model.client = enable_auth(cluster)
    assert "/tenant/" not in http_get(cluster.client[0], "/metrics")[1]


def a_user_sees_what_it_may_read(cluster, model):
    model.client.add_user("tenant", {"permType": "READ", **prefix("/tenant/")},
                          {"permType": "WRITE", **prefix("/other/")})
    told(cluster.aspenctl("usage"), 1, "log in")
    os.environ.update(ASPEN_USER="tenant", ASPEN_PASSWORD="tenant-secret")
    for batch in range(100):  # the count skips these
        model.client.must("kv/txn", success=[{"request_put": {"key": coded(f"/{end}/{batch}/{i}")}}
                                             for end in "az" for i in range(60)])
    found = usage(cluster)
    agrees(found, model, b"/tenant/")
    assert "other" not in json.dumps(found)
    for command in ("top", "slow", "diagnose"):
        told(cluster.aspenctl(command), 1, "permission denied")
    told(cluster.aspenctl("status"), 0, "authentication: enabled")
    assert usage(cluster, "--data-dir", cluster.data_dir(0))["keys"] == 12_002
    os.environ.update(ASPEN_USER="root", ASPEN_PASSWORD="root-secret")
    must(cluster.aspenctl("role", "limit", "tenant", "--max-requests-per-second", "1"))
    os.environ.update(ASPEN_USER="tenant", ASPEN_PASSWORD="tenant-secret")
    wait_until(lambda: "max-requests-per-second" in cluster.aspenctl("usage").stderr,
               "a count is rate-limited")


def main():
    with Cluster.formed(1, flags=["--prefix-metrics", "5", "--bcrypt-cost", "4"]) as cluster:
        run_steps((counts_every_version, keeps_the_largest_prefixes, counts_what_is_in_files,
                   a_compaction_frees_the_history, a_large_delete_leaves_history,
                   prefixes_are_metrics_that_only_root_sees, a_user_sees_what_it_may_read),
                  cluster, Model(User(cluster.client[0])))


if __name__ == "__main__":
    run_main(main)
