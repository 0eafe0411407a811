#!/usr/bin/env python3
"""A login token works on every member of the cluster that issued it, and nowhere else. No backup
lets its reader sign one. With `roll`: also after a rolling upgrade from 0.5.0, and back."""
import base64
import contextlib
import hmac
import http.client
import json
import os
import pathlib
import shutil
import sys

import search_path  # noqa: F401
from auth_client import BAD_TOKEN, Stream, User, enable_auth, prefix
from cluster import Cluster, EtcdCluster, wait_until
import releases
from verdict import run_main, skip_without

FLAGS = ["--bcrypt-cost", "4"]
PREVIOUS = "edc860c"
WATCH = {"create_request": prefix("k")}


def parts(token):
    raw = base64.b64decode(token.split(".", 1)[1], validate=True)
    return raw[:-32], raw[-32:]


def signing_key_in(data, token):
    claims, signature = parts(token)
    windows = (data[i:i + 32] for i in range(len(data)))
    return next((key for key in windows if hmac.digest(key, claims, "sha256") == signature), None)


def saved_snapshot(cluster, root):
    token, snapshot = (pathlib.Path(cluster.dir, name) for name in ("token", "snapshot.db"))
    token.write_text(root.token)
    snapshot.unlink(missing_ok=True)
    done = cluster.aspenctl("--token-file", token, "snapshot", "save", snapshot)
    assert done.returncode == 0, done.stderr
    return snapshot.read_bytes()


def works_on(cluster, user, members):
    for i in members:
        wait_until(lambda i=i: user.at(cluster.client[i]).get("k") is None, f"n{i + 1} accepts it")


def read_status(connection, user):
    connection.request("POST", "/v3/kv/range", json.dumps(prefix("k")),
                       {"Authorization": user.token})
    answer = connection.getresponse()
    answer.read()
    return answer.status


def a_token_works_on_all_members_and_is_in_no_snapshot():
    with Cluster.formed(3, flags=FLAGS) as cluster:
        root = enable_auth(cluster)
        tokens = [root.at(address).login("root") for address in cluster.client]
        assert signing_key_in(saved_snapshot(cluster, root), root.token) is None
        secrets = [pathlib.Path(cluster.data_dir(i), "token-secrets") for i in range(3)]
        wait_until(lambda: len({path.read_bytes() for path in secrets}) == 1, "the files agree")
        assert secrets[0].stat().st_mode & 0o077 == 0
        for i in range(3):
            cluster.kill(i)
        secrets[1].write_bytes(bytes(secrets[1].stat().st_size))
        for i in (1, 2):
            cluster.start(i)
        cluster.wait_ready([1, 2])
        for token in tokens:
            works_on(cluster, token, (1, 2))


def a_recovered_copy_has_its_own_key():
    with Cluster.formed(1, flags=FLAGS) as original, Cluster(1, flags=FLAGS) as clone:
        root = enable_auth(original)
        cluster_id = int(root.must("maintenance/status")["header"]["cluster_id"])
        original.terminate(0)
        shutil.copytree(original.data_dir(0), clone.data_dir(0), dirs_exist_ok=True)
        done = clone.aspenctl("recover", "--data-dir", clone.data_dir(0),
                              "--give-up", f"{cluster_id:016x}")
        assert done.returncode == 0, done.stderr
        assert not os.path.exists(os.path.join(clone.data_dir(0), "token-secrets"))
        original.start_ready(0)
        # Even with the original's secrets, the clone's key is another one.
        shutil.copy(os.path.join(original.data_dir(0), "token-secrets"), clone.data_dir(0))
        clone.start_ready(0)
        works_on(original, root, [0])
        assert root.at(clone.client[0]).get("k") == BAD_TOKEN
        cloned = User(clone.client[0]).login("root")
        works_on(clone, cloned, [0])
        assert cloned.at(original.client[0]).get("k") == BAD_TOKEN


def a_forced_copy_of_a_sole_member_has_its_own_key():
    options = {"binary": os.path.join(os.environ["ASPEN_BIN"], "aspen-etcd"), "flags": FLAGS}
    with EtcdCluster.formed(1, **options) as original, EtcdCluster(1, **options) as clone:
        enable_auth(original)
        original.terminate(0)
        clone.flags.append("--force-new-cluster")
        # The second copy is of a member whose last start had the flag too.
        for flags in ([], ["--force-new-cluster"]):
            original.flags += flags
            original.start_ready(0)
            root = User(original.client[0]).login("root")
            original.terminate(0)
            shutil.rmtree(clone.data_dir(0))
            shutil.copytree(original.data_dir(0), clone.data_dir(0))
            clone.start_ready(0)
            assert root.at(clone.client[0]).get("k") == BAD_TOKEN
            works_on(clone, User(clone.client[0]).login("root"), [0])
            clone.terminate(0)


def roll():
    skip_without(releases.missing(PREVIOUS))
    with Cluster(3, flags=FLAGS) as cluster:
        releases.unpack(PREVIOUS, cluster.dir)
        cluster.programs = [cluster.dir] * 3
        cluster.bootstrap()
        root = enable_auth(cluster)
        leaked = signing_key_in(saved_snapshot(cluster, root), root.token)
        assert leaked is not None, "a snapshot of the previous release has the key"

        def replace(i, programs):
            cluster.terminate(i)
            cluster.programs[i] = programs
            cluster.start_ready(i)
            for address in cluster.client:
                wait_until(lambda address=address: all(
                    root.at(address).login("root").at(other).get("k") is None
                    for other in cluster.client), f"a token of {address} works everywhere")

        for i in (0, 1):
            replace(i, None)
            works_on(cluster, root, range(3))
        stream = Stream(root, "watch")
        assert stream.accepts(WATCH)
        with contextlib.closing(http.client.HTTPConnection(root.address, timeout=60)) as kept:
            assert read_status(kept, root) == 200
            replace(2, None)
            assert read_status(kept, root) == 401, "a connection that used the former key"
        assert stream.accepts(WATCH), "a stream cannot change its token"
        for address in cluster.client:
            assert root.at(address).get("k") == BAD_TOKEN
        claims = parts(root.login("root").token)[0]
        forged = base64.b64encode(claims + hmac.digest(leaked, claims, "sha256")).decode()
        for address in cluster.client:
            assert User(address, "aspen1." + forged).get("k") == BAD_TOKEN
        for i in range(3):
            replace(i, cluster.dir)


def main():
    if sys.argv[1:] == ["roll"]:
        return roll()
    a_token_works_on_all_members_and_is_in_no_snapshot()
    a_recovered_copy_has_its_own_key()
    a_forced_copy_of_a_sole_member_has_its_own_key()


if __name__ == "__main__":
    run_main(main)
