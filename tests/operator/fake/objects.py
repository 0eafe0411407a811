"""The objects of a small Kubernetes, with versions, the events of watches, and what the server does
to an object unasked: defaults, generations, uids, what may not change, finalizers.
"""
import copy
import datetime
import os
import re
import threading
import uuid

import merge

SOURCE = os.environ.get("ASPEN_SOURCE", os.path.join(os.path.dirname(__file__), "../../.."))
CRD = os.path.join(SOURCE, "charts/aspen/files/aspenclusters.yaml")


class Kind:
    def __init__(self, group, version, plural, kind, namespaced=True):
        self.group, self.version, self.plural, self.kind = group, version, plural, kind
        self.namespaced = namespaced

    @property
    def api_version(self):
        return f"{self.group}/{self.version}" if self.group else self.version


KINDS = {kind.plural: kind for kind in (
    Kind("aspen.io", "v1beta1", "aspenclusters", "AspenCluster"),
    Kind("aspen.io", "v1beta1", "aspenbackups", "AspenBackup"),
    Kind("aspen.io", "v1beta1", "aspenclients", "AspenClient"),
    Kind("batch", "v1", "jobs", "Job"),
    Kind("networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy"),
    Kind("apps", "v1", "deployments", "Deployment"),
    Kind("apps", "v1", "statefulsets", "StatefulSet"),
    Kind("", "v1", "services", "Service"),
    Kind("", "v1", "configmaps", "ConfigMap"),
    Kind("", "v1", "secrets", "Secret"),
    Kind("", "v1", "pods", "Pod"),
    Kind("", "v1", "persistentvolumeclaims", "PersistentVolumeClaim"),
    Kind("", "v1", "persistentvolumes", "PersistentVolume", False),
    Kind("", "v1", "nodes", "Node", False),
    Kind("policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget"),
    Kind("events.k8s.io", "v1", "events", "Event"),
    Kind("coordination.k8s.io", "v1", "leases", "Lease"),
)}
WITH_GENERATION = ("aspenclusters", "statefulsets", "poddisruptionbudgets")
WITH_STATUS = WITH_GENERATION + ("pods", "nodes", "persistentvolumeclaims")
# What may change in the spec of a StatefulSet.
STATEFUL_SET_MUTABLE = {"replicas", "ordinals", "template", "updateStrategy", "minReadySeconds",
                        "persistentVolumeClaimRetentionPolicy", "revisionHistoryLimit"}


class Refused(Exception):
    """An answer other than 2xx."""

    def __init__(self, code, reason, message, retry_after=0):
        super().__init__(message)
        self.code, self.reason, self.message, self.retry_after = code, reason, message, retry_after
        self.causes = []

    def status(self):
        details = {"retryAfterSeconds": self.retry_after} if self.retry_after else {}
        if self.causes:
            details["causes"] = self.causes
        return {"apiVersion": "v1", "kind": "Status", "status": "Failure", "code": self.code,
                "reason": self.reason, "message": self.message, "details": details}


def not_found(plural, name):
    return Refused(404, "NotFound", f'{plural} "{name}" not found')


def timestamp():
    return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def read_maps(path):
    """The maps of a YAML file; lists and long texts are left out."""
    root, skip = {}, None
    stack = [(-1, root)]
    with open(path) as file:
        lines = file.readlines()
    for line in lines:
        indent = len(line) - len(line.lstrip())
        if skip is not None and (indent > skip or not line.strip()):
            continue
        skip = None
        match = re.match(r"([\w.\-/$]+):\s*(.*)$", line.strip())
        if line.strip().startswith("- "):
            # The versions of a definition: there is one.
            match = re.match(r"- (name): (v1beta1)$", line.strip())
            indent += 2
        if not match:
            skip = indent
            continue
        while stack[-1][0] >= indent:
            stack.pop()
        key, value = match.groups()
        if value in (">-", "|", ">"):
            skip = indent
        elif value:
            stack[-1][1][key] = value
        else:
            stack[-1][1][key] = {}
            stack.append((indent, stack[-1][1][key]))
    return root


def scalar(text):
    text = text.strip("'\"")
    if text == "{}":
        return {}
    return int(text) if re.fullmatch(r"-?\d+", text) else text == "true" if text in (
        "true", "false") else text


def fill(value, schema):
    """The defaults of a structural schema."""
    for name, below in schema.get("properties", {}).items():
        if name not in value and "default" in below:
            value[name] = scalar(below["default"])
        if isinstance(value.get(name), dict) and isinstance(below, dict):
            fill(value[name], below)


def schema_of_clusters():
    spec = read_maps(CRD)["spec"]["versions"]
    return spec["schema"]["openAPIV3Schema"]


