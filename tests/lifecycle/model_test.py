#!/usr/bin/env python3
"""Each check of the model accepts a correct observation and rejects a wrong one."""
import dataclasses
import sys
import unittest

sys.dont_write_bytecode = True
from model import (ANONYMOUS, Access, Account, Backups, Delete, Event, Lease, Login,  # noqa: E402
                   Model, Pair, Put, Rights, Violation)

HEAD_2, HEAD_5 = Pair("a/!", hash("first"), 2, 2, 1), Pair("a/!", hash("second"), 2, 5, 2)
KEY = Pair("a/k", hash("v"), 2, 2, 1)
EVENTS = [Event(HEAD_2, None), Event(KEY, None),
          Event(HEAD_5, HEAD_2), Event(Pair("a/k", hash(""), 0, 5, 0), KEY)]
ALL = {"key": "a/!"}
RIGHTS = Rights(True, True, 1, {"ann": Account("secret", "READ")})
ANN = Login("ann", "secret", 1, "token")


class ModelTest(unittest.TestCase):
    def setUp(self):
        """A put at revision 2, and a delete with an unknown outcome."""
        self.model = Model()
        self.ledger = self.model.ledgers[0]
        self.ledger.begin("first", [Put("a/k", "v")])
        self.ledger.attempts = 1
        self.ledger.check_outcome("first", HEAD_2)
        self.ledger.begin("second", [Delete("a/a", "a/z")])
        self.ledger.attempts = 1

    def rejects(self, kind, check, *arguments):
        self.assertRaisesRegex(Violation, kind, check, *arguments)

    def test_unknown_write_may_apply_later_but_not_vanish(self):
        self.ledger.check_range(4, ALL, [HEAD_2, KEY], 2)
        self.ledger.check_range(6, ALL, [HEAD_5], 1)
        self.ledger.check_range(4, ALL, [HEAD_2, KEY], 2)
        self.rejects("wrong data", self.ledger.check_range, 7, ALL, [HEAD_2, KEY], 2)

    def test_unknown_write_is_atomic(self):
        self.rejects("wrong data", self.ledger.check_range, 5, ALL, [HEAD_5, KEY], 2)

    def test_write_cannot_precede_a_read_that_lacked_it(self):
        self.ledger.check_range(5, ALL, [HEAD_2, KEY], 2)
        self.rejects("in the past", self.ledger.observe, HEAD_5)

    def test_refused_write_has_no_effect(self):
        self.ledger.attempts = 0
        self.rejects("refused write", self.ledger.observe, HEAD_5)

    def test_write_applies_exactly_once(self):
        self.rejects("is lost", self.ledger.check_outcome, "second", None)
        self.ledger.check_outcome("second", HEAD_5)
        self.rejects("two revisions", self.ledger.check_outcome, "second", HEAD_5._replace(mod=6))

    def test_read_is_exact(self):
        for field in Pair._fields:
            wrong = [HEAD_2, KEY._replace(**{field: 9})]
            self.rejects("wrong data", self.ledger.check_range, 2, ALL, wrong, 2)
        self.ledger.check_range(2, {**ALL, "limit": 1}, [HEAD_2], 2)
        self.rejects("wrong count", self.ledger.check_range, 2, {**ALL, "limit": 1}, [HEAD_2], 1)

    def test_watch_delivers_whole_revisions_once_and_in_order(self):
        self.ledger.check_events(1, EVENTS, 0)
        no_previous = [event._replace(previous=None) for event in EVENTS]
        self.ledger.check_events(5, no_previous[2:], 5)
        for wrong in (EVENTS[2:], EVENTS[:3], EVENTS + EVENTS[2:], EVENTS[::-1], no_previous):
            self.rejects("wrong events", self.ledger.check_events, 1, wrong, 0)

    def test_revision_never_goes_back(self):
        revisions = self.model.revisions
        revisions.check_current(7, revisions.newest)
        self.rejects("went back", revisions.check_current, 6, revisions.newest)

    def test_restore_undoes_later_writes_and_leases_and_compacts(self):
        self.ledger.observe(HEAD_5)
        earlier, later = self.model.leases = [Lease(1, 9, 9, 3), Lease(2, 9, 9, 6)]
        self.model.rewind(4, 104, RIGHTS)
        self.ledger.check_range(104, ALL, [HEAD_2, KEY], 2)
        self.rejects("wrong data", self.ledger.check_range, 104, ALL, [HEAD_5], 1)
        self.rejects("ended early", earlier.check, False, 104, 1)
        self.rejects("ended lease", later.check, True, 104, 1)
        self.model.revisions.check_compacted(103)
        self.rejects("history is lost", self.model.revisions.check_compacted, 104)

    def test_watch_resumes_only_after_revisions_that_exist(self):
        self.ledger.observe(HEAD_5)
        self.assertEqual([self.ledger.last(back) for back in range(5)], [5, 5, 2, 2, 0])

    def test_future_watch_is_canceled_only_far_ahead_and_after_a_bump(self):
        canceled, bump = self.model.revisions.check_canceled, 10**13
        self.rejects("history is lost", canceled, 200_000, 2)
        self.model.rewind(2, bump, RIGHTS)
        canceled(bump - 1, bump)
        canceled(bump + 100_001, bump)
        self.rejects("history is lost", canceled, bump, 0)
        self.rejects("history is lost", canceled, bump + 100_000, bump)
        self.rejects("history is lost", canceled, bump + 100_001, bump + 200_000)

    def test_lease_ends_after_its_ttl_and_for_good(self):
        lease = Lease(1, 5, safe_until=10, attached=3)
        self.rejects("ended early", lease.check, False, 4, 9.9)
        lease.check(True, 4, 11)
        lease.check(False, 5, 12)
        self.rejects("ended lease", lease.check, True, 6, 13)

    def test_rights_are_exact(self):
        check = Access(RIGHTS).check
        for need in ("PASSWORD", "LOGIN", "READ", "STREAM"):
            self.rejects("was denied", check, ANN, need, (0, 1), False)
            self.rejects("was served", check, ANONYMOUS, need, (0, 1), True)
        for need in ("WRITE", "ROOT"):
            self.rejects("was served", check, ANN, need, (0, 1), True)

    def test_withdrawal_is_uncertain_only_until_acknowledged(self):
        for change in ({"users": {}}, {"epoch": 2}, {"users": {"ann": Account("new", "READ")}},
                       {"users": {"ann": Account("secret", "WRITE")}}):
            access = Access(RIGHTS)
            access.begin(dataclasses.replace(RIGHTS, **change), 10)
            access.commit(20)
            self.assertEqual(access.outcomes(ANN, "READ", (19, 30)), {True, False})
            self.rejects("was denied", access.check, ANN, "READ", (8, 9), False)
            self.rejects("was served", access.check, ANN, "READ", (21, 22), True)

    def test_retention_counts_only_own_backups(self):
        backups = Backups()
        for name, cluster in (("1", "old"), ("2", "copy"), ("3", "new"), ("4", "new")):
            backups.add(name, cluster, keep=1)
        backups.check({"1", "2", "4"})
        self.rejects("is missing", backups.check, {"4"})
        self.rejects("expired", backups.check, {"1", "2", "3", "4"})
        backups.take_over("new", {"old"})
        backups.add("5", "new", keep=2)
        backups.check({"2", "4", "5"})


if __name__ == "__main__":
    unittest.main()
