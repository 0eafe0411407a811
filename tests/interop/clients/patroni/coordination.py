"""Patroni's own class for etcd 3, driven as Patroni and patronictl drive it, without PostgreSQL:
one instance makes a cluster, leads it, hands over and wakes the other, until it is told to end. In
a second cluster whoever leads falls silent, and the other instance takes over.

Prints a line for each step; an assertion is a law that was broken.
"""
import json
import os
import signal
import sys
import time

from patroni.dcs import get_dcs
from patroni.exceptions import DCSError

TRIES_S = 30
SHORT_TTL_S = 2
ended = False


def end(*_):
    global ended
    ended = True


def until(step):
    """The first true answer. Patroni, too, tries again in its next round what a lost member left
    undone, or did without an answer."""
    by = time.monotonic() + TRIES_S
    while True:
        try:
            answer = step()
            if answer:
                return answer
        except DCSError:
            pass
        assert time.monotonic() < by, f"{TRIES_S} s without progress"
        time.sleep(0.01)


class Instance:
    """What one Patroni does with its store."""

    def __init__(self, store, scope, name, **settings):
        self.name = name
        self.dcs = get_dcs({"scope": scope, "name": name, "ttl": 30, "loop_wait": 1,
                            "retry_timeout": 5, "etcd3": dict(store), **settings})

    def leads(self):
        """After one round of Patroni's loop."""
        cluster = self.dcs.get_cluster()
        self.dcs.touch_member({"state": "running"})
        if cluster.is_unlocked():
            return self.dcs.attempt_to_acquire_leader()
        return cluster.leader.name == self.name and self.dcs.update_leader(cluster, time.time_ns())

    def gives_up(self):
        return self.dcs.delete_leader(self.dcs.get_cluster().leader)

    def sees(self, what):
        until(lambda: what(self.dcs.get_cluster()))


class Control(Instance):
    """As patronictl: it reads what holds now, where the others may read what held before."""

    def __init__(self, store, scope):
        super().__init__(store, scope, "control", patronictl=True)

    def leader(self):
        """Its name."""
        leader = self.dcs.get_cluster().leader
        return leader and leader.name


def lock(first, second, control):
    until(control.dcs.delete_cluster)
    mine = str(time.monotonic_ns())
    until(lambda: first.dcs.initialize(sysid=mine) or control.dcs.get_cluster().initialize == mine)
    assert not second.dcs.initialize(sysid="another"), "one instance makes the cluster"
    second.sees(lambda cluster: cluster.initialize == mine)
    until(first.dcs.cancel_initialization)
    second.sees(lambda cluster: cluster.initialize is None)
    until(lambda: first.dcs.set_config_value("{}"))


def lead(first, second, control):
    until(lambda: first.leads() and control.leader() == first.name)
    until(lambda: control.dcs.manual_failover(first.name, second.name))
    second.sees(lambda cluster: cluster.failover and cluster.failover.candidate == second.name)
    try:
        assert not second.dcs.attempt_to_acquire_leader(), "one instance leads"
    except DCSError:
        pass  # nobody answered
    until(lambda: first.gives_up() or control.leader() is None)
    until(lambda: second.leads() and control.leader() == second.name)


def watch(first, second, _):
    def woken():
        settings = {"changed": time.monotonic_ns()}
        if not first.dcs.set_config_value(json.dumps(settings)) or not second.dcs.watch(None, 0.3):
            return False
        config = second.dcs.get_cluster().config
        return config is not None and config.data == settings
    until(woken)


def main():
    signal.signal(signal.SIGTERM, end)
    store = {"hosts": sys.argv[1]}
    if len(sys.argv) > 2:
        folder = sys.argv[2]
        store.update(protocol="https", cacert=f"{folder}/ca.crt", cert=f"{folder}/tls.crt",
                     key=f"{folder}/tls.key")
    if "CLIENT_USER" in os.environ:
        store.update(username=os.environ["CLIENT_USER"], password=os.environ["CLIENT_PASSWORD"])
    # A store without authentication ignores a login.
    guest = {"username": "guest", "password": "guest", **store}
    instances = Instance(store, "main", "a"), Instance(guest, "main", "b"), Control(store, "main")
    silent, waiting = (Instance(store, "silent", name, ttl=SHORT_TTL_S) for name in "cd")
    until(silent.leads)
    taken_over = 0
    while not ended or not taken_over:
        for step in (lock, lead, watch):
            step(*instances)
            print(step.__name__, flush=True)
        try:
            if waiting.leads():
                silent, waiting = waiting, silent
                taken_over += 1
        except DCSError:
            pass  # again in the next round
    print(f"taken over {taken_over} times")


if __name__ == "__main__":
    main()
