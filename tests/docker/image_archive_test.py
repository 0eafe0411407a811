#!/usr/bin/env python3
"""docker/image-archive: layers and archives from folders."""
import hashlib
import json
import os
import pathlib
import platform
import subprocess
import sys
import tarfile
import tempfile
import unittest

SOURCE = pathlib.Path(os.environ.get("ASPEN_SOURCE", pathlib.Path(__file__).parents[2]))
PROGRAM = SOURCE / "docker" / "image-archive"


def run(*words):
    return subprocess.run([sys.executable, PROGRAM, *map(str, words)], capture_output=True,
                          text=True, check=False)


class Case(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def tree(self, name, files):
        for path, content in files.items():
            file = self.home / name / path
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(content)
        return self.home / name

    def layer(self, name, tree, below=None):
        out = self.home / name
        done = run("layer", "--tree", tree, *(["--below", below] if below else []), "--out", out)
        self.assertEqual(done.returncode, 0, done.stderr)
        return out

    def names(self, layer):
        with tarfile.open(layer) as tar:
            return tar.getnames()


class Layers(Case):
    def test_equal_trees_give_equal_bytes(self):
        files = {"a/one": "1", "b/two": "2"}
        first = self.layer("1.tar", self.tree("first", files))
        second = self.tree("second", dict(reversed(files.items())))
        os.utime(second / "a/one", (5, 5))
        self.assertEqual(first.read_bytes(), self.layer("2.tar", second).read_bytes())

    def test_kinds_and_modes_of_files_stay(self):
        tree = self.tree("tree", {"bin/run": "x"})
        (tree / "bin/run").chmod(0o751)
        (tree / "bin/alias").symlink_to("run")
        os.link(tree / "bin/run", tree / "bin/twin")
        (tree / "empty").mkdir(mode=0o711)
        with tarfile.open(self.layer("l.tar", tree)) as tar:
            self.assertEqual(tar.getmember("bin/run").mode, 0o751)
            self.assertEqual(tar.getmember("bin/alias").linkname, "run")
            self.assertEqual(tar.getmember("bin/twin").linkname, "bin/run")
            self.assertEqual(tar.getmember("empty").mode, 0o711)

    def test_an_upper_layer_holds_only_what_differs(self):
        below = self.tree("below", {"etc/same": "s", "etc/old": "1", "usr/mode": "m"})
        tree = self.tree("tree", {"etc/same": "s", "etc/old": "2", "usr/mode": "m", "new/x": "x"})
        os.utime(tree / "etc/same", (7, 7))
        (tree / "usr/mode").chmod(0o600)
        self.assertEqual(self.names(self.layer("l.tar", tree, below)),
                         ["etc", "etc/old", "new", "new/x", "usr", "usr/mode"])

    def test_what_is_gone_is_whited_out_once(self):
        below = self.tree("below", {"keep/a": "a", "keep/b": "b", "gone/deep/c": "c"})
        tree = self.tree("tree", {"keep/a": "a"})
        names = self.names(self.layer("l.tar", tree, below))
        self.assertIn(".wh.gone", names)
        self.assertIn("keep/.wh.b", names)
        self.assertFalse([name for name in names if "deep" in name])

    def test_a_link_to_a_file_below_is_a_file_of_its_own(self):
        below = self.tree("below", {"a": "text"})
        tree = self.tree("tree", {"a": "text"})
        os.link(tree / "a", tree / "b")
        with tarfile.open(self.layer("l.tar", tree, below)) as tar:
            self.assertEqual(tar.getnames(), ["b"])
            self.assertEqual(tar.extractfile("b").read(), b"text")


class Images(Case):
    def test_the_archive_is_what_docker_save_writes(self):
        layers = [self.layer("1.tar", self.tree("t1", {"a": "1"})),
                  self.layer("2.tar", self.tree("t2", {"b": "2"}))]
        out = self.home / "image.tar"
        done = run("image", "--layer", layers[0], "--layer", layers[1], "--tag", "aspen/x:1",
                   "--user", "65532:65532", "--entrypoint", "/a", "--entrypoint", "b",
                   "--env", "K=V", "--expose", "2379", "--label", "k=v=w",
                   "--architecture", "arm64", "--out", out)
        self.assertEqual(done.returncode, 0, done.stderr)
        with tarfile.open(out) as tar:
            manifest, = json.load(tar.extractfile("manifest.json"))
            self.assertEqual(manifest["RepoTags"], ["aspen/x:1"])
            text = tar.extractfile(manifest["Config"]).read()
            self.assertEqual(manifest["Config"], hashlib.sha256(text).hexdigest() + ".json")
            stored = [tar.extractfile(layer).read() for layer in manifest["Layers"]]
        self.assertEqual(stored, [layer.read_bytes() for layer in layers])
        image = json.loads(text)
        self.assertEqual(image["rootfs"]["diff_ids"],
                         ["sha256:" + hashlib.sha256(layer).hexdigest() for layer in stored])
        self.assertEqual(len(image["history"]), 2)
        self.assertEqual(image["architecture"], "arm64")
        config = image["config"]
        self.assertEqual(config["User"], "65532:65532")
        self.assertEqual(config["Entrypoint"], ["/a", "b"])
        self.assertEqual(config["ExposedPorts"], {"2379/tcp": {}})
        self.assertEqual(config["Labels"], {"k": "v=w"})
        self.assertIn("K=V", config["Env"])

    def test_usage_is_an_error_of_its_own(self):
        self.assertEqual(run("image", "--tag", "x").returncode, 2)
        self.assertEqual(run().returncode, 2)


class Build(Case):
    """docker/build refuses before it does anything."""

    def build(self, *words):
        return subprocess.run([SOURCE / "docker" / "build", "--out", self.home, *words],
                              capture_output=True, text=True, check=False)

    def test_wrong_usage_is_refused(self):
        for words, said in ((["--only", "both"], "node, etcd or operator"),
                            (["--with", "kaniko"], "docker, buildah or none"),
                            (["--tag", "a b"], "not a valid image tag"),
                            (["--frob"], "unknown argument"),
                            (["--arch", "riscv64"], "amd64 and arm64, not 'riscv64'"),
                            (["--arch", ""], "needs amd64, arm64 or both")):
            done = self.build(*words)
            self.assertEqual(done.returncode, 2, words)
            self.assertIn(said, done.stderr)

    @unittest.skipUnless(platform.machine() == "x86_64", "only amd64 makes images for both")
    def test_what_cannot_be_made_for_arm64_is_refused(self):
        for words, said in ((["--with", "docker"], "builds only amd64 images"),
                            (["--binaries", str(self.home)], "takes a single architecture")):
            done = self.build("--arch", "amd64,arm64", *words)
            self.assertEqual(done.returncode, 2, words)
            self.assertIn(said, done.stderr)

    def test_a_folder_without_the_programs_is_named(self):
        done = self.build("--binaries", str(self.home))
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"not found in {self.home}", done.stderr)


if __name__ == "__main__":
    unittest.main()
