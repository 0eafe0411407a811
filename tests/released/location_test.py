#!/usr/bin/env python3
"""A backup location that a released aspenctl wrote stays usable for its cluster, and for a cluster
that the released aspenctl restored from it. A re-created cluster is refused there.
Exit status 77: the released programs are missing."""
import os
import pathlib
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "interop"))
from aspenctl import expect  # noqa: E402
from aspenctl_location_test import KEY_FILE, main  # noqa: E402
from damage_test import flip  # noqa: E402
import releases  # noqa: E402
from verdict import run_main, skip_without  # noqa: E402

RELEASE = "a351925"
PROGRAMS = tempfile.TemporaryDirectory(prefix="aspen-released-")


def released(site, *command):
    subprocess.run([os.path.join(PROGRAMS.name, "aspenctl"), "--endpoints", site.cluster.client[0],
                    *command], check=True, stdout=subprocess.DEVNULL, timeout=60)


def restore_with_release(site, place, *flags):
    site.lose()
    released(site, "backup", "restore", place, *site.member, *flags)
    site.start()


def successors_are_known_by_content(site):
    place, plain, other = site.path("place"), site.path("plain"), site.path("other")
    site.create_again()
    released(site, "backup", "create", place)
    site.put("a", "b")
    for each in (place, plain):
        released(site, "backup", "create", each)
    site.create_again()
    site.is_refused(place)
    site.put("a", "b", "c")
    site.is_refused(place)
    site.create_again()
    site.put("x", "y", "z")
    released(site, "backup", "create", other)
    restore_with_release(site, other)
    site.is_refused(place)
    restore_with_release(site, plain, "--bump-revision", "0")
    site.owns(plain)
    restore_with_release(site, place)
    site.put("a", value="later")
    released(site, "backup", "create", place)
    site.owns(place)


def clusters_that_shared_a_location_keep_their_backups(site):
    place = site.path("shared")
    site.put("precious")
    released(site, "backup", "create", place)
    lost = site.names(place)
    site.create_again()
    released(site, "backup", "create", place)
    made = site.run("backup", "create", place, "--keep", "1")
    expect((made["foreign"], len(made["removed"])), (lost, 1), "foreign and removed backups")


def a_damaged_state_of_a_released_member_is_no_backup(site):
    """Such a member sends its files unchecked, so aspenctl checks them."""
    cluster, place = site.cluster, site.path("of-damaged")
    current, cluster.binaries = cluster.binaries, PROGRAMS.name
    site.create_again()
    site.put(*(f"key{i}" for i in range(50)), value=os.urandom(2000).hex())
    released(site, "backup", "create", place)
    sound = site.names(place)
    cluster.terminate(0)
    table = max(pathlib.Path(cluster.data_dir(0), "state/db").glob("*.sst"), key=os.path.getsize)
    flip(table, table.stat().st_size // 2, 4)
    site.start()
    cluster.binaries = current
    done = cluster.aspenctl("backup", "create", place, "--keep", "1")
    assert done.returncode == 1 and "the member's state is damaged" in done.stderr, done
    expect(site.names(place), sound, "the backups that stay")
    site.create_again()


def unreadable_backups_stay(site):
    place, second = site.path("encrypted"), site.path("encrypted-too")
    secret, os.environ[KEY_FILE] = site.make_key()
    site.put("large", value=os.urandom(100_000).hex())
    for each in (place, second):
        released(site, "backup", "create", each)
    old = site.names(place)
    expect(site.run("backup", "create", place, "--keep", "1")["foreign"], old, "unreadable backups")
    public, os.environ[KEY_FILE] = os.environ[KEY_FILE], secret
    site.owns(place)
    os.environ[KEY_FILE] = public
    site.create_again()
    site.put("ready")
    site.is_refused(second, follows=False)


if __name__ == "__main__":
    with PROGRAMS:
        skip_without(releases.missing(RELEASE))
        releases.unpack(RELEASE, PROGRAMS.name)
        run_main(main, successors_are_known_by_content,
                 clusters_that_shared_a_location_keep_their_backups,
                 a_damaged_state_of_a_released_member_is_no_backup, unreadable_backups_stay)
