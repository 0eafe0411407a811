#!/usr/bin/env python3
"""aspen-node and aspen-etcd start, form clusters and stop as the programs that run etcd expect."""
import json
import os
import shutil
import socket
import subprocess
import unittest
import urllib.request

from members import (READY, MembersTest, coded, free_ports, initial_cluster, run_once,
                     start_cluster, wait_until)

ASPEN_NODE = os.path.join(os.environ["ASPEN_BIN"], "aspen-node")
EXISTING = "--initial-cluster-state=existing"
REFUSED = "the cluster exists already"


def node_command(member, *flags):
    return [ASPEN_NODE, "--listen-client", member.client_url, "--listen-peer", member.peer_url,
            "--listen-http", f"127.0.0.1:{free_ports(1)[0]}", *flags]


def named_node(member, *flags):
    return node_command(member, "--name", member.name, "--data-dir", member.data_dir, *flags)


def page(url):
    with urllib.request.urlopen(url, timeout=20) as answer:
        return answer.read().decode()


class Node(MembersTest):
    def test_without_a_name_it_is_a_cluster_of_one(self):
        one, = self.new_members("one")
        one.run(node_command(one))
        one.wait_ready()
        one.put("k", "v")
        self.assertIn("default.aspen", one.log())
        self.assertEqual(one.stop(), 0)
        self.assertTrue(os.path.exists(os.path.join(self.folder, "default.aspen", "identity")))
        one.run(node_command(one))
        self.assertEqual(one.get("k"), "v")

    def test_with_a_name_it_says_that_it_waits_for_cluster_init(self):
        one, = self.new_members("one")
        one.run(named_node(one))
        one.wait_log("aspenctl cluster init")
        self.assertNotIn(READY, one.log())

    def test_a_static_list_forms_a_cluster(self):
        members = self.new_members("a", "b", "c")
        for member in members:
            member.run(named_node(member, initial_cluster(members)))
        members[2].put("k", "v")
        self.assertEqual(members[1].get("k"), "v")
        self.assertEqual(sorted(members[0].members()), ["a", "b", "c"])


class Cluster(MembersTest):
    def add(self, through, members, **options):
        """Adds the last of `members`, and starts it. Returns its id."""
        added = wait_until(lambda: through.call(
            "cluster/member/add", peerURLs=[members[-1].peer_url], **options), "member add")
        members[-1].start_ready(initial_cluster(members), EXISTING)
        return added["member"]["ID"]

    def test_it_waits_for_members_with_the_same_token(self):
        a, b = members = self.new_members("a", "b")
        a.start(initial_cluster(members))
        a.wait_log("waiting for member b")
        b.start(initial_cluster(members), "--initial-cluster-token=other")
        a.wait_log("--initial-cluster-token")
        b.stop()
        b.start_ready(initial_cluster(members))
        self.assertEqual(a.members()["b"]["clientURLs"], [b.client_url])

    def test_the_founder_loses_its_disk_and_is_replaced(self):
        a, b, c = members = self.new_members("a", "b", "c")
        start_cluster(members)
        a.put("k", "v")
        old = b.members()["a"]["ID"]
        a.kill()
        shutil.rmtree(a.data_dir)
        a.start(initial_cluster(members))
        a.wait_log(REFUSED)
        self.assertNotIn(READY, a.log())
        self.assertEqual(b.get("k"), "v")
        a.kill()
        shutil.rmtree(a.data_dir)
        wait_until(lambda: b.call("cluster/member/remove", ID=old), "member remove")
        self.assertNotEqual(self.add(b, [b, c, a]), old)
        self.assertEqual(a.get("k"), "v")

    def test_a_cluster_grows_from_one_as_under_kubeadm(self):
        a, b, c = members = self.new_members("a", "b", "c")
        start_cluster([a])
        a.put("k", "v")
        for count in (2, 3):
            learner = self.add(a, members[:count], isLearner=True)
            wait_until(lambda: a.call("cluster/member/promote", ID=learner), "promote")
        self.assertEqual(c.get("k"), "v")

        # Its list names it alone, and yet it must not found a second cluster.
        a.kill()
        shutil.rmtree(a.data_dir)
        a.start(initial_cluster([a]))
        a.wait_log(REFUSED)
        self.assertNotIn(READY, a.log())
        self.assertEqual(b.get("k"), "v")

    def test_a_removed_member_exits_and_stays_out(self):
        a, _, c = members = self.new_members("a", "b", "c")
        start_cluster(members)
        wait_until(lambda: c.call("cluster/member/remove", ID=c.members()["a"]["ID"]), "remove")
        self.assertEqual(a.wait_exit(), 0)
        self.assertIn("the member has been permanently removed from the cluster", a.log())
        for _ in range(2):
            a.start(initial_cluster([a]))
            a.wait_log("waiting for the cluster to add this member")
            a.kill()
        c.put("k", "v")

    def test_force_new_cluster_keeps_the_data_of_one_member(self):
        a, _, _ = members = self.new_members("a", "b", "c")
        start_cluster(members)
        revision = a.put("k", "v")
        for member in members:
            member.kill()
        for _ in range(2):
            a.start_ready(initial_cluster(members), "--force-new-cluster")
            self.assertEqual(list(a.members()), ["a"])
            self.assertEqual(a.get("k"), "v")
            self.assertGreater(a.put("other", "v"), revision)
            self.assertEqual(a.stop(), 0)

    def test_a_forgotten_force_new_cluster_splits_no_cluster(self):
        a, b = members = self.new_members("a", "b")
        a.start_ready()
        a.kill()
        a.start_ready("--force-new-cluster")
        self.add(a, members)
        a.put("k", "v")
        a.kill()
        a.start("--force-new-cluster")
        self.assertEqual(a.wait_exit(), 2)
        self.assertIn("remove the flag", a.log())
        a.start_ready()
        wait_until(lambda: set(a.members()) == {"a", "b"}, "both members are listed by name")
        a.kill()
        b.kill()
        a.start_ready("--force-new-cluster")
        self.assertEqual((list(a.members()), a.get("k")), (["a"], "v"))


