#!/usr/bin/env python3
"""aspenctl's verbs for members and leaders on a real cluster: it grows, hands over, loses a disk,
shrinks, and refuses what it cannot do. Texts and exit statuses are the contract."""
import json
import os

import search_path  # noqa: F401
from cluster import Cluster, free_ports, http_get, wait_until
from verdict import check, run_main, run_steps, told


def members(cluster, of=0):
    done = cluster.aspenctl("-o", "json", "member", "list", endpoints=cluster.client[of])
    return {m["name"]: m for m in json.loads(done.stdout)["members"]}


def roles(cluster, of=0):
    return {name: member["role"] for name, member in members(cluster, of).items()}


def add(cluster, node, *flags):
    return cluster.aspenctl("member", "add", "--member", cluster.member_argument(node), *flags)


def health(cluster, node):
    return http_get(cluster.http[node], "/readyz")


def refusals_of_one(cluster):
    told(cluster.aspenctl("member", "remove", "n1"), 1, "the last voter cannot be removed")
    told(cluster.aspenctl("member", "remove", "n9"), 1, "no member has the name or ID 'n9'")
    told(cluster.aspenctl("member", "promote", "n1"), 1, "only promote a learner")
    told(cluster.aspenctl("cluster", "transfer-leader"), 1, "can take over")
    drained = cluster.aspenctl("node", "drain", "--data-dir", cluster.data_dir(0))
    told(drained, 1, "can take over")
    told(cluster.aspenctl("put", "a", "1"), 0)
    # Nobody runs at the address of n2 yet.
    told(add(cluster, 1), 1, "the new member's peer address is unreachable")
    check(roles(cluster) == {"n1": "voter"}, f"nothing was changed: {roles(cluster)}")


def grows(cluster):
    for node in range(1, 4):
        cluster.start_live(node)
    told(add(cluster, 1), 0, "n2 is a learner", "n2 is a voter")
    told(add(cluster, 2), 0, "n3 is a voter")
    # The same again changes nothing.
    told(add(cluster, 2), 0, "n3 is already a voter")
    told(add(cluster, 3, "--learner"), 0, "n4 is a learner")
    expected = {"n1": "voter", "n2": "voter", "n3": "voter", "n4": "learner"}
    check(roles(cluster) == expected, f"roles: {roles(cluster)}")
    told(cluster.aspenctl("member", "promote", "n4"), 0, "n4 is a voter")
    cluster.wait_ready(range(4))
    for node in range(4):
        told(cluster.aspenctl("get", "a", endpoints=cluster.client[node]), 0, "1")


def a_lagging_learner_is_not_promoted(cluster):
    cluster.start_live(4)
    told(add(cluster, 4, "--learner"), 0)
    # It is told who it is when that is decided, a moment later.
    log = os.path.join(cluster.data_dir(4), "log")
    wait_until(lambda: os.path.isdir(log) and os.listdir(log), "n5 begins its log")
    cluster.kill(4)
    done = cluster.aspenctl("member", "promote", "n5", "--wait", "2")
    told(done, 1, "n5 did not catch up in time and remains a learner")
    told(cluster.aspenctl("member", "remove", "n5"), 0, "n5 was removed from the cluster")
    # Its address is taken by the node that missed its own end: an empty directory is asked for.
    cluster.start_live(4)
    told(add(cluster, 4), 1, "belongs to")


def init_is_refused(cluster):
    def init(node, *who):
        return cluster.aspenctl(*cluster.init_arguments(*who), endpoints=cluster.client[node])
    told(init(0, 0, 1), 1, "belongs to a cluster with other members")
    told(init(1, 1), 1, "belongs to a cluster with other members")


def leaders_move(cluster):
    leader = cluster.wait_leader()
    other = (leader + 1) % 4
    told(cluster.aspenctl("cluster", "transfer-leader", cluster.name(other)), 0,
         cluster.name(other))
    check(cluster.leader() == other, f"{cluster.name(other)} leads: {cluster.status()}")
    told(cluster.aspenctl("cluster", "transfer-leader", cluster.name(other)), 0)
    told(cluster.aspenctl("cluster", "transfer-leader"), 0)
    wait_until(lambda: cluster.leader() not in (None, other), "another one leads")
    told(cluster.aspenctl("cluster", "transfer-leader", "n9"), 1, "'n9'")


