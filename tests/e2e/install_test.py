#!/usr/bin/env python3
"""cmake --install into an empty prefix: the programs run from there, with their license. The
package lists in docker/ cover what they link, and an image gets no more than that.

usage: install_test.py BUILD      exit status: 0 passed, 1 failed, 77 no dpkg
"""
import os
import re
import subprocess
import sys
import tempfile

SOURCE = os.environ["ASPEN_SOURCE"]
sys.path.insert(0, os.path.join(SOURCE, "tests", "support"))
from verdict import check, need_programs, run_main  # noqa: E402

# The programs of each image, and its list.
IMAGES = (("run", ("aspen-node", "aspenctl")), ("run-operator", ("aspen-operator",)))
NOT_LINKED = {"ca-certificates", "tzdata"}  # read at run time


def output_of(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def listed_packages(name):
    """What docker/install-packages installs for a list."""
    with open(os.path.join(SOURCE, "docker", f"packages-{name}.txt")) as file:
        names = {line.split("#")[0].strip() for line in file} - {""}
    parents = [each.removeprefix("libs:") for each in names if each.startswith("libs:")]
    depends = output_of("dpkg-query", "-W", "-f", "${Depends},", *parents)
    return names | {each for each in re.findall(r"lib[^\s,:]+", depends) if "-dev" not in each}


def with_dependencies(packages):
    """The packages and all that they depend on, as far as it is installed."""
    depends = {}
    text = output_of("dpkg-query", "-W", "-f", "${Package}\t${Depends}, ${Pre-Depends}\n")
    for line in text.splitlines():
        name, needs = line.split("\t")
        names = re.split(r"[,|]", re.sub(r"\([^)]*\)|:\w+", "", needs))
        depends[name] = {need.strip() for need in names} - {""}
    found, open_ones = set(), set(packages)
    while open_ones:
        name = open_ones.pop()
        if name in depends and name not in found:
            found.add(name)
            open_ones |= depends[name]
    return found


def packages_with(paths):
    """The package of each file that has one. dpkg reads all its lists each time it is asked."""
    done = subprocess.run(["dpkg-query", "-S", *paths], capture_output=True, text=True)
    found = (line.split(": ", 1) for line in done.stdout.splitlines())
    return {path: packages.split(":")[0] for packages, path in found}


def packages_of(program):
    libraries = []
    for line in output_of("ldd", program).splitlines():
        found = re.search(r"(/\S+) \(0x", line)
        check(found or "linux-vdso" in line, f"{program} lacks a library: {line.strip()}")
        if found and os.path.basename(found[1]) in ("libstdc++.so.6", "libgcc_s.so.1"):
            check(found[1].startswith(os.path.dirname(program) + "/../lib/aspen/"),
                  f"{program} does not use the installed runtime library: {found[1]}")
        elif found:
            libraries.append(found[1])
    # dpkg knows a file by its old name or by the one under /usr.
    names = {library: {name.removeprefix(prefix) for name in (library, os.path.realpath(library))
                       for prefix in ("", "/usr")}
             for library in libraries}
    packages = packages_with(sorted(set().union(*names.values())))
    return {library: next((packages[name] for name in names[library] if name in packages), None)
            for library in libraries}


def check_image(name, programs):
    needed = {}
    for program in programs:
        version = output_of(program, "--version")
        check(re.fullmatch(os.path.basename(program) + r" \d+\.\d+\.\d+\n", version),
              f"--version: {version!r}")
        needed |= packages_of(program)
        documents = "/share/doc/".join(program.rsplit("/bin/", 1))
        check(sorted(os.listdir(documents)) == ["LICENSE", "NOTICE"], f"{documents}: the license")
    image = set(output_of(os.path.join(SOURCE, "docker/image-packages"), name, *programs).split())
    for what, listed in ((f"the list {name}", listed_packages(name)), ("its image", image)):
        allowed = with_dependencies(listed)
        for library, package in sorted(needed.items()):
            check(package in allowed, f"{library} is of {package}, which {what} lacks")
    for package in sorted(image - NOT_LINKED - set(needed.values())):
        check(False, f"the image of {name} has {package}, which nothing links")


def main():
    need_programs("dpkg-query")  # the lists of packages are Debian's
    with tempfile.TemporaryDirectory(prefix="aspen-install-") as prefix:
        output_of("cmake", "--install", sys.argv[1], "--prefix", prefix)
        for name, programs in IMAGES:
            check_image(name, [os.path.join(prefix, "bin", each) for each in programs])
        version = output_of(os.path.join(prefix, "libexec/aspen/etcd"), "--version")
        check(version.startswith("etcd Version: 3."), f"etcd --version: {version!r}")
        allowed = with_dependencies(listed_packages("run"))
        for library, package in packages_of(os.path.join(prefix, "bin/aspen-etcd")).items():
            check(package in allowed, f"{library} is of {package}, which the list run lacks")


if __name__ == "__main__":
    run_main(main)