class OneMember(MembersTest):
    def setUp(self):
        super().setUp()
        self.one, = self.new_members("one")

    def test_scripts_get_what_they_wait_for(self):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            systemd.bind(os.path.join(self.folder, "notify"))
            systemd.settimeout(60)
            self.one.start("-snapshot-count=10", NOTIFY_SOCKET=systemd.getsockname())
            self.assertEqual(systemd.recv(100), b"READY=1")
        self.one.call("kv/put", key=coded("k"))
        version = json.loads(page(self.one.client_url + "/version"))["etcdserver"]
        self.assertEqual(run_once("--version").stdout.splitlines()[0], "etcd Version: " + version)
        self.assertEqual(self.one.log().count("ignoring --snapshot-count"), 1)
        self.assertEqual(self.one.stop(), 0)

    def test_it_listens_on_every_url(self):
        second, metrics = (f"http://127.0.0.1:{port}" for port in free_ports(2))
        path = os.path.join(self.folder, "client.sock")
        self.one.start(f"--listen-client-urls={self.one.client_url},{second},unix://{path}",
                       f"--advertise-client-urls={self.one.client_url},{second}",
                       ETCD_LISTEN_METRICS_URLS=metrics)
        self.one.wait_ready()
        self.assertEqual(self.one.members()["one"]["clientURLs"], [self.one.client_url, second])
        self.assertIn('"health":"true"', page(second + "/health"))
        self.assertIn("etcd_server_has_leader", page(metrics + "/metrics"))
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(path)
            client.sendall(b"GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
            self.assertIn(b"etcdserver", client.makefile("rb").read())

    def test_bad_settings_and_a_busy_directory_are_reported(self):
        wrong = run_once(*self.one.flags(), "--election-timeout=fast")
        self.assertEqual(wrong.returncode, 2)
        self.assertIn("--election-timeout 'fast': expected a whole number", wrong.stderr)
        self.assertFalse(os.path.exists(self.one.data_dir))
        self.one.start_ready()
        second = run_once(*self.one.flags())
        self.assertEqual(second.returncode, 2)
        self.assertIn("is in use by another process", second.stderr)

    def live_copy(self):
        """Taken between two writes."""
        self.one.start()
        self.one.put("k", "old")
        copy = os.path.join(self.folder, "copy")
        subprocess.run(["cp", "-r", self.one.data_dir, copy], check=False)  # files come and go
        self.one.put("k", "new")
        return copy

    def test_a_live_copy_that_is_put_back_after_a_restart_is_ignored(self):
        copy = self.live_copy()
        self.one.stop()
        self.one.start_ready()
        self.one.kill()
        shutil.copytree(copy, self.one.data_dir, dirs_exist_ok=True)
        self.one.start()
        self.assertEqual(self.one.get("k"), "new")
        self.assertIn("ignoring an older copy", self.one.log())

    def test_a_live_copy_that_overwrites_the_data_of_a_sole_voter_is_used(self):
        copy = self.live_copy()
        self.one.kill()
        shutil.copytree(copy, self.one.data_dir, dirs_exist_ok=True, copy_function=shutil.copyfile)
        self.one.start()
        self.assertEqual(self.one.get("k"), "old")
        self.assertIn("writes since the copy are lost", self.one.log())

    def test_a_stopped_member_can_be_copied_and_a_killed_one_restarts(self):
        self.one.start()
        self.one.put("k", "v")
        self.one.kill()
        self.one.start()
        self.assertEqual(self.one.get("k"), "v")
        self.one.stop()
        copy = shutil.copytree(self.one.data_dir, os.path.join(self.folder, "copy"))
        self.one.start("--data-dir", copy)
        self.assertEqual(self.one.get("k"), "v")


class Manual(unittest.TestCase):
    def test_the_table_of_flags_is_up_to_date(self):
        with open(os.path.join(os.environ["ASPEN_SOURCE"], "docs/etcd/flags.md")) as file:
            self.assertEqual(file.read(), run_once("--help-markdown").stdout,
                             "run: aspen-etcd --help-markdown > docs/etcd/flags.md")


if __name__ == "__main__":
    unittest.main()
