#!/usr/bin/env python3
"""What etcd and its tools do to member/ gives what it gives with etcd, or a refusal whose advice
works. Exit 77: no etcd, or nothing that restores its snapshots."""
import filecmp
import glob
import os
import shutil
import subprocess
import tempfile
import unittest

from conversion import ASPENCTL, ETCD, RESTORER, can_restore, run, start_etcd
from members import (READY, MembersTest, initial_cluster, run_once, start_cluster, wait_until)
import releases
from verdict import skip_without

EXISTING = "--initial-cluster-state=existing"
FENCED = "etcd cannot start on this directory"
FAST = ["--election-timeout=500", "--heartbeat-interval=50"]


def tree(folder):
    """Differs after any change below the folder."""
    paths = glob.glob(f"{folder}/**", recursive=True)
    return {path: (os.stat(path).st_size, os.stat(path).st_ctime_ns) for path in paths}


def kill(members):
    for member in members:
        member.kill()


class DirectoryTest(MembersTest):
    def setUp(self):
        super().setUp()
        self.one, = self.new_members("one")
        self.member = f"{self.one.data_dir}/member"
        self.snapshot = f"{self.folder}/snapshot.db"

    def serves(self, value, *flags, then=None, save=False, **options):
        """One run of the member. It has `value`, and writes `then` before it saves a snapshot."""
        self.one.start_ready(*FAST, *flags, **options)
        self.assertEqual(self.one.get("k"), value)
        if then:
            self.one.put("k", then)
        if save:
            run("etcdctl", "--endpoints", self.one.client_url, "--dial-timeout=60s", "snapshot",
                "save", self.snapshot)
        self.one.stop()

    def refuses(self, text, *flags, **options):
        self.one.start(*flags, **options)
        wait_until(lambda: self.one.process.poll() is not None or READY in self.one.log(), "an end")
        self.assertNotIn(self.one.process.poll(), (None, 0))
        self.assertIn(text, self.one.log())

    def check(self, status, text, *flags):
        before = None if self.one.process and self.one.process.poll() is None else tree(self.folder)
        done = run_once("--check", *self.one.flags(), *flags)
        self.assertIn(text, done.stderr if status else done.stdout, done)
        self.assertEqual(done.returncode, status)
        if before is not None:
            self.assertEqual(tree(self.folder), before)

    def restored(self, member=None, members=None):
        """A new member/ with the snapshot."""
        member = member or self.one
        target = tempfile.mkdtemp(dir=self.folder) + "/restored"
        run(RESTORER, "snapshot", "restore", self.snapshot, "--name", member.name, "--data-dir",
            target, "--initial-advertise-peer-urls", member.peer_url,
            initial_cluster(members or [member]))
        return f"{target}/member"

    def swap_in(self, folder, member=None):
        path = f"{(member or self.one).data_dir}/member"
        shutil.rmtree(path, ignore_errors=True)
        os.renames(folder, path)


