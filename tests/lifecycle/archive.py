"""The backup location of a run, and the continuous backup that writes to it."""
import datetime
import json
import pathlib
import tempfile
import threading

from client import Failed, eventually
from model import Backups, require
from nodes import SLOTS


class Archive:
    def __init__(self, model, nodes):
        self.model, self.nodes = model, nodes
        self.follower = None
        self.lock = threading.Lock()
        self.log = pathlib.Path(nodes.dir, "follow.log")
        self.targets = {}  # label: (flags of `backup restore`, lowest and highest revision)
        self.relocate()

    def relocate(self):
        """Starts an empty location, for a cluster that is no successor of the last one."""
        self.stop_following()
        self.location = tempfile.mkdtemp(prefix="backups-", dir=self.nodes.dir)
        self.model.backups = Backups()
        self.lineage = set()  # the IDs of the cluster and its ancestors

    def cluster_id(self):
        found = f"{int(self.nodes.request('cluster/member/list')['header']['cluster_id']):016x}"
        self.lineage.add(found)
        return found

    def names(self):
        return {each["name"]
                for each in self.nodes.ctl("backup", "list", self.location, at=[0])["backups"]}

    def create(self, keep, *flags, at=None):
        made = self.nodes.retry_ctl("backup", "create", self.location, *flags,
                                    *(["--keep", keep] if keep else []), at=at)
        name = pathlib.Path(made["file"]).name
        self.model.backups.add(name, made["cluster_id"], keep)
        self.model.backups.check(self.names())
        return name, made["revision"]

    def follow(self):
        """Starts continuous backup and waits for its base backup."""
        self.log.write_text("")
        self.spawn()
        known = set(self.model.backups.owners)
        for name in eventually(lambda: self.progress() and self.names() - known,
                               "continuous backup has a base backup"):
            self.model.backups.add(name, self.cluster_id())

    def spawn(self):
        self.follower = self.nodes.spawn(
            [*self.nodes.ctl_command(SLOTS), "backup", "follow", self.location,
             "--interval", "1"], self.log)

    def progress(self):
        """(revision, time) of the last change log. Restarts the command, as its service would."""
        with self.lock:
            text = self.log.read_text()
            if self.follower.poll() is not None:
                require(self.follower.returncode in (1, 3), "backup follow crashed", text[-1500:])
                self.spawn()
        lines = [line for line in text.split("\n")[:-1] if line.startswith('{"revision"')]
        if not lines:
            raise Failed(text[-500:])
        last = json.loads(lines[-1])
        until = datetime.datetime.strptime(last["until"], "%Y-%m-%dT%H:%M:%S%z")
        return last["revision"], until.timestamp()

    def wait_for(self, revision, moment=0):
        def reached():
            archived, until = self.progress()
            return archived >= revision and until >= moment
        if self.follower:
            eventually(reached, "continuous backup catches up")

    def stop_following(self):
        if self.follower:
            self.follower.kill()
            self.follower.wait()
            self.follower = None
