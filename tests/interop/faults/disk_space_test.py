"""Backups and snapshots on small volumes. Exit 77: nothing can be mounted here."""
import contextlib
import os
import pathlib
import shutil
import subprocess

import search_path  # noqa: F401
from bulk_client import BulkClient
from cluster import Cluster, coded, wait_until
from verdict import must, run_cases, run_main, skip_without, told

MIB = 1 << 20
RESERVE_MIB = 48


@contextlib.contextmanager
def on_volumes(nodes, *flags):
    with Cluster(nodes, flags=flags) as cluster, contextlib.ExitStack() as stack:
        for path in map(cluster.data_dir, range(nodes)):
            mount = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1g", "none", path])
            skip_without(mount.returncode and "the right to mount: run it as root")
            stack.callback(subprocess.run, ["umount", "-l", path], check=True)
        cluster.bootstrap()
        yield cluster, BulkClient(cluster.client[0])


def leave_free(cluster, i, mib):
    size = shutil.disk_usage(cluster.data_dir(i)).used + mib * MIB
    subprocess.run(["mount", "-o", f"remount,size={size}", cluster.data_dir(i)], check=True)


def write(client, mib):
    """Returns the revision."""
    for i in range(mib):
        answer = client.put([(b"big/%d" % i, os.urandom(MIB))])
    return answer["header"]["revision"]


def compact(client, revision):
    client.call("kv/compaction", revision=revision, physical=True)


def accepts_puts(client):
    return "header" in client.attempt("kv/put", key=coded(b"small"))


def a_backup_without_space_to_flush_is_refused_and_harms_nothing():
    with on_volumes(1) as (cluster, client):
        write(client, 6)
        leave_free(cluster, 0, 3)
        wait_until(lambda: not accepts_puts(client), "the member is full")
        told(cluster.aspenctl("put", "k", "v"), 1, "`aspenctl cluster status` names the full")
        refused = told(cluster.aspenctl("snapshot", "save", f"{cluster.dir}/backup"), 1,
                       "too full to flush")
        assert "--allow-stale" not in refused.stderr, refused.stderr
        assert client.count(b"big/") == 6
        client.delete(b"big/")
        assert client.count(b"big/") == 0


def the_checkpoint_of_a_backup_does_not_keep_deleted_data_on_a_full_disk():
    with on_volumes(1) as (cluster, client):
        write(client, 40)
        must(cluster.aspenctl("snapshot", "save", f"{cluster.dir}/backup"))
        compact(client, client.delete(b"big/"))
        client.call("maintenance/defragment")
        snapshots = pathlib.Path(cluster.data_dir(0), "snapshots")
        assert any(snapshots.rglob("*.blob"))
        leave_free(cluster, 0, RESERVE_MIB - 20)
        # On a disk with space, it stays for two minutes.
        wait_until(lambda: not any(snapshots.rglob("*.blob")), "the checkpoint is deleted", 60)
        wait_until(lambda: accepts_puts(client), "the member has space")


def a_follower_replaces_its_state_while_the_third_member_is_down():
    with on_volumes(3, "--log-keep-bytes=32MiB") as (cluster, client):
        must(cluster.aspenctl("cluster", "transfer-leader", "n1"))
        write(client, 200)
        follower = BulkClient(cluster.client[2])
        assert follower.count(b"big/") == 200
        cluster.terminate(2)
        leave_free(cluster, 2, RESERVE_MIB + 20)
        compact(client, write(client, 200))
        client.call("maintenance/defragment")
        cluster.kill(1)
        cluster.start(2)
        wait_until(lambda: accepts_puts(client), "two of three members commit")
        wait_until(lambda: accepts_puts(follower), "the follower serves")
        assert "replaced the outdated state" in cluster.log(2), cluster.log(2)
        assert follower.count(b"big/") == client.count(b"big/") == 200
        assert len({each.call("maintenance/hashkv")["hash"] for each in (client, follower)}) == 1


def an_acknowledged_compaction_frees_a_follower_whichever_member_survives():
    for survivor in (0, 1):
        with on_volumes(3, "--log-keep-bytes=32MiB") as (cluster, client):
            must(cluster.aspenctl("cluster", "transfer-leader", "n1"))
            leave_free(cluster, 2, RESERVE_MIB + 10)
            write(client, 120)
            wait_until(lambda: not accepts_puts(BulkClient(cluster.client[2])), "n3 is behind")
            cluster.kill(2)
            if survivor == 1:  # n1 forgets that n3 is full
                cluster.terminate(0)
                cluster.start_ready(0)
            client.call("kv/compaction", revision=client.delete(b"big/"))
            cluster.kill(survivor)
            cluster.kill(1 - survivor)
            cluster.start(survivor)
            cluster.start(2)
            cluster.wait_ready([survivor, 2])
            follower = BulkClient(cluster.client[2])
            wait_until(lambda: accepts_puts(follower), "two of three members commit")
            assert follower.count(b"big/") == 0


if __name__ == "__main__":
    run_main(run_cases, [a_backup_without_space_to_flush_is_refused_and_harms_nothing,
                         the_checkpoint_of_a_backup_does_not_keep_deleted_data_on_a_full_disk,
                         a_follower_replaces_its_state_while_the_third_member_is_down,
                         an_acknowledged_compaction_frees_a_follower_whichever_member_survives])