class OneMember(DirectoryTest):
    def test_member_folder_is_all_the_data(self):
        self.serves(None, then="saved", save=True)
        self.assertEqual(os.listdir(self.one.data_dir), ["member"])
        self.assertTrue(os.path.isfile(f"{self.member}/snap/db"))
        self.assertTrue(glob.glob(f"{self.member}/wal/*.wal"))
        self.refuses("member/snap/db", program=ETCD)
        for _ in range(2):
            self.swap_in(self.restored())
            self.serves("saved", then="later")
        os.rename(self.member, f"{self.folder}/aside")
        self.serves(None)
        self.swap_in(f"{self.folder}/aside")
        self.serves("later")
        self.assertIn("--give-up", subprocess.getoutput(
            f"{ASPENCTL} recover --data-dir {self.one.data_dir}"))

    def test_converted_files_are_never_used_again(self):
        wal = f"--wal-dir={self.folder}/wal"
        self.serves(None, wal, then="old", program=ETCD)
        self.serves("old", wal, then="new")
        self.refuses("member/snap/db", wal, program=ETCD)
        self.assertRaises(AssertionError, run, RESTORER, "snapshot", "status",
                          f"{self.member}/snap/db")
        self.serves("new", wal)
        [identity] = glob.glob(f"{self.member}/aspen/*/identity")
        os.truncate(identity, 9)
        self.refuses(f"move {self.member} away", wal)
        shutil.rmtree(f"{self.member}/aspen")
        self.refuses(f"move {self.member} away", wal)
        shutil.rmtree(self.member)
        [log] = glob.glob(f"{self.folder}/wal/aspen-log-*")
        self.refuses(f"delete {log}", wal)
        shutil.rmtree(log)
        self.serves(None, wal)

    def test_a_restore_beside_a_wal_dir(self):
        wal = f"{self.folder}/wal"
        self.serves(None, f"--wal-dir={wal}", then="saved", save=True)
        self.serves("saved", f"--wal-dir={wal}", then="later")
        self.swap_in(self.restored())
        files = f"{self.member}/wal/0*.wal"
        self.refuses(f"move {files} into the directory {wal},", f"--wal-dir={wal}")
        for path in glob.glob(files):
            shutil.move(path, wal)
        self.serves("saved", f"--wal-dir={wal}", then="restored")
        self.serves("restored", f"--wal-dir={wal}")

    def test_a_restore_that_is_copied_over_the_data_is_refused(self):
        self.serves(None, then="saved", save=True)
        self.serves("saved", then="later")
        restored = self.restored()
        shutil.copytree(restored, self.member, dirs_exist_ok=True)
        self.refuses("different histories")
        for folder in ("snap", "wal"):
            shutil.rmtree(f"{self.member}/{folder}")
        self.refuses(f"To keep its data, delete {self.member}/aspen/converted-from")
        os.remove(f"{self.member}/aspen/converted-from")
        self.serves("later")
        shutil.copytree(restored, self.member, dirs_exist_ok=True)
        shutil.rmtree(f"{self.member}/aspen")
        self.serves("saved")

    def test_a_directory_that_aspenctl_restored_is_fenced(self):
        self.serves(None, then="saved", save=True)
        shutil.rmtree(self.member)
        run(ASPENCTL, "snapshot", "restore", self.snapshot, "--data-dir", self.one.data_dir,
            "--member", f"name=one,peer={self.one.peer_url[7:]},client={self.one.client_url[7:]}")
        self.serves("saved", then="later")
        self.refuses("member/snap/db", program=ETCD)
        self.serves("later")
        shutil.rmtree(self.member)
        self.refuses("To wipe this member")

    def test_force_new_cluster_on_etcd_data(self):
        start_etcd([self.one], *FAST)
        self.one.put("k", "v")
        before = self.one.call("maintenance/status")["header"]
        self.one.kill()
        start_cluster([self.one], "--force-new-cluster")
        self.assertEqual(self.one.get("k"), "v")
        after = self.one.call("maintenance/status")["header"]
        self.assertNotEqual(after["cluster_id"], before["cluster_id"])
        self.assertGreater(int(after["revision"]), int(before["revision"]))
        # Liveness probes are answered during the conversion.
        self.assertLess(self.one.log().index('"serving"'), self.one.log().index("converting etcd"))

    def test_auto_tls_files_are_where_etcd_has_them(self):
        url = self.one.client_url.replace("http", "https")
        self.one.start("--auto-tls", "--listen-client-urls", url, "--advertise-client-urls", url)
        self.one.wait_ready()
        self.assertCountEqual(os.listdir(f"{self.one.data_dir}/fixtures/client"),
                              ["cert.pem", "key.pem"])


class Check(DirectoryTest):
    def test_settings(self):
        url = self.one.client_url.replace("http", "https")
        https = ["--listen-client-urls", url, "--advertise-client-urls", url]
        missing = f"{self.folder}/missing"
        self.check(0, "form a new, empty cluster", *https, "--auto-tls", "--log-outputs", missing)
        self.check(2, "--election-timeout", "--election-timeout=fast")
        self.check(2, missing, *https, "--cert-file", missing, "--key-file", missing)
        self.check(2, "--auth-token", f"--auth-token=jwt,priv-key={missing},sign-method=RS256")
        self.check(2, "--log-outputs", f"--log-outputs={missing}/log")
        self.check(2, "no member named", "--initial-cluster=other=http://127.0.0.1:1")

    def test_data(self):
        start_etcd([self.one], *FAST)
        self.one.put("k", "v")
        self.check(0, "etcd is running on it")
        self.assertCountEqual(os.listdir(self.member), ["snap", "wal"])
        self.one.stop()
        self.check(0, "would convert")
        self.check(4, "is in member/wal", f"--wal-dir={self.folder}/missing")
        os.rename(f"{self.member}/wal", f"{self.folder}/wal")
        self.check(4, "has no WAL", f"--wal-dir={self.folder}/missing")
        os.rename(f"{self.folder}/wal", f"{self.member}/wal")
        self.serves("v")
        self.check(0, "has Aspen's data")
        shutil.rmtree(f"{self.member}/aspen")
        self.check(3, "is gone")


