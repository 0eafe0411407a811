#!/usr/bin/env python3
"""A program of another language locks, campaigns and watches while every member of its cluster is
killed and restarted, one after the other: the one that it is connected to, and the leader.

`clients_test.py go`, `python`, `java`, `node`, `etcd3gw` or `patroni`. `--tls`: both sides show
certificates, and one member alone is killed. `--user`: the program logs in, and its tokens last
two seconds. `--against-etcd` shows that etcd itself meets the expectations.
Exit 77: the language or its packages are missing.
"""
import argparse
import os
import shutil
import subprocess
import sys

import search_path  # noqa: F401
from auth_client import enable_auth
from cluster import Cluster, ClusterError, EtcdCluster, processes, wait_until
from verdict import must, need_programs, run_main, skip_without

HERE = os.path.dirname(os.path.abspath(__file__))
STEPS = ("lock", "lead", "watch")
STEPS_AGAIN = 5  # of each kind while a member is down
LONG_STEPS_AGAIN = {"patroni": 2}  # each of its steps is a dozen requests
PACKAGES_WAIT_S = 1200  # also for a first Go build on a busy machine
STEPS_WAIT_S = 300  # the first steps include the start of a JVM
SCHEMAS = ("auth", "kv", "rpc", "lock", "election")


def run(command, folder=HERE, **environment):
    return subprocess.run(command, cwd=folder, env={**os.environ, **environment}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          timeout=PACKAGES_WAIT_S)


def fetched(what, *arguments, **environment):
    """Packages come from their registry, or a cache of it."""
    try:
        done = run(*arguments, **environment)
    except subprocess.TimeoutExpired:
        skip_without(f"{what}: no answer in {PACKAGES_WAIT_S} s")
    if done.returncode != 0:
        skip_without(f"{what}: {(done.stdout.strip().splitlines() or ['no reason'])[-1]}")


def built(*arguments, **environment):
    must(run(*arguments, **environment))


def go_program(work):
    """Its command."""
    return [built_by_go("go", ".", os.path.join(work, "coordination"))], {}


def built_by_go(module, package, program):
    """No other toolchain is fetched, and no compiler of C is needed. The programs do little, so
    they are built the quickest way: neither optimised nor for a debugger, by a compiler that seldom
    collects garbage."""
    need_programs("go")
    folder = os.path.join(HERE, module)
    settings = {"GOTOOLCHAIN": "local", "CGO_ENABLED": "0", "GOFLAGS": "-mod=readonly",
                "GOGC": "400"}
    fetched("go's modules", ["go", "mod", "download"], folder, **settings)
    built(["go", "build", "-buildvcs=false", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s -w",
           "-o", program, package], folder, **settings)
    return program


def work_folder(*names):
    """Beside the built programs, so that it lasts from run to run."""
    folder = os.path.realpath(os.path.join(os.environ["ASPEN_BIN"], "..", "clients", *names))
    os.makedirs(folder, exist_ok=True)
    return folder


def packages(work, wanted, fetch):
    """`wanted` are the files that name them. They are fetched once, and again when one has changed;
    a copy of the files says that all are there."""
    have = os.path.join(work, "have")
    names = "".join(open(file).read() for file in wanted)
    if not os.path.exists(have) or open(have).read() != names:
        shutil.rmtree(work)
        os.makedirs(work)
        fetch()
        with open(have, "w") as file:
            file.write(names)


def python_packages(work, program):
    """Those that are published built, then those of sources.txt, which the others can build."""
    built_ones, sources = (os.path.join(HERE, program, name)
                           for name in ("requirements.txt", "sources.txt"))
    wanted = [built_ones] + ([sources] if os.path.exists(sources) else [])

    def fetch():
        install = [sys.executable, "-m", "pip", "install", "--quiet", "--require-hashes",
                   "--no-deps", "--no-compile", "--target", work]
        fetched("python's packages", [*install, "--only-binary", ":all:", "-r", built_ones])
        for file in wanted[1:]:
            fetched("python's sources", [*install, "--no-build-isolation", "-r", file],
                    PYTHONPATH=work)
    packages(work, wanted, fetch)


def etcd3gw_program(work):
    """Its command, and where its packages are."""
    python_packages(work, "etcd3gw")
    return [sys.executable, os.path.join(HERE, "etcd3gw", "coordination.py")], {"PYTHONPATH": work}


def patroni_program(work):
    """Its command, and where its packages are."""
    python_packages(work, "patroni")
    return [sys.executable, os.path.join(HERE, "patroni", "coordination.py")], {"PYTHONPATH": work}


