#!/usr/bin/env python3
"""No acknowledged write disappears quietly: not with a damaged end of the log, not with files that
vanish under a running member, and not through --wal-dir. Cases with etcd or release 0.5.0 are
skipped without etcd on PATH or ASPEN_RELEASED."""
import lzma
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from members import (ASPEN_ETCD, MembersTest, coded, initial_cluster, run_once, start_cluster,
                     wait_until)
from conversion import ASPENCTL, ETCD, run
from directory_test import EXISTING, FAST
from live_copy_test import content, copy_tree
from start_test import named_node

RELEASED = pathlib.Path(os.environ.get("ASPEN_RELEASED", "/nonexistent"), "edc860c/aspen-etcd.xz")
HINT_BYTES = 72


def segment_in(folder):
    segment, = pathlib.Path(folder).rglob("0000000000000001.log")
    return segment


def overwrite(path, offset, data):
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), data, offset)


class LogFilesTest(MembersTest):
    def setUp(self):
        super().setUp()
        self.one, self.two, self.three = self.new_members("one", "two", "three")
        self.wal = pathlib.Path(self.folder, "fast", "wal")
        self.flag = f"--wal-dir={self.wal}"

    def serves(self, value, *flags, then=None, **options):
        self.one.start_ready(*FAST, *flags, **options)
        self.assertEqual(self.one.get("k"), value)
        if then:
            self.one.put("k", then)

    def refuses(self, status, text, *flags, member=None, **options):
        member = member or self.one
        member.start(*FAST, *flags, **options)
        self.assertEqual(member.wait_exit(), status, member.log())
        self.assertIn(text, member.log())

    def start_node(self, *flags):
        self.one.run(named_node(self.one, "--election-timeout=500ms", "--heartbeat-interval=50ms",
                                f"--initial-cluster=one={self.one.peer_url[7:]}", *flags))

    def tear_last_write(self, folder, *flags):
        self.serves(None, *flags, then="kept")
        self.one.put("k", "in flight" + "x" * 100)
        self.one.kill()
        segment = segment_in(folder)
        data = segment.read_bytes()
        segment.write_bytes(data[:data.index(b"x" * 100)].ljust(len(data), b"\0"))

    def assert_torn_write_is_in(self, folder):
        copy = re.search(r'dropped an incomplete write.*"(/[^"]*/torn-[^"]*)"', self.one.log())[1]
        self.assertTrue(pathlib.Path(copy).is_relative_to(folder), copy)
        self.assertIn(b"in flight", pathlib.Path(copy).read_bytes())


class DamagedTail(LogFilesTest):
    def damage_last_write(self, member, folder):
        """Kills the member once its log is idle, and zeroes the write and what is near it."""
        member.put("k", "the last write")
        segment = segment_in(folder)

        def recorded():
            data = segment.read_bytes()
            synced = int.from_bytes(data[-HINT_BYTES:][40:48], "little")
            return 0 < data.find(b"the last write") < synced and data.find(b"the last write")
        offset = wait_until(recorded, "the end of the log is recorded")
        member.kill()
        overwrite(segment, offset + 4, bytes(4096))

    def test_a_sole_voter_refuses_and_its_advice_works(self):
        for flags, folder in (([], self.one.data_dir), ([self.flag], self.wal)):
            self.serves(None, *flags, then="kept")
            self.damage_last_write(self.one, folder)
            self.refuses(4, "a synced record is damaged", *flags)
            run(ASPENCTL, *re.search("`aspenctl (recover .*?)`", self.one.log())[1].split())
            self.serves("kept", *flags)
            self.assertGreater(self.one.put("k", "later"), 4)
            self.one.stop()
            copy, = pathlib.Path(self.one.data_dir).rglob("torn-*")
            self.assertIn(b"the ", copy.read_bytes())
            segment_in(folder)
            shutil.rmtree(self.one.data_dir)

    def test_a_member_of_a_cluster_refuses_and_its_advice_works(self):
        members = [self.one, self.two, self.three]
        start_cluster(members, *FAST)
        self.damage_last_write(self.one, self.one.data_dir)
        self.refuses(4, "a synced record is damaged")
        shutil.move(re.search(r"move everything in (\S+) away", self.one.log())[1],
                    f"{self.folder}/away")
        old = self.two.members()["one"]["ID"]
        wait_until(lambda: self.two.call("cluster/member/remove", ID=old), "member remove")
        wait_until(lambda: self.two.call("cluster/member/add", peerURLs=[self.one.peer_url]),
                   "member add")
        self.serves("the last write", initial_cluster(members), EXISTING)

    def test_a_clean_stop_records_the_end(self):
        self.serves(None, then="the last write")
        self.one.stop()
        segment = segment_in(self.one.data_dir)
        overwrite(segment, segment.read_bytes().index(b"the last write"), bytes(4096))
        self.refuses(4, "a synced record is damaged")

    def test_a_torn_write_is_kept_in_the_file_that_the_log_names(self):
        self.tear_last_write(self.one.data_dir)
        self.serves("kept")
        self.assert_torn_write_is_in(segment_in(self.one.data_dir).parent)


