#!/usr/bin/env python3
"""Backups by aspenctl when something is wrong: an endpoint is down, a member was removed, several
save at once, the majority is lost, the file or the folder is another one than was meant."""
import gzip
import json
import os
import shutil
import subprocess

import search_path  # noqa: F401
from cluster import Cluster, http_get, wait_until
from verdict import check, run_main, run_steps, told

SAVERS = 6


def save(cluster, name, *flags, endpoints=None):
    return cluster.aspenctl("-o", "json", "snapshot", "save", os.path.join(cluster.dir, name),
                            *flags, endpoints=endpoints, limit_s=60)


def revision(cluster, node):
    done = told(cluster.aspenctl("-o", "json", "put", "counted", "1",
                                 endpoints=cluster.client[node]), 0)
    return json.loads(done.stdout)["revision"]


def leftovers(cluster):
    return [name for name in os.listdir(cluster.dir) if name.endswith(".part")]


def an_endpoint_that_is_down_is_passed_over(cluster):
    cluster.kill(0)
    # The majority may elect a leader first, and a backup waits for nobody.
    wait_until(lambda: cluster.leader() not in (None, 0), "another one leads")
    at_least = revision(cluster, 1)
    saved = json.loads(told(save(cluster, "down.db"), 0).stdout)
    check(saved["member"] == "n2" and saved["current"], f"the next member: {saved}")
    check(saved["revision"] >= at_least, f"all that was written: {saved}")
    cluster.start(0)
    cluster.wait_ready()


def one_of_many_savers_gets_the_name(cluster):
    path = os.path.join(cluster.dir, "many.db")
    command = [os.path.join(cluster.binaries, "aspenctl"), "--endpoints", cluster.endpoints(),
               "snapshot", "save", path]
    savers = [subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
              for _ in range(SAVERS)]
    said = [saver.communicate(timeout=60)[1] for saver in savers]
    statuses = sorted(saver.returncode for saver in savers)
    check(statuses == [0] + [1] * (SAVERS - 1), f"one is saved: {statuses} {said}")
    refused = [text for saver, text in zip(savers, said) if saver.returncode != 0]
    check(all("the file already exists" in text for text in refused),
          f"the others say why: {refused}")
    told(cluster.aspenctl("snapshot", "verify", path), 0)
    check(leftovers(cluster) == [], f"nothing is left behind: {leftovers(cluster)}")


def files_are_named_for_what_they_are(cluster):
    whole = os.path.join(cluster.dir, "many.db")
    packed = whole + ".gz"
    with open(whole, "rb") as source, gzip.open(packed, "wb") as target:
        shutil.copyfileobj(source, target)
    told(cluster.aspenctl("snapshot", "verify", packed), 1, packed, "gunzip")
    told(cluster.aspenctl("snapshot", "verify", cluster.dir), 1, cluster.dir, "Is a directory")
    told(save(cluster, "none/b.db"), 1, "none/b.db", "No such file or directory")
    told(save(cluster, "."), 1, "specify a file name")
    # A backup on a disk that is mounted to be read, and a new volume.
    os.chmod(whole, 0o400)
    volume = os.path.join(cluster.dir, "volume")
    os.makedirs(os.path.join(volume, "lost+found"))
    member = ("--member", cluster.member_argument(3))
    told(cluster.aspenctl("snapshot", "restore", whole, "--data-dir", whole, *member), 1,
         "--data-dir " + whole, "Not a directory")
    told(cluster.aspenctl("snapshot", "restore", whole, "--data-dir", volume, *member), 0)
    check(os.path.isdir(os.path.join(volume, "lost+found")), "lost+found stays")
    told(cluster.aspenctl("snapshot", "restore", whole, "--data-dir", volume, *member), 1,
         "--data-dir " + volume, "is not empty")


def a_removed_member_gives_no_backup(cluster):
    told(cluster.aspenctl("member", "remove", "n3", endpoints=cluster.client[0]), 0)
    wait_until(lambda: "removed" in http_get(cluster.http[2], "/readyz")[1], "n3 knows it")
    at_least = revision(cluster, 0)
    done = save(cluster, "removed.db", endpoints=cluster.client[2])
    told(done, 1, "no backup was made", "removed from the cluster", cluster.client[2])
    check(not os.path.exists(os.path.join(cluster.dir, "removed.db")), "there is no file")
    # It is passed over where the others are named, too.
    endpoints = f"{cluster.client[2]},{cluster.client[0]}"
    saved = json.loads(told(save(cluster, "others.db", endpoints=endpoints), 0).stdout)
    check(saved["member"] == "n1" and saved["revision"] >= at_least, f"the next one: {saved}")


def the_last_member_is_saved_when_that_is_wished(cluster):
    last = revision(cluster, 0)
    cluster.kill(1)
    done = save(cluster, "last.db", endpoints=cluster.client[0])
    told(done, 1, "no backup was made", "--allow-stale")
    saved = json.loads(told(save(cluster, "last.db", "--allow-stale"), 0).stdout)
    check(saved["member"] == "n1" and saved["revision"] == last, f"what is left: {saved}")
    check(saved["current"] is False, f"it is said that nobody vouches for it: {saved}")
    told(cluster.aspenctl("snapshot", "restore", os.path.join(cluster.dir, "last.db"),
                          *cluster.restore_flags(3)), 0)
    cluster.start_ready(3)
    told(cluster.aspenctl("get", "counted", endpoints=cluster.client[3]), 0, "counted")


def main():
    with Cluster.formed(4, founders=3) as cluster:
        run_steps((an_endpoint_that_is_down_is_passed_over, one_of_many_savers_gets_the_name,
                   files_are_named_for_what_they_are, a_removed_member_gives_no_backup,
                   the_last_member_is_saved_when_that_is_wished), cluster)


if __name__ == "__main__":
    run_main(main)
