#!/usr/bin/env python3
"""Runs the services of examples/compose/compose.yaml from the image aspen/etcd with runc: each with
its command, environment, volume and health check, on a bridge in a private network namespace.

usage: compose_test.py      exit status: 0 passed, 1 failed, 77 not root, or a tool is missing
"""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

import yaml

from image_test import BIN, SOURCE, unpack
from verdict import check, need_programs, run_main, say, skip_without, status

# Docker's default is root. Talos uses user 60. No member has a capability.
USERS = (0, 60, 65532)


def run(*command):
    subprocess.run([str(word) for word in command], check=True)


def wait_for(what, condition):
    deadline = time.monotonic() + 60
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(what)
        time.sleep(0.1)
    say(what)


class Container:
    def __init__(self, home, name, service, number):
        self.name, self.service, self.user = name, service, USERS[number]
        self.id = f"aspen-compose-{os.getpid()}-{name}"
        self.home, self.bundle = home, home / name
        self.runc = ["runc", "--root", str(home / "runc")]
        self.process = None
        (self.bundle / "volume").mkdir(parents=True, mode=0o700)
        os.chown(self.bundle / "volume", self.user, self.user)
        address = f"198.18.0.{number + 1}"
        with open(home / "hosts", "a") as hosts:
            hosts.write(f"{address} {name}\n")
        run("ip", "netns", "add", name)
        run("ip", "link", "add", name, "master", "br0", "up", "type", "veth", "peer", "name",
            "eth0", "netns", name)
        run("ip", "-n", name, "address", "add", f"{address}/24", "dev", "eth0")
        for link in ("lo", "eth0"):
            run("ip", "-n", name, "link", "set", link, "up")

    def start(self, image):
        volume, = self.service["volumes"]
        variables = [f"{name}={value}" for name, value in self.service["environment"].items()]
        binds = ((self.home / "hosts", "/etc/hosts"),
                 (self.bundle / "volume", volume.split(":")[1]))
        (self.bundle / "config.json").write_text(json.dumps({
            "ociVersion": "1.0.2", "hostname": self.name,
            "root": {"path": str(self.home / "root"), "readonly": True},
            "process": {"args": image.get("Entrypoint", []) + self.service["command"],
                        "env": image["Env"] + variables, "cwd": image["WorkingDir"],
                        "user": {"uid": self.user, "gid": self.user}, "noNewPrivileges": True,
                        "capabilities": {},
                        "rlimits": [{"type": "RLIMIT_NOFILE", "hard": 10240, "soft": 10240}]},
            "mounts": [{"destination": "/proc", "type": "proc", "source": "proc"},
                       {"destination": "/dev", "type": "tmpfs", "source": "tmpfs"},
                       {"destination": "/sys", "type": "sysfs", "source": "sysfs",
                        "options": ["ro"]},
                       *({"source": str(source), "destination": target, "options": ["bind"]}
                         for source, target in binds)],
            "linux": {"namespaces": [*({"type": kind} for kind in ("pid", "ipc", "uts", "mount")),
                                     {"type": "network", "path": f"/run/netns/{self.name}"}]}}))
        with open(self.bundle / "log", "a") as log:
            self.process = subprocess.Popen([*self.runc, "run", "--bundle", self.bundle, self.id],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def execute(self, *command):
        return subprocess.run([*self.runc, "exec", self.id, *command], capture_output=True,
                              stdin=subprocess.DEVNULL, text=True, timeout=60)

    def healthy(self):
        if self.process.poll() is not None:
            raise RuntimeError(f"{self.name} exited with status {self.process.returncode}")
        return self.execute(*self.service["healthcheck"]["test"][1:]).returncode == 0

    def stop(self, signal):
        if self.process and self.process.poll() is None:
            subprocess.run([*self.runc, "kill", self.id, signal], check=False)
        return self.process and self.process.wait(30)


def exercise(members, image):
    first, second, third = members
    for member in members:
        member.start(image)
    wait_for("all health checks pass", lambda: all(member.healthy() for member in members))
    check(first.execute("etcdctl", "put", "color", "blue").returncode == 0, "a write")
    listed = json.loads(second.execute("aspenctl", "-o", "json", "member", "list").stdout)
    check(sorted(each["name"] for each in listed["members"]) == [m.name for m in members], listed)
    first.stop("KILL")
    wait_for("two members accept a write",
             lambda: second.execute("aspenctl", "put", "color", "green").returncode == 0)
    for member in (second, third):
        check(member.stop("TERM") == 0, f"{member.name} stops cleanly")
    for member in members:
        member.start(image)
    wait_for("healthy after a restart", lambda: all(member.healthy() for member in members))
    for member in members:
        check(member.execute("aspenctl", "get", "color", "--raw").stdout == "green",
              f"{member.name} has the last write")


def in_own_namespaces(home):
    image, manifest = unpack(home / "aspen-etcd.tar", home / "root")
    text = (SOURCE / "examples/compose/compose.yaml").read_text()
    services = yaml.safe_load(re.sub(r"\$\{\w+:-([^}]*)\}", r"\1", text))["services"]
    for service in services.values():
        check(service["image"] == manifest["RepoTags"][0], f"{service['image']}: this version")
    run("mount", "-t", "tmpfs", "none", "/run")
    run("ip", "link", "add", "br0", "up", "type", "bridge")
    (home / "hosts").write_text("127.0.0.1 localhost\n")
    members = [Container(home, name, service, number)
               for number, (name, service) in enumerate(services.items())]
    try:
        exercise(members, image)
    except (TimeoutError, RuntimeError) as error:
        check(False, f"{type(error).__name__}: {error}")
        for member in members:
            print(f"{member.name}:\n{(member.bundle / 'log').read_text()[-3000:]}")
    finally:
        for member in members:
            member.stop("KILL")
    return status()


def main():
    if len(sys.argv) > 1:
        return in_own_namespaces(pathlib.Path(sys.argv[1]))
    skip_without(os.geteuid() != 0 and "root")
    need_programs("debootstrap", "runc", "ip")
    with tempfile.TemporaryDirectory() as home:
        run(SOURCE / "docker/build", "--with", "none", "--only", "etcd", "--binaries", BIN,
            "--out", home)
        return subprocess.run(["unshare", "--mount", "--net", sys.executable, __file__, home],
                              check=False).returncode


if __name__ == "__main__":
    run_main(main)
