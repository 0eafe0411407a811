#!/usr/bin/env python3
"""etcdctl through every node of a real cluster, against etcd's own answers.

  etcdctl_test.py                   aspen-node ($ASPEN_BIN) against transcripts/
  etcdctl_test.py --against-etcd    etcd itself: proves that the transcripts are etcd's
  etcdctl_test.py --record          etcd itself, and writes the transcripts
  etcdctl_test.py --perf            `check perf --load=s` instead: a benchmark of one minute
  etcdctl_test.py --perf-medium     `check perf --load=m`, by hand: it judges the machine as well

Every etcdctl there is takes part; --version 3.7 takes that one alone. Exit 77: it is missing.
"""
import json
import os
import re
import shutil
import subprocess

import search_path  # noqa: F401
import cluster as clusters
import etcdctl
from etcdctl_cases import CASES
from verdict import check, run_main


def current_revision(binary, endpoint):
    done = etcdctl.run(binary, endpoint, ["get", "it/none", "-w", "json"])
    return json.loads(done.stdout)["header"]["revision"]


def shown(arguments, stdin):
    line = "etcdctl " + " ".join(arg if arg else "''" for arg in arguments)
    if len(stdin) > 500:
        return f"{line} < {len(stdin)} bytes"
    return line + "".join(("\n< " + part).rstrip(" ") for part in stdin.splitlines())


def transcript(binary, cluster, node):
    """What all cases print through one node, in normal form."""
    endpoint = cluster.client[node]
    base = current_revision(binary, endpoint)
    normal = etcdctl.Normal(cluster, base)
    parts = []

    def real(text):
        text = re.sub(r"\{r\+(\d+)\}", lambda m: str(base + int(m[1])), text)
        return re.sub(r"\{lease(\d+)\}", lambda m: normal.leases[int(m[1]) - 1], text)

    for arguments, stdin in CASES:
        done = etcdctl.run(binary, endpoint, [real(each) for each in arguments], real(stdin))
        stdout = normal(done.stdout).replace(f"member[CLIENT{node + 1}]", "member[ASKED]")
        stderr = normal(done.stderr)
        # The usage of a command is the client's own affair.
        if "usage:" in (stdout + stderr).lower():
            stdout = ""
            stderr = re.sub(r"\n[^\n]*usage:.*", "", stderr, flags=re.S | re.I) + "\n"
        parts.append(etcdctl.transcript_entry(shown(arguments, stdin), stdout, stderr,
                                              done.returncode))
    return "\n".join(parts)


def check_members(version, binary, cluster, node):
    endpoint = cluster.client[node]
    done = etcdctl.run(binary, endpoint, ["member", "list", "-w", "json"])
    check(done.returncode == 0, f"member list: {done.stderr}")
    members = {m["name"]: m for m in json.loads(done.stdout)["members"]}
    for i in range(len(cluster)):
        member = members.get(cluster.name(i), {})
        check(member.get("clientURLs") == [f"http://{cluster.client[i]}"], f"clientURLs: {member}")
        check(member.get("peerURLs") == [f"http://{cluster.peer[i]}"], f"peerURLs: {member}")
    simple = etcdctl.run(binary, endpoint, ["member", "list"]).stdout
    line = r"[0-9a-f]+, started, n\d, http://127[^,]*, http://127[^,]*, false\n"
    check(re.fullmatch(f"({line}){{{len(cluster)}}}", simple), f"member list: {simple}")


def check_status(version, binary, cluster, node):
    arguments = ["endpoint", "status", "--cluster", "-w", "json"]
    done = etcdctl.run(binary, cluster.client[node], arguments)
    check(done.returncode == 0, f"endpoint status: {done.stderr}")
    rows = [row["Status"] for row in json.loads(done.stdout)]
    check(len(rows) == len(cluster), f"endpoint status --cluster: {rows}")
    check(len({row["leader"] for row in rows}) == 1, f"one leader: {rows}")
    for row in rows:
        check(tuple(map(int, row["version"].split("."))) >= (3, 6, 0), f"version: {row}")
        check(row["dbSize"] > 0, f"dbSize: {row}")
        check(row["raftIndex"] >= row["raftAppliedIndex"] > 0, f"indices: {row}")
        check(not row.get("errors"), f"errors: {row}")
    table = etcdctl.run(binary, cluster.endpoints(), ["endpoint", "status", "-w", "table"])
    body = [[cell.strip() for cell in line.split("|")[1:-1]]
            for line in table.stdout.replace("│", "|").splitlines() if line.startswith("|")]
    leads = body[0].index("IS LEADER")
    check([row[0] for row in body[1:]] == cluster.client, f"table: {table.stdout}")
    check([row[leads] for row in body[1:]].count("true") == 1, f"one leader: {table.stdout}")


