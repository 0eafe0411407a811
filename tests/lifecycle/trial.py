"""Runs the plan of one seed, in a process and namespaces of its own."""
import collections
import contextlib
import threading
import time
import traceback

import checks
from archive import Archive
from client import Failed, eventually
from diagnosis import Diagnosis
from load import Load
from model import Model, Violation
from nodes import Nodes
from operations.storage import compact, delete_bulk


class Trial:
    """Operations get this as `run`."""

    def __init__(self, seed, program, folder, releases, ext4):
        self.seed, self.releases = seed, releases
        self.model, self.nodes = Model(), Nodes(folder, program, ext4)
        self.archive, self.load = Archive(self.model, self.nodes), Load(self)
        self.diagnosis = Diagnosis(self)
        self.failures = {}  # kind: the first detail
        self.operations, self.answers = collections.Counter(), collections.Counter()
        self.over = threading.Event()

    def say(self, text):
        now = time.time()
        print(f"{time.strftime('%T', time.gmtime(now))}.{int(now % 1 * 1000):03} {text}\n", end="",
              flush=True)

    def fail(self, kind, detail):
        if kind not in self.failures and not self.over.is_set():
            self.failures[kind] = detail
            self.say(f"FAILED: {kind}: {detail}")

    @contextlib.contextmanager
    def recording(self):
        """Records a violation and lets the step go on."""
        try:
            yield
        except Violation as violation:
            self.fail(violation.kind, violation.detail)

    def thread(self, function, *arguments):
        """An exception in the thread ends the run."""
        def guarded():
            try:
                with self.recording():
                    return function(*arguments)
            except Exception as error:
                self.fail(f"unexpected {type(error).__name__}", traceback.format_exc())
            self.over.set()
        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        return thread

    def perform(self, operation):
        time.sleep(operation.delay_s)
        try:
            operation.apply(self)
        except Failed as error:
            raise Violation(f"{operation.name} failed", error) from error
        self.operations[operation.name] += 1
        self.say(f"  {operation.name} is done")

    def follow(self, steps):
        self.nodes.disks_can_hang = any(each.hangs_disks for step in steps for each in step)
        self.nodes.start_all()
        if self.nodes.kinds[0] == "aspen-node":
            self.nodes.init()
        self.load.start()
        checked = 0
        self.load.granting = True
        for number, step in enumerate(steps):
            checked = checks.health(self.model, self.nodes, checked)
            self.diagnosis.check_healthy()
            self.say(f"step {number + 1}: {' + '.join(map(str, step))}")
            for thread in [self.thread(self.perform, operation) for operation in step]:
                thread.join()
            if self.over.is_set():
                return
        self.finish()
        self.over.set()

    def finish(self):
        model, nodes = self.model, self.nodes
        self.load.granting = False
        checks.health(model, nodes, since=0)
        self.diagnosis.check_healthy()
        self.say("final checks")
        if model.backups.owners:
            model.backups.check(self.archive.names())
        self.archive.stop_following()
        delete_bulk(self, keep=0)
        compact(self, nodes.revision())
        eventually(lambda: all(lease.ttl == checks.LONG_TTL
                               for lease in checks.leases(model, nodes.root())),
                   "the leases that nobody renews expire")
        for i in nodes.members:
            eventually(lambda: checks.disk_use(nodes, i), "a member frees its disk space")
        self.load.granting = True
        self.load.check_requests_work()
        checks.memory(nodes)
        nodes.stop(nodes.members, "TERM")
        self.say("stopped")

    def monitor(self):
        while not self.over.wait(0.2):
            checks.exits(self.nodes)
            with self.recording():
                checks.memory(self.nodes)

    def run(self, steps):
        self.thread(self.follow, steps)
        self.thread(self.monitor)
        self.thread(self.diagnosis.monitor)
        self.over.wait()
        failures = dict(self.failures)
        try:
            checks.logs(self.nodes.dir)
        except Violation as violation:
            failures[violation.kind] = violation.detail
            self.say(f"FAILED: {violation}")
        return {"failures": failures, "operations": dict(self.operations),
                "answers": dict(self.answers), "verdicts": dict(self.diagnosis.verdicts)}
