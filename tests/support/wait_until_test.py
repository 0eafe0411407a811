#!/usr/bin/env python3
"""wait_until of cluster.py: its result, its failure, and the pause between two checks."""
import unittest
from unittest import mock

import cluster


class WaitUntil(unittest.TestCase):
    def pause_after_a_check_that_costs(self, cpu_s, waited_s=0):
        with (mock.patch("cluster.children_cpu_s", side_effect=[5, 5 + cpu_s, 5 + cpu_s]),
              mock.patch("time.monotonic", side_effect=[7, 7 + waited_s]),
              mock.patch("time.sleep") as sleep):
            self.assertEqual(cluster.wait_until(iter([None, "value"]).__next__, "a value"), "value")
        sleep.assert_called_once()
        return sleep.call_args.args[0]

    def test_the_pause_grows_by_the_cpu_time_of_started_programs_up_to_a_limit(self):
        for cpu_s, extra_s in ((0, 0), (0.1, 0.1), (60, cluster.EXTRA_PAUSE_MAX_S)):
            self.assertAlmostEqual(self.pause_after_a_check_that_costs(cpu_s),
                                   cluster.POLL_S + extra_s)

    def test_only_a_check_that_starts_programs_slows_down_in_a_long_wait(self):
        for cpu_s, extra_s in ((0, 0), (0.1, 0.35)):
            self.assertAlmostEqual(self.pause_after_a_check_that_costs(cpu_s, waited_s=1),
                                   cluster.POLL_S + extra_s)

    def test_a_timeout_names_the_condition_and_the_last_error(self):
        with self.assertRaisesRegex(cluster.ClusterError, r"a leader \(refused\)"):
            cluster.wait_until(mock.Mock(side_effect=OSError("refused")), "a leader", limit_s=0)


if __name__ == "__main__":
    unittest.main()