def check_health(version, binary, cluster, node):
    for arguments in (["endpoint", "health"], ["endpoint", "health", "--cluster"]):
        done = etcdctl.run(binary, cluster.client[node], arguments)
        text = etcdctl.Normal(cluster, 0)(done.stdout + done.stderr)
        count = text.count(" is healthy: successfully committed proposal: took = *\n")
        check(done.returncode == 0, f"{arguments}: {text}")
        check(count == (len(cluster) if "--cluster" in arguments else 1), f"{arguments}: {text}")


def check_hashes(version, binary, cluster, node):
    arguments = ["endpoint", "hashkv", "--cluster", "-w", "json"]
    done = etcdctl.run(binary, cluster.client[node], arguments)
    check(done.returncode == 0, f"endpoint hashkv: {done.stderr}")
    hashes = [row["HashKV"] for row in json.loads(done.stdout)]
    check(len(hashes) == len(cluster), f"hashkv --cluster: {hashes}")
    check(len({row["hash"] for row in hashes}) == 1, f"members differ: {hashes}")
    revision = str(hashes[0]["header"]["revision"])
    at = etcdctl.run(binary, cluster.endpoints(), ["endpoint", "hashkv", "--rev", revision])
    found = re.findall(r", (\d+)(?:, \d+)?$", at.stdout, flags=re.M)
    same = at.returncode == 0 and len(found) == len(cluster)
    check(same, f"hashkv --rev: {at.stdout}{at.stderr}")


# What dashboards rely on; those of features that are not served yet are there too, at rest.
NODE_METRICS = """
raft_has_leader raft_is_leader raft_is_learner raft_term leader_changes_seen_total
proposals_committed_total proposals_applied_total proposals_failed_total proposals_pending
commit_index applied_index peer_round_trip_seconds_count peer_sent_failures_total
wal_fsync_seconds_count apply_seconds_count snapshot_save_seconds_count
snapshot_restore_seconds_count db_size_bytes db_in_use_bytes quota_bytes watch_streams
watches watches_lagging watch_lag_revisions watch_events_total
corrupt scrub_parts_total scrub_differences_total scrub_pass_seconds scrub_audit_seconds
state_repairs_total
slow_reads_total slow_disk_transfers_total leader_disk_lag_seconds
grpc_server_started_total grpc_server_handled_total grpc_server_handling_seconds_count
""".split()


def check_metrics(cluster):
    """Every node's page is whole, and Prometheus accepts it."""
    for i in range(len(cluster)):
        status, body = clusters.http_get(cluster.http[i], "/metrics")
        check(status == 200, f"/metrics of {cluster.name(i)}: {status}")
        for name in ("process_resident_memory_bytes", "aspen_raft_has_leader 1"):
            check(name in body, f"/metrics of {cluster.name(i)} has {name}")
        for name in NODE_METRICS:
            found = re.search(rf"^aspen_{name}(\{{.*\}})? \S+$", body, flags=re.M)
            check(found, f"/metrics of {cluster.name(i)} has aspen_{name}")
        if shutil.which("promtool"):
            done = subprocess.run(["promtool", "check", "metrics"], input=body, text=True,
                                  capture_output=True)
            check(done.returncode == 0, f"promtool: {done.stdout}{done.stderr}")


def run_check_perf(binary, cluster, load):
    done = etcdctl.run(binary, cluster.endpoints(), ["check", "perf", f"--load={load}"],
                       limit_s=180)
    print(done.stdout[-600:], flush=True)
    return done


def check_small_load(binary, cluster):
    """Fifty clients write as fast as the small load lets them, 150 times a second, which any disk
    can follow. The slowest write and the deviation depend on the machine and do not count."""
    done = run_check_perf(binary, cluster, "s")
    check("ERROR" not in done.stdout + done.stderr, f"every write is answered: {done.stderr}")
    check("PASS: Throughput" in done.stdout, "check perf --load=s: throughput")


def check_medium_load(binary, cluster):
    """200 clients want 900 writes a second, which a busy machine or a slow disk cannot give."""
    done = run_check_perf(binary, cluster, "m")
    check(done.returncode == 0 and "\nPASS" in done.stdout, "check perf --load=m")


def main():
    options, tools = etcdctl.command_line("--perf", "--perf-medium")
    with options.cluster.formed() as cluster:
        newest = tools[-1][1]
        if options.perf:
            check_small_load(newest, cluster)
        if options.perf_medium:
            check_medium_load(newest, cluster)
        if options.perf or options.perf_medium:
            tools = []
        for version, binary in tools:
            file = etcdctl.transcript_file("etcdctl", version)
            if options.record:
                with open(file, "w") as out:
                    out.write(transcript(binary, cluster, 0))
            for node in range(len(cluster)):
                if os.path.exists(file):
                    actual = transcript(binary, cluster, node)
                    etcdctl.check_transcript(file, actual, cluster.name(node))
                else:
                    print(f"no transcript of etcdctl {version}: only the other checks run")
                for each in (check_members, check_status, check_health, check_hashes):
                    each(version, binary, cluster, node)
            print(f"etcdctl {version[0]}.{version[1]} ({binary}): done", flush=True)
        if not options.etcd:
            check_metrics(cluster)


if __name__ == "__main__":
    run_main(main)
