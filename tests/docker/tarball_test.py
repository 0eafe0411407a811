#!/usr/bin/env python3
"""docker/tarball, and its programs on a system that has nothing but a shell and readlink.

usage: tarball_test.py      exit status: 0 passed, 1 failed, 77 not root, or not Debian
"""
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parent / "support"))
from cluster import http_get, wait_until  # noqa: E402
from certificates import Certificates  # noqa: E402
from s3_server import BUCKET, S3Server  # noqa: E402
from verdict import check, need_programs, run_main, skip_without, status  # noqa: E402

SOURCE = HERE.parents[1]
BIN = pathlib.Path(os.environ.get("ASPEN_BIN", SOURCE / "build" / "release" / "bin"))
PLACE = "opt/a place: with $igns"
TREE = f"{PLACE}/aspen-test"
CHROOT = shutil.which("chroot")


def make_host(root):
    for folder in ("bin", "etc/pki/tls/certs", "proc", "sys", "dev", "tmp", PLACE):
        (root / folder).mkdir(parents=True)
    for tool in ("sh", "readlink"):
        shutil.copy(shutil.which(tool), root / "bin")
        listed = subprocess.check_output(["ldd", root / "bin" / tool], text=True)
        for library in re.findall(r"/(\S+) \(0x", listed):
            (root / library).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(f"/{library}", root / library)
    (root / "etc/hosts").write_text("127.0.0.1 localhost\n")
    (root / "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
    # With modules that the tarball does not have.
    (root / "etc/nsswitch.conf").write_text("hosts: myhostname files mymachines dns\n")
    (root / "tmp/secret").write_text("s" * 32 + "\n")
    (root / "tmp/secret").chmod(0o600)
    (root / "bin/aspen-node").symlink_to(f"/{TREE}/bin/aspen-node")
    (root / "bin/aspenctl").symlink_to(f"../{TREE}/bin/aspenctl")


def serve_dns(server):
    """Every name has the address 127.0.0.1, and no other record."""
    while True:
        query, caller = server.recvfrom(512)
        question = query[12 : query.index(0, 12) + 5]
        found = question.endswith(b"\0\1\0\1")
        record = bytes.fromhex("c00c 0001 0001 0000003c 0004 7f000001") if found else b""
        header = query[:2] + bytes([0x81, 0x80, 0, 1, 0, found, 0, 0, 0, 0])
        server.sendto(header + question + record, caller)


def aspenctl(root, *words, **environment):
    return subprocess.run([CHROOT, root, "aspenctl", "--endpoints", "member.test:2379", *words],
                          capture_output=True, text=True, env={"PATH": "/bin", **environment})


def ask(root, *words, **environment):
    done = aspenctl(root, *words, **environment)
    check(done.returncode == 0, f"aspenctl {' '.join(words)}: {done.stdout}{done.stderr}")
    return done.stdout


def check_process(root, pid):
    check(pathlib.Path(f"/proc/{pid}/comm").read_text() == "aspen-node\n", "the name in ps")
    mapped = set(re.findall(r" (/.*\.so.*)", pathlib.Path(f"/proc/{pid}/maps").read_text()))
    check(f"{root / TREE}/lib/libc.so.6" in mapped, f"the bundled C library is used: {mapped}")
    foreign = [path for path in mapped if not path.startswith(f"{root / TREE}/")]
    check(not foreign, f"libraries of the host are loaded: {foreign}")


def check_dns(root):
    """libcurl asks the C library; for endpoints, gRPC has a resolver of its own."""
    with S3Server() as server:
        environment = server.environment()
        environment["AWS_ENDPOINT_URL"] = f"http://s3.test:{server.server.server_port}"
        ask(root, "backup", "create", f"s3://{BUCKET}/backups", **environment)


def check_ca_bundle(root):
    """The CAs are where Red Hat has them, and not where Debian's libcurl looks."""
    certificates = Certificates(str(root / "tmp/tls"))
    with S3Server(certificates) as server:
        words = ("backup", "create", f"s3://{BUCKET}/backups")
        check(aspenctl(root, *words, **server.environment()).returncode != 0, "no CA, no backup")
        shutil.copy(certificates.ca, root / "etc/pki/tls/certs/ca-bundle.crt")
        ask(root, *words, **server.environment())


def check_node(root):
    """Runs in mount and network namespaces of its own."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for kernel in ("proc", "sys", "dev"):
        subprocess.run(["mount", "--rbind", f"/{kernel}", root / kernel], check=True)
    dns = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    dns.bind(("127.0.0.1", 53))
    threading.Thread(target=serve_dns, args=(dns,), daemon=True).start()
    node = subprocess.Popen(
        [CHROOT, root, "aspen-node", "--name", "n1", "--data-dir", "/tmp/data",
         "--segment-bytes", "16MiB", "--peer-secret-file", "/tmp/secret", "--listen-host", "*",
         "--advertise-client", "member.test:2379", "--advertise-peer", "member.test:2380"],
        env={"PATH": "/bin"})
    try:
        wait_until(lambda: aspenctl(
            root, "cluster", "init", "--member",
            "name=n1,peer=member.test:2380,client=member.test:2379").returncode == 0, "init")
        wait_until(lambda: http_get("127.0.0.1:2381", "/readyz")[0] == 200, "the node is ready")
        check_process(root, node.pid)
        ask(root, "put", "greeting", "hello")
        check("hello" in ask(root, "get", "greeting"), "what was written is read")
        passed = ask(root, "lock", "a", "--", "sh", "-c", "export -p")
        check("PATH" in passed and "LD_" not in passed, f"a command's environment: {passed}")
        check_dns(root)
        check_ca_bundle(root)
    finally:
        node.terminate()
    check(node.wait(20) == 0, "the node ends cleanly")
    return status()


def check_licenses(tree):
    for name in ("LICENSE", "NOTICE"):
        check((tree / name).read_bytes() == (SOURCE / name).read_bytes(), f"{name} is there")
    listed = (tree / "licenses/PACKAGES").read_text()
    for package in ("libc6", "libjemalloc2", "librocksdb-dev", "libprotozero-dev", "libcli11-dev"):
        check((tree / f"licenses/{package}.copyright").is_file() and f"\n{package}: " in listed,
              f"the copyright file and the source version of {package}")


def main():
    if len(sys.argv) > 1:
        return check_node(pathlib.Path(sys.argv[1]))
    skip_without(os.geteuid() != 0 and "root")
    need_programs("dpkg-query")
    with tempfile.TemporaryDirectory() as home:
        root, archive = pathlib.Path(home, "root"), pathlib.Path(home, "aspen-test.tar.gz")
        subprocess.run([SOURCE / "docker/tarball", "--binaries", BIN, "--out", archive], check=True)
        make_host(root)
        subprocess.run(["tar", "-xf", archive, "-C", root / PLACE], check=True)
        check_licenses(root / TREE)
        for folder, command in ((root / TREE / "bin", ["./aspenctl"]),
                                (root / TREE / "bin", ["sh", "aspenctl"]),
                                (root, [f"{TREE}/bin/aspenctl"])):
            done = subprocess.run([*command, "--version"], cwd=folder, capture_output=True)
            check(done.stdout.startswith(b"aspenctl "), f"{command}: {done.stderr}")
        done = subprocess.run([root / TREE / "libexec/aspen/etcd", "--version"],
                              capture_output=True)
        check(done.stdout.startswith(b"etcd Version: 3."), f"etcd --version: {done}")
        lives = subprocess.run(["unshare", "--mount", "--net", sys.executable, __file__, root])
        check(lives.returncode == 0, "a node on a bare system")


if __name__ == "__main__":
    run_main(main)
