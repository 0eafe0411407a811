#!/usr/bin/env python3
"""The commands of format 2 (alarms, large deletes, leases) in a cluster with one released member,
whichever release leads: they work if that member understands them. Otherwise they are refused, and
the member goes on. Users and large requests are refused with either release. Exit status 77:
etcdctl or the released programs are missing."""
import os
import sys
import urllib.error

sys.dont_write_bytecode = True
from released_test import check_lead, clusters, etcdctl, programs_of  # noqa: E402
from auth_client import User  # noqa: E402
from gateway_client import GatewayClient, coded  # noqa: E402
from verdict import check, run_main, say  # noqa: E402

NODES = 3
NEW, FOLLOWER, OLD = range(NODES)  # NEW or OLD leads; FOLLOWER runs today's program too
# Long keys, so that a few of them are more than an ordinary delete may change.
LARGE_KEYS, LARGE_KEY_BYTES, KEYS_PER_TXN = 512, 16 * 1024, 32
LARGE = {"key": coded("large/"), "range_end": coded("large0")}
ALARM = {"memberID": "7", "alarm": "NOSPACE"}


def client(cluster, i):
    return GatewayClient(cluster.client[i])


def counts(binary, cluster, prefix):
    """The keys with the prefix at each member, by linearizable reads."""
    answers = [etcdctl.run(binary, address, ["get", prefix, "--prefix", "--keys-only"])
               for address in cluster.client]
    return [len(done.stdout.split()) if done.returncode == 0 else done.stderr for done in answers]


def put_large_keys(cluster):
    for first in range(0, LARGE_KEYS, KEYS_PER_TXN):
        numbers = range(first, first + KEYS_PER_TXN)
        keys = [f"large/{n}/".ljust(LARGE_KEY_BYTES, "x") for n in numbers]
        client(cluster, NEW).call("kv/txn",
                                  success=[{"request_put": {"key": coded(key)}} for key in keys])


def check_alarm(cluster, via):
    for action, raised in (("ACTIVATE", [ALARM]), ("DEACTIVATE", [])):
        client(cluster, via).call("maintenance/alarm", action=action, **ALARM)
        for i in range(NODES):
            check(client(cluster, i).call("maintenance/alarm").get("alarms", []) == raised,
                  f"{cluster.name(i)} has applied {action} through {cluster.name(via)}")


def check_leases(binary, cluster, via):
    def hold(key, ttl_s):
        lease = client(cluster, via).call("lease/grant", TTL=ttl_s)["ID"]
        client(cluster, via).call("kv/put", key=coded(key), lease=lease)
        return lease

    lease = hold("revoked", 600)
    renewed = etcdctl.run(binary, cluster.client[via],
                          ["lease", "keep-alive", "--once", f"{int(lease):x}"])
    check("TTL(600)" in renewed.stdout, f"the lease is renewed: {renewed.stdout}{renewed.stderr}")
    check(counts(binary, cluster, "revoked") == [1] * NODES, "every member has the lease's key")
    client(cluster, via).call("lease/revoke", ID=lease)
    check(counts(binary, cluster, "revoked") == [0] * NODES, "the key goes with its lease")
    hold("expiring", 3)


def check_understood(binary, cluster):
    # Leases come last: once one exists, the leader stops asking the members about this format.
    for via in range(NODES):
        check_alarm(cluster, via)
    deleted = client(cluster, FOLLOWER).call("kv/deleterange", **LARGE)["deleted"]
    check(int(deleted) == LARGE_KEYS, f"the large delete takes all keys, not {deleted}")
    check(counts(binary, cluster, "large/") == [0] * NODES, "every member applies the large delete")
    for via in range(NODES):
        check_leases(binary, cluster, via)
    clusters.wait_until(lambda: counts(binary, cluster, "expiring") == [0] * NODES,
                        "a lease expires at every member")


def check_refused(binary, cluster):
    # A client sees the large delete fail as it does in a release without that command.
    calls = [("maintenance/alarm", {"action": "ACTIVATE", **ALARM}, "etcdserver: not capable"),
             ("kv/deleterange", LARGE, "etcdserver: change is too large"),
             ("lease/grant", {"TTL": 60}, "etcdserver: not capable"),
             ("lease/revoke", {"ID": "7"}, "etcdserver: not capable")]
    for via in (NEW, FOLLOWER):
        for path, body, expected in calls:
            try:
                answer = str(client(cluster, via).call(path, **body))
            except urllib.error.HTTPError as error:
                answer = error.read().decode()
            check(expected in answer, f"{cluster.name(via)} refuses {path}: {answer}")
    check(counts(binary, cluster, "large/") == [LARGE_KEYS] * NODES, "no key is deleted")


def check_auth_refused(binary, cluster):
    for via in (NEW, FOLLOWER):
        for path, body in (("auth/user/add", {"name": "root", "options": {"no_password": True}}),
                           ("auth/role/add", {"name": "r"})):
            answer = User(cluster.client[via]).error(path, **body) or "accepted"
            check("upgrade" in answer, f"{cluster.name(via)} refuses {path} and says why: {answer}")
        check(User(cluster.client[via]).error("auth/enable"), "auth is not enabled without root")


def check_large_refused(binary, cluster):
    puts = [{"request_put": {"key": coded(f"wide/{n}")}} for n in range(129)]
    for via in (NEW, FOLLOWER):
        user = User(cluster.client[via])
        for answer in (user.put("big", "x" * 3_000_000), user.error("kv/txn", success=puts)):
            check("upgrade all members" in (answer or ""),
                  f"{cluster.name(via)} refuses a large request and says why: {answer}")


def check_users_and_large_requests(binary, cluster):
    user = User(cluster.client[FOLLOWER])
    check(user.put("big", "x" * 3_000_000) is None, "a large request is accepted")
    check(user.error("auth/role/add", name="r") is None, "a role is accepted")
    check(User(cluster.client[OLD]).error("auth/role/get", role="r") is None,
          "the released member has the role")


def run(binary, programs, leader, checks):
    with clusters.Cluster(NODES, flags=["--memory-limit", "300MiB"]) as cluster:
        cluster.programs[OLD] = programs
        # Unlike flags, variables that a release does not know leave it running.
        os.environ.update(ASPEN_MAX_REQUEST_BYTES="4MiB", ASPEN_MAX_TXN_OPS="200")
        cluster.bootstrap()
        put_large_keys(cluster)
        check_lead(cluster, leader)
        for each in checks:
            each(binary, cluster)
        client(cluster, NEW).call("kv/put", key=coded("after"))
        check(counts(binary, cluster, "after") == [1] * NODES, "every member applies a later put")
        cluster.must_live(OLD)


def main():
    binary = etcdctl.newest()
    for release, *checks in (("edc860c", check_understood, check_users_and_large_requests),
                             ("135ce28", check_understood, check_users_and_large_requests),
                             ("09a013e", check_understood, check_users_and_large_requests),
                             ("a351925", check_understood, check_auth_refused, check_large_refused),
                             ("794bb6d", check_refused, check_auth_refused, check_large_refused)):
        with programs_of(release) as folder:
            for leader, who in ((NEW, "today's program"), (OLD, release)):
                say(f"one member of {release}; {who} leads")
                run(binary, folder, leader, checks)


if __name__ == "__main__":
    run_main(main)
