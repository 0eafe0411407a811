#!/usr/bin/env python3
"""The installed programs have the mitigations of cmake/Hardening.cmake, going by their ELF files.

usage: hardening_test.py PROGRAM...      names in ASPEN_BIN, or paths; not stripped
"""
import os
import pathlib
import re
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parent / "support"))
from verdict import check, run_main  # noqa: E402

BIN = pathlib.Path(os.environ.get("ASPEN_BIN", HERE.parents[1] / "build/release/bin"))
HEADERS = {
    "PIE": r"\(FLAGS_1\).* PIE",
    "RELRO": r"GNU_RELRO",
    "immediate binding (full RELRO)": r"\(FLAGS(_1)?\).*NOW",
    "non-executable stack": r"GNU_STACK.* RW +0",
}
CALLS = {
    "stack protector": r"<__stack_chk_fail\b",
    "fortified call": r"<__\w+_chk\b",
    "libstdc++ assertion": r"<_ZSt21__glibcxx_assert_fail",
}


def expected_calls(program):
    """Before 2.40, glibc fortifies only string functions for clang, and the optimizer may remove
    all of those checks."""
    compilers = subprocess.check_output(["readelf", "--string-dump=.comment", program], text=True)
    glibc = [int(part) for part in os.confstr("CS_GNU_LIBC_VERSION").split()[1].split(".")]
    if "clang" in compilers and glibc < [2, 40]:
        print(f"{program.name}: fortified calls are not checked with clang and glibc before 2.40")
        return set(CALLS) - {"fortified call"}
    return set(CALLS)


def missing_calls(program):
    """Imported symbols prove nothing, because Debian's static RocksDB is hardened and imports
    them too. Only a call from one of Aspen's functions counts."""
    missing, own = expected_calls(program), False
    with subprocess.Popen(["objdump", "--disassemble", "--no-show-raw-insn", "--no-addresses",
                           program], stdout=subprocess.PIPE, text=True) as objdump:
        for line in objdump.stdout:
            if line.startswith("<"):
                own = "5aspen" in line
            elif own and ("_chk" in line or "glibcxx" in line):
                missing -= {name for name in missing if re.search(CALLS[name], line)}
                if not missing:
                    objdump.kill()
                    break
    return missing


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    for program in sys.argv[1:]:
        headers = subprocess.check_output(
            ["readelf", "--wide", "--segments", "--sections", "--dynamic", BIN / program],
            text=True, env={**os.environ, "LC_ALL": "C"})
        for name, pattern in HEADERS.items():
            check(re.search(pattern, headers), f"{program}: no {name}")
        check(".symtab" in headers, f"{program}: stripped, so Aspen's functions cannot be found")
        if ".symtab" in headers:
            missing = sorted(missing_calls(BIN / program))
            check(not missing, f"{program}: Aspen's functions have no {', no '.join(missing)}")


if __name__ == "__main__":
    run_main(main)
