"""The programs of a release, $ASPEN_RELEASED/COMMIT/NAME.xz, and the data that older ones wrote."""
import lzma
import os
import pathlib
import subprocess

FOLDER = pathlib.Path(os.environ.get("ASPEN_RELEASED", "/nonexistent"))
PREVIOUS = "edc860c"  # 0.5.0, the only release whose programs run beside these
ARCHIVES = pathlib.Path(__file__).resolve().parents[1] / "released/archives"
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


def extract(name, folder):
    """Unpacks an archive of tests/released/archives into the folder, and returns that as a path.
    tar keeps the times to the nanosecond, by which aspen-etcd tells a restore from a copy."""
    subprocess.run(["tar", "--no-same-owner", "-xf", ARCHIVES / f"{name}.tar.xz", "-C", folder],
                   check=True)
    return pathlib.Path(folder)