def python_program(work):
    """Its command, and where its packages are."""
    python_packages(work, "python")
    schemas = os.path.join(os.environ["ASPEN_SOURCE"], "proto")
    settings = {"PYTHONPATH": work}
    built([sys.executable, "-m", "grpc_tools.protoc", "-I", schemas, f"--python_out={work}",
           f"--grpc_python_out={work}"]
          + [f"etcd/{name}.proto" for name in SCHEMAS], **settings)
    return [sys.executable, os.path.join(HERE, "python", "coordination.py")], settings


def java_program(_):
    """Its command. java compiles the program itself. Maven, which is slow, is asked only if its
    repository lacks something."""
    need_programs("javac", "mvn")
    folder = os.path.join(HERE, "java")
    repository = os.path.expanduser("~/.m2/repository")
    os.makedirs(repository, exist_ok=True)
    sums = os.path.join(folder, "packages.sha256")
    check = ["sha256sum", "--check", "--strict", "--quiet", sums]
    if run(check, repository).returncode != 0:
        fetched("java's packages", ["mvn", "--batch-mode", "--quiet", "--strict-checksums",
                                    f"-Dmaven.repo.local={repository}", "-f", folder,
                                    "dependency:resolve"])
        built(check, repository)
    with open(sums) as file:
        jars = [os.path.join(repository, line.split()[1]) for line in file]
    return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", ":".join(jars),
            os.path.join(folder, "Coordination.java")], {}


def node_program(work):
    """Its command, and where its packages are."""
    need_programs("npm")
    folder = os.path.join(HERE, "node")
    lock = os.path.join(folder, "package-lock.json")

    def fetch():
        for name in ("package.json", "package-lock.json"):
            shutil.copy(os.path.join(folder, name), work)
        fetched("node's packages",
                ["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline"],
                work)
    packages(work, [lock], fetch)
    return (["node", os.path.join(folder, "coordination.js")],
            {"NODE_PATH": os.path.join(work, "node_modules")})


PROGRAMS = {"go": go_program, "python": python_program, "java": java_program, "node": node_program,
            "etcd3gw": etcd3gw_program, "patroni": patroni_program}


class Client:
    """The running program."""

    def __init__(self, command, log, steps_again):
        self.log = log
        self.steps_again = steps_again
        self.process = processes.start(command, log)

    def steps(self):
        with open(self.log) as file:
            lines = file.read().splitlines()
        return {step: lines.count(step) for step in STEPS}

    def goes_on(self, when):
        """It has got further at everything it does."""
        before = self.steps()

        def further():
            if self.process.poll() is not None:
                raise ClusterError(f"the program ended {when}")
            return all(count >= before[step] + self.steps_again
                       for step, count in self.steps().items())
        wait_until(further, f"the program goes on {when}: from {before}", STEPS_WAIT_S)

    def end(self):
        self.process.terminate()
        if self.process.wait(60) != 0:
            raise ClusterError("the program found a law broken")


def outlives(cluster, members, command, steps_again):
    shown = [cluster.certificates.folder] if cluster.certificates else []
    client = Client([*command, cluster.endpoints(), *shown],
                    os.path.join(cluster.dir, "client.log"), steps_again)
    try:
        client.goes_on("at first")
        for member in members:
            cluster.kill(member)
            client.goes_on(f"without {cluster.name(member)}")
            cluster.start(member)
            cluster.wait_ready()
        client.end()
    except (ClusterError, subprocess.TimeoutExpired):
        with open(client.log) as file:
            print(file.read()[-3000:])
        raise
    print(f"steps: {client.steps()}")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("language", choices=PROGRAMS)
    parser.add_argument("--tls", action="store_true")
    parser.add_argument("--user", action="store_true")
    parser.add_argument("--against-etcd", action="store_true")
    options = parser.parse_args()
    command, settings = PROGRAMS[options.language](work_folder(options.language))
    os.environ.update(settings)
    flags = ["--auth-token-ttl", "2", "--bcrypt-cost", "4"] if options.user else []
    with (EtcdCluster if options.against_etcd else Cluster)(tls=options.tls,
                                                            flags=flags) as cluster:
        cluster.bootstrap()
        if options.user:
            everything = {"permType": "READWRITE", "key": "AA==", "range_end": "AA=="}
            enable_auth(cluster).add_user("app", everything)
            os.environ.update(CLIENT_USER="app", CLIENT_PASSWORD="app-secret")
        # What is particular to TLS is the connection, and clients make a new one for each death.
        outlives(cluster, range(1 if options.tls else len(cluster)), command,
                 LONG_STEPS_AGAIN.get(options.language, STEPS_AGAIN))


if __name__ == "__main__":
    run_main(main)
