#!/usr/bin/env python3
"""spec.bootstrap.etcd with a real etcd: no write is acknowledged before the cutover or the removal
of the field, and a migration that the operator of 0.5.0 began stops under today's.
Exit status 77: there is no etcd, or no release edc860c."""
import os
import pathlib
import shutil
import subprocess
import threading

import sandbox
import releases
from cluster import EtcdCluster
from objects import Refused
from verdict import check, must, run_main, skip_without
from workloads import BINARIES, IMAGES, owner_of
from world import SPACE, World, wait

RELEASE = "edc860c"
PROGRAMS = ("aspen-node", "aspenctl", "aspen-operator")


def aspenctl(endpoint, *arguments):
    return subprocess.run([os.path.join(BINARIES, "aspenctl"), "--endpoints", endpoint, *arguments],
                          capture_output=True, text=True, timeout=60, check=False)


class Migration:
    """A cluster that migrates. Its waits play the Job controller and the kubelet of the import."""

    def __init__(self, world, name, etcd, replicas=1, **spec):
        self.world, self.name, self.job = world, name, f"{name}-takeover"
        self.folder = pathlib.Path(world.folder, self.job)
        self.process, self.owner = None, None
        world.make(name, replicas, bootstrap={"etcd": {"endpoints": [etcd.client[0]]}}, **spec)
        wait("the certificate", lambda: world.objects.find("secrets", SPACE, f"{name}-client-tls"))
        self.flags = world.credentials(name, f"{self.job}/tls")
        (self.folder / "word").mkdir()

    def ctl(self, *arguments):
        return aspenctl(f"{self.name}-0.{self.name}-peer.{SPACE}.svc:2379", *self.flags, *arguments)

    def status(self):
        return self.world.cluster(self.name).get("status", {}).get("etcd", {})

    def until(self, what, happened):
        def look():
            try:
                self._play()
            except Refused:
                pass  # the operator has deleted the Job
            return happened()
        wait(f"{self.name}: {what}", look)

    def reach(self, phase):
        self.until(phase, lambda: self.status().get("phase") == phase)

    def switch(self):
        self.world.patch(self.name, bootstrap={"etcd": {"switch": True}})
        self.reach("Switched")

    def kill(self):
        self.process.kill()
        self.process.wait()
        (self.folder / "equal").unlink(missing_ok=True)

    def _start(self, job):
        container = job["spec"]["template"]["spec"]["containers"][0]
        arguments = container["args"]
        for inside in ("/etc/aspen", "/dev/shm", "/dev"):
            arguments = [each.replace(inside, str(self.folder)) for each in arguments]
        program = os.path.join(IMAGES.get(container["image"], BINARIES), "aspenctl")
        self.process = subprocess.Popen([program, *arguments])

    def _play(self):
        objects = self.world.objects
        job = objects.find("jobs", SPACE, self.job)
        wanted = job["metadata"]["uid"] if job and not job["spec"]["suspend"] else None
        if self.owner not in (None, wanted):
            self.kill()
            self.owner = None
            if objects.find("pods", SPACE, self.job):
                objects.gone("pods", SPACE, self.job)
        if wanted is None:
            return
        if self.owner is None:
            labels = job["spec"]["template"]["metadata"]["labels"]
            objects.create("pods", SPACE, {"spec": {}, "metadata": {
                "name": self.job, "labels": {**labels, "job-name": self.job},
                "ownerReferences": [owner_of("Job", job)]}})
            self.owner = wanted
            self._start(job)
        annotations = objects.get("pods", SPACE, self.job)["metadata"].get("annotations", {})
        (self.folder / "word/switch").write_text(annotations.get("aspen.io/switch", ""))
        status = {"ready": int((self.folder / "equal").exists())}
        if self.process.poll() == 0:
            status["conditions"] = [{"type": "Complete", "status": "True"}]
        elif self.process.poll() is not None:
            self._start(job)
        if status != job.get("status"):
            objects.patch("jobs", SPACE, self.job, {"status": status})


def refuses(migration, when):
    put = migration.ctl("put", "order", "paid")
    check(put.returncode == 1 and "spec.bootstrap.etcd.switch" in put.stderr,
          f"{when}: {put.stderr}")


