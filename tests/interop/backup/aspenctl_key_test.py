#!/usr/bin/env python3
"""Encrypted backups: with a key file aspenctl writes none that others can read, and reads them all;
the program `age` and aspenctl read each other's files. Exit 77: there is no age."""
import json
import os
import subprocess

import search_path  # noqa: F401
from aspenctl import answer, expect, follow_into
from cluster import Cluster, wait_until
from verdict import need_programs, run_main, told

KEY_FILE = "ASPEN_BACKUP_KEY_FILE"


def others_cannot_read_it(cluster, key, file):
    with open(file, "rb") as backup:
        content = backup.read()
    assert content.startswith(b"age-encryption.org/v1\n") and b"very secret" not in content
    told(cluster.aspenctl("snapshot", "verify", file), 0, "revision")
    os.environ[KEY_FILE] = ""
    told(cluster.aspenctl("snapshot", "verify", file), 1, "encrypted", KEY_FILE)
    os.environ[KEY_FILE] = key + ".other"
    told(cluster.aspenctl("backup", "key", key + ".other"), 0, "public key")
    told(cluster.aspenctl("backup", "key", key + ".other"), 1, "the file already exists")
    told(cluster.aspenctl("snapshot", "verify", file), 1, "another key")
    os.environ[KEY_FILE] = key + ".none"
    told(cluster.aspenctl("snapshot", "verify", file), 1, KEY_FILE, "none")
    os.environ[KEY_FILE] = key


def age_and_aspenctl_agree(cluster, key, file):
    plain = file + ".plain"
    subprocess.run(["age", "-d", "-i", key, "-o", plain, file], check=True)
    os.environ[KEY_FILE] = ""
    told(cluster.aspenctl("snapshot", "verify", plain), 0, "revision")
    os.environ[KEY_FILE] = key
    public = subprocess.run(["age-keygen", "-y", key], check=True, capture_output=True,
                            text=True).stdout.strip()
    subprocess.run(["age", "-r", public, "-o", file + ".again", plain], check=True)
    told(cluster.aspenctl("snapshot", "verify", file + ".again"), 0, "revision")


def the_public_key_is_enough_for_backups(cluster, key, place):
    with open(key, encoding="utf-8") as file:
        public = file.readline().removeprefix("# public key: ")
    with open(key + ".public", "w", encoding="utf-8") as file:
        file.write(public)
    answer(cluster, "backup", "create", place)
    os.environ[KEY_FILE] = key + ".public"
    made = answer(cluster, "backup", "create", place, "--keep", "1")
    expect(len(made["removed"]), 1, "backups that were let go")
    told(cluster.aspenctl("backup", "follow", place), 1, KEY_FILE, "secret key")
    expect(len(answer(cluster, "backup", "list", place)["backups"]), 1, "backups")
    os.environ[KEY_FILE] = key
    told(cluster.aspenctl("snapshot", "verify", made["file"]), 0, "revision")


def a_cluster_comes_back(cluster, place):
    """From an encrypted backup and the encrypted changes behind it."""
    with follow_into(cluster.client[0], place) as follower:
        follower.wait_for(lambda f: f.rows(), "the first file")
        told(cluster.aspenctl("put", "later", "very secret, too"), 0)
        follower.wait_for(lambda f: f.rows()[-1]["changes"] > 0, "the change")
        wait_until(lambda: answer(cluster, "backup", "list", place)["backups"], "the backup")
    for name in os.listdir(place):
        with open(os.path.join(place, name), "rb") as file:
            assert b"very secret" not in file.read(), name
    made = answer(cluster, "backup", "restore", place, *cluster.restore_flags(1))
    cluster.start_ready(1)
    found = cluster.aspenctl("get", "", "--prefix", "-o", "json", endpoints=cluster.client[1])
    expect([pair["key"] for pair in json.loads(found.stdout)["kvs"]], ["first", "later"],
           f"keys after {made}")


def main():
    need_programs("age")
    with Cluster.formed(2, founders=1) as cluster:
        key = os.path.join(cluster.dir, "backup.key")
        made = answer(cluster, "backup", "key", key)
        assert made["public_key"].startswith("age1"), made
        expect(os.stat(key).st_mode & 0o777, 0o600, "who may read the key")
        os.environ[KEY_FILE] = key
        told(cluster.aspenctl("put", "first", "very secret"), 0)
        file = os.path.join(cluster.dir, "backup.db")
        told(cluster.aspenctl("snapshot", "save", file), 0, "revision")
        others_cannot_read_it(cluster, key, file)
        age_and_aspenctl_agree(cluster, key, file)
        the_public_key_is_enough_for_backups(cluster, key, os.path.join(cluster.dir, "other"))
        a_cluster_comes_back(cluster, os.path.join(cluster.dir, "place"))


if __name__ == "__main__":
    run_main(main)
