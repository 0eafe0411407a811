#!/usr/bin/env python3
"""The real operator and real nodes while the API server fails in every way that it may, and while
the operator is killed at every kind of step: a cluster of three forms, grows to five and shrinks to
three, always comes to rest, and nothing that was acknowledged is lost.

  faults_test.py                   each family of faults, and one kill at each kind of step
  faults_test.py --only kills      these families, separated by commas
  faults_test.py --all             and each fault at each call, a kill at each point of each: half
                                   an hour; in parts: --only late-kills,each-fault,each-watch
"""
import argparse
import threading
import time

import budgets
import sandbox
from api_server import WRITES, Cut, Fault
from objects import Refused
from verdict import check, run_main, say
from world import SPACE, Timeout, World, Writers, wait

NAME = "c"


# ---- the operator's life
class Supervisor:
    """Starts the operator again whenever it has ended, as a kubelet does."""

    def __init__(self, world):
        self.world = world
        self.killed = threading.Event()
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self):
        self.world.operator.start()
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._ended.set()
        self._thread.join()

    def kill(self):
        self.killed.set()
        self.world.operator.kill()

    def _run(self):
        while not self._ended.wait(0.02):
            status = self.world.operator.ended()
            if status is None:
                continue
            check(self.killed.is_set(), f"the operator ended by itself with {status}: "
                                        f"{self.world.operator.last_lines()}")
            self.killed.clear()
            self.world.operator.start()


class Points:
    """Steps at which the operator can be killed: (stage, what). Stages of a write: "before" it has
    an effect, "after" that and before the answer, "answered"; and "taken" of a step of the plan."""

    def __init__(self, supervisor, wanted):
        self.supervisor = supervisor
        self.wanted = wanted       # which points to kill at, when they are met first
        self.met = {}              # point: how often
        self.kills = 0
        self._mutex = threading.Lock()

    def install(self):
        self.supervisor.world.server.on_write = self._write
        self.supervisor.world.operator.watch_log = self._line

    def _meet(self, point):
        with self._mutex:
            self.met[point] = self.met.get(point, 0) + 1
            hit = self.met[point] == 1 and self.wanted(point)
            if hit and not self.supervisor.killed.is_set():
                self.kills += 1
                self.supervisor.kill()
                return True
        return False

    def _write(self, stage, request):
        if self._meet((stage, request.point())) and stage != "answered":
            raise Cut

    def _line(self, line):
        if line.get("message") == "step completed":
            self._meet(("taken", line["step"]))


# ---- what is done to a cluster

def claims(world):
    return sorted(item["metadata"]["name"] for item in
                  world.objects.list("persistentvolumeclaims")[0])


def form(world, replicas=3):
    world.make(NAME, replicas, storage={"size": "1Gi", "whenDeleted": "Delete"})
    return world.wait_ready(NAME, replicas)


def grow_and_shrink(world):
    cluster_id = world.cluster(NAME)["status"]["clusterId"]
    took = []
    for replicas in (5, 3):
        world.scale(NAME, replicas)
        took.append(world.wait_ready(NAME, replicas))
        names = [f"data-{NAME}-{i}" for i in range(replicas)]
        wait("claims of members alone", lambda names=names: claims(world) == names)
    check(world.cluster(NAME)["status"]["clusterId"] == cluster_id, "the cluster id changed")
    return took


def remove(world):
    world.objects.delete("aspenclusters", SPACE, NAME)
    kinds = ("statefulsets", "pods", "persistentvolumeclaims", "services", "configmaps", "secrets",
             "poddisruptionbudgets")
    wait("all objects gone", lambda: not any(world.objects.list(kind)[0] for kind in kinds))


def roll(world):
    """New settings, which all pods are made anew for, the leader's last."""
    before = world.uids()
    world.patch(NAME, settings={"electionTimeout": "1100ms"})
    took = world.wait_ready(NAME, 3, 180)
    same = [name for name, uid in world.uids().items() if before.get(name) == uid]
    check(not same, f"pods that were not rolled: {same}")
    return took


def lose_disk(world):
    """A follower's, while its process runs."""
    status = world.cluster(NAME)["status"]
    ids = {member["name"]: member["nodeId"] for member in status["members"]}
    victim = next(name for name in sorted(ids) if name != status["leader"])
    world.workloads.wipe(SPACE, victim)
    def replaced():
        members = {member["name"]: member.get("nodeId")
                   for member in world.cluster(NAME)["status"]["members"]}
        return members[victim] not in (None, ids[victim]) and world.ready(NAME, 3)
    began = time.monotonic()
    wait(f"{victim} replaced", replaced, 180)
    return time.monotonic() - began


def renew_authority(world):
    """Another CA, three steps after it was asked for."""
    def ca():
        return world.objects.get("secrets", SPACE, f"{NAME}-ca")["data"]
    old, began = ca()["tls.crt"], time.monotonic()
    world.annotate(NAME, {"aspen.io/renew-ca": "now"})
    wait("a new CA alone", lambda: ca()["tls.crt"] == ca()["ca.crt"] != old, 180)
    return time.monotonic() - began


