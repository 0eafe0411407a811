#!/usr/bin/env python3
"""An AspenClient and a cluster of release 0.5.0 under today's operator: the client keeps its access
across a CA rotation, and the cluster its pod and its history. New ones get the safe defaults,
and the certificate of a deleted one is revoked.
Exit status 77: ASPEN_RELEASED lacks that release."""
import base64
import os
import pathlib
import subprocess
import tempfile

import sandbox
import releases
from verdict import check, run_main, skip_without
from workloads import BINARIES, IMAGES
from world import SPACE, World, wait

RELEASE, VERSION = "edc860c", "0.5.0"
PROGRAMS = ("aspen-node", "aspenctl", "aspen-operator")


def apply_client(world, name, **spec):
    world.objects.create("aspenclients", SPACE, {"metadata": {"name": name}, "spec": spec})


def status(world, name):
    return world.objects.get("aspenclients", SPACE, name).get("status", {})


def copy_certificate(world, name):
    """The flags of a client that keeps what the Secret holds now."""
    data = world.objects.get("secrets", SPACE, name)["data"]
    flags, folder = [], tempfile.mkdtemp(dir=world.folder)
    for flag, key in (("--cacert", "ca.crt"), ("--cert", "tls.crt"), ("--key", "tls.key")):
        path = pathlib.Path(folder, key)
        path.write_bytes(base64.b64decode(data[key]))
        flags += [flag, str(path)]
    return flags


def put(cluster, flags, key):
    endpoint = f"{cluster}-0.{cluster}-peer.{SPACE}.svc:2379"
    return subprocess.run([os.path.join(BINARIES, "aspenctl"), "--endpoints", endpoint, *flags,
                           "put", key, "value"], capture_output=True, text=True, check=False)


def compacts(world, cluster):
    config = world.objects.get("configmaps", SPACE, f"{cluster}-config")
    return "auto-compaction" in config["data"]["aspen.toml"]


def upgrade(world, released):
    world.operator.start(released)
    world.make("old", 1, version=VERSION)
    world.wait_ready("old", 1)
    apply_client(world, "running", cluster="old")
    wait("the client is ready", lambda: status(world, "running").get("ready"))
    pods = world.uids()
    world.operator.kill()
    world.operator.arguments = ["--ca-grace=1s"]
    world.operator.start()
    apply_client(world, "late", cluster="old")
    wait("a new client is refused",
         lambda: "spec.fullAccess" in status(world, "late").get("message", ""))
    check("late" not in world.uids("secrets"), "the new client has a Secret")
    wait("its access is shown", lambda: status(world, "running").get("access") == "Full")
    world.annotate("old", {"aspen.io/renew-ca": "now"})
    wait("the CA is rotated", lambda: "CARenewed" in world.events())
    wait("the renewed certificate works",
         lambda: put("old", copy_certificate(world, "running"), "/any").returncode == 0)
    check(status(world, "running")["ready"], status(world, "running"))
    check(world.uids() == pods and not compacts(world, "old"), "the cluster has changed")
    copy = ["--timeout=1s", *copy_certificate(world, "running")]
    apply_client(world, "next", cluster="old", fullAccess=True)
    wait("the new client is ready", lambda: status(world, "next").get("ready"))
    world.objects.delete("aspenclients", SPACE, "running")
    wait("the pod restarts with the revocation list",
         lambda: world.uids().get("old-0") not in (None, pods["old-0"]))
    wait("it serves", lambda: put("old", copy_certificate(world, "next"), "/any").returncode == 0)
    check(put("old", copy, "/any").returncode != 0, "a member of 0.5.0 admits a deleted client")
    for attempt in ("first", "second"):  # both times, the same certificate is revoked
        world.objects.patch("aspenclients", SPACE, "next", {"spec": {"fullAccess": True}})
        wait("it has access", lambda: put("old", copy_certificate(world, "next"), "/any")
             .returncode == 0)
        pod = world.uids()["old-0"]
        world.objects.patch("aspenclients", SPACE, "next", {"spec": {"fullAccess": False}})
        wait(f"the {attempt} revocation restarts the member, which ends open connections",
             lambda: world.uids().get("old-0") not in (None, pod))


def create(world):
    rule = {"namespaces": [SPACE], "prefix": "", "access": "ReadWrite"}
    world.make("new", 1, version=VERSION, auth={"serviceAccounts": False, "allow": [rule]})
    apply_client(world, "shop", cluster="new", fullAccess=True)
    wait("the client is ready", lambda: status(world, "shop").get("ready"))
    check(compacts(world, "new"), "a new cluster retains all history")
    flags = copy_certificate(world, "shop")
    check(put("new", flags, "/any").returncode == 0, "full access does not cover a key")
    world.objects.delete("aspenclients", SPACE, "shop")
    wait("the access ends", lambda: "permission denied" in put("new", flags, "/any").stderr)


def revoke(world):
    """Without authentication, only the revocation list can end a client's access."""
    def new_certificate(name):
        apply_client(world, name, cluster="open", fullAccess=True)
        wait("the client is ready", lambda: status(world, name).get("ready"))
        return copy_certificate(world, name)

    def works(flags):
        return put("open", ["--timeout=1s", *flags], "/any").returncode == 0

    world.make("open", 1)
    world.wait_ready("open", 1)
    stays, leaked, absent = map(new_certificate, ("stays", "leaked", "absent"))
    wait("all certificates work", lambda: all(map(works, (stays, leaked, absent))))
    world.objects.delete("aspenclients", SPACE, "leaked")
    successor = new_certificate("leaked")
    wait("the deleted client is refused", lambda: not works(leaked))
    check(works(stays) and works(successor), "another client is refused")
    world.objects.delete("aspenclusters", SPACE, "open")
    wait("the pod is gone", lambda: "open-0" not in world.uids())
    listed = world.objects.get("secrets", SPACE, "open-ca")["data"]
    world.objects.delete("aspenclients", SPACE, "absent")
    wait("the revocation is recorded without a cluster",
         lambda: world.objects.get("secrets", SPACE, "open-ca")["data"] != listed)
    world.operator.kill()
    world.make("open", 1)
    world.operator.start()
    wait("the cluster is back", lambda: works(stays))
    check(not works(absent) and not works(leaked), "a deleted client is admitted again")


def main():
    skip_without(releases.missing(RELEASE, PROGRAMS))
    with World(sandbox.enter()) as world:
        released = pathlib.Path(world.folder, RELEASE)
        released.mkdir()
        releases.unpack(RELEASE, released, PROGRAMS)
        IMAGES[f"aspen/node:{VERSION}"] = released
        upgrade(world, released)
        create(world)
        revoke(world)


if __name__ == "__main__":
    run_main(main)
