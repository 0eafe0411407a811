#!/usr/bin/env python3
"""What goes wrong when clusters are made and changed, on real processes: every mistake ends with an
error that says what to do. Prints what aspenctl and, where etcd knows the mistake, etcdctl say, and
their exit statuses. Certificates have a test of their own (tests/e2e/tls_test.cc), and so has a
stale `expect`, which no command takes (tests/e2e/watch_nodes_test.cc).
"""
import json
import os

import search_path  # noqa: F401
import etcdctl
from cluster import Cluster, http_get, wait_until
from verdict import check, run_main, run_steps


class Nodes(Cluster):
    """Each may become a cluster of its own."""

    def init_alone(self, node):
        self.start_live(node)
        told(self, node, 0, "cluster", "init", "--member", self.member_argument(node), quiet=True)
        self.wait_ready([node])


def told(cluster, node, status, *words, says=(), quiet=False):
    """aspenctl at that node ends with that status and says all of that."""
    done = cluster.aspenctl("--timeout", "20", *words, endpoints=cluster.client[node])
    judge("aspenctl", words, done, status, says, quiet)
    return done


def etcdctl_told(cluster, node, status, *words, says=(), between=lambda: None):
    """By every etcdctl there is; `between` two of them the first one's work is undone."""
    for number, (version, binary) in enumerate(etcdctl.find()):
        if number > 0:
            between()
        done = etcdctl.run(binary, cluster.client[node], words)
        judge(f"etcdctl {version[0]}.{version[1]}", words, done, status, says, False)


def judge(program, words, done, status, says, quiet):
    lines = [line for line in (done.stdout + done.stderr).splitlines()
             if line and not line.startswith('{"level"')]
    if not quiet:
        print(f"  {program} {' '.join(words)}\n    = {done.returncode}")
        print("".join(f"    {line}\n" for line in lines), end="", flush=True)
    check(done.returncode == status, f"{program} {words}: {done.returncode}, not {status}: {lines}")
    for text in says:
        check(any(text in line for line in lines), f"{program} {words}: '{text}' in {lines}")


def logged(cluster, node, text):
    """Waits for a line of the node's log."""
    wait_until(lambda: text in cluster.log(node), f"'{text}' in the log of {cluster.name(node)}")
    line = next(line for line in cluster.log(node).splitlines() if text in line)
    print(f"  log of {cluster.name(node)}\n    {line}", flush=True)
    return line


def listed(cluster, node):
    done = told(cluster, node, 0, "-o", "json", "member", "list", quiet=True)
    return json.loads(done.stdout)["members"]


def learner_id(cluster):
    """The id of the learner; it may have no name yet."""
    return next(m["node_id"] for m in listed(cluster, 0) if m["role"] == "learner")


def init_twice(cluster):
    cluster.init_alone(0)
    first = told(cluster, 0, 0, *cluster.init_arguments(0), quiet=True)
    again = told(cluster, 0, 0, *cluster.init_arguments(0))
    check(first.stdout == again.stdout, f"the same Init again: {again.stdout}")
    told(cluster, 0, 1, *cluster.init_arguments(0, 1),
         says=["belongs to a cluster with other members", "`aspenctl member add`"])


def init_with_a_node_that_has_data(cluster):
    cluster.start_live(1)
    told(cluster, 1, 1, *cluster.init_arguments(1, 0),
         says=["already belongs to a cluster", "only to discard that cluster", "(n1)"])
    status = json.loads(told(cluster, 1, 0, "-o", "json", "cluster", "status", quiet=True).stdout)
    check("not initialised" in status["members"][0]["condition"], f"nothing changed: {status}")
    # A log of which nobody knows whose it is.
    cluster.kill(0)
    os.remove(os.path.join(cluster.data_dir(0), "identity"))
    cluster.start(0)
    wait_until(lambda: not cluster.alive(0), "a node without its identity does not start")
    last = cluster.log(0).splitlines()[-1]
    print(f"  aspen-node with a log and without an identity\n    = "
          f"{cluster.processes[0].returncode}\n    {last}")
    check(cluster.processes[0].returncode == 3, "its status is that of an identity")
    check("replace this member" in last, last)
    cluster.wipe(0)