def default_stateful_set(item, _):
    spec = item["spec"]
    for key, value in (("replicas", 1), ("revisionHistoryLimit", 10), ("podManagementPolicy",
                                                                       "OrderedReady")):
        spec.setdefault(key, value)
    pod = spec["template"]["spec"]
    for key, value in (("restartPolicy", "Always"), ("dnsPolicy", "ClusterFirst"),
                       ("schedulerName", "default-scheduler")):
        pod.setdefault(key, value)
    for container in pod["containers"]:
        container.setdefault("terminationMessagePath", "/dev/termination-log")
    for claim in spec.get("volumeClaimTemplates", []):
        claim["spec"].setdefault("volumeMode", "Filesystem")


def default_service(item, number):
    spec = item["spec"]
    spec.setdefault("type", "ClusterIP")
    spec.setdefault("sessionAffinity", "None")
    spec.setdefault("clusterIP", f"10.96.{number // 250 % 250}.{number % 250 + 1}")


class Log:
    """Events of one kind: (version, type, object, object before)."""

    def __init__(self):
        self.events = []
        self.forgotten = 0  # versions up to this one


class Objects:
    """Thread-safe. Objects that are given out are copies of nobody else."""

    def __init__(self, log_length=400):
        self.changed = threading.Condition()
        self.version = 1000
        self._items = {plural: {} for plural in KINDS}
        self._owners = {}
        self._logs = {plural: Log() for plural in KINDS}
        self._log_length = log_length
        self._schema = schema_of_clusters()

    # ---- reading

    def get(self, plural, space, name):
        with self.changed:
            item = self._items[plural].get((space, name))
            if item is None:
                raise not_found(plural, name)
            return copy.deepcopy(item)

    def find(self, plural, space, name):
        try:
            return self.get(plural, space, name)
        except Refused:
            return None

    def list(self, plural, space=""):
        """(objects, version); not copied: nobody changes objects that are stored."""
        with self.changed:
            items = [item for (where, _), item in sorted(self._items[plural].items())
                     if not space or where == space]
            return items, self.version

    def events_after(self, plural, version):
        """Events newer than `version`; None if some of them are forgotten."""
        log = self._logs[plural]
        if version < log.forgotten:
            return None
        return [event for event in log.events if event[0] > version]

    def forget_events(self, plural):
        """As a compaction does."""
        with self.changed:
            self._logs[plural].events.clear()
            self._logs[plural].forgotten = self.version
            self.changed.notify_all()

    # ---- writing

    def _record(self, plural, kind, item, before):
        log = self._logs[plural]
        log.events.append((self.version, kind, item, before))
        if len(log.events) > self._log_length:
            log.forgotten = log.events.pop(0)[0]
        self.changed.notify_all()

    def _prepare(self, plural, item):
        kind = KINDS[plural]
        item["apiVersion"], item["kind"] = kind.api_version, kind.kind
        if plural == "aspenclusters":
            fill(item, self._schema)
        elif plural == "statefulsets":
            default_stateful_set(item, self.version)
        elif plural == "services":
            default_service(item, self.version)

    def _store(self, plural, key, item, owners):
        before = self._items[plural].get(key)
        self._prepare(plural, item)
        meta = item["metadata"]
        if before is None:
            meta["uid"] = str(uuid.uuid4())
            meta["creationTimestamp"] = timestamp()
            if plural in WITH_GENERATION:
                meta["generation"] = 1
        else:
            for name in merge.SYSTEM:
                if name in before["metadata"]:
                    meta[name] = before["metadata"][name]
                else:
                    meta.pop(name, None)
            same_owners = owners == self._owners.get((plural, key))
            if item == before and same_owners:
                return before
            if plural in WITH_GENERATION and item.get("spec") != before.get("spec"):
                meta["generation"] += 1
            self._check(plural, before, item)
        self.version += 1
        meta["resourceVersion"] = str(self.version)
        self._items[plural][key] = item
        self._owners[(plural, key)] = owners
        self._record(plural, "ADDED" if before is None else "MODIFIED", item, before)
        if "deletionTimestamp" in meta and not meta.get("finalizers") and plural != "pods":
            self._erase(plural, key)
        return item

    @staticmethod
    def _check(plural, before, item):
        if plural != "statefulsets":
            return
        for name in set(before["spec"]) | set(item["spec"]):
            if name in STATEFUL_SET_MUTABLE:
                continue
            if before["spec"].get(name) != item["spec"].get(name):
                raise Refused(422, "Invalid", f"spec.{name}: updates to it are forbidden")

    def _erase(self, plural, key):
        item = self._items[plural].pop(key)
        self._owners.pop((plural, key), None)
        self.version += 1
        last = copy.deepcopy(item)
        last["metadata"]["resourceVersion"] = str(self.version)
        self._record(plural, "DELETED", last, item)

    @staticmethod
    def _compare(item, meta):
        for name in ("uid", "resourceVersion"):
            if meta.get(name) and meta[name] != item["metadata"][name]:
                raise Refused(409, "Conflict", f"{name} is {item['metadata'][name]}, and not "
                              f"{meta[name]}: the object has been modified")

    def create(self, plural, space, body, manager="test"):
        with self.changed:
            key = (space, body["metadata"]["name"])
            if key in self._items[plural]:
                raise Refused(409, "AlreadyExists", f"{plural} {key[1]} already exists")
            item = copy.deepcopy(body)
            if space:
                item["metadata"]["namespace"] = space
            if plural in WITH_STATUS and plural == "aspenclusters":
                item.pop("status", None)
            owners = merge.updated(None, item, {}, manager)
            return copy.deepcopy(self._store(plural, key, item, owners))

    def _live(self, plural, space, name):
        item = self._items[plural].get((space, name))
        if item is None:
            raise not_found(plural, name)
        return item

    def update(self, plural, space, body, manager="test", status=False):
        """PUT."""
        with self.changed:
            key = (space, body["metadata"]["name"])
            before = self._live(plural, *key)
            self._compare(before, body["metadata"])
            item = self._part(plural, before, copy.deepcopy(body), status)
            owners = merge.updated(before, item, self._owners[(plural, key)], manager)
            return copy.deepcopy(self._store(plural, key, item, owners))

    @staticmethod
    def _part(plural, before, item, status):
        """A write to the status leaves all else, and the other way round."""
        if plural not in WITH_STATUS:
            return item
        if status:
            return {**copy.deepcopy(before), "status": item.get("status", {})}
        if plural == "aspenclusters":
            item.pop("status", None)
            if "status" in before:
                item["status"] = copy.deepcopy(before["status"])
        return item

    def patch(self, plural, space, name, body, manager="test", status=False):
        """A merge patch."""
        with self.changed:
            before = self._live(plural, space, name)
            self._compare(before, body.get("metadata", {}))
            item = merge.merge_patch(copy.deepcopy(before), body)
            item = self._part(plural, before, item, status)
            owners = merge.updated(before, item, self._owners[(plural, (space, name))], manager)
            return copy.deepcopy(self._store(plural, (space, name), item, owners))

    def apply(self, plural, space, name, body, manager, force=False, status=False):
        with self.changed:
            key = (space, name)
            before = self._items[plural].get(key)
            if before is None and status:
                raise not_found(plural, name)
            if before is None and body["metadata"].get("uid"):
                raise Refused(409, "Conflict", "uid mismatch: there is no such object")
            if before is not None:
                self._compare(before, body["metadata"])
            if status:
                body = {"status": body.get("status", {})}
            elif plural in WITH_STATUS:
                body = {part: value for part, value in body.items() if part != "status"}
            live = before or {"metadata": {"name": name, **({"namespace": space} if space else {})}}
            try:
                item, owners = merge.apply(live, self._owners.get((plural, key), {}), manager, body,
                                           force)
            except merge.Conflict as conflict:
                raise Refused(409, "Conflict", str(conflict)) from None
            return copy.deepcopy(self._store(plural, key, item, owners)), before is None

    def delete_alone(self, plural, space, name, preconditions=None):
        """What this object owned stays."""
        with self.changed:
            item = self._live(plural, space, name)
            self._compare(item, preconditions or {})
            uid = item["metadata"]["uid"]
            for other in ("pods", "persistentvolumeclaims"):
                for owned in list(self.list(other, space)[0]):
                    owners = owned["metadata"].get("ownerReferences", [])
                    left = [owner for owner in owners if owner["uid"] != uid]
                    if left != owners:
                        self.patch(other, space, owned["metadata"]["name"],
                                   {"metadata": {"ownerReferences": left}}, "garbage-collector")
            self.delete(plural, space, name)

    def delete(self, plural, space, name, preconditions=None):
        with self.changed:
            item = self._live(plural, space, name)
            self._compare(item, preconditions or {})
            # A pod goes when its kubelet has stopped it, a claim when no pod uses it.
            waits = plural == "pods" or item["metadata"].get("finalizers")
            if not waits:
                self._erase(plural, (space, name))
                return
            if "deletionTimestamp" in item["metadata"]:
                return
            item = copy.deepcopy(item)
            item["metadata"]["deletionTimestamp"] = timestamp()
            before = self._items[plural][(space, name)]
            self.version += 1
            item["metadata"]["resourceVersion"] = str(self.version)
            self._items[plural][(space, name)] = item
            self._record(plural, "MODIFIED", item, before)

    def gone(self, plural, space, name):
        """What was to be deleted is."""
        with self.changed:
            if (space, name) in self._items[plural]:
                self._erase(plural, (space, name))
