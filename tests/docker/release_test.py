#!/usr/bin/env python3
"""docker/release before it builds anything, and docker/oci-archive: no network, no root."""
import hashlib
import io
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest

SOURCE = pathlib.Path(os.environ.get("ASPEN_SOURCE", pathlib.Path(__file__).parents[2]))
CHART = "name: aspen\ntype: application\nversion: {}\nappVersion: \"{}\"\nkeywords: [a]\n"


def run(*words):
    return subprocess.run([str(word) for word in words], capture_output=True, text=True,
                          check=False)


class Case(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def oci(self, *words):
        return run(sys.executable, SOURCE / "docker" / "oci-archive", *words)

    def image(self, architecture, tag="aspen/x:1"):
        tree = self.home / architecture
        tree.mkdir()
        (tree / "program").write_text(architecture)
        layer, out = self.home / f"{architecture}.layer", self.home / f"{architecture}.tar"
        tool = SOURCE / "docker" / "image-archive"
        run(sys.executable, tool, "layer", "--tree", tree, "--out", layer)
        done = run(sys.executable, tool, "image", "--layer", layer, "--tag", tag, "--architecture",
                   architecture, "--out", out)
        self.assertEqual(done.returncode, 0, done.stderr)
        return out


class Release(Case):
    """In a checkout of its own, whose next version is 1.2.0."""

    def setUp(self):
        super().setUp()
        shutil.copytree(SOURCE / "docker", self.home / "docker")
        self.write("CMakeLists.txt", "project(aspen VERSION 1.2.0 LANGUAGES C CXX)\n")
        self.write("charts/aspen/Chart.yaml", CHART.format("1.2.0", "1.2.0"))
        self.write("CHANGELOG.md", "# Changelog\n\n## 1.2.0\n\nNews.\n\n### More\n\n- one\n\n"
                   "## 1.1.0\n\nOld.\n")
        run("git", "-C", self.home, "init", "-q")

    def write(self, name, text):
        (self.home / name).parent.mkdir(parents=True, exist_ok=True)
        (self.home / name).write_text(text)

    def commit(self):
        run("git", "-C", self.home, "add", "-A")
        done = run("git", "-C", self.home, "-c", "user.name=t", "-c", "user.email=t@localhost",
                   "commit", "-q", "-m", "all")
        self.assertEqual(done.returncode, 0, done.stderr)

    def release(self, *words):
        return run(self.home / "docker" / "release", *words)

    def refused(self, *said, options=()):
        done = self.release(*options)
        self.assertEqual(done.returncode, 1, done.stderr)
        for words in said:
            self.assertIn(words, done.stderr)
        self.assertEqual(done.stderr.count("refused:"), len(said), done.stderr)

    def test_the_notes_are_the_section_of_a_version(self):
        self.assertEqual(self.release("--notes").stdout, "News.\n\n### More\n\n- one\n")
        self.assertEqual(self.release("--notes", "1.1.0").stdout, "Old.\n")
        self.assertEqual(self.release("--notes", "1.1").returncode, 1)

    def test_changes_that_are_not_committed_are_refused(self):
        self.refused("commit them")

    def test_a_version_without_notes_is_refused(self):
        self.write("CHANGELOG.md", "## 1.2.0\n\n## 1.1.0\n\nOld.\n")
        self.commit()
        self.refused("write the release notes")

    def test_a_version_that_was_released_before_is_refused(self):
        self.write("CHANGELOG.md", "## 1.3.0\n\nNew.\n\n## 1.2.0\n\nNews.\n")
        self.commit()
        self.refused("begins with '1.3.0'")

    def test_a_chart_of_another_version_is_refused_and_all_is_said_at_once(self):
        self.write("charts/aspen/Chart.yaml", CHART.format("1.1.0", "1.1.9"))
        self.refused("commit them", "version 1.1.0: make it 1.2.0", "appVersion 1.1.9: make it")

    def test_an_unusable_key_is_refused_before_the_build(self):
        self.commit()
        self.refused(f"{os.getcwd()}/no.key is not a file", options=("--key", "no.key"))
        self.refused("cosign", options=("--key", self.home / "CHANGELOG.md"))
        self.assertFalse((self.home / "build").exists())

    def test_a_build_directory_with_other_options_is_refused(self):
        self.write("build/release/CMakeCache.txt",
                   "ASPEN_HARDENING:BOOL=ON\nASPEN_SANITIZE:STRING=\nASPEN_WERROR:BOOL=OFF\n")
        self.refused("commit them")
        for build, option in (("release", "ASPEN_HARDENING:BOOL=OFF"),
                              ("release", "ASPEN_SANITIZE:STRING=address"),
                              ("release-arm64", "ASPEN_QUIC:BOOL=0")):
            shutil.rmtree(self.home / "build")
            self.write(f"build/{build}/CMakeCache.txt", f"{option}\n")
            self.refused("commit them", f"build/{build} is configured with {option}: delete")

    def test_wrong_usage_is_refused(self):
        for words in (["--frob"], ["--push"], ["--push", "https://ghcr.io/example"], ["--out", ""],
                      ["--key", ""]):
            self.assertEqual(self.release(*words).returncode, 2, words)


class Archives(Case):
    """What docker/oci-archive writes, read as a registry would."""

    def read(self, archive):
        """The descriptor of the root, and a function that reads a blob and checks its digest."""
        tar = tarfile.open(archive)
        self.addCleanup(tar.close)

        def blob(descriptor):
            kind, digest = descriptor["digest"].split(":")
            content = tar.extractfile(f"blobs/{kind}/{digest}").read()
            self.assertEqual(hashlib.sha256(content).hexdigest(), digest)
            self.assertEqual(len(content), descriptor["size"])
            return content

        self.assertEqual(json.load(tar.extractfile("oci-layout")), {"imageLayoutVersion": "1.0.0"})
        root, = json.load(tar.extractfile("index.json"))["manifests"]
        return root, blob

    def test_one_image_holds_each_architecture(self):
        out = self.home / "out.tar"
        done = self.oci("image", "--from", self.image("amd64"), self.image("arm64"), "--out", out)
        self.assertEqual(done.returncode, 0, done.stderr)
        root, blob = self.read(out)
        self.assertEqual(root["annotations"]["org.opencontainers.image.ref.name"], "1")
        for image in json.loads(blob(root))["manifests"]:
            architecture = image["platform"]["architecture"]
            manifest = json.loads(blob(image))
            self.assertEqual(json.loads(blob(manifest["config"]))["architecture"], architecture)
            layer, = manifest["layers"]
            with tarfile.open(fileobj=io.BytesIO(blob(layer)), mode="r:gz") as files:
                self.assertEqual(files.extractfile("program").read().decode(), architecture)

    def test_archives_that_do_not_belong_together_are_refused(self):
        amd64, out = self.image("amd64"), self.home / "out.tar"
        other = self.image("arm64", "aspen/y:1")
        for archives, said in (([amd64, amd64], "same architecture"), ([amd64, other], "several"),
                               ([self.home / "none.tar"], "No such file")):
            done = self.oci("image", "--from", *archives, "--out", out)
            self.assertEqual(done.returncode, 1)
            self.assertIn(said, done.stderr)
        self.assertFalse(out.exists())

    def test_a_chart_keeps_its_package_and_says_what_it_is(self):
        (self.home / "aspen").mkdir()
        (self.home / "aspen" / "Chart.yaml").write_text(CHART.format("1.2.0+a", "1.2.0"))
        package, out = self.home / "aspen.tgz", self.home / "out.tar"
        with tarfile.open(package, "w:gz") as tar:
            tar.add(self.home / "aspen", "aspen")
        done = self.oci("chart", "--package", package, "--out", out)
        self.assertEqual(done.returncode, 0, done.stderr)
        root, blob = self.read(out)
        self.assertEqual(root["annotations"]["org.opencontainers.image.ref.name"], "1.2.0_a")
        manifest = json.loads(blob(root))
        self.assertEqual(json.loads(blob(manifest["config"])), {
            "name": "aspen", "type": "application", "version": "1.2.0+a", "appVersion": "1.2.0"})
        layer, = manifest["layers"]
        self.assertEqual(layer["mediaType"], "application/vnd.cncf.helm.chart.content.v1.tar+gzip")
        self.assertEqual(blob(layer), package.read_bytes())


if __name__ == "__main__":
    unittest.main()
