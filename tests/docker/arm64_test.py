#!/usr/bin/env python3
"""Images for arm64 on an amd64 machine, under emulation: what image_test.py asks of a tree and of a
node. docker/release runs it; by hand, after `docker/build --arch arm64`:

usage: arm64_test.py ARCHIVE...      such as build/images/aspen-node-arm64.tar, as root
exit status: 0 passed, 1 failed, 77 qemu-aarch64-static is missing (docker/install-packages release)
"""
import pathlib
import shutil
import subprocess
import sys
import tempfile

import image_test
from verdict import check, need_programs, run_main, say


def main():
    if sys.argv[1:2] == ["--alone"]:
        return image_test.node_lives_on_read_only_root(pathlib.Path(sys.argv[2]))
    need_programs("qemu-aarch64-static")
    for archive in sys.argv[1:]:
        with tempfile.TemporaryDirectory() as home:
            root = pathlib.Path(home) / "root"
            root.mkdir()
            _, manifest = image_test.unpack(archive, root)
            name = manifest["RepoTags"][0].rsplit("/", 1)[1].split(":")[0]
            image_test.check_tree(name, root)
            shutil.copy(shutil.which("qemu-aarch64-static"), root / image_test.EMULATOR)
            image_test.check_programs(name, root)
            say(f"{name}: the programs start")
            if name == "node":
                lives = subprocess.run(["unshare", "--mount", "--net", sys.executable, __file__,
                                        "--alone", root], check=False)
                check(lives.returncode == 0, "a node on a read-only root")
                say("node: it has kept a key")


if __name__ == "__main__":
    run_main(main)
