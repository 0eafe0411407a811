#!/usr/bin/env python3
"""`aspenctl import etcd`: keys, bytes of any kind and leases are copied; what is here alone is not
deleted unasked; a move under writes, while the leader dies, loses nothing; the destination refuses
clients' writes until the cutover.

Exit 77: there is no etcd or etcdctl.
"""
import os
import shutil
import signal
import threading
from unittest import mock

import search_path  # noqa: F401
import aspenctl
import etcdctl
from aspenctl import Running, ask, expect, follow_into, run
from auth_client import enable_auth
from cluster import Cluster, EtcdCluster
from sites import demote, follow, promote, wait_caught_up
from standby_location_test import wait_archived, wait_backups
from verdict import must, run_cases, run_main, told

KEYS = 700  # several pages and transactions


def content(cluster, prefix=""):
    """Keys, values and leases; revisions are each cluster's own."""
    kvs = ask(cluster.endpoints(), "get", prefix, "--prefix")["kvs"]
    return [{name: value for name, value in kv.items()
             if name.startswith(("key", "value")) or name == "lease"} for kv in kvs]


def equal(etcd, aspen, prefix=""):
    there = content(etcd, prefix)
    expect(content(aspen, prefix), there, "what was copied")
    return len(there)


def import_etcd(etcd, aspen, *flags):
    return run(aspen.endpoints(), "-o", "json", "import", "etcd", "--from", etcd.endpoints(),
               *flags)


def fill(etcd):
    for first in range(0, KEYS, 100):
        puts = "".join(f"put app/{number:04} value-{number}\n"
                       for number in range(first, first + 100))
        etcdctl.output(aspenctl.newest_etcdctl(), etcd.endpoints(), "txn", stdin=f"\n{puts}\n\n")


def all_is_copied(etcd, aspen):
    fill(etcd)
    lease = ask(etcd.endpoints(), "lease", "grant", "300")["lease"]
    aspenctl.etcd(etcd.endpoints(), "put", "leased", "1", f"--lease={lease}")
    must(import_etcd(etcd, aspen))
    expect(equal(etcd, aspen), KEYS + 1, "keys")
    left = ask(aspen.endpoints(), "lease", "time-to-live", lease, "--keys")
    expect([left["granted_ttl_seconds"], left["keys"]], [300, [{"key": "leased"}]], "the lease")
    again = import_etcd(etcd, aspen)
    if '"written": 0' not in again.stdout:
        raise AssertionError(f"what is equal is not written again: {again.stdout}{again.stderr}")


def own_keys_stay_unless_told(etcd, aspen):
    ask(aspen.endpoints(), "put", "app/own", "x")
    before = content(aspen)
    ask(etcd.endpoints(), "put", "app/new", "y")
    refused = import_etcd(etcd, aspen)
    expect(refused.returncode, 1, refused.stderr)
    if "app/own" not in refused.stderr or "--replace" not in refused.stderr:
        raise AssertionError(refused.stderr)
    expect(content(aspen), before, "after a refusal")
    expect(import_etcd(etcd, aspen, "--prefix", "app/n").returncode, 0, "another range")
    expect(import_etcd(etcd, aspen, "--replace").returncode, 0, "--replace")
    equal(etcd, aspen)
    ask(aspen.endpoints(), "put", "app/new", "changed after the cutover")
    before = content(aspen)
    told(import_etcd(etcd, aspen), 1, "app/new", "--replace")
    expect(content(aspen), before, "after a second run")
    expect(import_etcd(etcd, aspen, "--replace").returncode, 0, "--replace")
    equal(etcd, aspen)


def a_second_run_brings_back_no_deleted_key(etcd, aspen):
    ask(aspen.endpoints(), "del", "app/new")
    before = content(aspen)
    for scope in ((), ("--prefix", "app/"), ("--allow-writes",)):
        told(import_etcd(etcd, aspen, *scope), 1, "app/new", "--replace")
    expect(content(aspen), before, "after a refusal")
    expect(ask(aspen.endpoints(), "prefix", "list")["fences"], [], "fences")
    must(import_etcd(etcd, aspen, "--replace"))
    equal(etcd, aspen)


