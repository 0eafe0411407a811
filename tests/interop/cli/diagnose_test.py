"""Staged incidents: `aspenctl diagnose` names each cause first, and nothing on a healthy cluster.
With the argument `report`, a browser shows the HTML report instead."""
import contextlib
import json
import os
import pathlib
import pty
import signal
import socket
import subprocess
import sys
import tempfile
import threading

import search_path  # noqa: F401
from auth_client import User, prefix
from cluster import Cluster, processes, wait_until
from verdict import must, need_programs, run_cases, run_main, told

MIB = 1 << 20


@contextlib.contextmanager
def formed(nodes=1, *flags):
    """In memory, so that the machine's own disk is no finding."""
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        with Cluster.formed(nodes, folder, flags=flags) as cluster:
            yield cluster, User(cluster.client[0])


@contextlib.contextmanager
def looping(step):
    stop = threading.Event()

    def repeat():
        while not stop.is_set():
            step()
    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


def as_json(cluster, *words):
    return json.loads(must(cluster.aspenctl("-o", "json", *words)))


def diagnose(cluster, *words):
    done = cluster.aspenctl("-o", "json", "diagnose", "--interval", "1", *words, limit_s=120)
    assert done.stdout, done
    found = json.loads(done.stdout)["findings"]
    expected = 0 if not found else 5 if found[0]["severity"] == "critical" else 4
    assert done.returncode == expected, done
    return found


def names_first(cluster, check, *texts, flags=()):
    found = diagnose(cluster, *flags)
    assert found and found[0]["check"] == check, found
    assert all(text in json.dumps(found[0]) for text in texts), (texts, found[0])
    return found


def a_healthy_cluster_has_no_findings():
    with formed(3, "--auto-compaction", "1h") as (cluster, client):
        told(cluster.aspenctl("diagnose", "--interval", "1"), 0, "No problems found.")
        client.watch(**prefix("quiet"))
        load = processes.start([f"{cluster.binaries}/aspen-bench", "load", "--clients=16",
                                f"--endpoints={cluster.endpoints()}", "--seconds=600"],
                               os.path.join(cluster.dir, "load.log"))
        wait_until(lambda: cluster.metric(0, "aspen_applied_index") > 5000, "the cluster is busy")
        assert diagnose(cluster) == []
        processes.stop([load])
        status = as_json(cluster, "status")
        assert [row["condition"] for row in status["members"]] == ["ready"] * 3, status
        assert status["authentication"] == "disabled", status
        assert len(as_json(cluster, "top", "--interval", "10ms", "--limit", "1")["clients"]) == 1

        backups = os.path.join(cluster.dir, "backups")
        names_first(cluster, "stale_backup", "No backup", flags=("--backups", backups))
        must(cluster.aspenctl("backup", "create", backups))
        assert diagnose(cluster, "--backups", backups) == []
        cluster.kill((cluster.wait_leader() + 1) % 3)
        names_first(cluster, "member_down", "connection refused")
        cluster.kill(cluster.wait_leader())
        wait_until(lambda: cluster.status()["leader"] == "", "the survivor has no leader")
        names_first(cluster, "no_leader")


def a_slow_disk():
    os.environ["LD_PRELOAD"] = os.path.join(os.environ["ASPEN_BIN"], "libaspen_slow_sync.so")
    with formed(1, "--slow-request-threshold", "100ms") as (cluster, client):
        del os.environ["LD_PRELOAD"]
        pathlib.Path(cluster.data_dir(0), "slow").touch()
        with looping(lambda: client.put("/app/key", "the-value")):
            names_first(cluster, "slow_disk", "n1", "fsync")
        names_first(cluster, "slow_disk", "latest fsyncs")
        requests = as_json(cluster, "slow")["requests"]  # on a busy machine, others are slow too
        assert any((each["operation"], each["keys"]) == ("etcdserverpb.KV/Put", "/app/key")
                   and each["disk_ms"] >= 150 for each in requests), requests
        wait_until(lambda: "key=/app/key" in cluster.log(0), "the request is logged")
        assert "the-value" not in cluster.log(0)


