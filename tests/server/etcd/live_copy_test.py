#!/usr/bin/env python3
"""kubeadm's rollback deletes member/ and puts back a copy that it took of the running member."""
import os
import pathlib
import shutil
import unittest

from members import MembersTest, run_once, start_cluster, wait_until
from cluster import remove_while_in_use


def copy_tree(source, target):
    """As kubeadm: in lexical order, without file times."""
    target.mkdir(parents=True, exist_ok=True)
    for path in sorted(source.iterdir()):
        (copy_tree if path.is_dir() else shutil.copyfile)(path, target / path.name)


def content(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


class LiveCopy(MembersTest):
    def setUp(self):
        super().setUp()
        self.one, self.two = self.new_members("one", "two")
        self.member = pathlib.Path(self.one.data_dir, "member")
        self.copy = pathlib.Path(self.folder, "copy")

    def take_copy(self):
        def attempt():  # fails if the member deletes a file meanwhile
            shutil.rmtree(self.copy, ignore_errors=True)
            copy_tree(self.member, self.copy)
            return True
        self.one.put("k", "copied")
        wait_until(attempt, "a copy")

    def roll_back(self):
        remove_while_in_use(self.member)
        copy_tree(self.copy, self.member)

    def refuses(self, status, text):
        before = content(self.member)
        self.one.start()
        self.assertEqual(self.one.wait_exit(), status)
        self.assertIn(text, self.one.log())
        self.assertTrue(content(self.member) == before)

    def serves_the_copy(self, *flags):
        self.one.start_ready(*flags)
        self.assertEqual(self.one.get("k"), "copied")

    def test_a_sole_voter_restarts_on_the_copy_with_one_revision_bump(self):
        self.one.start()
        self.take_copy()
        self.one.put("k", "lost")
        lost = self.one.put("k", "lost too")
        self.roll_back()
        self.assertEqual(self.one.wait_exit(), 4)
        self.serves_the_copy()
        bumped = self.one.put("later", "1")
        self.assertGreater(bumped, lost)
        self.one.kill()
        self.serves_the_copy()
        self.assertEqual(self.one.put("later", "2"), bumped + 1)
        self.assertIn("check that this member serves your data", self.one.log())

    def test_a_copy_that_is_put_back_again_repeats_no_revision(self):
        self.one.start()
        self.take_copy()
        revisions = []
        for flags in ([], [], ["--force-new-cluster"], []):
            self.one.kill()
            if not flags:
                self.roll_back()
            self.one.start_ready(*flags)
            revisions += [self.one.put("k", "lost") for _ in range(3)]
        self.assertEqual(revisions, sorted(set(revisions)))

    def test_a_flush_during_the_copy(self):
        self.one.start()
        self.take_copy()
        self.one.put("large", os.urandom(5000).hex())
        self.one.stop()
        for pattern in ("MANIFEST-*", "SYNCED"):
            shutil.copy(max(self.member.rglob(pattern)), next(self.copy.rglob("CURRENT")).parent)
        self.roll_back()
        self.serves_the_copy()

    def test_a_hole_where_the_log_overtook_the_copy(self):
        self.one.start()
        self.one.put("k", "copied")
        self.one.put("overtaken", "")
        self.take_copy()
        self.one.kill()
        segment = max(self.copy.glob("aspen/*/log/*.log"))
        segment.write_bytes(segment.read_bytes().replace(b"overtaken", bytes(9)))
        self.roll_back()
        self.serves_the_copy()
        self.assertIsNone(self.one.get("overtaken"))

    def test_a_start_in_the_middle_of_the_rollback_changes_nothing(self):
        self.one.start()
        self.take_copy()
        self.one.kill()
        shutil.rmtree(self.member)
        for path in sorted(content(self.copy / "aspen")):
            target = self.member / path.relative_to(self.copy)
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, target)
            self.refuses(3, "it is incomplete")
        copy_tree(self.copy, self.member)
        self.serves_the_copy()

    def test_a_damaged_copy_is_refused_and_kept(self):
        self.one.start()
        self.take_copy()
        self.one.kill()
        self.roll_back()
        os.truncate(min(self.member.glob("aspen/*/log/*.log")), 5000)
        self.refuses(4, "It is unchanged")

    def test_a_member_of_a_larger_cluster_never_votes_from_a_copy(self):
        start_cluster([self.one, self.two])
        self.take_copy()
        self.roll_back()
        self.one.stop()
        self.assertEqual(run_once("--check", *self.one.flags()).returncode, 3)
        self.refuses(3, "may lack votes")
        self.serves_the_copy("--force-new-cluster")
        self.assertEqual(list(self.one.members()), ["one"])


if __name__ == "__main__":
    unittest.main()
