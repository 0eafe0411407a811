#!/usr/bin/env python3
"""Durable hosts of this build and of another one, such as release 0.5.0, share their entities.
ASPEN_OTHER_BIN is the folder with that build's durable-bank and booking."""
import os
import subprocess
import unittest

from bank_process import addresses, program, wait_until
from processes_test import BankTestCase, Tellers
from verdict import skip_without

BUILDS = [os.environ.get("ASPEN_OTHER_BIN"), os.environ["ASPEN_BIN"]]


class OtherBuildTest(BankTestCase):
    def test_calls_and_posts_survive_handovers_and_kills_in_both_directions(self):
        places = addresses(4)
        common = {"store": self.cluster(1).client, "peer": places[:2], "lease": 3}
        hosts = [self.bank(build=build, address=place, **common)
                 for build, place in zip(BUILDS, places[:2])]
        proxies = [self.bank(build=build, address=place, role="proxy", **common)
                   for build, place in zip(BUILDS, places[2:])]
        tellers = Tellers(proxies)
        for host in hosts:
            for end in (host.stop, host.kill):
                for owner in hosts:
                    host.key_on(owner)
                tellers.make(60)
                end()
                tellers.make(60)
                host.start()
        tellers.stop()
        for proxy in proxies:
            self.audit(proxy, tellers.orders)

    def test_effects_run_while_both_host_and_after_either_has_left(self):
        places = addresses(2)
        environment = dict(os.environ, BOOKING_STORE=self.cluster(1).client[0],
                           BOOKING_PEERS=",".join(places), BOOKING_SECRET="sixteen or more bytes")

        def serve(i):
            host = subprocess.Popen([program("booking", BUILDS[i]), "serve", places[i]],
                                    env=environment)
            self.addCleanup(host.wait)
            self.addCleanup(host.kill)
            return host

        def booking(i, *words):
            return subprocess.check_output([program("booking", BUILDS[i]), *words],
                                           env=environment, text=True).strip()

        hosts = [serve(0), serve(1)]
        booking(0, "add", "hamlet", "8")
        for i, host in enumerate(hosts):
            orders = [f"order-{i}-{n}" for n in range(4)]
            for order in orders:
                booking(i, "book", order, "hamlet", "1")
                wait_until(lambda: booking(1 - i, "status", order) == "held", f"{order} is held")
            for order in orders:
                if order == orders[-1]:
                    host.terminate()
                    self.assertEqual(host.wait(), 0)
                booking(1 - i, "pay", order)
            for order in orders:
                wait_until(lambda: booking(i, "status", order) == "paid", f"{order} is paid")
            serve(i)
        self.assertEqual([booking(i, "free", "hamlet") for i in (0, 1)], ["0", "0"])


if __name__ == "__main__":
    skip_without(not BUILDS[0] and "ASPEN_OTHER_BIN: durable-bank and booking of another build")
    unittest.main()
