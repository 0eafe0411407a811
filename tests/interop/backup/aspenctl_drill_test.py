#!/usr/bin/env python3
"""A restored copy backs up to the location of its running original. Neither deletes the other's
files, and no restore takes the copy's data silently, until the copy takes over."""
import os
import time
from concurrent.futures import ThreadPoolExecutor

import search_path  # noqa: F401
from aspenctl import expect, follow_into
from aspenctl_location_test import Site
from cluster import Cluster, wait_until
from verdict import run_main, run_steps


def backups_of(site, place):
    return [each["name"] for each in site.run("backup", "list", place)["backups"]
            if each["cluster_id"] == site.cluster_id()]


def follow(site, place, *keys):
    """Archives each key in a change log of its own. Returns the names of the change logs."""
    with follow_into(site.cluster.client[0], place) as follower:
        wait_until(lambda: backups_of(site, place), "the base backup")
        for key in keys:
            last = site.run("put", key, "v")["revision"]
            follower.wait_for(lambda f: last in [row["revision"] for row in f.rows()], key)
        return {row["file"] for row in follower.rows()}


def restored_keys(site, place, *flags):
    site.restore("backup", "restore", place, *flags)
    return site.keys()


def restore_is_refused(site, place, *texts):
    site.lose()
    done = site.cluster.aspenctl("backup", "restore", place, *site.member)
    assert done.returncode == 1 and all(text in done.stderr for text in texts), done


def a_copy_stays_apart(original, copy, third, place):
    follow(original, place, "a", "b")
    files = set(os.listdir(place))
    copy.restore("backup", "restore", place)
    logs = follow(copy, place, "x", "y")
    # The command line is copied from the original too.
    made = copy.run("backup", "create", place, "--keep", "1", "--take-over", original.cluster_id())
    expect(files - set(os.listdir(place)), set(), "deleted files of the original")
    expect(len(backups_of(copy, place)), 1, "backups of the copy")
    assert logs - set(os.listdir(place)) and copy.cluster_id() in made["warning"], made
    backed_up = int(time.time())
    # While the original is silent, the copy may have replaced it.
    assert copy.cluster_id() in third.restore("backup", "restore", place)["warning"]
    wait_until(lambda: time.time() > backed_up + 2, "change logs get a later name than the backup")
    follow(original, place, "c")
    restore_is_refused(third, place, "--cluster-id", f"{original.cluster_id()} (primary)")
    for site, keys in ((original, "abc"), (copy, "abxy")):
        expect(restored_keys(third, place, "--cluster-id", site.cluster_id()), list(keys), "keys")


def the_original_goes_on(original, copy, third, place):
    with ThreadPoolExecutor() as pool:  # the same schedule
        list(pool.map(lambda site: site.run("backup", "create", place), (original, copy)))
    made = original.run("backup", "create", place, "--keep", "1")
    assert made["removed_changes"] > 0 and "warning" not in made, made
    expect([len(backups_of(site, place)) for site in (original, copy)], [1, 2], "backups")
    expect(restored_keys(third, place), list("abc"), "the latest keys")


def the_copy_takes_over(original, copy, third, place):
    copy.take_over(place, "--keep", "2")
    expect(len(backups_of(original, place)), 1, "inherited backups that retention keeps")
    expect(restored_keys(third, place), list("abxy"), "the latest keys")
    copy.run("backup", "create", place, "--keep", "1")
    expect(backups_of(original, place), [], "inherited backups")
    assert "has taken over" in original.take_over(place, "--keep", "1")["warning"]
    restore_is_refused(third, place, f"{copy.cluster_id()} (primary)")
    copy.run("backup", "create", place, "--keep", "2")
    expect([len(backups_of(site, place)) for site in (original, copy)], [1, 2], "backups")
    os.truncate(os.path.join(place, ".aspen-primary"), 40)
    restore_is_refused(third, place, "--cluster-id")


def main():
    fast = {"flags": ["--election-timeout", "200ms"]}
    with Cluster(1, **fast) as first, Cluster(1, **fast) as second, Cluster(1, **fast) as third:
        sites = [Site(each) for each in (first, second, third)]
        sites[0].create_again()
        run_steps((a_copy_stays_apart, the_original_goes_on,
                   the_copy_takes_over), *sites, sites[0].path("place"))


if __name__ == "__main__":
    run_main(main)
