#!/usr/bin/env python3
"""The local Kubernetes and operator/quickstart refuse at once what they cannot do, and say why."""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]
TOOLS = "cat dirname flock id ln mkdir paste realpath sed tr xargs".split()
SERVERS = "kube-apiserver kube-controller-manager kube-scheduler kube-proxy kubelet".split()
NOBODY = 65534


class Usage(unittest.TestCase):
    def setUp(self):
        """A copy of the scripts that every user can read, and a PATH without Kubernetes."""
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root.chmod(0o755)
        for folder in ("tests/kube", "operator/demo"):
            shutil.copytree(SOURCE / folder, self.root / folder)
        shutil.copy(SOURCE / "operator/quickstart", self.root / "operator")
        self.path = self.root / "bin"
        self.path.mkdir()
        for tool in TOOLS:
            (self.path / tool).symlink_to(shutil.which(tool))

    def expect(self, command, status, *texts, **options):
        done = subprocess.run(command.split(), cwd=self.root, capture_output=True, text=True,
                              env={"PATH": str(self.path), "HOME": str(self.root)}, **options)
        self.assertEqual(done.returncode, status, f"{command}: {done.stderr}")
        for text in texts:
            self.assertIn(text, done.stderr)

    def test_missing_programs_are_named_with_micromamba(self):
        self.expect("tests/kube/programs --link out", 1, *SERVERS, "helm", "coredns", "micromamba")
        self.assertFalse((self.root / "out").exists())

    def test_programs_on_the_path_need_no_micromamba(self):
        for name in (*SERVERS, "kubectl", "helm", "coredns"):
            (self.path / name).symlink_to(shutil.which("true"))
        self.expect("tests/kube/programs --check", 0)
        self.expect("tests/kube/programs --link out kubelet", 0)
        self.assertEqual((self.root / "out/kubelet").readlink(), self.path / "kubelet")

    def test_without_root(self):
        user = {"user": NOBODY} if os.geteuid() == 0 else {}
        for command in ("tests/kube/cluster up", "operator/quickstart --demo-only"):
            self.expect(command, 1, "needs root", "sudo", **user)

    def test_a_context_needs_a_way_to_load_images(self):
        self.expect("operator/quickstart --context kind-kind", 1, "ASPEN_IMAGE_LOAD")

    def test_the_tests_never_replace_the_cluster_that_the_user_has_selected(self):
        (self.root / "tests/kube/cluster").write_text('#!/bin/sh\necho "$@"\n')
        said = subprocess.check_output("ASPEN_KUBE_NAME=mine tests/kube/with-cluster bin none true",
                                       shell=True, text=True, cwd=self.root)
        self.assertEqual(said, "--name tests run nice true\n")

    def test_bad_arguments(self):
        for arguments in ("--name ../etc down", "--name", "exec", "node 1", "down now", "upp"):
            self.expect(f"tests/kube/cluster {arguments}", 2, "usage:")
        for arguments in ("--context", "--context --demo-only", "start stop", "start --demo-only"):
            self.expect(f"operator/quickstart {arguments}", 2, "usage:")


if __name__ == "__main__":
    unittest.main()
