#!/usr/bin/env python3
"""docker/sbom on a package, a tarball and an image of a small C project: no network, no root."""
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

DOCKER = pathlib.Path(__file__).resolve().parents[2] / "docker"
PROJECT = {
    "CMakeLists.txt": """cmake_minimum_required(VERSION 4.4)
project(aspen VERSION 1.2.0 LANGUAGES C CXX)
include(${ASPEN_SOURCE}/cmake/Runtime.cmake)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY bin)
find_library(ZLIB libz.a REQUIRED)
add_library(aspen-actor STATIC actor.c)
add_executable(aspen-node node.c)
target_link_libraries(aspen-node aspen-actor ${ZLIB})
add_executable(aspen-etcd plain.c)
add_executable(aspenctl plain.c)
""",
    "actor.c": "#include <errno.h>\n#include <xxhash.h>\nint actor = XXH_VERSION_NUMBER;\n",
    "node.c": "char* zlibVersion(void);\nint main(void) { return !zlibVersion(); }\n",
    "plain.c": "int main(void) { return 0; }\n",
}
STATUS = """Package: libx++1
Status: install ok installed
Architecture: arm64
Source: x (1:2.0-1)
Version: {}
Description: two
 lines

Package: removed
Status: deinstall ok config-files
Architecture: all
Version: 1
"""
ETCDUTL = """Package: etcd-server
Architecture: arm64
Source: etcd
Version: 3.5.16-4
Built-Using: golang-bbolt (= 1.3.11-1), golang-grpc (= 1.64.0-7)
Debian-Release: 13
"""


def run(*words):
    return subprocess.check_output(words, text=True)


def fill(tree, files):
    for name, content in files.items():
        (tree / name).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
        (tree / name).write_bytes(content.encode() if isinstance(content, str) else content)
    return tree


def related(sbom, parent, kind):
    """The packages, by name, to which the packages named `parent` have this relationship."""
    packages = {package["SPDXID"]: package for package in [sbom, *sbom["packages"]]}
    children = [packages[edge["relatedSpdxElement"]] for edge in sbom["relationships"]
                if (packages[edge["spdxElementId"]]["name"], edge["relationshipType"])
                == (parent, kind)]
    return {child["name"]: child for child in children}


def purl(package):
    return package["externalRefs"][0]["referenceLocator"]


def sbom_of(artifact, build):
    run(sys.executable, DOCKER / "sbom", "--build", build, artifact)
    return json.loads(pathlib.Path(f"{artifact}.spdx.json").read_text())