class Cluster(DirectoryTest):
    def abandon_a_switch(self, members):
        """The member that has converted, and the others, on which etcd has taken a write since."""
        start_etcd(members, *FAST)
        members[0].put("k", "old")
        self.assertEqual([member.get("k") for member in members], ["old"] * 3)
        kill(members)
        # The others are joined only when the converted member's election timeout ends.
        for member in members:
            member.start(initial_cluster(members), "--election-timeout=50000")
        [chosen] = wait_until(lambda: [each for each in members if FENCED in each.log()], "a fence")
        others = [member for member in members if member is not chosen]
        kill([chosen, *others])
        start_etcd(others, *FAST)
        others[0].put("k", "new")
        kill(others)
        return chosen, others

    def test_an_abandoned_switch_loses_no_write(self):
        members = self.new_members("a", "b", "c")
        chosen, others = self.abandon_a_switch(members)
        for member in members:
            member.start(initial_cluster(members), *FAST)
        for member in others:
            # Once for the announced origin, and once for the assignment.
            wait_until(lambda: member.log().count("etcd log is newer") > 1, "both refusals")
        chosen.kill()
        shutil.rmtree(f"{chosen.data_dir}/member")
        chosen.start(initial_cluster(members), EXISTING, *FAST)
        self.assertEqual([member.get("k") for member in members], ["new"] * 3)
        chosen.wait_log("established TCP streaming connection with remote peer")

    def test_a_wiped_member_gives_an_outdated_conversion_no_quorum(self):
        members = self.new_members("a", "b", "c")
        chosen, (newer, wiped) = self.abandon_a_switch(members)
        shutil.rmtree(f"{wiped.data_dir}/member")
        for member in (wiped, newer, chosen):
            member.start(initial_cluster(members), *FAST)
            member.wait_log('"running"')
        wait_until(lambda: chosen.log().count("a member has not joined") > 1, "two offers")
        self.assertNotIn("this node joined a cluster", wiped.log())
        kill(members)
        newer.start("--force-new-cluster", *FAST)
        self.assertEqual(newer.get("k"), "new")

    def test_members_are_restored_one_at_a_time(self):
        self.serves(None, then="saved", save=True)
        members = self.new_members("a", "b", "c")
        start_cluster(members, *FAST)
        members[0].put("k", "later")
        # The member with the highest address converts, after the rest has refused it.
        members.sort(key=lambda member: member.peer_url, reverse=True)
        for member in members:
            member.kill()
            self.swap_in(self.restored(member, members), member)
            member.start(initial_cluster(members), *FAST)
            if member is members[0]:
                member.wait_log('"level":"error"')
        self.assertEqual([member.get("k") for member in members], ["saved"] * 3)
        self.assertEqual(sum("converting etcd" in member.log() for member in members), 1)

    def test_an_old_copy_of_the_first_member_founds_no_second_cluster(self):
        self.serves(None, then="old", program=ETCD)
        old = shutil.copytree(self.member, f"{self.folder}/old")
        members = [self.one, *self.new_members("two")]
        self.one.start(*FAST)
        self.one.put("k", "new")
        wait_until(lambda: self.one.call("cluster/member/add", peerURLs=[members[1].peer_url],
                                         isLearner=True), "member add")
        members[1].start_ready(initial_cluster(members), EXISTING, *FAST)
        self.one.kill()
        self.swap_in(old)
        self.one.start(initial_cluster(members), EXISTING)
        self.one.wait_log("move member/ away")
        self.assertNotIn(FENCED, self.one.log())


