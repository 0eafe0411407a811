"""A wrong value under a right checksum, and the remedies in docs/data-protection/corruption.md."""
import base64
import pathlib
import random
import shutil
import struct

import search_path  # noqa: F401
import cluster as clusters
from cluster import wait_until
from gateway_client import GatewayClient, coded
from verdict import run_main

RIGHT = random.Random(1).randbytes(2000) + b"balance=100" + random.Random(2).randbytes(2000)
WRONG = RIGHT.replace(b"balance=100", b"balance=900")


def masked_crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82f63b78 * (crc & 1)
    crc ^= 0xffffffff
    return ((crc >> 15 | crc << 17) + 0xa282ead8) & 0xffffffff


def state(cluster, i):
    return pathlib.Path(cluster.data_dir(i), "state")


def falsify(cluster, i):
    """Rewrites the blob record of a stopped member, with its checksum."""
    for path in state(cluster, i).glob("db*/*.blob"):
        data = bytearray(path.read_bytes().replace(b"balance=100", b"balance=900"))
        at = data.rfind(b"vaccount")
        while at >= 0:
            size = sum(struct.unpack("<QQ", data[at - 32:at - 16]))
            data[at - 4:at] = struct.pack("<I", masked_crc32c(data[at:at + size]))
            at = data.rfind(b"vaccount", 0, at)
        path.write_bytes(data)


def await_value(cluster, i, value):
    def read():
        answer = GatewayClient(cluster.client[i]).call("kv/range", key=coded("account"))
        return base64.b64decode(answer["kvs"][0]["value"])
    wait_until(lambda: read() == value, f"{cluster.name(i)} has the expected value")


def await_metric(cluster, i, line):
    wait_until(lambda: line in clusters.http_get(cluster.http[i], "/metrics")[1].splitlines(),
               f"{cluster.name(i)} reports {line}")


def repair_corrects_the_value_and_the_revision(cluster):
    cluster.terminate(2, 60)
    falsify(cluster, 2)
    # Only the diverged member takes the success branch, so its revision gets ahead.
    compare = [{"key": coded("account"), "target": "VALUE", "value": coded(WRONG)}]
    success = [{"request_put": {"key": coded("paid")}}]
    answer = wait_until(lambda: GatewayClient(cluster.client[0]).call(
        "kv/txn", compare=compare, success=success), "the transaction")
    assert not answer.get("succeeded"), answer
    cluster.start(2)
    wait_until(lambda: cluster.raft_status(2), "Status is answered")
    await_metric(cluster, 2, "aspen_state_outvoted_kept 1")
    await_value(cluster, 2, RIGHT)
    assert cluster.raft_status(2)["header"]["revision"] == answer["header"]["revision"]


def outvoted_state_is_readable(cluster):
    cluster_id = int(cluster.raft_status(0)["header"]["cluster_id"])
    source = state(cluster, 2).parent
    with clusters.Cluster(3) as kept:
        shutil.copytree(source / "snapshots/outvoted", state(kept, 2) / "db")
        shutil.copy(source / "state/FORMAT", state(kept, 2))
        shutil.copy(source / "identity", kept.data_dir(2))
        for give_up in ([], ["--give-up", f"{cluster_id:016x}"]):
            done = kept.aspenctl("recover", "--data-dir", kept.data_dir(2), *give_up)
            assert done.returncode == 0 and "has no log/" in done.stdout, done
        kept.start(2)
        await_value(kept, 2, WRONG)
    wait_until(lambda: list(state(cluster, 2).glob("db*/VERIFIED")), "the copy is verified")
    assert cluster.metric(2, "aspen_state_repairs_total") == 1


def copy_does_not_outvote(cluster):
    for i in range(3):
        cluster.terminate(i, 60)
    falsify(cluster, 1)
    (state(cluster, 2) / "LIVE").write_text("damaged")
    cluster.start(1)
    cluster.start(2)
    await_value(cluster, 2, WRONG)
    cluster.restart(2)
    await_metric(cluster, 2, "aspen_state_unverified 1")
    cluster.start(0)
    wait_until(lambda: any("no majority to decide" in cluster.log(i) for i in range(3)),
               "the difference is found")

    def only_wrong_members_have_the_alarm():
        alarmed = ["CORRUPT" in clusters.http_get(page, "/readyz")[1] for page in cluster.http]
        if alarmed[0]:
            cluster.aspenctl("alarm", "disarm")
            cluster.aspenctl("cluster", "transfer-leader", "n1")
        return alarmed == [False, True, True]
    wait_until(only_wrong_members_have_the_alarm, "the alarms have moved", 180)
    for i in (1, 2):
        cluster.terminate(i, 60)
        shutil.rmtree(state(cluster, i))
        cluster.start(i)
        await_value(cluster, 0, RIGHT)
    for i in (1, 2):
        await_value(cluster, i, RIGHT)
    assert "is damaged" not in cluster.log(0), cluster.log(0)


def main():
    with clusters.Cluster.formed(3) as cluster:
        wait_until(lambda: GatewayClient(cluster.client[0]).call(
            "kv/put", key=coded("account"), value=coded(RIGHT)), "the put")
        for i in range(3):
            await_value(cluster, i, RIGHT)
        repair_corrects_the_value_and_the_revision(cluster)
        outvoted_state_is_readable(cluster)
        copy_does_not_outvote(cluster)


if __name__ == "__main__":
    run_main(main)
