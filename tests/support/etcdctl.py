"""etcdctl as the tests use it: which ones there are, how to run one, and its output in a form that
is the same on every cluster."""
import argparse
import difflib
import os
import pathlib
import re
import shutil
import subprocess
import sys

from cluster import Cluster, EtcdCluster
from verdict import EXIT_SKIPPED, case, check, must, skip_without  # noqa: F401

TRANSCRIPTS = pathlib.Path(__file__).resolve().parents[1] / "interop/etcd/transcripts"


def version_of(binary):
    """(3, 4) for etcdctl 3.4.x, None if it cannot be run."""
    try:
        done = subprocess.run([binary, "version"], capture_output=True, text=True, timeout=20,
                              env={**os.environ, "ETCDCTL_API": "3"})
    except OSError:
        return None
    found = re.search(r"etcdctl version: (\d+)\.(\d+)", done.stdout)
    return (int(found[1]), int(found[2])) if found else None


def find():
    """Every etcdctl there is, one for each version: [(version, path)]. $ASPEN_ETCDCTL, beside
    $ASPEN_ETCD, and PATH."""
    candidates = [os.environ["ASPEN_ETCDCTL"]] if os.environ.get("ASPEN_ETCDCTL") else []
    etcd = shutil.which(os.environ.get("ASPEN_ETCD") or "etcd")
    if etcd:
        candidates.append(os.path.join(os.path.dirname(etcd), "etcdctl"))
    for folder in os.environ["PATH"].split(os.pathsep):
        path = shutil.which("etcdctl", path=folder)
        if path:
            candidates.append(path)
    by_version = {}
    for path in candidates:
        version = version_of(path)
        if version is not None:
            by_version.setdefault(version, path)
    return sorted(by_version.items())


def newest():
    """Its path. Ends the process as skipped if there is none."""
    tools = find()
    skip_without(not tools and "etcdctl: Debian package etcd-client")
    return tools[-1][1]


def need_etcd(version=None):
    """Ends the process as skipped unless there is an etcd, of that version if one is named."""
    binary = shutil.which(os.environ.get("ASPEN_ETCD", "etcd"))
    skip_without(not binary and "etcd: ASPEN_ETCD, or on PATH")
    if version:
        said = subprocess.run([binary, "--version"], capture_output=True, text=True).stdout
        skip_without(f"etcd Version: {version}." not in said and f"etcd {version}, not {binary}")


def command_line(*flags, against_etcd=True):
    """What a test was told, and the etcdctls that take part. `etcd` says whether etcd itself is
    asked, `cluster` is the class to start. Ends the process as skipped if something is missing."""
    parser = argparse.ArgumentParser()
    for flag in (*(("--against-etcd", "--record") if against_etcd else ()), *flags):
        parser.add_argument(flag, action="store_true")
    parser.add_argument("--version")
    options = parser.parse_args()
    options.etcd = against_etcd and (options.against_etcd or options.record)
    options.cluster = EtcdCluster if options.etcd else Cluster
    tools = [(version, binary) for version, binary in find()
             if options.version in (None, f"{version[0]}.{version[1]}")]
    skip_without(not tools and f"etcdctl {options.version or ''}: ASPEN_ETCDCTL, beside "
                 "ASPEN_ETCD, or Debian package etcd-client")
    if options.etcd:
        need_etcd()
    return options, tools


def environment():
    """Ours, without what would change etcdctl's defaults."""
    ours = {k: v for k, v in os.environ.items() if not k.startswith("ETCDCTL_")}
    return {**ours, "ETCDCTL_API": "3"}


def run(binary, endpoints, arguments, stdin="", limit_s=60):
    return subprocess.run([binary, "--endpoints", endpoints, *arguments], input=stdin,
                          capture_output=True, text=True, timeout=limit_s, env=environment())


def output(binary, endpoints, *arguments, stdin=""):
    """What a command prints, which must succeed."""
    return must(run(binary, endpoints, arguments, stdin))


class Cases:
    """What each etcdctl goes through, on keys of its own. A subclass has the cases as methods."""

    def __init__(self, cluster, version, binary):
        self.cluster = cluster
        self.binary = binary
        self.prefix = f"{version[0]}.{version[1]}/"

    def run(self, *arguments, member=0):
        return output(self.binary, self.cluster.client[member % len(self.cluster)], *arguments)

    def run_cases(self, *cases):
        for each in cases:
            with case(f"etcdctl {self.prefix}{each.__name__}"):
                each()


def transcript_file(name, version):
    return os.path.join(TRANSCRIPTS, f"{name}-{version[0]}.{version[1]}.txt")


def transcript_entry(command, stdout, stderr, status):
    lines = [f"$ {command}"]
    lines += [stdout.rstrip("\n")] if stdout else []
    lines += [f"! {line}" for line in stderr.splitlines() if line]
    return "\n".join([*lines, f"= {status}"]) + "\n"


def check_transcript(file, actual, source):
    expected = pathlib.Path(file).read_text()
    sys.stdout.writelines(difflib.unified_diff(
        expected.splitlines(True), actual.splitlines(True), "etcd", source, n=4))
    check(expected == actual, f"{source}: another transcript than {file}")


class Normal:
    """Replaces what differs between clusters: ids, terms, ports and durations by names, revisions
    by their distance from `base`. Leases are numbered in the order of their grants, and their ids
    kept in `leases`."""

    def __init__(self, cluster, base):
        self.addresses = {}
        for i in range(len(cluster)):
            self.addresses[cluster.client[i]] = f"CLIENT{i + 1}"
            self.addresses[cluster.peer[i]] = f"PEER{i + 1}"
        self.base = base
        self.leases = []

    def __call__(self, text):
        self.leases += re.findall(r"lease ([0-9a-f]+) granted with TTL\(\d+s\)\n", text)
        for number, lease in enumerate(self.leases, 1):
            text = re.sub(rf"\b({lease}|{int(lease, 16)})\b", f"LEASE{number}", text)
        for address, name in self.addresses.items():
            text = text.replace(address, name)
        text = re.sub(r'"(cluster_id|member_id|raft_term)":\d+', r'"\1":*', text)
        text = re.sub(r'"(ClusterID|MemberID|RaftTerm)" : \d+', r'"\1" : *', text)
        text = re.sub(r'"(revision|create_revision|mod_revision)":(\d+)', self._revision, text)
        text = re.sub(r'"(Revision|CreateRevision|ModRevision)" : (\d+)', self._revision, text)
        text = re.sub(r"(compacted revision) (\d+)",
                      lambda m: f"{m[1]} r{int(m[2]) - self.base:+d}", text)
        text = re.sub(r"took (= )?[0-9.]+[mµn]?s", r"took \1*", text)
        text = re.sub(r"remaining\(\d+s\)", "remaining(*)", text)
        # A log line of the client holds times and addresses; its error is what counts.
        text = re.sub(r'^\{"level".*?"error":"(.*?)"\}$', r"client log: \1", text, flags=re.M)
        text = re.sub(r'^\{"level".*\}\n', "", text, flags=re.M)
        return text

    def _revision(self, match):
        return match[0].replace(match[2], f"r{int(match[2]) - self.base:+d}")