def live_late(world, what):
    """What comes later in a life."""
    form(world)
    writers = Writers(world, NAME, 3, clients=1)
    try:
        rolled, replaced = roll(world), lose_disk(world)
        for replicas in (1, 3):
            world.scale(NAME, replicas)
            world.wait_ready(NAME, replicas)
    finally:
        result = writers.end_without_loss(what)
    renewed = renew_authority(world)
    world.wait_ready(NAME, 3)
    say(f"{what}: rolled in {rolled:.1f} s, a disk replaced in {replaced:.1f} s, scaled to 1 and 3;"
        f" {result['acknowledged']} writes acknowledged, {result['lost']} lost; the CA exchanged in"
        f" {renewed:.1f} s")
    remove(world)


def live(world, what):
    """A whole life under what is on at present; and what it came to."""
    before = len(world.server.writes)
    formed = form(world)
    writers = Writers(world, NAME, 5, clients=1)
    try:
        grown, shrunk = grow_and_shrink(world)
    finally:
        result = writers.end_without_loss(what)
    check(result["acknowledged"] > 0, f"{what}: no write was acknowledged")
    writes = len(world.server.writes) - before
    check(writes < 1000, f"{what}: {writes} writes to the API")
    say(f"{what}: formed in {formed:.1f} s, grown in {grown:.1f} s, shrunk in {shrunk:.1f} s; "
        f"{result['acknowledged']} writes acknowledged, {result['lost']} lost; {writes} writes to "
        f"the API, {sum(fault.met for fault in world.server.faults)} faults")
    remove(world)


# ---- families of faults

def calm(world):
    server = world.server
    server.faults, server.lag, server.twice, server.bookmark_seconds = [], {}, False, 5
    server.on_write = world.operator.watch_log = None


def refusals():
    """One call in so many is refused, for each reason that there is."""
    many = 10 ** 6
    return [Fault("write", "*", ("refuse", 409, "Conflict"), many, 1, 11),
            Fault("*", "*", ("refuse", 429, "TooManyRequests", 1), many, 2, 13),
            Fault("*", "*", ("refuse", 500, "InternalError"), many, 3, 17),
            Fault("*", "*", ("refuse", 503, "ServiceUnavailable"), many, 4, 19),
            Fault("write", "*", ("fail_after", 500, "InternalError"), many, 5, 7),
            Fault("watch", "*", ("refuse", 410, "Expired"), many, 3, 5),
            Fault("list", "*", ("refuse", 410, "Expired"), many, 3, 5)]


def cuts():
    """Connections break, of calls before and after their effect, and of watches."""
    many = 10 ** 6
    return [Fault("write", "*", ("cut_before",), many, 1, 7),
            Fault("write", "*", ("cut_after",), many, 2, 5),
            Fault("get", "*", ("cut_before",), many, 0, 3),
            Fault("list", "*", ("cut_before",), many, 3, 5),
            Fault("watch", "*", ("cut", 3), many, 0, 2),
            Fault("watch", "*", ("gone", 4), many, 0, 3)]


def family_refusals(world, _):
    world.server.faults = refusals()
    live(world, "refused calls")


def family_cuts(world, _):
    world.server.faults = cuts()
    live(world, "cut connections")


def family_slow(world, _):
    """Answers and events are late, each kind in its own way; events come twice, bookmarks never."""
    world.server.faults = [Fault("write", "*", ("slow", 0.2), 10 ** 6, 0, 3)]
    world.server.lag = {"pods": 0.6, "statefulsets": 0.2, "aspenclusters": 0.4, "secrets": 0.1}
    world.server.twice, world.server.bookmark_seconds = True, 0
    live(world, "late and repeated events")


def family_kills(world, supervisor):
    """The operator is killed at each kind of step, once."""
    points = Points(supervisor, lambda point: point[0] in ("after", "taken"))
    points.install()
    live(world, "kills")
    say(f"killed at {points.kills} of {len(points.met)} kinds of steps")
    check(points.kills >= 20, f"only {points.kills} kinds of steps were met")


def family_away(world, supervisor):
    """The API server forgets what it had, is away, and takes no token but a new one, while the
    cluster grows and shrinks."""
    form(world)
    for plural in ("pods", "statefulsets", "aspenclusters"):
        world.objects.forget_events(plural)
    world.server.cut_all()
    world.scale(NAME, 5)
    refused = world.server.refused[401]
    world.server.token = "second"
    wait("the token of before is refused", lambda: world.server.refused[401] > refused)
    world.operator.set_token("second")
    world.wait_ready(NAME, 5)
    absence = Fault("*", "*", ("cut_before",), 10 ** 6)
    world.server.faults = [absence]
    world.server.cut_all()
    world.scale(NAME, 3)
    wait("the operator tried again and again", lambda: absence.met >= 20)
    world.server.faults = []
    say(f"the API server was away: shrunk {world.wait_ready(NAME, 3):.1f} s after")
    remove(world)


