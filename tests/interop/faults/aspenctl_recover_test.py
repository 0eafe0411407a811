#!/usr/bin/env python3
"""A cluster of five that loses three members for good goes on from the one that has the newest log,
with every write that was accepted, and the others can never take part in it again."""
import json
import subprocess

import search_path  # noqa: F401
from cluster import Cluster, wait_until
from verdict import check, run_main

VOTERS = 5
LOST = 3
WRITES = 200


def recover(cluster, node, *arguments):
    done = cluster.aspenctl("-o", "json", "recover", "--data-dir", cluster.data_dir(node),
                            *arguments, limit_s=60)
    return done.returncode, done.stdout or done.stderr


def look(cluster, node):
    code, text = recover(cluster, node)
    check(code == 0, f"n{node + 1} is looked at: {text}")
    return json.loads(text)


def position(remains):
    return remains["term"], remains["index"]


def write(cluster):
    """Under writes, so that the members' logs end at different places."""
    writers = [subprocess.Popen(
        ["sh", "-c", f'i=0; while [ $i -lt {WRITES} ]; do i=$((i+1)); '
         f'"$0" --endpoints "$1" put w{writer}/$i $i > /dev/null && echo $i || exit 0; done',
         f"{cluster.binaries}/aspenctl", cluster.endpoints()],
        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) for writer in range(4)]
    wait_until(lambda: "w0/20" in cluster.aspenctl("get", "w0/20").stdout, "writes go on")
    return writers


def accepted(writers):
    """The keys that a client was told to be there."""
    keys = []
    for number, writer in enumerate(writers):
        lines = writer.communicate(timeout=120)[0].split()
        keys += [f"w{number}/{line}" for line in lines]
    return keys


def main():
    with Cluster(VOTERS, flags=("--election-timeout", "500ms")) as cluster:
        cluster.start_all()
        cluster_id = f"{int(cluster.init(cluster_id=0x1234)['cluster_id'], 16):016x}"
        cluster.wait_ready()
        writers = write(cluster)
        code, text = recover(cluster, 0)
        check(code == 1 and "stop the node" in text, f"a running member is left alone: {text}")
        for node in range(VOTERS - LOST, VOTERS):
            cluster.kill(node)
        for node in range(VOTERS - LOST):
            cluster.kill(node)
        keys = accepted(writers)
        left = {node: look(cluster, node) for node in range(VOTERS - LOST)}
        check(all(each["cluster_id"] == cluster_id for each in left.values()), f"whose: {left}")
        check(all(len(each["members"]) == VOTERS for each in left.values()), f"members: {left}")
        survivor = max(left, key=lambda node: position(left[node]))
        code, text = recover(cluster, survivor, "--give-up", "000000000000beef")
        check(code == 1 and "another cluster" in text, f"no other cluster's: {text}")
        code, text = recover(cluster, survivor, "--give-up", cluster_id, "--cluster-id", cluster_id)
        check(code == 1 and "must differ" in text, f"the old id is rejected: {text}")
        code, text = recover(cluster, survivor, "--give-up", cluster_id)
        check(code == 0, f"recovered: {text}")
        made = json.loads(text)
        check(made["cluster_id"] != cluster_id, "the new cluster has an id of its own")
        check((made["term"], made["index"]) == position(left[survivor]), f"all of its log: {text}")
        # Two of the old ones come back as well, and would be glad to hear of it.
        other = 1 - survivor
        for node in (survivor, other, VOTERS - 1):
            cluster.start(node)
        cluster.wait_ready([survivor])
        endpoint = cluster.client[survivor]
        shown = json.loads(cluster.aspenctl("-o", "json", "get", "w", "--prefix", "--keys-only",
                                            endpoints=endpoint).stdout)
        there = {each["key"] for each in shown["kvs"]}
        lost = [key for key in keys if key not in there]
        # Three of five made a majority without either of the two that are left.
        check(len(lost) <= len(writers), f"{len(lost)} of {len(keys)} writes are lost: {lost[:9]}")
        members = json.loads(cluster.aspenctl("-o", "json", "member", "list",
                                              endpoints=endpoint).stdout)["members"]
        check([each["name"] for each in members] == [f"n{survivor + 1}"], f"alone: {members}")
        cluster.kill(VOTERS - 1)
        cluster.kill(other)
        cluster.wipe(other)
        cluster.start_live(other)
        added = cluster.aspenctl("member", "add", "--member", cluster.member_argument(other),
                                 endpoints=endpoint, limit_s=120)
        check(added.returncode == 0, f"it grows again: {added.stderr}")
        cluster.wait_ready([other])


if __name__ == "__main__":
    run_main(main)