class Sbom(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.build = fill(pathlib.Path(folder.name), PROJECT) / "build"
        run("cmake", "-G", "Ninja", "-S", folder.name, "-B", cls.build,
            f"-DASPEN_SOURCE={DOCKER.parent}")
        run("ninja", "-C", cls.build)
        cls.node = (cls.build / "bin/aspen-node").read_bytes()

    def setUp(self):
        self.home = pathlib.Path(tempfile.mkdtemp(dir=self.build.parent))

    def package(self, files):
        control = ("Package: some\nVersion: 1.2.0\nArchitecture: arm64\nMaintainer: t\n"
                   "Description: t\nDepends: libc6 (>= 2.34), adduser\n")
        run("dpkg-deb", "--root-owner-group", "-Znone", "--build",
            fill(self.home / "tree", {"DEBIAN/control": control, **files}), self.home / "a.deb")
        return self.home / "a.deb"

    def image(self, files):
        """The upper layer adds the files, upgrades libx++1 and deletes an unknown program."""
        lower = {"usr/lib/os-release": 'ID=debian\nVERSION_ID="12"\n', "opt/old/tool": b"\x7fELF",
                 "var/lib/dpkg/status": STATUS.format("1:2.0-1"), "usr/lib/libx.so": b"\x7fELF",
                 "var/lib/dpkg/info/libx++1:arm64.list": "/lib/libx.so\n"}
        upper = {"var/lib/dpkg/status": STATUS.format("1:2.0-1+b1"), "opt/.wh.old": "", **files}
        layers = [shutil.make_archive(str(self.home / name), "tar", fill(self.home / name, layer))
                  for name, layer in (("lower", lower), ("upper", upper))]
        run(sys.executable, DOCKER / "image-archive", "image", "--tag", "aspen/x:1", "--out",
            self.home / "image.tar", *(f"--layer={layer}" for layer in layers))
        return self.home / "image.tar"

    def test_a_package_lists_headers_static_libraries_and_dependencies(self):
        package = self.package({"usr/bin/aspen-node": self.node, "usr/lib/libaspen-actor.a":
                                (self.build / "libaspen-actor.a").read_bytes()})
        sbom = sbom_of(package, self.build)
        root = related(sbom, "a.deb", "DESCRIBES")["some"]
        self.assertEqual(root["checksums"][0]["checksumValue"],
                         hashlib.sha256(package.read_bytes()).hexdigest())
        self.assertEqual(set(related(sbom, "some", "DEPENDS_ON")), {"libc6", "adduser"})
        node = related(sbom, "aspen-node", "STATIC_LINK")
        for name in ("libxxhash-dev", "zlib1g-dev"):
            self.assertEqual(node[name]["versionInfo"], run("dpkg-query", "-Wf${Version}", name))
        self.assertNotIn("linux-libc-dev", node)
        self.assertEqual(set(related(sbom, "libaspen-actor.a", "STATIC_LINK")),
                         set(node) - {"zlib1g-dev"})

    def test_a_tarball_lists_its_libraries_reproducibly(self):
        tarball = self.home / "a.tar.gz"
        run(sys.executable, DOCKER / "tarball", "--binaries", self.build / "bin", "--out", tarball)
        sbom = sbom_of(tarball, self.build)
        contents = related(sbom, "aspen", "CONTAINS")
        self.assertEqual(set(contents), {"aspen-node", "aspen-etcd", "aspenctl", "libc6"})
        self.assertIn("&upstream=glibc%402.", purl(contents["libc6"]))
        self.assertEqual(sbom["creationInfo"]["created"], "1970-01-02T00:00:00Z")
        self.assertEqual(sbom_of(tarball, self.build), sbom)

    def test_an_image_lists_what_a_container_sees(self):
        sbom = sbom_of(self.image({"usr/local/bin/aspen-node": self.node}), self.build)
        contents = related(sbom, "aspen/x", "CONTAINS")
        self.assertEqual(set(contents), {"debian", "libx++1", "aspen-node"})
        self.assertEqual(purl(contents["libx++1"]), "pkg:deb/debian/libx%2B%2B1@1:2.0-1%2Bb1"
                         "?arch=arm64&distro=debian-12&upstream=x%401:2.0-1")
        self.assertEqual(contents["libx++1"]["sourceInfo"], "built package from: x 1:2.0-1")

    def test_the_runtime_libraries_are_traced_to_gcc(self):
        library = (self.build / "lib/aspen/libstdc++.so.6").read_bytes()
        sbom = sbom_of(self.image({"usr/local/lib/aspen/libstdc++.so.6": library}), self.build)
        self.assertEqual(purl(related(sbom, "aspen/x", "CONTAINS")["libstdc++.so.6"]),
                         f"pkg:generic/gcc@{run('c++', '-dumpversion').strip()}")

    def test_a_bundled_go_program_has_its_own_debian_release_and_libraries(self):
        program = pathlib.Path("/usr/bin/etcdctl").read_bytes()
        sbom = sbom_of(self.image({"usr/local/bin/etcdutl": program,
                                   "usr/local/share/etcdutl/control": ETCDUTL}), self.build)
        package = related(sbom, "etcdutl", "EXPANDED_FROM_ARCHIVE")["etcd-server"]
        self.assertIn("distro=debian-13&upstream=etcd%403.5.16-4", purl(package))
        self.assertEqual(set(related(sbom, "etcd-server", "STATIC_LINK")),
                         {"golang-bbolt", "golang-grpc"})
        self.assertRegex(purl(related(sbom, "etcdutl", "STATIC_LINK")["stdlib"]),
                         r"^pkg:golang/stdlib@1\.\d+\.\d+$")

    def test_bad_input_is_refused(self):
        fill(self.home, {"damaged.tar.gz": "text"})
        for artifact, status, message in (
                (self.package({"usr/bin/aspenctl": self.node}), 1, "aspenctl is from neither"),
                (self.image({"opt/tool": self.node}), 1, "opt/tool is from neither"),
                (self.home / "lower.tar", 1, "'manifest.json' is missing"),
                (self.home / "damaged.tar.gz", 1, "could not be opened"),
                (self.home / "a.oci.tar", 2, "is not an image of docker/build")):
            done = subprocess.run([sys.executable, DOCKER / "sbom", "--build", self.build,
                                   artifact], capture_output=True, text=True)
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertIn(message, done.stderr)
            self.assertNotIn("Traceback", done.stderr)
        self.assertEqual(list(self.home.glob("*.spdx.json")), [])


if __name__ == "__main__":
    if not shutil.which("dpkg-query"):
        print("skipped: needs Debian's packages")
        sys.exit(77)
    os.environ["SOURCE_DATE_EPOCH"] = "86400"
    unittest.main()
