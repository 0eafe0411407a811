"""Compiles every header alone, but for those that the build itself has compiled before all else.
Passes are cached by content, for all checkouts."""
import concurrent.futures
import functools
import hashlib
import os
import pathlib
import shlex
import subprocess

from . import commands as compile_commands
from . import standard
from .chains import chained

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache",
                     "aspen", "headers")


class Headers:
    def __init__(self, root, build, files):
        self.root, self.build = root, build
        self.files = {file.path: file for file in files if file.is_cpp}
        self.commands = self.read_commands()
        self.closures = {}
        schemas = sorted(file.path + file.text for file in files if file.path.endswith(".proto"))
        self.schemas = hashlib.sha256("".join(schemas).encode()).hexdigest()

    def read_commands(self):
        """Flags by folder, from the build's own compile commands; of a folder that makes several
        libraries, those of the one that sees the most."""
        commands = {}
        for entry in compile_commands.read(self.build):
            try:
                file = pathlib.Path(entry["file"]).relative_to(self.root).as_posix()
            except ValueError:
                continue
            if "/build/" in file or file.startswith("build/"):
                continue
            command = (entry["command"], entry["directory"])
            folder = file.rsplit("/", 1)[0]
            commands[folder] = max(commands.get(folder, command), command, key=flags)
        return commands

    def command_for(self, path):
        """Of the header's own folder, else of its tests, else the one with the most flags."""
        folder = path.rsplit("/", 1)[0]
        tests = "tests/" + folder.split("/", 1)[1] if "/" in folder else folder
        for name in (folder, tests):
            if name in self.commands:
                return self.commands[name]
        return max(self.commands.values(), key=flags)

    def check(self):
        if not self.commands:
            yield "CMakeLists.txt", 1, "header-alone", (
                f"no compile_commands.json in {self.build}: configure the build first")
            return
        CACHE.mkdir(parents=True, exist_ok=True)
        headers = [path for path, file in self.files.items() if file.is_header]
        for path in headers:
            included = {i for name in self.closure(path) for _, i in self.files[name].includes}
            for line, said in standard.check(self.files[path], included):
                yield path, line, "header-alone", said
        built = self.built()
        chains = chained([path for path in headers
                          if path not in built and not self.mark_of(path).exists()],
                         self.closure, self.files)
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            for complaints in pool.map(self.check_chain, chains):
                for path, complaint in complaints:
                    yield path, 1, "header-alone", complaint

    def built(self):
        """The headers that an object of the build begins with, if it is newer than all they
        reach."""
        found = set()
        schemas = list(self.root.glob("proto/**/*.proto"))
        for result, source in compile_commands.first_sources(self.build):
            file = self.files.get(os.path.relpath(source, self.root))
            if not file or not file.includes or file.includes[0][1][0] != '"':
                continue
            header = file.includes[0][1][1:-1]
            reached = self.closure(header)
            read = [source, *(self.root / name for name in reached)]
            if any(i.endswith('.pb.h"') for name in reached for _, i in self.files[name].includes):
                read += schemas
            if all(one.stat().st_mtime < result.stat().st_mtime for one in read):
                found.add(header)
        return found

    def check_chain(self, chain):
        complaint = self.compile(chain)
        if complaint and len(chain) > 1:  # whose fault is it? Any part of a chain is one, too
            half = len(chain) // 2
            return self.check_chain(chain[:half]) + self.check_chain(chain[half:])
        return [(chain[0], complaint)] if complaint else []

    def compile(self, chain):
        """What the compiler has to say."""
        commands = {self.command_for(path) for path in chain}
        command, directory = max(sorted(commands), key=flags)
        text = "".join(f'#include "{path}"\n' for path in chain) * 2
        arguments = checking_arguments(shlex.split(command))
        # The one with the most flags may not look everywhere where the others do.
        arguments += sorted({folder for other, _ in commands for folder in folders(other)})
        # The public headers include each other as programs do: <aspen/remote.h>.
        if any("/include/aspen/" in path for path in chain):
            arguments += sorted({f"-I{self.root}/{path.split('/aspen/')[0]}" for path in self.files
                                 if "/include/aspen/" in path})
        arguments += compile_commands.standard_headers(self.build)
        result = subprocess.run([*arguments, "-x", "c++", "-"], input=text, cwd=directory,
                                capture_output=True, text=True)
        if result.returncode != 0:
            errors = [line for line in result.stderr.splitlines() if "error" in line]
            return (errors or result.stderr.splitlines() or ["it does not compile"])[0]
        for path in chain:
            self.mark_of(path).touch()
        return None

    def mark_of(self, path):
        """Its name is a digest of the compiler, its flags and the project's headers that this one
        reaches."""
        command = self.command_for(path)[0].replace(str(self.root), "")
        digest = hashlib.sha256(f"{version_of(command.split()[0])} {command} {path}".encode())
        digest.update(self.schemas.encode())
        for reached in sorted(self.closure(path)):
            digest.update(reached.encode())
            digest.update(self.files[reached].text.encode())
        return CACHE / digest.hexdigest()

    def closure(self, path):
        if path in self.closures:
            return self.closures[path]
        reached, waiting = set(), [path]
        while waiting:
            current = waiting.pop()
            if current in reached or current not in self.files:
                continue
            reached.add(current)
            waiting.extend(i[1:-1] for _, i in self.files[current].includes if i[0] == '"')
        self.closures[path] = reached
        return reached


@functools.cache
def version_of(compiler):
    return subprocess.check_output([compiler, "--version"], text=True)


def flags(command):
    """How many folders of headers and definitions a compile command names."""
    return sum(command[0].count(flag) for flag in (" -I", " -isystem", " -D"))


def folders(command):
    """The flags of a compile command that name folders of headers, each as one word."""
    words = shlex.split(command)
    return ([word for word in words if word.startswith("-I")] +
            ["-isystem" + folder for word, folder in zip(words, words[1:]) if word == "-isystem"])


def checking_arguments(words):
    """The compiler's words for another file, of which no code is made. The first level of
    optimisation stays: it is the whole build's, and that of its precompiled headers."""
    kept, skip = [], False
    for word in words[:-1]:
        if skip:
            skip = False
        elif word in ("-o", "-MF", "-MT", "-MQ", "-c"):
            skip = word != "-c"
        elif not word.startswith(("-O", "-M")) and not word.endswith(".cc"):
            kept.append(word)
    level = [word for word in words if word.startswith("-O")][:1]
    return kept + level + ["-fsyntax-only"]
