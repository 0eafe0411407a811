#!/usr/bin/env python3
"""The examples of release 0.5.0 compile against today's actor library, and print what they did.

usage: library_test.py BUILD     reads ASPEN_RELEASED/edc860c/examples-and-charts.tar.xz
Exit status: 0 passed, 1 failed, 77 the examples are missing.
"""
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

CCACHE = shutil.which("ccache") or "env"


def run(*command, **options):
    done = subprocess.run([str(word) for word in command], text=True, capture_output=True,
                          **options)
    if done.returncode != 0:
        sys.exit(f"FAILED: {' '.join(map(str, command))}\n{done.stdout}{done.stderr[:6000]}")
    return done.stdout


def configure(project, build, *options):
    run("cmake", "-S", project, "-B", build, "-G", "Ninja", "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON",
        f"-DCMAKE_CXX_COMPILER_LAUNCHER={CCACHE}", *options)
    return build


def compiler_for(build, name):
    """The compiler and the flags that `build` uses for the source file `name`."""
    entries = json.loads((build / "compile_commands.json").read_text())
    words = shlex.split(next(e["command"] for e in entries if e["file"].endswith("/" + name)))
    if "-include" in words:  # a precompiled header could hide a missing include
        del words[words.index("-include"):words.index("-include") + 2]
    return words[:words.index("-o")]


def check_examples(folder, prefix, archive, aspen_build):
    run("tar", "-xf", archive, "-C", folder, "examples")
    examples = folder / "examples"
    build = configure(examples, folder / "build", f"-DCMAKE_PREFIX_PATH={prefix}")
    arguments = {examples / "remote/child_node.cc": [], examples / "durable/booking_test.cc": [],
                 examples / "durable/account.cc": [folder / "accounts"]}
    for source in sorted(set(examples.rglob("*.cc")) - set(arguments)):
        # The replicated counter embeds a whole node, so it is built in Aspen's own tree.
        owner = aspen_build if source.parent.name == "replicated" else build
        run(CCACHE, *compiler_for(owner, source.name), "-fsyntax-only", "-c", source, cwd=folder)
    for source in filter(pathlib.Path.exists, arguments):
        name = source.stem.replace("_", "-")
        run("cmake", "--build", build, "--target", name)
        expected = re.findall(r"^// prints: (.*)$", source.read_text(), re.M)
        printed = run(build / source.parent.name / name, *arguments[source], timeout=300)
        if not expected or printed.splitlines() != expected:
            sys.exit(f"FAILED: {name} prints {printed}, not {expected}")


def main(build):
    released = pathlib.Path(os.environ.get("ASPEN_RELEASED", "/nonexistent"))
    archive = released / "edc860c/examples-and-charts.tar.xz"
    if not archive.is_file():
        print("released examples are missing: ASPEN_RELEASED/edc860c/examples-and-charts.tar.xz")
        return 77
    with tempfile.TemporaryDirectory(prefix="aspen-library-") as name:
        folder = pathlib.Path(name)
        prefix = folder / "prefix"
        run("cmake", "--install", build, "--component", "actor-dev", "--prefix", prefix)
        # The same relative paths for each run, so that ccache knows them.
        os.environ.update(CCACHE_BASEDIR=name, CCACHE_NOHASHDIR="1")
        check_examples(folder, prefix, archive, pathlib.Path(build))
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
