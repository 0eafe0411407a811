#!/usr/bin/env python3
"""docker/build --binaries without docker or buildah, and what the images promise.

usage: image_test.py      exit status: 0 passed, 1 failed, 77 not root, or debootstrap is missing
"""
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster import http_get  # noqa: E402
from sbom_test import related, sbom_of  # noqa: E402
from verdict import check, need_programs, run_main, skip_without, status  # noqa: E402

SOURCE = pathlib.Path(os.environ.get("ASPEN_SOURCE", pathlib.Path(__file__).parents[2]))
BIN = pathlib.Path(os.environ.get("ASPEN_BIN", SOURCE / "build" / "release" / "bin"))
USER = 65532
EMULATOR = "emulator"  # in the root of an image whose programs do not run here: see arm64_test.py
IMAGES = {
    "node": (["aspen-node", "aspenctl"], {"2379/tcp", "2380/tcp", "2381/tcp"}),
    "etcd": (["aspenctl"], {"2379/tcp", "2380/tcp", "2381/tcp"}),
    "operator": (["aspen-operator"], {"8080/tcp"}),
}


def build(out):
    done = subprocess.run([SOURCE / "docker" / "build", "--with", "none", "--binaries", BIN,
                           "--out", out], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"docker/build: exit status {done.returncode}\n{done.stderr}")
    return done.stderr


def digest(path):
    return hashlib.sha256(path.read_bytes()).hexdigest()


def unpack(archive, root):
    """The layers as a container sees them; gives the configuration and the layers' names."""
    with tarfile.open(archive) as tar:
        manifest, = json.load(tar.extractfile("manifest.json"))
        config = json.load(tar.extractfile(manifest["Config"]))
        for layer in manifest["Layers"]:
            with tarfile.open(fileobj=tar.extractfile(layer)) as files:
                files.extractall(root, numeric_owner=True, filter="fully_trusted")
    for hidden in list(root.rglob(".wh.*")):
        victim = hidden.with_name(hidden.name[4:])
        hidden.unlink()
        if victim.is_dir() and not victim.is_symlink():
            shutil.rmtree(victim)
        else:
            victim.unlink(missing_ok=True)
    return config["config"], manifest


def inside(root, *command):
    """A command in the tree, as the image's user."""
    emulator = ["/" + EMULATOR] if (root / EMULATOR).exists() else []
    return ["chroot", "--userspec", f"{USER}:{USER}", "--groups=", str(root), *emulator, *command]


def ask(root, *words):
    """What aspenctl of the image prints."""
    done = subprocess.run(inside(root, "/usr/local/bin/aspenctl", "--endpoints", "127.0.0.1:2379",
                                 *words), capture_output=True, text=True, check=False)
    check(done.returncode == 0, f"aspenctl {' '.join(words)}: {done.stdout}{done.stderr}")
    return done.stdout


def check_tree(name, root):
    for path in root.rglob("*"):
        if path.is_symlink():
            continue
        mode = path.lstat().st_mode
        check(not mode & 0o6000, f"{name}: {path.relative_to(root)} is setuid or setgid")
        if path.is_file() or (path.is_dir() and not mode & 0o1000):
            check(not mode & 0o002, f"{name}: everybody may write {path.relative_to(root)}")
    check(f"aspen:x:{USER}:{USER}:" in (root / "etc/passwd").read_text(), f"{name}: the user")
    for file in ("LICENSE", "NOTICE"):
        check((root / "usr/share/doc/aspen" / file).is_file(), f"{name}: {file}")
    check(not any((root / "var/lib/apt/lists").iterdir()), f"{name}: package lists stay outside")


def check_programs(name, root):
    for program in IMAGES[name][0]:
        done = subprocess.run(inside(root, f"/usr/local/bin/{program}", "--version"),
                              capture_output=True, text=True, check=False)
        check(done.returncode == 0 and done.stdout.startswith(program),
              f"{name}: {program} --version: {done.stdout}{done.stderr}")
    tools = (("etcd", "--version"), ("etcdctl", "version"), ("etcdutl", "version"))
    for program, flag in tools if name == "etcd" else ():
        done = subprocess.run(inside(root, f"/usr/local/bin/{program}", flag),
                              capture_output=True, text=True, check=False)
        check(f"{program} version: 3." in done.stdout.lower(),
              f"{program} {flag}: {done.stdout}{done.stderr}")


