"""Requests to the JSON gateway, with responses in the model's terms."""
import base64
import contextlib
import http.client
import json
import time
import urllib.error

from auth_client import BAD_TOKEN, DENIED, NO_LOGIN, User
from gateway_client import coded
from model import Delete, Event, Pair, Violation

DEADLINE_S = 240
ROOT_PASSWORD = "root-secret"
DENIALS = (BAD_TOKEN, DENIED, NO_LOGIN, "authentication failed")
COMPACTED = "required revision has been compacted"
NO_SPACE = "database space exceeded"
# The manual says that a write with one of these errors has no effect.
REFUSALS = (*DENIALS, NO_SPACE, "too many requests", "etcdserver: no leader", "Connection refused",
            "read-only")


class Failed(Exception):
    """A request or a command failed, which is no violation by itself."""

    def says(self, *texts):
        return any(text in str(self) for text in texts)


class WatchCompacted(Failed):
    def __init__(self, applied):
        super().__init__(COMPACTED)
        self.applied = applied  # the member's revision


def eventually(attempt, what):
    """The first true result of attempt(), which may raise Failed."""
    deadline, delay, last = time.monotonic() + DEADLINE_S, 0.05, ""
    while time.monotonic() < deadline:
        try:
            if result := attempt():
                return result
        except Failed as error:
            last = error
        time.sleep(delay)
        delay = min(delay * 1.2, 1)
    raise Violation(f"timed out waiting until {what}", last)


@contextlib.contextmanager
def transport(address):
    try:
        try:
            yield
        except urllib.error.HTTPError as error:
            raise Failed(f"{address}: {error.read()}") from error
    except (OSError, http.client.HTTPException, json.JSONDecodeError) as error:
        raise Failed(f"{address}: {error!r}") from error


class Client(User):
    timeout_s = DEADLINE_S

    def must(self, path, **body):
        with transport(self.address):
            found = self.call(path, **body)
        if isinstance(found, str):
            raise Failed(f"{self.address}: {path}: {found}")
        return found

    def responses(self, ledger, **options):
        """The responses of a watch that have events. Its end raises Failed."""
        request = {"create_request": {**span(ledger), **options}}
        with transport(self.address), self.open("watch", request) as stream:
            while True:
                line = json.loads(stream.readline())
                result = line.get("result")
                if result and "compact_revision" in result and not result.get("created"):
                    raise WatchCompacted(revision_of(result))
                if not result or result.get("canceled"):
                    raise Failed(f"{self.address}: {line}")
                if "events" in result:
                    yield result["events"]


class Root(Client):
    """Logs in when a member asks for it."""

    def must(self, path, **body):
        try:
            return super().must(path, **body)
        except Failed as error:
            if not error.says(*DENIALS):
                raise
        self.token = None
        self.token = Client(self.address).login("root", ROOT_PASSWORD).token
        return super().must(path, **body)

    def revision(self):
        return revision_of(self.must("kv/range", key=coded("none")))


def span(ledger):
    return {"key": coded(ledger.head), "range_end": coded(ledger.end)}


def revision_of(response):
    return int(response["header"].get("revision", 0))


def pair_of(kv):
    numbers = (int(kv.get(name, 0)) for name in ("create_revision", "mod_revision", "version"))
    return Pair(base64.b64decode(kv["key"]).decode(), hash(kv.get("value", "")), *numbers)


def event_of(event):
    return Event(pair_of(event["kv"]), pair_of(event["prev_kv"]) if "prev_kv" in event else None)


def request_of(change):
    if isinstance(change, Delete):
        return {"request_delete_range": {"key": coded(change.key), "range_end": coded(change.end)}}
    return {"request_put": {"key": coded(change.key), "value": change.value}}