def one_huge_prefix():
    with formed(1, "--quota-bytes", "32MiB") as (cluster, client):
        client.put("/registry/pods/a", os.urandom(1000))
        for number in range(40):
            client.put(f"/registry/events/{number}", os.urandom(MIB // 2))
        wait_until(lambda: cluster.metric(0, "aspen_db_in_use_bytes") > 16 * MIB, "it is measured")
        names_first(cluster, "large_prefix", "/registry/events/", "127.0.0.1")


def one_churning_key():
    with formed(1, "--quota-bytes", "32MiB") as (cluster, client):
        for number in range(100):
            client.put(f"/app/small/{number}", os.urandom(1000))
        wait_until(lambda: client.put("/app/state", os.urandom(MIB // 2)), "the store is full")
        found = names_first(cluster, "churning_key", "/app/state", "127.0.0.1", "critical")
        assert "storage_full" in [each["check"] for each in found], found
        must(cluster.aspenctl(*found[0]["advice"].split("`")[1].split()[1:]))
        wait_until(lambda: diagnose(cluster, "--window", "1") == [], "the advice has helped")


def no_compaction():
    with formed() as (cluster, client):
        for number in range(500):
            client.put(f"/app/{number % 50}", os.urandom(20_000))
        names_first(cluster, "no_compaction", "never been compacted", "--auto-compaction")


def a_client_that_lists_in_a_loop():
    with formed() as (cluster, client):
        for number in range(100):
            client.put(f"/app/pods/{number}", os.urandom(10_000))
        for _ in range(40):
            client.must("kv/range", **prefix("/app/pods/"))
        names_first(cluster, "heavy_client", "/app/pods/", "127.0.0.1")
        hot = as_json(cluster, "top", "--interval", "10ms")["prefixes"][0]
        assert (hot["prefix"], hot["access"], hot["operations"]) == ("/app/pods/", "list", 40), hot
        top_redraws_on_a_terminal(cluster)


def top_redraws_on_a_terminal(cluster):
    ours, theirs = pty.openpty()
    with subprocess.Popen([f"{cluster.binaries}/aspenctl", "--endpoints", cluster.endpoints(),
                           "top", "--interval", "50ms"], stdout=theirs,
                          env={**os.environ, "TERM": "xterm"}) as top:
        os.close(theirs)
        screen = b""
        while screen.count(b"\x1b[2J") < 3:
            screen += os.read(ours, 65536)
        top.send_signal(signal.SIGINT)
        with contextlib.suppress(OSError):
            while os.read(ours, 65536):
                pass
    os.close(ours)
    assert top.returncode == 0 and b"/app/pods/" in screen, screen


def a_stalled_watcher():
    with formed() as (cluster, client), socket.socket() as watcher:
        host, port = cluster.client[0].split(":")
        watcher.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        watcher.connect((host, int(port)))
        body = json.dumps({"create_request": prefix("/app/")})
        watcher.sendall(f"POST /v3/watch HTTP/1.1\r\nHost: {host}\r\n"
                        f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        assert watcher.recv(1)
        for number in range(100):
            client.put(f"/app/{number}", os.urandom(200_000))

        def stalled():
            top = as_json(cluster, "top", "--interval", "100ms")
            return any(row["stalled_seconds"] >= 2 for row in top["lagging_watches"]) and top
        top = wait_until(stalled, "top shows the watcher")
        assert "watch" in [row["access"] for row in top["prefixes"]], top
        names_first(cluster, "stalled_watch", "/app/*", f":{watcher.getsockname()[1]}")


def shown_by_browser(cluster, *flags):
    report = os.path.join(cluster.dir, "report.html")
    diagnose(cluster, "--report", report, *flags)
    with tempfile.TemporaryDirectory() as profile:
        return must(subprocess.run(
            ["chromium", "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-extensions",
             f"--user-data-dir={profile}", "--dump-dom", f"file://{report}"],
            capture_output=True, text=True, timeout=120))


def a_browser_shows_keys_as_text():
    need_programs("chromium")
    with formed(1, "--slow-request-threshold", "1us") as (cluster, client):
        for key in (b'/"><img src=x>/k', b"/</style><script>alert(1)/k", b"/\xff\x00/k"):
            client.put(key, "the-value")
        page = shown_by_browser(cluster)
        for text in ('class="tile ', 'class="heat"', 'class="bar"', "etcdserverpb.KV/Put",
                     "applier", "--election-timeout", "&lt;img src=x&gt;", "/%FF%00/k"):
            assert text in page, text
        body = page[page.index("<body"):]
        assert "<td>/&lt;/style&gt;&lt;script&gt;alert(1)/k" in body
        assert "the-value" not in page
        redacted = shown_by_browser(cluster, "--redact")
        for text in ("img", "alert", "127.0.0.1", cluster.dir, ">n1<"):
            assert text not in redacted, text
        assert 'class="tile ' in redacted
        done = cluster.aspenctl("diagnose", "--interval", "0.1", "--report", "/no/such/folder/r")
        told(done, 1, "cannot write the file: No such file")
        assert "No problems found." in done.stdout, done


def main():
    if sys.argv[1:] == ["report"]:
        return a_browser_shows_keys_as_text()
    run_cases((a_healthy_cluster_has_no_findings, a_slow_disk, one_huge_prefix, one_churning_key,
               no_compaction, a_client_that_lists_in_a_loop, a_stalled_watcher))


if __name__ == "__main__":
    run_main(main)