def the_way_back(etcd, aspen):
    for key in ("back/1", "back/2"):
        ask(aspen.endpoints(), "put", key, "x")
    for refused in (import_etcd(aspen, etcd, "--prefix", "back/", "--replace"),
                    run(aspen.endpoints(), "mirror", "--to", etcd.endpoints())):
        told(refused, 1, "cannot refuse clients' writes", "--allow-writes")
    expect(content(etcd, "back/"), [], "after a refusal")
    must(import_etcd(aspen, etcd, "--prefix", "back/", "--allow-writes"))
    expect(equal(aspen, etcd, "back/"), 2, "keys")
    ask(etcd.endpoints(), "del", "back/1")
    told(run(aspen.endpoints(), "mirror", "--to", etcd.endpoints(), "--prefix", "back/",
             "--allow-writes"), 1, "back/1", "--replace", "resume")
    expect(len(content(etcd, "back/")), 1, "keys after a refusal")
    must(import_etcd(aspen, etcd, "--prefix", "back/", "--allow-writes", "--replace"))
    expect(equal(aspen, etcd, "back/"), 2, "keys")
    told(run(etcd.endpoints(), "import", "abort"), 1, "is etcd")


def a_mirror(etcd, aspen):
    """What changes here changes there, until it is interrupted."""
    ask(aspen.endpoints(), "put", "mirror/1", "x")
    with Running(aspen.endpoints(), "mirror", "--to", etcd.endpoints(), "--prefix",
                 "mirror/", "--allow-writes") as mirror:
        mirror.wait_for(lambda _: len(content(etcd, "mirror/")) == 1, "the first copy")
        ask(aspen.endpoints(), "put", "mirror/2", "y")
        mirror.wait_for(lambda _: len(content(etcd, "mirror/")) == 2, "the change")
        expect(mirror.end(signal.SIGINT), 0, mirror.errors())
    expect(equal(aspen, etcd, "mirror/"), 2, "keys")


def a_cluster_is_not_copied_onto_itself(_, aspen):
    done = import_etcd(aspen, aspen, "--follow")
    expect(done.returncode, 1, done.stderr)
    ask(aspen.endpoints(), "del", "not/fenced")


def an_import_that_slept_copies_what_ended_meanwhile(etcd, aspen):
    """Without a fence, as in a destination that is etcd, a copied lease can expire."""
    lease = ask(etcd.endpoints(), "lease", "grant", "5")["lease"]
    with Running(etcd.endpoints(), "-o", "json", "lease", "keep-alive", lease) as holder, \
            Running(aspen.endpoints(), "import", "etcd", "--from", etcd.endpoints(),
                    "--prefix", "held", "--follow", "--allow-writes") as move:
        holder.wait_for(lambda h: h.rows(), "a renewal")
        aspenctl.etcd(etcd.endpoints(), "put", "held", "1", f"--lease={lease}")
        move.wait_for(lambda _: len(content(aspen, "held")) == 1, "the copy")
        move.process.send_signal(signal.SIGSTOP)
        move.wait_for(lambda _: not content(aspen, "held"), "the end of its lease")
        move.process.send_signal(signal.SIGCONT)
        move.wait_for(lambda _: len(content(aspen, "held")) == 1, "its return")
        expect(move.end(signal.SIGINT), 0, move.errors())
        expect(equal(etcd, aspen, "held"), 1, "keys")


def an_etcd_that_asks_for_certificates(_, aspen):
    with EtcdCluster.formed(1, tls=True) as etcd:
        shown = etcd.certificates
        files = (("cacert", shown.ca), ("cert", shown.cert), ("key", shown.key))
        ask(etcd.endpoints(), *(word for name, path in files for word in (f"--{name}", path)),
            "put", "secured", "x")
        flags = [word for name, path in files for word in (f"--from-{name}", path)]
        must(import_etcd(etcd, aspen, "--prefix", "secured", *flags))
        expect(len(content(aspen, "secured")), 1, "keys")