class VanishedFiles(LogFilesTest):
    def test_the_member_stops_and_acknowledges_nothing(self):
        data = pathlib.Path(self.one.data_dir)

        def replace_segment():
            os.rename(shutil.copy(segment_in(data), self.folder), segment_in(data))
        # A write follows the losses that must fail it. After the others, the member is idle.
        for flags, lose, writes in (
                ([], lambda: shutil.rmtree(data, ignore_errors=True), False),
                ([], lambda: data.rename(f"{self.folder}/moved"), True),
                ([], lambda: segment_in(data).unlink(), True),
                ([], replace_segment, True),
                ([], lambda: shutil.rmtree(data / "state", ignore_errors=True), False),
                ([], (data / "identity").unlink, False),
                ([self.flag], lambda: shutil.rmtree(self.wal, ignore_errors=True), False),
                ([self.flag], lambda: shutil.rmtree(data, ignore_errors=True), True)):
            self.start_node(*flags)
            self.one.put("k", "v")
            lose()
            if writes:
                self.assertRaises(OSError, self.one.call, "kv/put", key=coded("lost"))
            self.assertEqual(self.one.wait_exit(), 4, self.one.log())
            self.assertIn("were deleted or replaced", self.one.log())
            for folder in (data, self.wal):
                shutil.rmtree(folder, ignore_errors=True)


