"""Runs clang-format on the files that have not passed it before, in any checkout."""
import concurrent.futures
import hashlib
import itertools
import os
import pathlib
import subprocess

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache",
                     "aspen", "clang-format")


def mark_of(version: str, root: pathlib.Path, path: str) -> pathlib.Path:
    """Its name is a digest of all that the result depends on."""
    styles = [root / folder / ".clang-format" for folder in pathlib.Path(path).parents]
    texts = [file.read_bytes() for file in (root / path, *styles) if file.exists()]
    return CACHE / hashlib.sha256(repr((version, path, texts)).encode()).hexdigest()


def violations(program: str, root: pathlib.Path, paths: list[str]) -> dict[str, str]:
    """The first line that needs formatting, by file. An error of clang-format ends the process."""
    version = subprocess.check_output([program, "--version"], text=True)
    marks = {path: mark_of(version, root, path) for path in paths}
    unknown = [path for path, mark in marks.items() if not mark.exists()]

    def complaints_about(batch: tuple[str, ...]) -> str:
        result = subprocess.run([program, "--dry-run", "--style=file", *batch],
                                cwd=root, capture_output=True, text=True)
        if result.returncode:
            raise SystemExit(f"tidy: clang-format failed:\n{result.stderr}")
        return result.stderr

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        complaints = "".join(pool.map(complaints_about, itertools.batched(unknown, 64)))
    found: dict[str, str] = {}
    for line in complaints.splitlines():
        if "[-Wclang-format-violations]" in line:
            found.setdefault(*line.split(":")[:2])
    CACHE.mkdir(parents=True, exist_ok=True)
    for path in set(unknown) - set(found):
        if mark_of(version, root, path) == marks[path]:  # it was not edited meanwhile
            marks[path].touch()
    return found