def check_sbom(name, archive, root):
    sbom = sbom_of(archive, BIN.parent)
    listed = {f"{package['name']}\t{package['versionInfo']}" for package in sbom["packages"]}
    installed = subprocess.check_output(
        inside(root, "dpkg-query", "-Wf${Package}\t${Version}\n"), text=True).splitlines()
    check(set(installed) <= listed, f"{name}: the SBOM lacks {set(installed) - listed}")
    linked = related(sbom, f"aspen-{name}", "STATIC_LINK")
    check("libexpected-dev" in linked and ("librocksdb-dev" in linked) == (name != "operator"),
          f"{name}: the SBOM lists these as compiled in: {sorted(linked)}")
    for tool in ("etcdctl", "etcdutl") if name == "etcd" else ():
        check(related(sbom, tool, "EXPANDED_FROM_ARCHIVE"), f"the SBOM has the package of {tool}")


def get(path):
    try:
        return http_get("127.0.0.1:2381", path, 2)[0]
    except OSError:
        return None


def node_lives_on_read_only_root(root):
    """Runs in mount and network namespaces of its own, so that no port is taken from anybody."""
    mount = root / "tmp"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["mount", "--bind", root, root], check=True)
    # As in a container: without them the C library's search for processors fails, and gRPC may take
    # its errno for that of a connection.
    for kernel in ("proc", "sys"):
        subprocess.run(["mount", "--rbind", f"/{kernel}", root / kernel], check=True)
    subprocess.run(["mount", "-o", "remount,bind,ro", root], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"uid={USER},mode=700", "none", mount],
                   check=True)
    (mount / "secret").write_text("s" * 32 + "\n")
    node = subprocess.Popen(inside(
        root, "/usr/local/bin/aspen-node", "--name", "n1", "--data-dir", "/tmp/data",
        "--peer-secret-file", "/tmp/secret", "--advertise-client", "127.0.0.1:2379",
        "--advertise-peer", "127.0.0.1:2380"))
    deadline = time.monotonic() + 30
    while get("/livez") != 200 and time.monotonic() < deadline and node.poll() is None:
        time.sleep(0.05)
    check(get("/livez") == 200, "the node lives on a read-only root")
    check(get("/readyz") == 503, "the node is not ready before Init")
    ask(root, "cluster", "init", "--member", "name=n1,peer=127.0.0.1:2380,client=127.0.0.1:2379")
    while get("/readyz") != 200 and time.monotonic() < deadline:
        time.sleep(0.05)
    check(get("/readyz") == 200, "the node is ready after Init")
    ask(root, "put", "greeting", "hello")
    check("hello" in ask(root, "get", "greeting"), "what was written is read")
    node.terminate()
    check(node.wait(20) == 0, "the node ends cleanly")
    return status()


def main():
    if len(sys.argv) > 1:
        return node_lives_on_read_only_root(pathlib.Path(sys.argv[1]))
    skip_without(os.geteuid() != 0 and "root")
    need_programs("debootstrap")
    with tempfile.TemporaryDirectory() as home:
        out = pathlib.Path(home) / "out"
        build(out)
        images = [name for name in IMAGES if (out / f"aspen-{name}.tar").exists()]
        check("node" in images, "there is an image of the node")
        before = {name: digest(out / f"aspen-{name}.tar") for name in images}
        check("installing the packages" not in build(out), "the second build uses the cache")
        lowest = set()
        for name in images:
            archive = out / f"aspen-{name}.tar"
            check(digest(archive) == before[name], f"{name}: the same programs, another archive")
            root = pathlib.Path(home) / name
            config, manifest = unpack(archive, root)
            lowest.add(manifest["Layers"][0])
            check(manifest["RepoTags"][0].startswith(f"aspen/{name}:"), f"{name}: the tag")
            start = (config["User"], config.get("Entrypoint"), config.get("Cmd"))
            check(start == (("0:0", None, ["/usr/local/bin/etcd"]) if name == "etcd" else
                            (f"{USER}:{USER}", [f"/usr/local/bin/aspen-{name}"], None)),
                  f"{name}: user, entrypoint and command are {start}")
            check(set(config["ExposedPorts"]) == IMAGES[name][1], f"{name}: ports")
            check(("ASPEN_LISTEN_HOST=*" in config["Env"]) == (name == "node"), f"{name}: Env")
            check_tree(name, root)
            check_programs(name, root)
            check_sbom(name, archive, root)
            print(f"{name}: {archive.stat().st_size / 1e6:.0f} MB")
        if "etcd" in images:
            back = subprocess.run([sys.executable, SOURCE / "tests/server/etcd/way_back.py",
                                   pathlib.Path(home) / "etcd/usr/local/bin"],
                                  env={**os.environ, "ASPEN_BIN": str(BIN)}, check=False)
            check(back.returncode in (0, 77), "the image's programs lead back to etcd")
        check(len(lowest) == 1, "the images share Debian's layer")
        lives = subprocess.run(["unshare", "--mount", "--net", sys.executable, __file__,
                                pathlib.Path(home) / "node"], check=False)
        check(lives.returncode == 0, "a node on a read-only root")


if __name__ == "__main__":
    run_main(main)