def a_move_under_writes(etcd, aspen):
    stop = threading.Event()
    written = []

    def write():
        while not stop.is_set():
            number = len(written)
            command = ["del", f"app/{number:04}"] if number % 3 == 0 else [
                "put", f"app/{number % 40:04}", f"moved-{number}"]
            ask(etcd.endpoints(), *command)
            written.append(number)

    writer = threading.Thread(target=write)
    with Running(aspen.endpoints(), "import", "etcd", "--from", etcd.endpoints(),
                 "--follow") as move:
        move.wait_for(lambda m: "copying further changes" in m.errors(), "the first pass")
        writer.start()
        try:
            aspen.kill(aspen.leader())
            move.wait_for(lambda _: len(written) > 150, "writes", limit_s=120)
        finally:
            stop.set()
            writer.join()
        lease = ask(etcd.endpoints(), "lease", "grant", "4")["lease"]
        with Running(etcd.endpoints(), "-o", "json", "lease", "keep-alive", lease) as holder:
            holder.wait_for(lambda h: h.rows(), "a renewal")
            aspenctl.etcd(etcd.endpoints(), "put", "short", "1", f"--lease={lease}")
            move.wait_for(lambda _: len(content(aspen, "short")) == 1, "the leased key")
            # By then its time has passed twice: it lives here because its holder renews it there.
            renewals = len(holder.rows())
            holder.wait_for(lambda h: len(h.rows()) > renewals + 6, "renewals")
            expect(len(content(aspen, "short")), 1, "a lease that is renewed at the etcd")
        expect(move.end(signal.SIGINT), 0, move.errors())
    equal(etcd, aspen)


def a_copy_outlives_an_etcd_that_lost_its_disk(_, aspen):
    with Cluster(1) as source:
        for _ in range(2):
            source.bootstrap()
            if not content(aspen, "only/"):
                ask(source.endpoints(), "put", "only/one", "x")
            done = import_etcd(source, aspen, "--prefix", "only/", "--replace")
            source.kill(0)
            source.wipe(0)
    expect(done.returncode, 1, done.stderr)
    expect("has no keys in this range" in done.stderr, True, done.stderr)
    expect(len(content(aspen, "only/")), 1, "keys")


def a_copy_outlives_an_etcd_that_was_put_back(_, aspen):
    with EtcdCluster.formed(1) as source:
        ask(source.endpoints(), "put", "aged/old", "x")
        source.kill(0)
        backup = source.data_dir(0) + ".backup"
        shutil.copytree(source.data_dir(0), backup)
        source.start_ready(0)
        ask(source.endpoints(), "put", "aged/new", "y")
        command = ("import", "etcd", "--from", source.endpoints(), "--prefix", "aged/", "--follow",
                   "--replace", "--copied-file", os.path.join(aspen.dir, "copied"))
        with Running(aspen.endpoints(), *command) as move:
            move.wait_for(lambda m: "copying further changes" in m.errors(), "the first pass")
            source.kill(0)
            shutil.rmtree(source.data_dir(0))
            shutil.move(backup, source.data_dir(0))
            source.start(0)
            expect(move.wait(), 1, move.errors())
            expect("rolled back to an older state" in move.errors(), True, move.errors())
        expect(run(aspen.endpoints(), *command).returncode, 1, "when it is started again")
    ask(aspen.endpoints(), "import", "abort", "--prefix", "aged/")
    expect(len(content(aspen, "aged/")), 2, "keys")


def an_interruption_lets_the_etcd_alone(etcd, aspen):
    """Also where there is nothing to copy yet: nobody has said that the move is over."""
    word, mark = (os.path.join(aspen.dir, name) for name in ("no-word", "empty-mark"))
    with Running(aspen.endpoints(), "import", "etcd", "--from", etcd.endpoints(), "--prefix",
                 "nobody/", "--follow", "--fence", "--until-file", word, "--while-equal",
                 mark) as move:
        move.wait_for(lambda _: os.path.exists(mark), "both are equal")
        expect(move.end(signal.SIGTERM), 1, "an interruption")
    ask(etcd.endpoints(), "put", "app/accepted", "1")
    told(import_etcd(etcd, aspen, "--replace"), 1, "import abort --prefix nobody/")
    ask(aspen.endpoints(), "import", "abort", "--prefix", "nobody/")