class Away:
    """Counts the pods that were ended by somebody's will and whose successors are not ready yet."""

    def __init__(self, world):
        self.objects, self.most, self.trail = world.objects, 0, []
        self._names = {}
        self._ended = threading.Event()
        self._version = self.objects.version
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _see(self, kind, pod):
        name, uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        ready = budgets.is_ready(pod)
        if kind == "DELETED" or "deletionTimestamp" in pod["metadata"]:
            self._names.setdefault(name, uid)
        elif ready and self._names.get(name) not in (None, uid):
            del self._names[name]
        self.most = max(self.most, len(self._names))
        self.trail.append(f"{kind} {name}, ready: {ready}, away: {sorted(self._names)}")

    def _run(self):
        while not self._ended.is_set():
            with self.objects.changed:
                events = self.objects.events_after("pods", self._version)
                if not events:
                    self.objects.changed.wait(0.1)
                    continue
            for version, kind, pod, _ in events:
                self._version = version
                self._see(kind, pod)

    def end(self):
        self._ended.set()
        self._thread.join()
        return self.most


def family_drains(world, _):
    """Somebody drains Nodes while the operator rolls the same pods: both ask the budget, so that no
    two are away at a time."""
    form(world)
    # The pod's real period: an election must not make a pod unready, which no budget protects.
    usual_period, world.workloads.probe_seconds = world.workloads.probe_seconds, 2
    away, evicted, refused = Away(world), 0, 0
    world.patch(NAME, settings={"electionTimeout": "1200ms"})
    while evicted < 3:
        try:
            budgets.evict(world.objects, SPACE, f"{NAME}-{evicted}", {})
            evicted += 1
        except Refused:
            refused += 1
        time.sleep(0.05)  # as often as kubectl never does
    world.wait_ready(NAME, 3, 180)
    most = away.end()
    world.workloads.probe_seconds = usual_period
    say(f"three pods drained while all roll: {refused} evictions refused, {most} away at a time")
    check(most == 1, "\n".join([f"{most} pods were away at a time:", *away.trail]))
    remove(world)


FAMILIES = {"drains": family_drains, "refusals": family_refusals, "cuts": family_cuts,
            "slow": family_slow, "kills": family_kills, "away": family_away}


# ---- each fault at each call

CALL_FAULTS = (("refuse", 409, "Conflict"), ("refuse", 429, "TooManyRequests", 1),
               ("refuse", 500, "InternalError"), ("refuse", 503, "ServiceUnavailable"),
               ("fail_after", 500, "InternalError"), ("cut_before",), ("cut_after",), ("slow", 2))
WATCH_FAULTS = (("cut", 2), ("gone", 2), ("half_open", 2), ("refuse", 410, "Expired"))


def strike(world, supervisor, do, calls):
    """In one life each of these calls meets the fault, the first three times in a row: so a server
    in trouble answers. A half-open watch costs two minutes of silence, so it is one."""
    times = 1 if do[0] == "half_open" else 3
    world.server.faults = faults = [Fault(verb, plural, do, times) for verb, plural in calls]
    supervisor.kill()  # it lists and watches anew
    live_late(world, f"{do} at each call")
    missed = [f"{fault.verb} {fault.plural}" for fault in faults if not fault.met]
    say(f"  {len(faults) - len(missed)} kinds of calls met it; none was made of: {missed}")
    check(2 * len(missed) < len(faults), f"{do} was met by few calls")
    calm(world)


def each_fault(world, supervisor):
    live_late(world, "without faults")  # what calls there are
    called = sorted(call for call in world.server.calls if call[0] != "watch")
    for do in CALL_FAULTS:
        only_writes = do[0] in ("fail_after", "cut_after")
        strike(world, supervisor, do,
               [call for call in called if call[0] in WRITES or not only_writes])


def each_watch(world, supervisor):
    import world as waits
    waits.PATIENCE = max(waits.PATIENCE, 400)  # for those that are half open
    live_late(world, "without faults")
    watched = sorted(call for call in world.server.calls if call[0] == "watch")
    for do in WATCH_FAULTS:
        strike(world, supervisor, do, watched)


def late_kills(world, supervisor):
    """The points of a later life, all of one stage in one life: it takes long."""
    for stage in ("taken", "after", "before", "answered"):
        points = Points(supervisor, lambda point, stage=stage: point[0] == stage)
        points.install()
        live_late(world, f"killed {stage} each")
        say(f"killed {points.kills} times: "
            f"{', '.join(sorted(what for met, what in points.met if met == stage))}")
        calm(world)


EACH = {"late-kills": late_kills, "each-fault": each_fault, "each-watch": each_watch}


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--only", default=",".join(FAMILIES))
    parser.add_argument("--all", action="store_true")
    arguments = parser.parse_args()
    names = [*FAMILIES, *EACH] if arguments.all else arguments.only.split(",")
    with World(sandbox.enter()) as world:
        world.server.token = "first"
        world.operator.arguments = ["--ca-grace=1s"]
        with Supervisor(world) as supervisor:
            try:
                for name in names:
                    {**FAMILIES, **EACH}[name](world, supervisor)
                    calm(world)
            except Timeout as error:
                check(False, str(error))
                print(world.tail(), flush=True)
        if world.operator.ended() is None:
            check(world.operator.stop() == 0, "the operator does not end with 0")


if __name__ == "__main__":
    run_main(main)
