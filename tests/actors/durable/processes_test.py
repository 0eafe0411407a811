#!/usr/bin/env python3
"""Durable actors and the store client in real processes, against a real cluster."""
import collections
import itertools
import os
import random
import shutil
import subprocess
import tempfile
import threading
import time
import unittest

from bank_process import Bank, Cluster, EtcdCluster, addresses, program, wait_until
from gateway_client import post
from verdict import must

ACCOUNTS = [f"account-{i}" for i in range(10)]


class Tellers:
    """One thread for each proxy makes deposits and transfers, and notes their outcomes."""

    def __init__(self, proxies):
        self.orders = {}
        self.ids = itertools.count(1)
        self.stopping = False
        self.threads = [threading.Thread(target=self.work, args=(proxy, seed), daemon=True)
                        for seed, proxy in enumerate(proxies)]
        for thread in self.threads:
            thread.start()

    def work(self, proxy, seed):
        dice = random.Random(seed)
        while not self.stopping:
            number, account, cents = next(self.ids), dice.choice(ACCOUNTS), dice.randrange(100)
            to = dice.choice(ACCOUNTS) if dice.random() < 0.6 else ""
            code, _ = proxy.ask("transfer" if to else "deposit", account, number, cents, to)
            self.orders[number] = (account, to, cents, code)

    def make(self, count):
        goal = len(self.orders) + count
        wait_until(lambda: len(self.orders) >= goal, "the tellers make progress")

    def stop(self):
        self.stopping = True
        for thread in self.threads:
            thread.join()


class BankTestCase(unittest.TestCase):
    def cluster(self, nodes, **options):
        cluster = self.enterContext(Cluster.formed(nodes, **options))
        return cluster

    def bank(self, **options):
        return self.enterContext(Bank(**options))

    def audit(self, bank, orders):
        def books():
            rows = [bank.must("audit", account).split() for account in ACCOUNTS]
            counts = collections.Counter(word for row in rows for word in row[2:])
            settled = all(counts[f"c{n}"] >= counts[f"r{n}"] for n in orders if orders[n][1])
            return settled and (rows, counts)
        rows, counts = wait_until(books, "every transfer has arrived")
        deposited = 0
        for number, (_, to, cents, code) in orders.items():
            times = counts[f"r{number}"]
            allowed = {"ok": [1], "timed_out": [0, 1]}.get(code, [0])
            self.assertIn(times, allowed, (number, code))
            self.assertEqual(counts[f"c{number}"], times if to else 0, number)
            deposited += 0 if to else times * cents
        self.assertGreater(deposited, 0)
        self.assertEqual(sum(int(row[0]) for row in rows), deposited)
        self.assertEqual({row[1] for row in rows}, {"0"}, "posts keep their order")


