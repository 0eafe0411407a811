"""Room without an operator: writes stop at the quota, and return by themselves within seconds of a
compaction, whatever it was that filled the store; and history that is compacted by itself needs
nobody at all."""
import json
import random
import time

import search_path  # noqa: F401
import cluster as clusters
import etcdctl
from verdict import must, run_main

QUOTA_MIB = 32
LARGE = 100_000
SMALL = 4_000
FILL = 400_000  # bytes of one transaction
FILLS_MAX = 1000
RETURN_S = 10


class Store:
    """A cluster with a quota, and its clients."""

    def __init__(self, cluster, binary):
        self.cluster = cluster
        self.binary = binary

    def etcdctl(self, *arguments, stdin=""):
        return etcdctl.run(self.binary, self.cluster.endpoints(), list(arguments), stdin)

    def fill(self, prefix, value_bytes, number, keys=10**9):
        """One transaction of puts; the keys repeat after `keys` of them."""
        count = FILL // value_bytes
        value = random.Random(number).randbytes(value_bytes // 2).hex()  # LZ4 cannot shrink it
        puts = [f"put {prefix}{(number * count + i) % keys} {value}" for i in range(count)]
        return self.etcdctl("txn", stdin="\n".join(["", *puts, "", "", ""]))

    def fill_up(self, prefix, value_bytes, keys=10**9):
        """Until no more is taken. What leaves the memory for the disk shrinks a little, so that the
        first refusal may be an early one."""
        for number in range(FILLS_MAX):
            done = self.fill(prefix, value_bytes, number, keys)
            if done.returncode == 0:
                continue
            assert "database space exceeded" in done.stderr, done.stderr
            if "nospace" in must(self.cluster.aspenctl("alarm", "list")):
                return
        raise AssertionError("the store is never full")

    def writes_return_after_a_compaction(self, what):
        read = must(self.etcdctl("get", "key", "-w", "json"))
        must(self.etcdctl("compaction", str(json.loads(read)["header"]["revision"])))
        begun = time.monotonic()
        clusters.wait_until(lambda: self.cluster.aspenctl("put", "key", "1").returncode == 0,
                            f"writes return: {what}", RETURN_S)
        print(f"{what}: writes returned after {time.monotonic() - begun:.1f} s", flush=True)

    def a_write_follows_etcds_recipe_at_once(self):
        """Every member accepts it, with no pause after the three commands."""
        read = must(self.etcdctl("get", "key", "-w", "json"))
        must(self.etcdctl("compaction", "--physical", str(json.loads(read)["header"]["revision"])))
        must(self.etcdctl("--command-timeout=60s", "defrag"))
        must(self.etcdctl("alarm", "disarm"))
        for endpoint in self.cluster.client:
            must(etcdctl.run(self.binary, endpoint, ["put", "key", "1"]))


def versions_of_few_keys(store):
    store.fill_up("version", LARGE, keys=20)


def large_values_deleted_among_small_ones(store):
    for number in range(10):
        must(store.fill("small", SMALL, number))
    store.fill_up("large", LARGE)
    must(store.etcdctl("del", "--prefix", "large"))


def small_values_deleted_among_large_ones(store):
    for number in range(25):
        must(store.fill("large", LARGE, number))
    store.fill_up("small", SMALL)
    must(store.etcdctl("del", "--prefix", "small"))


def writes_return_when_there_is_room(binary, full_of):
    flags = [f"--quota-bytes={QUOTA_MIB}MiB", "--memory-limit=300MiB"]
    with clusters.Cluster.formed(flags=flags) as cluster:
        store = Store(cluster, binary)
        full_of(store)
        store.writes_return_after_a_compaction(full_of.__name__)
        if full_of is versions_of_few_keys:
            full_of(store)
            store.a_write_follows_etcds_recipe_at_once()


def history_goes_by_itself():
    with clusters.Cluster.formed(1, flags=["--auto-compaction=50"]) as cluster:
        for number in range(100):
            must(cluster.aspenctl("put", "key", str(number)))

        def gone():
            old = cluster.aspenctl("get", "key", "--rev", "10")
            return "compacted" in old.stderr
        clusters.wait_until(gone, "old revisions go", 20)
        newest = must(cluster.aspenctl("get", "key"))
        assert "99" in newest, newest


def main():
    _, tools = etcdctl.command_line(against_etcd=False)
    history_goes_by_itself()
    for full_of in (versions_of_few_keys, large_values_deleted_among_small_ones,
                    small_values_deleted_among_large_ones):
        writes_return_when_there_is_room(tools[-1][1], full_of)


if __name__ == "__main__":
    run_main(main)
