"""The compile command of every source: also of those that the build compiles with others in one."""
import json
import pathlib
import re
import shlex

INCLUDED = re.compile(r'^#include "([^"]+)"', re.M)
PRECOMPILED = re.compile(r" -Winvalid-pch -include (?:\"[^\"]*|\S*)/cmake_pch\.hxx\"?")
SOURCE = pathlib.Path(__file__).resolve().parents[3]


def together(file):
    """The files that one file of the build (cmake/Together.cmake) compiles; else itself."""
    if file.parent.name != "Unity":
        return [str(file)]
    return [str(SOURCE / name) for name in INCLUDED.findall(file.read_text())]


def for_source(entry, source):
    """An entry of compile_commands.json, for another source; without the precompiled headers, which
    only the build's compiler reads."""
    command = PRECOMPILED.sub("", entry["command"].replace(entry["file"], shlex.quote(source)))
    return {"file": source, "directory": entry["directory"], "command": command}


def read(build):
    """Entries as in compile_commands.json, one for each file that was written by hand."""
    path = build / "compile_commands.json"
    entries = json.loads(path.read_text()) if path.is_file() else []
    for entry in entries:
        for source in together(pathlib.Path(entry["file"])):
            yield for_source(entry, source)


def standard_headers(build):
    """The flags for those that the build has precompiled (cmake/Precompiled.cmake), if it has."""
    header = build / "CMakeFiles" / "aspen_headers_standard.dir" / "cmake_pch.hxx"
    return ["-include", str(header)] if header.is_file() else []


def first_sources(build):
    """Each object that was built, with the source that its compiler read first, but for the
    standard headers."""
    path = build / "compile_commands.json"
    for entry in json.loads(path.read_text()) if path.is_file() else []:
        if re.search("/aspen_headers_(gtest|libraries)", entry["command"]):
            continue
        file = pathlib.Path(together(pathlib.Path(entry["file"]))[0])
        words = shlex.split(entry["command"])
        built = pathlib.Path(entry["directory"], words[words.index("-o") + 1])
        if built.is_file() and file.is_file():
            yield built, file
