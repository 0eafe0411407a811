#!/usr/bin/env python3
"""A backup location that aspenctl 0.2.0 wrote stays usable for its cluster, and for a cluster that
this aspenctl restored from it. A re-created cluster is refused there."""
import os
import shutil
import sys

sys.dont_write_bytecode = True
import search_path  # noqa: E402, F401
from aspenctl import expect  # noqa: E402
from aspenctl_location_test import KEY_FILE, main  # noqa: E402
import releases  # noqa: E402
from verdict import run_main  # noqa: E402


def start_on(site, directory):
    site.lose()
    site.cluster.start_on(0, site.path(directory))
    site.cluster.wait_ready()


def successors_are_known_by_content(site):
    releases.extract("a351925-successors", site.cluster.dir)
    place = site.path("place")
    site.create_again()
    site.is_refused(place)
    site.put("a", "b", "c")
    site.is_refused(place)
    start_on(site, "of-other")
    site.is_refused(place)
    start_on(site, "of-plain")
    site.owns(site.path("plain"))
    start_on(site, "of-place")
    site.owns(site.path("continued"))


def clusters_that_shared_a_location_keep_their_backups(site):
    lost = (releases.extract("a351925-shared", site.cluster.dir) / "lost").read_text()
    start_on(site, "second")
    made = site.run("backup", "create", site.path("shared"), "--keep", "1")
    expect((made["foreign"], len(made["removed"])), ([lost], 1), "foreign and removed backups")


def unreadable_backups_stay(site):
    releases.extract("a351925-encrypted", site.cluster.dir)
    place, secret = site.path("encrypted"), site.path("backup.key")
    second = shutil.copytree(place, site.path("encrypted-too"))
    public = os.environ[KEY_FILE] = f"{secret}.public"
    start_on(site, "node")
    old = site.names(place)
    expect(site.run("backup", "create", place, "--keep", "1")["foreign"], old, "unreadable backups")
    os.environ[KEY_FILE] = secret
    site.owns(place)
    os.environ[KEY_FILE] = public
    site.create_again()
    site.put("ready")
    site.is_refused(second, follows=False)


if __name__ == "__main__":
    run_main(main, successors_are_known_by_content,
             clusters_that_shared_a_location_keep_their_backups, unreadable_backups_stay)
