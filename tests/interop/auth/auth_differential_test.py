#!/usr/bin/env python3
"""Sends the same random requests, of several users and under changing rights, to etcd and to Aspen,
and compares the responses. `auth_differential_test.py [FIRST_SEED SEEDS]`. Exit 77: no etcd 3.7.

The requests avoid the deliberate differences, which docs/security/authentication.md lists.
"""
import random
import sys

import search_path  # noqa: F401
import etcdctl
from auth_client import BAD_TOKEN, User, enable_auth
from cluster import Cluster, EtcdCluster
from gateway_client import FIRST, coded
from verdict import run_main

USERS, ROLES, KEYS = ["u", "v", "w"], ["r", "s", "t"], "abcde"
STEPS = 1500


def key_range(dice):
    first = dice.choice(KEYS)
    end = dice.choice(["", "", coded(chr(ord(first) + dice.randint(1, 2))), FIRST])
    return {"key": coded(first), "range_end": end}


def put(dice):
    return {"key": coded(dice.choice(KEYS)), "prev_kv": dice.random() < 0.3,
            "lease": dice.choice([0, 0, 0, 1, 2])}


def txn(dice, depth=0):
    operations = [{"request_put": put(dice)}, {"request_range": key_range(dice)},
                  {"request_delete_range": {**key_range(dice), "prev_kv": dice.random() < 0.3}}]
    if depth < 2:
        operations.append({"request_txn": txn(dice, depth + 1)})
    return {"compare": [key_range(dice)][:dice.randint(0, 1)],
            dice.choice(["success", "failure"]): [dice.choice(operations)]}


def management(dice):
    user, role = dice.choice(USERS * 5 + ["root", ""]), dice.choice(ROLES * 5 + [""])
    permission = {"permType": dice.choice(["READ", "WRITE", "READWRITE"]), **key_range(dice)}
    return dice.choices([
        ("auth/user/add", {"name": user, "password": user + "-secret"}),
        ("auth/role/add", {"name": role}), ("auth/user/grant", {"user": user, "role": role}),
        ("auth/role/grant", {"name": role, "perm": permission}),
        ("auth/role/revoke", {"role": role, **key_range(dice)}),
        ("auth/user/revoke", {"name": user, "role": role}), ("auth/user/delete", {"name": user}),
        ("auth/role/delete", {"role": role}), ("auth/user/get", {"name": user}),
        ("auth/role/get", {"role": role}), ("auth/user/list", {}), ("auth/role/list", {}),
        ("auth/status", {})], [4, 4, 4, 5, 5, 2, 1, 1, 2, 2, 1, 1, 1])[0]


def data(dice):
    lease = dice.choice([1, 2])
    return dice.choice([
        ("kv/put", put(dice)), ("kv/range", key_range(dice)), ("kv/txn", txn(dice)),
        ("kv/txn", txn(dice)), ("kv/deleterange", key_range(dice)),
        ("watch", {"create_request": key_range(dice)}), ("lease/leases", {}),
        ("lease/grant", {"ID": lease, "TTL": 3600}), ("lease/revoke", {"ID": lease}),
        ("lease/keepalive", {"ID": lease}), ("lease/timetolive", {"ID": lease, "keys": True})])


def comparable(found):
    if isinstance(found, list):
        return sorted(map(comparable, found), key=repr)
    if not isinstance(found, dict):
        return found
    return {name: comparable(value) for name, value in sorted(found.items())
            if name not in ("cluster_id", "member_id", "raft_term", "TTL")}


class Side:
    def __init__(self, cluster):
        cluster.bootstrap()
        self.users = {"root": enable_auth(cluster), "": User(cluster.client[0])}

    def call(self, name, path, body):
        """Logs in where a client library would."""
        found = self.users[name].call(path, **body) if name in self.users else BAD_TOKEN
        if found == BAD_TOKEN:
            login = self.users[""].call("auth/authenticate", name=name, password=name + "-secret")
            if isinstance(login, str):
                return login
            self.users[name] = User(self.users[""].address, login["token"])
            found = self.users[name].call(path, **body)
        return comparable(found)


def run(seed):
    dice, flags = random.Random(seed), ["--bcrypt-cost", "4"]
    differences = passed = 0
    known = {"", "root"}
    with EtcdCluster(1, flags=flags) as etcd, Cluster(1, flags=flags) as aspen:
        sides = Side(etcd), Side(aspen)
        for step in range(STEPS):
            manages = dice.random() < 0.35
            path, body = management(dice) if manages else data(dice)
            name = dice.choice(USERS * 3 + [""] + ["root"] * (40 if manages else 1))
            if name not in known and dice.random() > 0.02:
                name = ""  # Aspen slows down failed logins
            expected, got = (side.call(name, path, body) for side in sides)
            if path in ("auth/user/add", "auth/user/delete") and isinstance(got, dict):
                known ^= {body["name"]}
            passed += name in USERS and isinstance(got, dict)
            if got != expected:
                differences += 1
                print(f"seed {seed}, step {step}: {name!r} {path} {body}\n"
                      f"  etcd:  {expected}\n  Aspen: {got}")
            if differences >= 10:
                break
    assert differences > 0 or passed > STEPS / 20, f"only {passed} requests of users passed"
    return differences == 0


def main():
    etcdctl.need_etcd("3.7")
    first, seeds = map(int, sys.argv[1:] or (1, 1))
    return 0 if all([run(seed) for seed in range(first, first + seeds)]) else 1


if __name__ == "__main__":
    run_main(main)