def a_node_of_another_cluster(cluster):
    cluster.init_alone(0)
    told(cluster, 1, 0, *cluster.init_arguments(1), quiet=True)
    cluster.wait_ready([1])
    told(cluster, 0, 1, "member", "add", "--member", cluster.member_argument(1),
         says=["already belongs to a cluster", "start it with an empty data directory"])
    # etcd adds a member before it has ever answered.
    etcdctl_told(cluster, 0, 0, "member", "add", "n2", "--learner",
                 f"--peer-urls=http://{cluster.peer[1]}",
                 between=lambda: told(cluster, 0, 0, "member", "remove", learner_id(cluster),
                                      quiet=True))
    line = logged(cluster, 0, "belongs to cluster")
    check("which cluster has your current data" in line, line)
    line = logged(cluster, 1, "belongs to cluster")
    check("another cluster's data directory, or it dials this node's address" in line, line)
    # Neither cluster is impressed.
    for node in range(2):
        status = told(cluster, node, 0, "cluster", "status").stdout
        row = next(line for line in status.splitlines() if cluster.client[node] in line)
        check(row.endswith("ready") and "not ready" not in row, f"both clusters go on: {row}")
        told(cluster, node, 0, "put", "a", "1", quiet=True)
    learner = learner_id(cluster)
    told(cluster, 0, 1, "member", "promote", learner, "--wait", "1",
         says=["did not catch up in time and remains a learner"])
    cluster.kill(1)
    cluster.wipe(1)
    cluster.start_ready(1)
    told(cluster, 1, 0, "get", "a", "--serializable", quiet=True)
    told(cluster, 0, 0, "member", "remove", learner, quiet=True)
    cluster.kill(1)
    cluster.wipe(1)


def a_node_with_another_secret(cluster):
    """It answers, so its address is right; both sides name the secret."""
    shared, cluster.secret = cluster.secret, os.path.join(cluster.dir, "other-secret")
    with open(os.open(cluster.secret, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
        file.write("another secret of a test's cluster\n")
    cluster.start_live(1)
    told(cluster, 0, 1, "member", "add", "--member", cluster.member_argument(1),
         says=["the peer secrets differ: give all nodes the same --peer-secret-file"])
    logged(cluster, 1, "--peer-secret-file")
    check(len(listed(cluster, 0)) == 1, "nothing was changed")
    cluster.kill(1)
    cluster.wipe(1)
    cluster.secret = shared


def the_last_voter(cluster):
    told(cluster, 0, 1, "member", "remove", "n1",
         says=["the last voter cannot be removed: add another voter first"])
    etcdctl_told(cluster, 0, 1, "member", "remove", listed(cluster, 0)[0]["node_id"],
                 says=["Error: etcdserver: re-configuration failed due to not enough started "
                       "members"])


def a_member_under_another_name(cluster):
    cluster.start_live(1)
    told(cluster, 0, 1, "member", "add", "--member",
         cluster.member_argument(1).replace("name=n2", "name=db2"),
         says=["has a different name, so nothing was changed", "must match the node's --name"])
    check(len(listed(cluster, 0)) == 1, f"nothing was changed: {listed(cluster, 0)}")
    cluster.kill(1)


def a_lagging_learner(cluster):
    cluster.start_live(1)
    told(cluster, 0, 0, "member", "add", "--learner", "--member", cluster.member_argument(1),
         quiet=True)
    cluster.kill(1)
    told(cluster, 0, 1, "member", "promote", "n2", "--wait", "2",
         says=["n2 did not catch up in time and remains a learner",
               "`aspenctl member promote n2` later"])
    etcdctl_told(cluster, 0, 1, "member", "promote", learner_id(cluster),
                 says=["Error: etcdserver: can only promote a learner member which is in sync with "
                       "leader"])
    told(cluster, 0, 0, "member", "remove", "n2", quiet=True)
    cluster.wipe(1)


def a_damaged_snapshot(cluster):
    whole = os.path.join(cluster.dir, "whole.snap")
    told(cluster, 0, 0, "put", "a", "x" * 4000, quiet=True)
    told(cluster, 0, 0, "snapshot", "save", whole, quiet=True)
    with open(whole, "rb") as file:
        content = file.read()
    half = len(content) // 2
    bad = os.path.join(cluster.dir, "bad.snap")
    for damaged in (content[:half] + bytes([content[half] ^ 1]) + content[half + 1:],
                    content[:half], b""):
        with open(bad, "wb") as file:
            file.write(damaged)
        advice = "save or copy it again" if damaged else "save or copy this one again"
        told(cluster, 0, 1, "snapshot", "verify", bad, says=[advice])
        told(cluster, 0, 1, "snapshot", "restore", bad, *cluster.restore_flags(1), says=[advice])
    told(cluster, 0, 1, "snapshot", "verify", whole + ".none", says=["no such file"])
    told(cluster, 0, 1, "snapshot", "restore", whole, *cluster.restore_flags(0),
         says=["the data directory is not empty"])
    # What a refused one has left is in nobody's way.
    told(cluster, 0, 0, "snapshot", "restore", whole, *cluster.restore_flags(1))
    cluster.start_ready(1)
    told(cluster, 1, 0, "get", "a", says=["xxx"], quiet=True)


def main():
    with Nodes(2) as cluster:
        run_steps((init_twice, init_with_a_node_that_has_data, a_node_of_another_cluster,
                   a_node_with_another_secret, the_last_voter, a_member_under_another_name,
                   a_lagging_learner, a_damaged_snapshot), cluster)
        check(http_get(cluster.http[0], "/readyz")[0] == 200, "the cluster is well at the end")


if __name__ == "__main__":
    run_main(main)
