#!/usr/bin/env python3
"""Following a message's advice literally loses no acknowledged write. Each case produces a state,
reads the message, follows it, and reads all keys. Exit 77: no etcd, or nothing that restores."""
import glob
import os
import re
import shutil
import tempfile
import unittest

from members import READY, MembersTest, coded, initial_cluster, start_cluster, wait_until
from conversion import ASPENCTL, ETCD, RESTORER, can_restore, pairs, run, start_etcd
from directory_test import EXISTING, FAST, kill
from start_test import named_node
from switch_test import aspenctl, init
from verdict import skip_without


def member_flags(*members):
    return [f"--member=name={each.name},peer={each.peer_url},client={each.client_url}"
            for each in members]


def start_nodes(*members):
    for member in members:
        member.run(named_node(member, "--election-timeout=500ms", "--heartbeat-interval=50ms"))
    for member in members:
        member.wait_log("running version=")


def logged(member, text):
    """The log lines with the text, once there are any."""
    member.wait_log(text)
    return "\n".join(line for line in member.log().splitlines() if text in line)


class AdviceTest(MembersTest):
    def setUp(self):
        super().setUp()
        self.a, self.b, self.c = self.members = self.new_members("a", "b", "c")
        self.flags = [initial_cluster(self.members), *FAST]
        self.acknowledged = {}

    def write(self, member):
        key = f"key{len(self.acknowledged)}"
        member.put(key, member.name)
        self.acknowledged[coded(key)] = coded(member.name)

    def has_all_keys(self, *members):
        for member in members:
            self.assertEqual({pair["key"]: pair["value"] for pair in pairs(member)[1]},
                             self.acknowledged, member.name)

    def serves(self, member, *flags, **options):
        """One run of the member: it has all keys, and takes another."""
        member.start_ready(*FAST, *flags, **options)
        self.has_all_keys(member)
        self.write(member)
        member.stop()

    def refusal(self, member, *flags):
        member.start(*flags)
        wait_until(lambda: member.process.poll() is not None or READY in member.log(), "an end")
        self.assertIn(member.process.poll(), (3, 4), "the member must refuse to start")
        return member.log()

    def advice(self, message, pattern):
        """The groups of the pattern."""
        self.assertRegex(message, pattern)
        return re.search(pattern, message).groups()

    def move_away(self, path):
        return shutil.move(path, tempfile.mkdtemp(dir=self.folder))

    def mount(self, member, volume):
        member.kill()
        self.move_away(member.data_dir)
        os.rename(volume, member.data_dir)

    def form_nodes(self, *members):
        """Leaves a stopped cluster of aspen-node with a key."""
        start_nodes(*members)
        run(ASPENCTL, "--endpoints", members[0].client_url, "cluster", "init",
            *member_flags(*members))
        self.write(members[0])
        self.has_all_keys(*members)
        kill(members)

    def recover(self, member):
        member.kill()
        command = ["recover", "--data-dir", member.data_dir]
        confirmation = self.advice(aspenctl(member, *command), r"again with (--give-up) (\w+)")
        run(ASPENCTL, *command, *confirmation)