def a_move_at_a_word(etcd, aspen):
    """As in a pod: an interruption is no end; the word is, and lets no write through."""
    word, mark = (os.path.join(aspen.dir, name) for name in ("word", "mark"))
    open(word, "w", encoding="utf-8").close()
    command = ("import", "etcd", "--from", etcd.endpoints(), "--replace", "--follow", "--fence",
               "--until-file", word, "--while-equal", mark)
    with Running(aspen.endpoints(), *command) as move:
        move.wait_for(lambda _: os.path.exists(mark), "both are equal")
        expect(move.end(signal.SIGTERM), 1, "an interruption")
        expect(os.path.exists(mark), False, "the mark behind it")
    ask(etcd.endpoints(), "put", "app/late", "1")
    with open(word, "w", encoding="utf-8") as file:
        file.write("yes")
    with Running(aspen.endpoints(), *command) as move:
        expect(move.wait(), 0, move.errors())
    keys = equal(etcd, aspen)
    refused = run(etcd.endpoints(), "put", "app/later", "1")
    expect(refused.returncode != 0 and "space" in refused.stderr, True, refused.stderr)
    ask(etcd.endpoints(), "alarm", "disarm")
    ask(etcd.endpoints(), "put", "app/later", "1")
    expect(keys > 0, True, "keys")


def following(target, *command):
    move = Running(target.endpoints(), *command)
    move.wait_for(lambda m: "copying further changes" in m.errors(), "the first pass")
    return move


def refuses_writes(aspen, lease):
    for command in (("put", "shop/new", "x"), ("put", "shop/a", "x"), ("del", "shop/a"),
                    ("del", "s", "--prefix"), ("lease", "revoke", lease)):
        told(run(aspen.endpoints(), *command), 1, "until the cutover", "aspenctl import abort")


def the_destination_is_read_only_until_the_cutover(*scope):
    with EtcdCluster.formed(1) as etcd, Cluster.formed(3) as aspen:
        lease = ask(etcd.endpoints(), "lease", "grant", "300")["lease"]
        aspenctl.etcd(etcd.endpoints(), "put", "shop/a", "1", f"--lease={lease}")
        ask(etcd.endpoints(), "put", "shop/b", "1")
        command = ("import", "etcd", "--from", etcd.endpoints(), "--follow", *scope)
        with following(aspen, *command):
            refuses_writes(aspen, lease)
            expect(run(aspen.endpoints(), "put", "other", "x").returncode, 0 if scope else 1,
                   "a key outside the prefix")
            expect(equal(etcd, aspen, "shop/"), 2, "keys")
        # The importer was killed.
        leader = aspen.wait_leader()
        aspen.kill(leader)
        aspen.wait_leader()
        refuses_writes(aspen, lease)
        expect(ask(aspen.endpoints(), "prefix", "list")["fences"][0]["state"], "importing", "state")
        ask(etcd.endpoints(), "del", "shop/b")
        told(import_etcd(etcd, aspen, "--allow-writes", *scope), 1, "without --allow-writes")
        with following(aspen, *command) as first, following(aspen, *command) as second:
            ask(etcd.endpoints(), "put", "shop/c", "1")
            expect(first.wait(), 1, "an importer that was taken over")
            refuses_writes(aspen, lease)
            ask(etcd.endpoints(), "put", "shop/last", "1")
            expect(second.end(signal.SIGINT), 0, second.errors())
        expect(equal(etcd, aspen, "shop/"), 3, "keys")
        ask(aspen.endpoints(), "put", "shop/new", "x")
        ask(aspen.endpoints(), "lease", "revoke", lease)


def a_lease_outlives_a_dead_importer_and_ends_after_the_cutover(etcd, _):
    lease = ask(etcd.endpoints(), "lease", "grant", "3")["lease"]
    with Cluster.formed(1) as aspen, \
            Running(etcd.endpoints(), "lease", "keep-alive", lease) as holder:
        aspenctl.etcd(etcd.endpoints(), "put", "brief", "1", f"--lease={lease}")
        with following(aspen, "import", "etcd", "--from", etcd.endpoints(), "--follow"):
            pass
        longer = ask(aspen.endpoints(), "lease", "grant", "4")["lease"]
        holder.wait_for(lambda _: longer not in run(aspen.endpoints(), "lease", "list").stdout,
                        "the end of a longer lease")
        expect(len(content(aspen, "brief")), 1, "keys")
        must(import_etcd(etcd, aspen))
        holder.wait_for(lambda _: not content(aspen, "brief"), "the end of the copied lease")


