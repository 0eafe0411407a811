#!/usr/bin/env python3
"""The actors of a node as its operators see them: `aspenctl actors`, and the page in a browser."""
import json
import subprocess
import tempfile

import search_path  # noqa: F401
from cluster import Cluster, http_get, wait_until
from verdict import must, run_main, run_steps


def ask(cluster, *words):
    return json.loads(must(cluster.aspenctl("-o", "json", "actors", *words)))


def the_busiest_are_listed(cluster):
    top = ask(cluster, "top", "--by", "messages", "--interval", "0.5", "--limit", "3")
    counts = [actor["messages"] for actor in top["actors"]]
    assert len(counts) == 3 and counts[0] > 0 and counts == sorted(counts, reverse=True), top
    assert cluster.aspenctl("actors", "top", "--interval", "99").returncode == 2


def an_actor_says_what_it_holds(cluster):
    raft = ask(cluster, "inspect", "raft")
    shown = {line["name"]: line["value"] for line in raft["details"]}
    assert raft["answered"] and shown["leads"] == "yes" and int(shown["committed"]) > 0, raft
    assert int(shown["handled RaftTick"]) > 0, raft
    tree = {str(actor["id"]): actor["parent"] for actor in ask(cluster, "tree")["actors"]}
    assert raft["children"] and all(tree[child] == raft["id"] for child in raft["children"]), tree
    assert cluster.aspenctl("actors", "inspect", "nobody").returncode == 1


def a_browser_shows_what_was_restarted(cluster):
    must(cluster.aspenctl("actors", "kill", "links", "--data-dir", cluster.data_dir(0)))

    def restarted():
        actors = json.loads(http_get(cluster.http[0], "/actors.json")[1])["actors"]
        return [actor["name"] for actor in actors if actor["restarts"] > 0]

    wait_until(lambda: "links" in restarted(), "the restart")
    with tempfile.TemporaryDirectory() as profile:
        page = subprocess.run(
            ["chromium", "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-extensions",
             f"--user-data-dir={profile}", "--virtual-time-budget=5000", "--dump-dom",
             f"http://{cluster.http[0]}/actors"], capture_output=True, text=True, timeout=120)
    for text in (">raft ", ">applier ", "1 restarts", "killed by an operator", "% busy"):
        assert text in page.stdout, f"no {text!r}:\n{page.stdout[-4000:]}\n{page.stderr[-2000:]}"


def main():
    with Cluster.formed(1) as cluster:
        run_steps((the_busiest_are_listed, an_actor_says_what_it_holds,
                   a_browser_shows_what_was_restarted), cluster)


if __name__ == "__main__":
    run_main(main)