class SoleVoter(AdviceTest):
    def test_an_unmounted_volume(self):
        self.form_nodes(self.a)
        volume = self.move_away(self.a.data_dir)
        start_nodes(self.a)
        for words in (["diagnose", "--interval=0.1"], ["get", "key0"], ["cluster", "status"]):
            self.advice(aspenctl(self.a, *words), "had data, check --data-dir")
        self.mount(self.a, volume)
        start_nodes(self.a)
        self.has_all_keys(self.a)

    def test_data_dir_names_the_member_folder(self):
        self.serves(self.a, program=ETCD)
        for _ in ("etcd's data", "Aspen's data"):
            self.advice(self.refusal(self.a, f"--data-dir={self.a.data_dir}/member"),
                        "set --data-dir to its parent")
            self.serves(self.a)

    def put_identity_back(self):
        identity, = glob.glob(f"{self.a.data_dir}/**/identity", recursive=True)
        copy = self.move_away(identity)
        shutil.copy(copy, *self.advice(self.refusal(self.a), r"put (\S+/identity) back"))
        self.serves(self.a)

    def test_a_missing_identity(self):
        self.serves(self.a)
        self.put_identity_back()

    def test_a_missing_identity_in_a_directory_of_aspen_node(self):
        self.form_nodes(self.a)
        self.put_identity_back()

    def test_only_the_wal_placeholder_is_left(self):
        self.serves(self.a)
        moved = [self.move_away(f"{self.a.data_dir}/member/{name}") for name in ("aspen", "snap")]
        self.advice(self.refusal(self.a), "is gone. Put it back")
        for folder in moved:
            shutil.move(folder, f"{self.a.data_dir}/member")
        self.serves(self.a)

    def test_etcd_left_only_its_wal(self):
        self.serves(self.a, program=ETCD)
        self.move_away(f"{self.a.data_dir}/member/snap")
        self.a.run(named_node(self.a))
        self.advice(logged(self.a, "data directory"), "start aspen-etcd on it")
        self.a.kill()
        self.advice(self.refusal(self.a), "repair this member with etcd")
        self.serves(self.a, program=ETCD)
        self.serves(self.a)

    def test_etcd_left_only_its_database(self):
        self.serves(self.a, program=ETCD)
        self.move_away(f"{self.a.data_dir}/member/wal")
        words = self.advice(self.refusal(self.a), "(snapshot) (restore) (--skip-hash-check)")
        run(RESTORER, *words, f"{self.move_away(self.a.data_dir)}/member/snap/db", "--name=a",
            "--data-dir", self.a.data_dir, "--initial-advertise-peer-urls", self.a.peer_url,
            initial_cluster([self.a]))
        self.serves(self.a)

    def test_old_files_of_etcd_are_copied_over_the_data(self):
        self.serves(self.a, program=ETCD)
        old = shutil.copytree(self.a.data_dir, f"{self.folder}/old")
        self.serves(self.a)
        shutil.copytree(old, self.a.data_dir, dirs_exist_ok=True)
        for path in self.advice(self.refusal(self.a), r"keep Aspen's, move (\S+), (\S+) and (\S+)"):
            self.move_away(path)
        self.serves(self.a)

    def test_two_sets_of_data(self):
        self.form_nodes(self.a)
        self.b.start_ready(*FAST)
        self.b.stop()
        shutil.move(f"{self.b.data_dir}/member", self.a.data_dir)
        self.move_away(*self.advice(self.refusal(self.a), r"do not want away: (\S+), or"))
        self.serves(self.a)


class MidSwitch(AdviceTest):
    """etcd is stopped on all three members, and c has lost its volume."""

    def setUp(self):
        super().setUp()
        start_etcd(self.members, *FAST)
        self.write(self.a)
        self.has_all_keys(*self.members)
        self.header = self.a.call("maintenance/status")["header"]
        kill(self.members)
        self.move_away(self.c.data_dir)

    def start(self, *members):
        for member in members:
            member.start(*self.flags)

    def test_a_member_stays_down(self):
        self.start(self.a, self.b)
        flag = self.advice(logged(self.a, "waiting for member"),
                           "start it empty with (--initial-cluster-state) (existing)")
        self.c.start(*self.flags, *flag)
        self.has_all_keys(*self.members)

    def test_the_blank_member_refuses_an_init(self):
        self.start(self.a, self.c)
        self.c.wait_log("waiting for member")
        self.advice(init(self.c), "init: this member runs with --initial-cluster")
        self.start(self.b)
        self.has_all_keys(*self.members)

    def test_the_blank_member_has_formed_an_empty_cluster(self):
        self.c.start_ready(*FAST)
        self.start(self.a, self.b)
        flag = self.advice(logged(self.a, "belongs to another cluster"),
                           "lacks your keys, stop it.* (--initial-cluster-state) (existing)")
        self.c.stop()
        self.move_away(f"{self.c.data_dir}/member")
        self.c.start(*self.flags, *flag)
        self.has_all_keys(*self.members)

    def test_a_majority_is_unmounted(self):
        volume = self.move_away(self.b.data_dir)
        self.start(*self.members)
        self.advice(logged(self.a, "fewer than a majority"), "mount their data directories")
        self.mount(self.b, volume)
        self.start(self.b)
        self.has_all_keys(*self.members)

    def test_a_cluster_with_the_same_id_cannot_add_a_waiting_member(self):
        other, = self.new_members("other")
        start_nodes(other)
        run(ASPENCTL, "--endpoints", other.client_url, "cluster", "init", *member_flags(other),
            f"--cluster-id={int(self.header['cluster_id']):#018x}")
        # Each start raises the term, until this cluster's log looks newer than etcd's.
        for _ in range(int(self.header["raft_term"]) + 1):
            other.stop()
            start_nodes(other)
            other.put("foreign", "key")
        self.start(self.a)
        self.a.wait_log("waiting for member")
        other.call("cluster/member/add", peerURLs=[self.a.peer_url], isLearner=True)
        wait_until(lambda: re.search("refusing to join|node joined", self.a.log()), "a decision")
        self.advice(self.a.log(), "refusing to join")
        other.kill()
        self.start(self.b, self.c)
        self.has_all_keys(*self.members)