class ProcessesTest(BankTestCase):
    def test_the_bank_survives_kills_of_hosts_and_of_the_leader(self):
        cluster = self.cluster(3)
        places = addresses(6)
        common = {"store": cluster.client, "peer": places[:3], "lease": 3}
        hosts = [self.bank(address=place, **common) for place in places[:3]]
        proxies = [self.bank(address=place, role="proxy", **common) for place in places[3:]]
        tellers = Tellers(proxies)
        for turn in range(int(os.environ.get("ASPEN_BANK_ROUNDS", "2"))):
            tellers.make(60)
            hosts[turn % 3].kill()
            if turn % 2 == 0:
                tellers.make(60)
            leader = cluster.wait_leader()
            cluster.kill(leader)
            tellers.make(60)
            cluster.start(leader)
            hosts[turn % 3].start()
            cluster.wait_ready()
        hosts[2].stop()
        tellers.make(60)
        tellers.stop()
        self.audit(proxies[0], tellers.orders)

    def test_the_embedded_store_survives_kills(self):
        bank = self.bank(directory=self.enterContext(tempfile.TemporaryDirectory()))
        orders = {}
        for number in range(0, 15, 3):
            first, second, third = ACCOUNTS[number % 7:][:3]
            bank.must("deposit", first, number, 50)
            bank.must("transfer", first, number + 1, 20, second)
            print("transfer", first, number + 2, 10, third, file=bank.process.stdin, flush=True)
            orders.update({number: (first, "", 50, "ok"), number + 1: (first, second, 20, "ok"),
                           number + 2: (first, third, 10, "timed_out")})
            bank.kill()
            bank.start()
        self.audit(bank, orders)

    def test_a_cluster_keeps_the_contract_of_a_store(self):
        environment = dict(os.environ, ASPEN_STORE=self.cluster(1).client[0])
        subprocess.run([program("contract_tests"), "--gtest_filter=StoreTest.*", "--gtest_brief=1"],
                       env=environment, check=True)

    def test_a_full_cluster_refuses_and_loses_nothing(self):
        cluster = self.cluster(1)
        bank = self.bank(store=cluster.client, lease=60)
        self.assertEqual(bank.must("add", "k"), "1")
        bank.must("add", "other")
        member = cluster.raft_status(0)["header"]["member_id"]
        for action, expected in (("ACTIVATE", "no_space"), ("DEACTIVATE", "ok")):
            alarm = {"action": action, "memberID": member, "alarm": "NOSPACE"}
            call(cluster, "maintenance/alarm", alarm)
            self.assertEqual(bank.ask("add", "k")[0], expected)
            bank.must("where", "k")
            bank.must("purge", "other")
            self.assertEqual(bank.must("exists", "other"), "0")
        self.assertEqual(bank.must("add", "k"), "3")

    def test_more_due_work_than_a_lease_lasts(self):
        bank = self.bank(store=self.cluster(1).client, lease=5)
        bank.must("add", "k")
        due = time.time_ns() + 10**9
        self.assertEqual(bank.must("load-reminders", "r", 500, 500, 500, due, 20_000), "0")
        wait_until(lambda: bank.metric("reminders") + bank.metric("backlog") == 0, "all have run")
        self.assertEqual(bank.metric("leases_lost"), 0)

    def test_a_host_warns_unless_the_store_is_compacted(self):
        cluster = self.cluster(1)
        for expected in (True, False):
            with tempfile.TemporaryFile("w+") as log:
                bank = self.bank(store=cluster.client, history=1, log=log)
                for _ in range(20):
                    bank.must("add", "k")
                bank.stop()
                log.seek(0)
                self.assertEqual("--auto-compaction" in log.read(), expected)
            revision = call(cluster, "kv/range", {"key": "AA=="})["header"]["revision"]
            call(cluster, "kv/compaction", {"revision": revision})

    def test_logs_in_to_etcd_again_after_a_change_of_roles(self):
        key = self.enterContext(tempfile.NamedTemporaryFile(buffering=0))
        key.write(b"the key of the test's tokens")
        etcd = self.enterContext(
            EtcdCluster(1, flags=[f"--auth-token=jwt,sign-method=HS256,priv-key={key.name}"]))
        start_with_root(etcd)
        bank = self.bank(store=etcd.client, user="root", password="sesame")
        self.assertEqual(bank.must("add", "k"), "1")
        token = call(etcd, "auth/authenticate", {"name": "root", "password": "sesame"})["token"]
        call(etcd, "auth/role/add", {"name": "unrelated"}, Authorization=token)
        self.assertEqual(bank.must("add", "k"), "2")

    def test_logs_in_to_etcd_again_after_a_restore(self):
        """etcd does not answer a simple token whose Raft index it has not reached."""
        etcd = self.enterContext(EtcdCluster(1))
        start_with_root(etcd, writes=200)
        bank = self.bank(store=etcd.client, user="root", password="sesame", role="proxy")
        bank.must("put", "k")
        etcd.kill(0)
        shutil.rmtree(etcd.data_dir(0))
        start_with_root(etcd)
        wait_until(lambda: bank.ask("put", "k")[0] == "ok", "it has a new token", 120)

    def enable_auth(self, cluster, user):
        secret = os.path.join(cluster.dir, "password")
        with open(secret, "w") as file:
            file.write("sesame")
        for words in (["user", "add", "root", "--new-password-file", secret],
                      ["user", "add", user, "--new-password-file", secret], ["role", "add", "app"],
                      ["role", "grant-permission", "app", "readwrite", "/durable/", "--prefix"],
                      ["user", "grant-role", user, "app"], ["auth", "enable"]):
            must(cluster.aspenctl(*words))

    def test_passwords_and_tokens(self):
        cluster = self.cluster(1)
        early = self.bank(store=cluster.client, role="proxy", user="app", password="sesame")
        early.must("put", "elsewhere")
        self.enable_auth(cluster, "app")
        self.assertEqual(early.ask("put", "elsewhere")[0], "permission_denied")
        early.must("put", "/durable/x")
        for login in ({}, {"user": "app", "password": "wrong"}):
            with Bank(store=cluster.client, **login) as stranger:
                self.assertEqual(stranger.ask("add", "k")[0], "unauthenticated")
        path = os.path.join(cluster.dir, "token")
        with open(path, "w") as file:
            print("stale", file=file)
        bank = self.bank(store=cluster.client, token=path, role="proxy")
        self.assertEqual(bank.ask("put", "/durable/x")[0], "unauthenticated")
        with open(path, "w") as file:
            login = call(cluster, "auth/authenticate", {"name": "app", "password": "sesame"})
            print(login["token"], file=file)
        bank.must("put", "/durable/x")

    def test_certificates(self):
        cluster = self.cluster(1, tls=True)
        self.enable_auth(cluster, "a test")
        files = cluster.certificates
        shown = {"ca": files.ca, "cert": files.cert, "key": files.key}
        self.assertEqual(self.bank(store=cluster.client, **shown).must("add", "k"), "1")
        by_name = cluster.client[0].replace("127.0.0.1", "localhost")
        for options in ({"store": by_name, **shown}, {"store": "https://" + cluster.client[0]}):
            with Bank(role="proxy", **options) as stranger:
                code, text = stranger.ask("put", "/durable/x")
                self.assertEqual(code, "unauthenticated", text)
                self.assertIn("TLS", text)

    def test_the_booking_example(self):
        cluster = self.cluster(1)
        places = addresses(3)
        environment = dict(os.environ, BOOKING_STORE=cluster.client[0],
                           BOOKING_PEERS=",".join(places), BOOKING_SECRET="sixteen or more bytes")
        hosts = [subprocess.Popen([program("booking"), "serve", place], env=environment)
                 for place in places]
        for host in hosts:
            self.addCleanup(host.wait)
            self.addCleanup(host.kill)

        def booking(*words):
            return subprocess.check_output([program("booking"), *words], env=environment,
                                           text=True).strip()
        self.assertEqual(booking("add", "hamlet", "3"), "3")
        for order, status in (("ann", "held"), ("bob", "sold out")):
            booking("book", order, "hamlet", "2")
            wait_until(lambda: booking("status", order) == status, f"{order} is {status}")
        hosts[0].terminate()
        self.assertEqual(hosts[0].wait(), 0)
        booking("pay", "ann")
        wait_until(lambda: booking("status", "ann") == "paid", "the charge is accepted")
        self.assertEqual((booking("list", "orders"), booking("free", "hamlet")), ("ann\nbob", "1"))
        printed = subprocess.check_output([program("store-client"), cluster.client[0]], text=True)
        self.assertEqual(printed, "/config/color = blue\n")


def start_with_root(etcd, writes=0):
    etcd.bootstrap()
    for _ in range(writes):
        etcd.put(0, "k", 60)
    call(etcd, "auth/user/add", {"name": "root", "password": "sesame"})
    call(etcd, "auth/user/grant", {"user": "root", "role": "root"})
    call(etcd, "auth/enable", {})


def call(cluster, path, body, **headers):
    return post(f"http://{cluster.client[0]}", path, body, 60, **headers)


if __name__ == "__main__":
    unittest.main()