class WalDir(LogFilesTest):
    def assert_log_is_in_wal_dir(self, value):
        self.assertIn(value.encode(), segment_in(self.wal).read_bytes())
        self.assertEqual(list(pathlib.Path(self.one.data_dir).rglob("0000000000000001.log")), [])
        self.assertIn(value, run(ASPENCTL, "log", "dump", "--data-dir", self.one.data_dir))

    def test_aspen_node(self):
        self.start_node(self.flag)
        self.one.put("k", "in the log")
        self.one.kill()
        self.assert_log_is_in_wal_dir("in the log")
        self.start_node()
        self.assertEqual(self.one.wait_exit(), 3)
        self.start_node(self.flag)
        self.assertEqual(self.one.get("k"), "in the log")

    def test_a_wrong_directory_is_refused_by_the_start_and_by_check(self):
        self.serves(None, self.flag, then="v")
        self.one.stop()
        other = pathlib.Path(self.folder, "other")
        self.refuses(3, f"the member with --data-dir {self.one.data_dir}", self.flag,
                     member=self.two)
        for flags in ([], [f"--wal-dir={other}"]):
            self.refuses(3, f"start it with --wal-dir {self.wal}", *flags)
            self.assertEqual(run_once("--check", *self.one.flags(), *flags).returncode, 3)
        self.wal.rename(other)
        self.refuses(4, f"it was in {self.wal}", self.flag)
        self.assertEqual(run_once("--check", *self.one.flags(), self.flag).returncode, 4)
        self.serves("v", f"--wal-dir={other}")

    def delete_former_log(self, *flags):
        """As the refusal of an empty data directory says."""
        self.refuses(3, "the data directory has no member", self.flag, *flags)
        shutil.rmtree(re.search(r'To start as a new node, delete ([^"\s]+)', self.one.log())[1])

    def test_an_empty_data_directory_never_serves_beside_its_log(self):
        self.serves(None, self.flag, then="first")
        self.one.kill()
        unmounted = pathlib.Path(self.one.data_dir).rename(f"{self.folder}/unmounted")
        for flags in ([], [EXISTING], ["--force-new-cluster"]):
            self.refuses(3, "mount the volume of --data-dir", self.flag, *flags)
        self.assertEqual(run_once("--check", *self.one.flags(), self.flag).returncode, 3)
        self.assertFalse(os.path.exists(self.one.data_dir))
        unmounted.rename(self.one.data_dir)
        self.serves("first", self.flag)
        self.one.stop()
        shutil.rmtree(f"{self.one.data_dir}/member")
        self.delete_former_log()
        self.serves(None, self.flag)

    def test_a_wiped_member_rejoins(self):
        members = [self.one, self.two, self.three]
        for member, flags in zip(members, ([self.flag], [], [])):
            member.start(*FAST, initial_cluster(members), *flags)
        self.one.put("k", "v")
        old = int(self.one.call("maintenance/status")["header"]["member_id"])
        self.one.stop()
        shutil.rmtree(f"{self.one.data_dir}/member")
        wait_until(lambda: self.two.call("cluster/member/remove", ID=old), "member remove")
        wait_until(lambda: self.two.call("cluster/member/add", peerURLs=[self.one.peer_url]),
                   "member add")
        self.delete_former_log(initial_cluster(members), EXISTING)
        self.serves("v", initial_cluster(members), EXISTING, self.flag)

    def test_an_interrupted_recovery_is_no_empty_directory(self):
        self.serves(None, self.flag, then="v")
        self.one.stop()
        identity, = pathlib.Path(self.one.data_dir).rglob("identity")
        identity.rename(identity.with_name("recovering"))
        self.serves("v", self.flag, "--force-new-cluster")

    def test_kubeadm_can_copy_a_running_member_and_put_the_copy_back(self):
        member, copy = pathlib.Path(self.one.data_dir, "member"), pathlib.Path(self.folder, "copy")
        self.serves(None, self.flag, then="v")
        self.one.stop()
        self.serves("v", self.flag)
        self.assertEqual([path for path in member.rglob("*") if path.is_symlink()], [])
        wait_until(lambda: shutil.rmtree(copy, ignore_errors=True) or not copy_tree(member, copy),
                   "a copy")
        self.one.kill()
        shutil.rmtree(member)
        copy_tree(copy, member)
        self.serves("v", self.flag)

    def test_a_copy_never_uses_the_log_of_its_original(self):
        self.serves(None, self.flag, then="copied")
        cluster = int(self.one.call("maintenance/status")["header"]["cluster_id"])
        self.one.stop()
        copy = shutil.copytree(self.one.data_dir, f"{self.folder}/copy", symlinks=True)
        log = shutil.copytree(segment_in(self.wal).parent, f"{self.folder}/log")
        self.serves("copied", self.flag, then="later")
        self.one.stop()
        recover = [ASPENCTL, "recover", "--data-dir", copy, "--give-up", f"{cluster:016x}"]
        finding = f"is a copy of {self.one.data_dir}"
        for command in (recover[:4], recover):
            self.assertIn(finding, subprocess.getoutput(" ".join(command)))
        self.assertIn(finding, subprocess.getoutput(f"{ASPENCTL} log dump --data-dir {copy}"))
        self.refuses(3, finding, self.flag, f"--data-dir={copy}")
        aside = shutil.move(self.one.data_dir, f"{self.folder}/aside")
        self.refuses(3, finding, self.flag, f"--data-dir={copy}", "--force-new-cluster")
        shutil.move(aside, self.one.data_dir)
        record, link = re.search(r"delete (\S+) and any link (\S+),", self.one.log()).groups()
        os.remove(record)
        os.remove(link)
        os.rename(log, link)
        run(*recover)
        self.serves("copied", f"--data-dir={copy}")
        self.one.stop()
        self.serves("later", self.flag)

    def put_back_outdated_copy(self, *flags):
        """Of a member that runs with `k` = `copied`. Returns the current data directory."""
        self.one.stop()
        copy = shutil.copytree(self.one.data_dir, f"{self.folder}/copy", symlinks=True)
        self.serves("copied", self.flag, *flags, then="later")
        first = segment_in(self.wal)

        def purged():
            self.one.put("filler", "x" * 1_000_000)
            self.one.call("maintenance/defragment")  # the log is purged once the state is flushed
            return not first.exists()
        wait_until(purged, "the log is purged")
        self.one.stop()
        current = shutil.move(self.one.data_dir, f"{self.folder}/current")
        shutil.move(copy, self.one.data_dir)
        return current

    def test_a_copy_that_is_older_than_the_log_is_refused_and_the_advice_works(self):
        self.serves(None, self.flag, then="copied")
        current = self.put_back_outdated_copy()
        self.refuses(4, "the data directory is older than its log", self.flag)
        self.assertNotIn("the state is damaged", self.one.log())
        record, snapshots, root, command = re.search(
            r"delete (\S+), (\S+) and any link \S+ in the folder with the highest number in "
            r"(\S+), and run `aspenctl (.*?)`", self.one.log()).groups()
        self.refuses(4, "Stop the service", self.flag)  # as a service manager starts it again
        folder = pathlib.Path(root, max(filter(str.isdigit, os.listdir(root)), key=int))
        os.remove(folder / record)
        shutil.rmtree(folder / snapshots)
        run(ASPENCTL, *command.split())
        self.serves("copied", self.flag)
        self.one.stop()
        shutil.rmtree(self.one.data_dir)
        shutil.move(current, self.one.data_dir)
        self.serves("later", self.flag)

    def test_a_copy_that_is_older_than_the_log_gets_the_state_of_its_peers(self):
        members = [self.one, self.two, self.three]
        for member, flags in zip(members, ([self.flag], [], [])):
            member.start(*FAST, initial_cluster(members), *flags)
        self.one.put("k", "copied")
        self.put_back_outdated_copy(initial_cluster(members))
        self.serves("later", self.flag, initial_cluster(members))
        self.assertIn("the data directory is older than its log", self.one.log())
        self.assertNotIn("check its disk", self.one.log())

    def put_back_outdated_log(self, *flags):
        """Of a member that runs with `k` = `copied`. Returns the current log."""
        self.one.stop()
        copy = shutil.copytree(self.wal, f"{self.folder}/copy")
        self.serves("copied", self.flag, *flags, then="later")
        self.one.call("maintenance/defragment")  # flushes the state
        self.one.stop()
        current = shutil.move(self.wal, f"{self.folder}/current")
        shutil.move(copy, self.wal)
        self.refuses(4, "the log in --wal-dir is older than the data directory", self.flag, *flags)
        return current

    def test_the_only_member_with_an_older_log_is_told_how_to_recover(self):
        self.serves(None, self.flag, then="copied")
        self.put_back_outdated_log()
        self.assertNotRegex(self.one.log(), "replace this member|must be replaced")
        run(ASPENCTL, *re.search(r"run `aspenctl (.*?)`", self.one.log())[1].split())
        self.serves("later", self.flag, then="recovered")

    def test_a_member_with_an_older_log_starts_once_the_current_one_is_back(self):
        members = [self.one, self.two, self.three]
        for member, flags in zip(members, ([self.flag], [], [])):
            member.start(*FAST, initial_cluster(members), *flags)
        self.one.put("k", "copied")
        current = self.put_back_outdated_log(initial_cluster(members))
        self.assertIn("put back the current log, or replace this member", self.one.log())
        shutil.rmtree(self.wal)
        shutil.move(current, self.wal)
        self.serves("later", self.flag, initial_cluster(members))

    def test_a_moved_data_directory_keeps_its_log(self):
        self.serves(None, self.flag, then="v")
        self.one.stop()
        moved = shutil.move(self.one.data_dir, f"{self.folder}/moved")
        self.serves("v", self.flag, f"--data-dir={moved}")
        self.one.stop()
        run(ASPENCTL, "recover", "--data-dir", moved)

    def test_a_removed_member_starts_as_a_new_one(self):
        members = [self.one, self.two]
        self.one.start(*FAST, initial_cluster(members), self.flag)
        self.two.start_ready(*FAST, initial_cluster(members))
        self.one.put("k", "v")
        self.two.call("cluster/member/remove", ID=self.two.members()["one"]["ID"])
        self.assertEqual(self.one.wait_exit(), 0)
        wait_until(lambda: self.two.call("cluster/member/add", peerURLs=[self.one.peer_url]),
                   "member add")
        self.serves("v", initial_cluster(members), EXISTING, self.flag)
        record, = pathlib.Path(self.one.data_dir).rglob("removed-*/log-location")
        segment_in(record.read_text())

    @unittest.skipUnless(ETCD, "needs etcd")
    def test_the_wal_of_etcd_survives_the_conversion(self):
        self.serves(None, self.flag, then="of etcd", program=ETCD)
        self.one.stop()
        before = {path.name: data for path, data in content(self.wal).items()}
        self.serves("of etcd", self.flag, then="of Aspen")
        self.assert_log_is_in_wal_dir("of Aspen")
        after = {path.name: data for path, data in content(self.wal / "before-aspen").items()}
        self.assertTrue(before == after)
        self.assertEqual(len(list(self.wal.glob("aspen-log-*"))), 1)

    def moves_and_goes_back(self, former):
        # A rename cannot reach another file system.
        self.wal = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        flag = f"--wal-dir={self.wal}"
        self.serves(None, *([] if former == ASPEN_ETCD else [flag]), then="before", program=former)
        self.one.kill()
        self.serves("before", flag, then="moved")
        self.assert_log_is_in_wal_dir("moved")
        self.one.stop()
        self.serves("moved", flag, then="rolled back", program=former)
        self.one.kill()
        self.serves("rolled back", flag)
        self.one.kill()
        return flag

    def test_a_log_in_the_data_directory_moves(self):
        self.moves_and_goes_back(ASPEN_ETCD)

    @unittest.skipUnless(RELEASED.exists(), "needs ASPEN_RELEASED")
    def test_release_0_5_0_uses_the_moved_log_or_refuses(self):
        former = pathlib.Path(self.folder, "aspen-etcd")
        former.write_bytes(lzma.decompress(RELEASED.read_bytes()))
        former.chmod(0o700)
        flag = self.moves_and_goes_back(str(former))
        self.refuses(4, "the log is missing", flag, program=str(former))
        self.serves("rolled back", flag)
        self.one.stop()
        # Its recovery follows no link, so the log moves back as the manual says.
        self.refuses(4, "log/ is missing", "--force-new-cluster", program=str(former))
        record, = pathlib.Path(self.one.data_dir).rglob("log-location")
        record.with_name("log").unlink()
        shutil.copytree(record.read_text(), record.with_name("log"))
        record.unlink()
        self.serves("rolled back", "--force-new-cluster", program=str(former))