class OneOfThree(AdviceTest):
    def setUp(self):
        super().setUp()
        start_cluster(self.members, *FAST)
        self.write(self.c)
        self.c.kill()

    def test_a_lost_disk(self):
        self.move_away(self.c.data_dir)
        self.write(self.a)
        self.c.start(*self.flags)
        self.c.wait_log("the cluster exists already")
        words = self.advice(aspenctl(self.a, "diagnose", "--interval=0.1"),
                            "`aspenctl (member) (add) (--replaces)`")
        run(ASPENCTL, "--endpoints", self.a.client_url, *words, "c", *member_flags(self.c))
        self.has_all_keys(*self.members)

    def test_a_blank_member_that_lists_only_itself_refuses_an_init(self):
        self.move_away(self.c.data_dir)
        self.c.start(initial_cluster([self.c]), *FAST)
        self.c.wait_log("the cluster exists already")
        self.advice(init(self.c), "forms its cluster by itself")

    def test_an_init_on_another_node_cannot_take_a_blank_member(self):
        for flags in ([initial_cluster([self.c])], [EXISTING], [initial_cluster([self.b, self.c])]):
            other, = self.new_members(f"other{len(flags[0])}")
            other.name = "b"  # as in the list, but at another address
            start_nodes(other)
            self.move_away(self.c.data_dir)
            self.c.start(*flags, *FAST)
            self.c.wait_log('"running"')
            self.advice(aspenctl(other, "cluster", "init", *member_flags(other, self.c)),
                        "a member did not join")
            self.c.wait_log("refusing to join a new cluster")
            kill([other, self.c])

    def test_a_blank_node_refuses_an_init_while_its_cluster_runs(self):
        self.move_away(self.c.data_dir)
        start_nodes(self.c)
        self.c.wait_log("refuses this node as member")
        self.advice(init(self.c), "stop all its members first")
        other, = self.new_members("other")
        start_nodes(other)
        command = ["cluster", "init", *member_flags(other, self.c)]
        self.advice(aspenctl(other, *command), "a member did not join")
        kill([self.a, self.b])
        run(ASPENCTL, "--endpoints", other.client_url, *command)

    def test_a_copy_is_unmarked_or_replaced(self):
        def refusal_of_a_copy():
            run("cp", "-r", self.move_away(self.c.data_dir), self.c.data_dir)
            self.write(self.a)
            return self.refusal(self.c, *self.flags)
        os.remove(*self.advice(refusal_of_a_copy(), r'when it was copied, delete ([^\s"]+)'))
        self.c.start(*self.flags)
        self.has_all_keys(self.c)
        self.c.kill()
        folder, *flag = self.advice(refusal_of_a_copy(),
                                    r"move (\S+) away .*member remove, member add, (\S+) (\w+)")
        self.move_away(folder)
        run(ASPENCTL, "--endpoints", self.a.client_url, "member", "remove", "c")
        wait_until(lambda: self.a.call("cluster/member/add", peerURLs=[self.c.peer_url]), "add")
        self.c.start(*self.flags, *flag)
        self.has_all_keys(*self.members)


class QuorumLoss(AdviceTest):
    def test_an_init_finds_the_last_member_with_data(self):
        self.form_nodes(*self.members)
        for member in (self.a, self.b):
            self.move_away(member.data_dir)
        start_nodes(*self.members)
        message = aspenctl(self.a, "cluster", "init", *member_flags(*self.members))
        self.assertNotIn("empty data directory", message)
        self.advice(message, "`aspenctl recover`")
        self.recover(self.c)
        start_nodes(self.c)
        self.has_all_keys(self.c)

    def test_an_old_member_returns_after_a_recovery(self):
        self.form_nodes(*self.members)
        self.recover(self.c)
        start_nodes(self.c, self.a)
        self.write(self.c)
        self.advice(logged(self.a, "another cluster"), "check which cluster has your current data")
        self.assertNotIn("start it with an empty data directory", self.a.log())
        self.a.kill()
        self.move_away(self.a.data_dir)
        self.a.start(*FAST, EXISTING)
        self.a.wait_log("waiting for the cluster to add")
        run(ASPENCTL, "--endpoints", self.c.client_url, "member", "add", *member_flags(self.a))
        self.has_all_keys(self.a, self.c)


if __name__ == "__main__":
    skip_without(not (ETCD and can_restore()) and "etcd and etcdutl")
    unittest.main()