def cut_over(migration, etcd):
    must(aspenctl(etcd.client[0], "put", "last", migration.name))
    migration.switch()
    must(migration.ctl("put", "order", "paid"))
    check(migration.name in must(migration.ctl("get", "last")), "the last change is copied")
    must(aspenctl(etcd.client[0], "alarm", "disarm"))


def read_only_from_the_first_moment(world, etcd):
    migration = Migration(world, "shop", etcd, 3, auth={"serviceAccounts": False})
    stop = threading.Event()
    statuses = []

    def write():
        while not stop.is_set():
            statuses.append(migration.ctl("--timeout", "1", "put", "early", "x").returncode)

    writer = threading.Thread(target=write, daemon=True)
    writer.start()
    wait("authentication", lambda: world.condition("shop", "AuthEnforced")["status"] == "True")
    migration.reach("Following")
    stop.set()
    writer.join()
    check(statuses and 0 not in statuses, f"the exit statuses of early writes: {statuses}")
    refuses(migration, "while it follows")
    check("yes" in must(migration.ctl("get", "old")), "a read")
    migration.kill()
    world.operator.kill()
    refuses(migration, "without the import")
    world.operator.start()
    cut_over(migration, etcd)
    again = migration.ctl("import", "etcd", "--from", etcd.client[0], "--replace", "--managed")
    check(again.returncode == 1 and "paid" in must(migration.ctl("get", "order")),
          f"a Job that runs again: {again.stderr}")


def removing_the_field_opens(world, etcd):
    migration = Migration(world, "given-up", etcd)
    migration.reach("Following")
    refuses(migration, "while it follows")
    world.patch("given-up", bootstrap=None)
    migration.reach("Stopped")
    must(migration.ctl("put", "order", "paid"))
    check("yes" in must(migration.ctl("get", "old")), "the copied keys are kept")


def deleted_and_applied_again(world, etcd):
    migration = Migration(world, "again", etcd)
    migration.reach("Following")
    wait("the claim records the request", lambda: "aspen.io/bootstrap" in world.objects.get(
        "persistentvolumeclaims", SPACE, "data-again-0")["metadata"].get("annotations", {}))
    world.objects.delete("aspenclusters", SPACE, "again")
    migration.until("the Job ends", lambda: migration.owner is None)
    world.make("again", 1, bootstrap={"etcd": {"endpoints": [etcd.client[0]]}})
    migration.reach("Following")
    refuses(migration, "after it was applied again")
    cut_over(migration, etcd)


def begun_by_the_release(world, etcd):
    migration = Migration(world, "kept", etcd, version="0.5.0")
    migration.reach("Following")
    world.operator.kill()
    world.operator.start()
    migration.reach("Stopped")
    check(migration.owner is None, "an import runs in a cluster that accepts writes")
    check("0.5.0" in migration.status()["message"], "the status names the cause")
    must(migration.ctl("put", "order", "paid"))
    check("yes" in must(migration.ctl("get", "old")), "the copied keys are kept")
    must(aspenctl(etcd.client[0], "put", "last", "etcd stays in service"))


def refused_with_a_released_image(world, etcd):
    migration = Migration(world, "image", etcd, image="aspen/node:0.5.0")
    migration.until("the refusal",
                    lambda: world.condition("image", "Degraded")["reason"] == "MigrationRefused")
    put = migration.ctl("--timeout", "1", "put", "order", "paid")
    check(put.returncode != 0 and migration.owner is None, "a refused cluster took a write")
    world.patch("image", image=None)
    migration.reach("Following")
    refuses(migration, "with today's image")
    cut_over(migration, etcd)


def main():
    skip_without("" if shutil.which(os.environ.get("ASPEN_ETCD", "etcd")) else "etcd")
    skip_without(releases.missing(RELEASE, PROGRAMS))
    hosts = sandbox.enter()
    with World(hosts) as world, EtcdCluster.formed(1) as etcd:
        must(aspenctl(etcd.client[0], "put", "old", "yes"))
        IMAGES["aspen/node:0.5.0"] = released = pathlib.Path(world.folder, RELEASE)
        released.mkdir()
        releases.unpack(RELEASE, released, PROGRAMS)
        world.operator.start(released)
        begun_by_the_release(world, etcd)
        refused_with_a_released_image(world, etcd)
        read_only_from_the_first_moment(world, etcd)
        removing_the_field_opens(world, etcd)
        deleted_and_applied_again(world, etcd)


if __name__ == "__main__":
    run_main(main)