class Released(DirectoryTest):
    """Release 0.3.0 has converted a restore of "saved", and written "later"."""

    def setUp(self):
        super().setUp()
        releases.extract("09a013e-converted", self.folder)

    def test_upgrade(self):
        self.check(0, "move that folder into member/")
        self.serves("later", then="upgraded")
        self.refuses("member/snap/db", program=ETCD)
        self.serves("upgraded")
        self.assertEqual(os.listdir(self.one.data_dir), ["member"])

    def test_member_folder_was_deleted_to_reclaim_space(self):
        shutil.rmtree(self.member)
        self.serves("later")

    def test_an_interrupted_fence_is_finished(self):
        os.renames(f"{self.member}/snap/db", f"{self.member}/snap/before-aspen/db")
        self.serves("later")
        self.assertCountEqual(os.listdir(f"{self.member}/wal"), ["aspen.wal", "before-aspen"])

    def test_a_crash_between_the_fence_and_the_move(self):
        self.serves("later", then="upgraded")
        os.rename(f"{self.member}/aspen", f"{self.one.data_dir}/aspen")
        self.serves("upgraded")
        self.assertEqual(os.listdir(self.one.data_dir), ["member"])

    def test_the_data_stays_outside_a_member_folder_on_another_volume(self):
        if not os.path.ismount("/dev/shm") or self.folder.startswith("/dev/shm"):
            self.skipTest("needs /dev/shm as a second file system")
        volume = self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm"))
        os.symlink(shutil.move(self.member, volume), self.member)
        self.serves("later", then="upgraded")
        self.assertIn("stays outside member/", self.one.log())
        self.refuses("member/snap/db", program=ETCD)
        self.serves("upgraded")

    def test_the_self_signed_certificate_is_kept(self):
        url = self.one.client_url.replace("http", "https")
        flags = ["--auto-tls", "--listen-client-urls", url, "--advertise-client-urls", url]
        self.one.start_ready(*flags, "--data-dir", f"{self.folder}/other")
        self.one.stop()
        made, old = f"{self.folder}/other/fixtures/client", f"{self.one.data_dir}/aspen/self-signed"
        os.mkdir(old)
        shutil.copy(f"{made}/cert.pem", f"{old}/client.crt")
        shutil.copy(f"{made}/key.pem", f"{old}/client.key")
        self.one.start_ready(*flags)
        self.assertTrue(filecmp.cmp(f"{made}/cert.pem",
                                    f"{self.one.data_dir}/fixtures/client/cert.pem"))

    def test_a_refusal_leaves_the_old_layout(self):
        [identity] = glob.glob(f"{self.one.data_dir}/aspen/*/identity")
        os.truncate(identity, 9)
        before = tree(self.one.data_dir)
        self.refuses("identity file")
        self.assertEqual(tree(self.one.data_dir), before)

    def test_two_sets_of_data_are_refused(self):
        shutil.copytree(f"{self.one.data_dir}/aspen", f"{self.folder}/stopped")
        self.serves("later")
        os.rename(f"{self.folder}/stopped", f"{self.one.data_dir}/aspen")
        self.refuses("two sets of Aspen's data")

    def test_the_previous_release_opens_the_result(self):
        if missing := releases.missing(releases.PREVIOUS, ["aspen-etcd"]):
            self.skipTest(missing)
        releases.unpack(releases.PREVIOUS, self.folder, ["aspen-etcd"])
        self.serves("later", then="upgraded")
        self.serves("upgraded", then="rolled back", program=f"{self.folder}/aspen-etcd")
        self.serves("rolled back")

    def test_the_same_snapshot_was_restored_again(self):
        # etcd derives the IDs from the peer URL, which was this one. Nothing connects to it.
        listen, self.one.peer_url = self.one.peer_url, "http://127.0.0.1:17101"
        self.swap_in(self.restored())
        self.check(0, "move the superseded data", "--listen-peer-urls", listen)
        self.serves("saved", "--listen-peer-urls", listen)

    def test_a_copy_without_times_is_no_restore(self):
        copy = tempfile.mkdtemp(dir=self.folder)
        run("cp", "-r", f"{self.one.data_dir}/aspen", self.member, copy)
        self.serves("later", "--data-dir", copy)

    def test_kubeadm_puts_its_copy_back_after_the_upgrade(self):
        self.serves("later", then="upgraded")
        run("cp", "-r", f"{self.folder}/killed/.", self.one.data_dir)
        self.check(0, "move the superseded data")
        self.serves("upgraded")


if __name__ == "__main__":
    found = ETCD and shutil.which("etcdctl") and can_restore()
    skip_without(not found and "etcd, etcdctl and etcdutl")
    unittest.main()
