#!/usr/bin/env python3
"""docker/sign with the real cosign and a registry, verified by docs/getting-started/verify.md.

Needs root for its network namespace, cosign on the PATH, and `docker/install-packages test-images`.
"""
import hashlib
import json
import os
import pathlib
import select
import shutil
import socket
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from cluster import http_get, wait_until  # noqa: E402
from release_test import SOURCE, Case, run  # noqa: E402

SIGN = SOURCE.resolve() / "docker/sign"
REGISTRY = "127.0.0.1:5000"


class Sign(Case):
    def setUp(self):
        super().setUp()
        os.chdir(self.home)
        # A request for any host but loopback would arrive here.
        self.proxy = socket.create_server(("127.0.0.1", 3128))
        self.addCleanup(self.proxy.close)
        os.environ.update(HOME=str(self.home), COSIGN_PASSWORD="secret",
                          HTTPS_PROXY="http://127.0.0.1:3128")
        for name in ("release", "other"):
            self.succeeds("cosign", "generate-key-pair", "--output-key-prefix", name)

    def succeeds(self, *words):
        done = run(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def fails(self, message, *words):
        done = run(*words)
        self.assertNotEqual(done.returncode, 0, words)
        self.assertRegex(done.stderr, message)

    def sign(self, *words):
        self.succeeds(SIGN, "release.key", *words)
        self.assertFalse(select.select([self.proxy], [], [], 0)[0], "cosign contacted a service")

    def test_only_a_private_key_with_its_password_passes_the_check(self):
        self.sign("check")
        self.fails("pass a private key", SIGN, "release.pub", "check")
        del os.environ["COSIGN_PASSWORD"]
        self.fails("set COSIGN_PASSWORD", SIGN, "release.key", "check")

    def test_checksums_verify_only_unchanged_and_with_the_right_key(self):
        (self.home / "SHA256SUMS").write_text("original\n")
        self.sign("file", "SHA256SUMS")
        verify = ("cosign", "verify-blob", "--insecure-ignore-tlog", "--signature",
                  "SHA256SUMS.sig", "SHA256SUMS", "--key")
        self.succeeds(*verify, "cosign.pub")
        self.succeeds("sh", "-c", "base64 -d SHA256SUMS.sig | "
                      "openssl dgst -sha256 -verify release.pub -signature /dev/stdin SHA256SUMS")
        self.fails("invalid signature", *verify, "other.pub")
        (self.home / "SHA256SUMS").write_text("changed\n")
        self.fails("invalid signature", *verify, "cosign.pub")

    def test_an_image_verifies_by_tag_and_for_each_architecture(self):
        (self.home / "registry.yml").write_text(
            f"version: 0.1\nstorage: {{inmemory: {{}}}}\nhttp: {{addr: '{REGISTRY}'}}\n"
            "log: {level: error, accesslog: {disabled: true}}\n")
        registry = subprocess.Popen(["docker-registry", "serve", "registry.yml"],
                                    stderr=subprocess.DEVNULL)
        self.addCleanup(registry.wait)
        self.addCleanup(registry.kill)
        wait_until(lambda: http_get(REGISTRY, "/v2/")[0] == 200, "the registry listens")
        name = f"{REGISTRY}/aspen/x"
        self.oci("image", "--from", self.image("amd64"), self.image("arm64"), "--out", "x.tar")
        self.succeeds("skopeo", "copy", "--all", "--preserve-digests", "--dest-tls-verify=false",
                      "oci-archive:x.tar", f"docker://{name}:1")
        index = self.succeeds("skopeo", "inspect", "--raw", "oci-archive:x.tar")

        self.sign("image", f"{name}@sha256:{hashlib.sha256(index.encode()).hexdigest()}")

        verify = ("cosign", "verify", "--insecure-ignore-tlog", "--key")
        amd64, arm64 = (image["digest"] for image in json.loads(index)["manifests"])
        for image in (f"{name}:1", f"{name}@{amd64}", f"{name}@{arm64}"):
            self.succeeds(*verify, "release.pub", image)
        self.fails("no matching signatures", *verify, "other.pub", f"{name}:1")
        self.fails("usage", SIGN, "release.key", "image", f"{name}:1")


if __name__ == "__main__":
    if os.geteuid() != 0 or not all(map(shutil.which, ("cosign", "skopeo", "docker-registry"))):
        sys.exit(__doc__)
    if sys.argv[1:2] != ["--isolated"]:
        os.execvpe("unshare", ["unshare", "--net", sys.executable, os.path.abspath(__file__),
                               "--isolated", *sys.argv[1:]], {"PATH": os.environ["PATH"]})
    del sys.argv[1]
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    unittest.main()