def a_node_is_drained(cluster):
    leader = cluster.wait_leader()
    data = cluster.data_dir(leader)
    check(os.stat(os.path.join(data, "control.sock")).st_mode & 0o777 == 0o600, "its owner's alone")
    told(cluster.aspenctl("node", "drain", "--data-dir", data), 0, "drained")
    told(cluster.aspenctl("node", "drain", "--data-dir", data), 0)
    wait_until(lambda: cluster.leader() not in (None, leader), "another one leads")
    told(cluster.aspenctl("put", "b", "1", endpoints=cluster.client[leader]), 0)
    status, body = health(cluster, leader)
    check(status == 503 and "drained" in body, f"/readyz of a drained node: {status} {body}")
    check(cluster.terminate(leader) == 0, "SIGTERM ends a drained node with 0")
    cluster.start(leader)
    cluster.wait_ready(range(4))
    told(cluster.aspenctl("put", "b", "2", endpoints=cluster.client[leader]), 0)


def a_node_moves(cluster):
    """Its clients' address changes: the members list the new one, unasked."""
    check(cluster.terminate(1) == 0, "SIGTERM ends a node with 0")
    cluster.client[1] = f"127.0.0.1:{free_ports(1)[0]}"
    cluster.start_ready(1)

    def listed():
        return all(members(cluster, of)["n2"]["client_addresses"] == [cluster.client[1]]
                   for of in range(4))
    wait_until(listed, "every member knows the new address")


def a_lost_disk_is_replaced(cluster):
    """The documented two commands."""
    lost = (cluster.wait_leader() + 1) % 4
    former = members(cluster)[cluster.name(lost)]["node_id"]
    cluster.kill(lost)
    cluster.wipe(lost)
    cluster.start_live(lost)
    told(cluster.aspenctl("member", "remove", cluster.name(lost)), 0)
    told(add(cluster, lost), 0, "is a voter")
    cluster.wait_ready(range(4))
    check(members(cluster)[cluster.name(lost)]["node_id"] != former, "a new id")
    told(cluster.aspenctl("get", "b", endpoints=cluster.client[lost]), 0, "2")


def shrinks(cluster):
    # The leader last but one, so that it removes itself.
    leader = cluster.wait_leader()
    order = [i for i in range(4) if i != leader]
    left = order.pop()
    for node in [*order, leader]:
        told(cluster.aspenctl("member", "remove", cluster.name(node)), 0, "was removed from")

        def removed(node=node):
            status, body = health(cluster, node)
            return status == 503 and "removed from the cluster" in body
        wait_until(removed, f"{cluster.name(node)} knows that it was removed")
    check(roles(cluster, left) == {cluster.name(left): "voter"}, f"{roles(cluster, left)}")
    told(cluster.aspenctl("put", "c", "3", endpoints=cluster.client[left]), 0)
    done = cluster.aspenctl("put", "c", "4", endpoints=cluster.client[leader])
    told(done, 1, "removed from the cluster")
    # Started again it is a new node, beside what it left, and can be added.
    cluster.restart(leader)
    cluster.wait_started(leader)
    status, body = health(cluster, leader)
    # Others that were removed may still take it for the member that it was.
    fresh = "uninitialised" in body or "identity is lost" in body
    check(status == 503 and fresh, f"after a restart: {body}")
    found = [name for name in os.listdir(cluster.data_dir(leader)) if name.startswith("removed-")]
    check(len(found) == 1, f"moved aside: {found}")
    told(add(cluster, leader), 0)
    wait_until(lambda: health(cluster, leader)[0] == 200, "the removed node is back as a new one")
    told(cluster.aspenctl("get", "c", endpoints=cluster.client[leader]), 0, "3")


def main():
    with Cluster.formed(5, founders=1) as cluster:
        run_steps((refusals_of_one, grows, a_lagging_learner_is_not_promoted, init_is_refused,
                   leaders_move, a_node_is_drained, a_node_moves, a_lost_disk_is_replaced,
                   shrinks), cluster)


if __name__ == "__main__":
    run_main(main)
