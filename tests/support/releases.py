"""The programs of earlier releases: $ASPEN_RELEASED/COMMIT/NAME.xz."""
import lzma
import os
import pathlib

FOLDER = pathlib.Path(os.environ.get("ASPEN_RELEASED", "/nonexistent"))
NODE = ("aspen-node", "aspenctl")


def missing(release, names=NODE):
    """Those of the programs that are not there; empty: none."""
    return ", ".join(f"ASPEN_RELEASED/{release}/{name}.xz" for name in names
                     if not (FOLDER / release / f"{name}.xz").is_file())


def unpack(release, folder, names=NODE):
    for name in names:
        program = pathlib.Path(folder, name)
        program.write_bytes(lzma.decompress((FOLDER / release / f"{name}.xz").read_bytes()))
        program.chmod(0o755)