class FullDisk(LogFilesTest):
    def mount(self, folder):
        folder.mkdir(parents=True)
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m", "none", folder]).returncode:
            self.skipTest("needs the right to mount")
        self.addCleanup(subprocess.run, ["umount", "-l", folder], check=True)

    def fill(self, folder):
        with open(folder / "filler", "ab", buffering=0) as file:
            with self.assertRaisesRegex(OSError, "No space"):
                while True:
                    file.write(bytes(1 << 20))

    def test_a_spare_segment_gives_way_or_the_refusal_says_what_to_free(self):
        data = pathlib.Path(self.one.data_dir)
        self.mount(data)
        self.serves(None, then="v")
        wait_until(lambda: list(data.rglob("spare-*")), "a spare segment")
        self.one.stop()
        self.fill(data)
        self.serves("v")
        self.one.kill()
        for spare in list(data.rglob("spare-*")):
            spare.unlink()
        self.fill(data)
        self.refuses(4, "free at least 8 MiB")
        (data / "filler").unlink()
        self.serves("v")

    def test_a_torn_write_on_a_full_log_volume_is_kept_in_the_data_directory(self):
        self.mount(self.wal)
        self.tear_last_write(self.wal, self.flag)
        for spare in list(self.wal.rglob("spare-*")):
            spare.unlink()
        self.fill(self.wal)
        self.serves("kept", self.flag)
        self.assert_torn_write_is_in(self.one.data_dir)


if __name__ == "__main__":
    unittest.main()