def an_aborted_mirror_changes_nothing_more(*_):
    with Cluster.formed(1) as source, Cluster.formed(1) as target, Cluster.formed(1) as other:
        ask(source.endpoints(), "put", "a", "source")
        ask(other.endpoints(), "put", "b", "other")
        told(run(target.endpoints(), "import", "abort"), 1, "no unfinished migration")
        with following(source, "mirror", "--to", target.endpoints()) as mirror:
            told(run(target.endpoints(), "put", "a", "client"), 1, "until the cutover")
            told(import_etcd(other, target), 1, "--replace")
            expect(must(run(target.endpoints(), "import", "abort")).strip(),
                   "Clients can write again. The keys copied so far are kept.", "the output")
            ask(target.endpoints(), "put", "a", "client")
            ask(source.endpoints(), "put", "a", "later")
            expect(mirror.wait(), 1, mirror.errors())
        expect(content(target)[0]["value"], "client", "the acknowledged write")


def backups_and_standbys_have_the_fence(*_):
    with Cluster.formed(1) as source, Cluster.formed(1) as target, Cluster.formed(1) as standby:
        place = os.path.join(target.dir, "backups")
        ask(source.endpoints(), "put", "a", "1")
        with follow_into(target.endpoints(), place) as archiver, \
                follow(standby, target) as follower:
            wait_backups(archiver, place, 1)
            with following(source, "mirror", "--to", target.endpoints()) as mirror:
                wait_caught_up(follower, standby, target)
                fenced = ask(target.endpoints(), "get", "a")["kvs"][0]["mod_revision"]
                ask(source.endpoints(), "put", "b", "1")
                ask(target.endpoints(), "compact", str(fenced))
                expect(mirror.end(signal.SIGINT), 0, mirror.errors())
            opened = ask(target.endpoints(), "put", "c", "1")["revision"]
            wait_caught_up(follower, standby, target)
            wait_archived(archiver, target)
            promote(standby, demote(target))
        ask(standby.endpoints(), "put", "d", "1")
        for revision, status in ((fenced, 1), (opened, 0)):
            with Cluster(1) as copy:
                must(copy.aspenctl("backup", "restore", place, "--revision", str(revision),
                                   *copy.restore_flags(0)))
                copy.start_ready(0)
                told(run(copy.endpoints(), "put", "e", "1"), status)


def only_root_can_fence(etcd, _):
    ask(etcd.endpoints(), "put", "shop/a", "1")
    with Cluster.formed(1, flags=["--bcrypt-cost", "4"]) as aspen:
        enable_auth(aspen).add_tenant("shop")
        with mock.patch.dict(os.environ, ASPEN_USER="shop", ASPEN_PASSWORD="shop-secret"):
            told(import_etcd(etcd, aspen, "--prefix", "shop/"), 1, "root", "--allow-writes")
            expect(content(aspen, "shop/"), [], "after a refusal")
            must(import_etcd(etcd, aspen, "--prefix", "shop/", "--allow-writes"))
            expect(len(content(aspen, "shop/")), 1, "keys")


def main():
    etcdctl.command_line(against_etcd=False)
    etcdctl.need_etcd()
    with EtcdCluster(1) as etcd, Cluster() as aspen:
        for cluster in (etcd, aspen):
            cluster.bootstrap()
        run_cases((all_is_copied, own_keys_stay_unless_told,
                   a_second_run_brings_back_no_deleted_key, the_way_back, a_mirror,
                   a_move_under_writes, a_cluster_is_not_copied_onto_itself,
                   an_import_that_slept_copies_what_ended_meanwhile,
                   an_etcd_that_asks_for_certificates, an_interruption_lets_the_etcd_alone,
                   a_copy_outlives_an_etcd_that_lost_its_disk,
                   a_copy_outlives_an_etcd_that_was_put_back, a_move_at_a_word,
                   a_lease_outlives_a_dead_importer_and_ends_after_the_cutover,
                   an_aborted_mirror_changes_nothing_more, backups_and_standbys_have_the_fence,
                   only_root_can_fence), etcd, aspen)
    for scope in ((), ("--prefix", "shop/")):
        run_cases((the_destination_is_read_only_until_the_cutover,), *scope)


if __name__ == "__main__":
    run_main(main)
