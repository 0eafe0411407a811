"""A small Kubernetes API server over HTTP: what aspen-operator asks of one, with faults.

LIST in pages, WATCH with bookmarks and forgotten versions, apply, merge patches, PUT with versions,
DELETE with preconditions. Objects are in objects.py; a test works with them directly, so that every
request here is the operator's.
"""
import http.server
import itertools
import json
import re
import socket
import struct
import threading
import time
import urllib.parse
from collections import Counter

import budgets
from objects import KINDS, Refused

PATH = re.compile(r"/(?:api|apis/([^/]+))/([^/]+)(?:/namespaces/([^/]+))?/([a-z]+)"
                  r"(?:/([^/]+))?(?:/(status|eviction|log))?$")
WRITES = ("create", "update", "patch", "apply", "delete")
HELD_MAX = 120  # seconds that a connection without life is held open


class Fault:
    """Something that goes wrong with calls of `verb` ("*": any, "write": any write) on `plural`
    ("*": any; "aspenclusters/status", "pods/eviction"): with the first `times` of them after
    `skip`, or each `every`th. `do` is one of
      ("refuse", code, reason, retry_after)   without effect
      ("fail_after", code, reason)            with effect
      ("cut_before",), ("cut_after",)         the connection is reset without, with effect
      ("slow", seconds)                       before it is looked at
    and, for watches,
      ("cut", events), ("gone", events), ("half_open", events)   after so many events
    """

    def __init__(self, verb, plural, do, times=1, skip=0, every=0):
        self.verb, self.plural, self.do = verb, plural, do
        self.left, self.skip, self.every = times, skip, every
        self.met = 0  # how often it struck

    def strikes(self, verb, plural):
        if self.verb not in ("*", verb) and not (self.verb == "write" and verb in WRITES):
            return False
        if self.plural not in ("*", plural) or self.left <= 0:
            return False
        if self.skip > 0:
            self.skip -= 1
            return False
        if self.every:
            self.skip = self.every - 1
        self.left -= 1
        self.met += 1
        return True


class Cut(Exception):
    """The connection ends without an answer."""


class Request:
    def __init__(self, method, target, body, headers):
        parts = urllib.parse.urlsplit(target)
        self.query = dict(urllib.parse.parse_qsl(parts.query))
        match = PATH.match(parts.path)
        if match is None or match[4] not in KINDS:
            raise Refused(404, "NotFound", f"the server could not find {parts.path}")
        self.kind = KINDS[match[4]]
        if (match[1] or "", match[2]) != (self.kind.group, self.kind.version):
            raise Refused(404, "NotFound", f"the server could not find {parts.path}")
        self.space, self.name = match[3] or "", match[5] or ""
        self.status = match[6] == "status"
        self.body = json.loads(body) if body else {}
        self.verb = self._verb(method, headers.get("Content-Type", ""))
        self.plural = self.kind.plural + (f"/{match[6]}" if match[6] else "")

    def _verb(self, method, content):
        if method == "GET":
            if self.query.get("watch") == "true":
                return "watch"
            return "get" if self.name else "list"
        if method == "PATCH":
            if content == "application/apply-patch+yaml":
                return "apply"
            if content == "application/merge-patch+json":
                return "patch"
            raise Refused(415, "UnsupportedMediaType", content)
        return {"POST": "create", "PUT": "update", "DELETE": "delete"}[method]

    def point(self):
        """What kind of step it is, for who lists them."""
        text = f"{self.verb} {self.plural}"
        if self.kind.plural == "events":
            return f"{text} {self.body.get('reason', 'series')}"
        if self.status:
            operation = self.body.get("status", {}).get("operation")
            return f"{text} {operation['type']}/{operation['step']}" if operation else text
        if self.kind.plural in ("configmaps", "services", "secrets"):
            name = self.name or self.body["metadata"]["name"]
            return f"{text} {name.split('-', 1)[-1]}"
        return text


def selects(selector, item):
    labels = item.get("metadata", {}).get("labels", {})
    for term in filter(None, selector.split(",")):
        key, equals, value = term.partition("=")
        if key.startswith("!"):
            if key[1:] in labels:
                return False
        elif key not in labels or (equals and labels[key] != value.lstrip("=")):
            return False
    return True


def has_fields(selector, item):
    for term in filter(None, selector.split(",")):
        path, _, value = term.partition("=")
        at = item
        for name in path.split("."):
            at = at.get(name, {}) if isinstance(at, dict) else {}
        if at != value:
            return False
    return True


class ApiServer:
    """Begins with `with`. `faults`, `token`, `lag`, `bookmark_seconds`, `twice` and `on_write` may
    be set at any time."""

    def __init__(self, objects):
        self.objects = objects
        self.faults = []
        self.token = None          # what is accepted; None: anyone
        self.lag = {}              # plural: seconds until its events are sent
        self.bookmark_seconds = 5  # 0: none
        self.twice = False         # each event is sent twice
        self.on_write = None       # (stage, request), stages "before", "after", "answered"
        self.log_of = None         # (uid of a pod, lines): the end of its output
        self.calls = Counter()     # (verb, plural): answered
        self.writes = []           # (when, verb, plural, name)
        self.refused = Counter()   # code: how often
        self._mutex = threading.Lock()
        self._pages = {}
        self._numbers = itertools.count(1)
        self._http = None
        self.stopped = threading.Event()
        self._sockets = set()

    def __enter__(self):
        server = self

        class Handler(_Handler):
            owner = server

        class Http(http.server.ThreadingHTTPServer):
            daemon_threads = True
            request_queue_size = 128

            def handle_error(self, *_):
                pass

        self._http = Http(("127.0.0.1", 0), Handler)
        threading.Thread(target=self._http.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.stopped.set()
        self._http.shutdown()
        self._http.server_close()

    @property
    def url(self):
        return f"http://127.0.0.1:{self._http.server_port}"

    def fault_of(self, verb, plural):
        with self._mutex:
            for fault in self.faults:
                if fault.strikes(verb, plural):
                    return fault.do
        return (None,)

    def cut_all(self):
        """Every connection is reset, those of watches as well."""
        with self._mutex:
            sockets = list(self._sockets)
        for one in sockets:
            reset(one)

    def note_socket(self, one, there):
        with self._mutex:
            (self._sockets.add if there else self._sockets.discard)(one)

    def note(self, request):
        with self._mutex:
            self.calls[(request.verb, request.plural)] += 1
            if request.verb in WRITES:
                name = request.name or request.body.get("metadata", {}).get("name", "")
                self.writes.append((time.monotonic(), request.verb, request.plural, name))

    def tell(self, stage, request):
        if self.on_write is not None and request.verb in WRITES:
            self.on_write(stage, request)

    # ---- verbs

    def execute(self, request):
        """(code, object)"""
        return getattr(self, "_" + request.verb)(request)

    def _get(self, request):
        item = self.objects.get(request.kind.plural, request.space, request.name)
        if request.plural == "pods/log":
            return 200, self.log_of(item["metadata"]["uid"], int(request.query["tailLines"]))
        return 200, item

    def _list(self, request):
        token = request.query.get("continue")
        if token:
            with self._mutex:
                page = self._pages.pop(token, None)
            if page is None:
                raise Refused(410, "Expired", "the continuation is forgotten")
            items, version = page
        else:
            items, version = self.objects.list(request.kind.plural, request.space)
            selector = request.query.get("labelSelector", "")
            fields = request.query.get("fieldSelector", "")
            items = [item for item in items if selects(selector, item) and has_fields(fields, item)]
        limit = int(request.query.get("limit", 0)) or len(items)
        meta = {"resourceVersion": str(version)}
        if len(items) > limit:
            meta["continue"] = f"page-{next(self._numbers)}"
            with self._mutex:
                self._pages[meta["continue"]] = (items[limit:], version)
        # The server leaves these out of items.
        items = [{key: value for key, value in item.items() if key not in ("apiVersion", "kind")}
                 for item in items[:limit]]
        return 200, {"apiVersion": request.kind.api_version, "kind": request.kind.kind + "List",
                     "metadata": meta, "items": items}

    def _manager(self, request):
        return request.query.get("fieldManager", "unknown")

    def _create(self, request):
        if request.plural == "pods/eviction":
            budgets.evict(self.objects, request.space, request.name,
                          request.body.get("deleteOptions", {}))
            return 201, {"apiVersion": "v1", "kind": "Status", "status": "Success"}
        return 201, self.objects.create(request.kind.plural, request.space, request.body,
                                        self._manager(request))

    def _update(self, request):
        return 200, self.objects.update(request.kind.plural, request.space, request.body,
                                        self._manager(request), request.status)

    def _patch(self, request):
        return 200, self.objects.patch(request.kind.plural, request.space, request.name,
                                       request.body, self._manager(request), request.status)

    def _apply(self, request):
        if "fieldManager" not in request.query:
            raise Refused(400, "BadRequest", "fieldManager is required for apply patch")
        if "managedFields" in request.body["metadata"]:
            raise Refused(400, "BadRequest", "metadata.managedFields must be nil")
        item, created = self.objects.apply(
            request.kind.plural, request.space, request.name, request.body,
            request.query["fieldManager"], request.query.get("force") == "true", request.status)
        return 201 if created else 200, item

    def _delete(self, request):
        orphans = request.body.get("propagationPolicy") == "Orphan"
        delete = self.objects.delete_alone if orphans else self.objects.delete
        delete(request.kind.plural, request.space, request.name, request.body.get("preconditions"))
        return 200, {"apiVersion": "v1", "kind": "Status", "status": "Success"}


def reset(one):
    """The connection ends with a reset and not with a polite end."""
    try:
        one.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        one.shutdown(socket.SHUT_RDWR)
    except OSError:
        pass


class Watch:
    """One stream of events."""

    def __init__(self, server, request, send):
        self.server, self.request, self.send = server, request, send
        self.version = int(request.query["resourceVersion"])
        self.sent = 0
        self.end = time.monotonic() + int(request.query.get("timeoutSeconds", 1800))
        self.bookmark = time.monotonic()

    def run(self, fault):
        do = fault[0]
        while time.monotonic() < self.end and not self.server.stopped.is_set():
            if do in ("cut", "gone", "half_open") and self.sent >= fault[1]:
                self._break(do)
                return
            events = self._next()
            if events is None:
                self._gone()
                return
            for event in events:
                self._event(*event)
            self._maybe_bookmark()

    def _break(self, do):
        if do == "cut":
            raise Cut
        if do == "gone":
            self._gone()
            return
        self.server.stopped.wait(HELD_MAX)

    def _gone(self):
        failure = Refused(410, "Expired", f"too old resource version: {self.version}")
        self._line("ERROR", failure.status())

    def _next(self):
        objects, plural = self.server.objects, self.request.kind.plural
        with objects.changed:
            events = objects.events_after(plural, self.version)
            if events == []:
                objects.changed.wait(0.5)
                events = objects.events_after(plural, self.version)
            newest = objects.version
        lag = self.server.lag.get(plural, 0)
        if events and lag:
            time.sleep(lag)
        if events == []:
            self.version = newest
        return events

    def _event(self, version, kind, item, before):
        self.version = version
        selector = self.request.query.get("labelSelector", "")
        if self.request.space and item["metadata"].get("namespace") != self.request.space:
            return
        matches = selects(selector, item)
        matched = before is not None and selects(selector, before)
        if not matches and not matched:
            return
        if kind != "DELETED" and matches != matched:
            kind = "ADDED" if matches else "DELETED"
        for _ in range(2 if self.server.twice else 1):
            self._line(kind, item)
        self.sent += 1

    def _maybe_bookmark(self):
        pause = self.server.bookmark_seconds
        if not pause or time.monotonic() - self.bookmark < pause:
            return
        self.bookmark = time.monotonic()
        kind = self.request.kind
        self._line("BOOKMARK", {"apiVersion": kind.api_version, "kind": kind.kind,
                                "metadata": {"resourceVersion": str(self.version)}})

    def _line(self, kind, item):
        self.send(json.dumps({"type": kind, "object": item}).encode() + b"\n")


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    owner = None

    def log_message(self, *_):
        pass

    def setup(self):
        super().setup()
        self.owner.note_socket(self.connection, True)

    def finish(self):
        self.owner.note_socket(self.connection, False)
        try:
            super().finish()
        except OSError:
            pass

    def answer(self, code, body, retry_after=0):
        if code >= 400:
            self.owner.refused[code] += 1
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(code)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        if retry_after:
            self.send_header("Retry-After", str(retry_after))
        self.end_headers()
        self.wfile.write(data)

    def handle_any(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        try:
            self.serve(body)
        except Refused as refused:
            self.answer(refused.code, refused.status(), refused.retry_after)
        except Cut:
            reset(self.connection)
            self.close_connection = True
        except OSError:
            self.close_connection = True

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = handle_any

    def serve(self, body):
        server = self.owner
        if server.token and self.headers.get("Authorization") != f"Bearer {server.token}":
            raise Refused(401, "Unauthorized", "Unauthorized")
        if self.path == "/version":
            self.answer(200, {"gitVersion": "v1.99.0"})
            return
        request = Request(self.command, self.path, body, self.headers)
        fault = server.fault_of(request.verb, request.plural)
        if fault[0] == "slow":
            time.sleep(fault[1])
        if fault[0] == "refuse":
            raise Refused(fault[1], fault[2], "as the test wishes", *fault[3:])
        if fault[0] == "cut_before":
            raise Cut
        if request.verb == "watch":
            self.watch(request, fault)
            return
        server.tell("before", request)
        code, result = server.execute(request)
        server.note(request)
        server.tell("after", request)
        if fault[0] == "cut_after":
            raise Cut
        if fault[0] == "fail_after":
            raise Refused(fault[1], fault[2], "as the test wishes")
        self.answer(code, result)
        server.tell("answered", request)

    def watch(self, request, fault):
        self.owner.note(request)
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()

        def send(line):
            self.wfile.write(b"%x\r\n%s\r\n" % (len(line), line))
            self.wfile.flush()

        Watch(self.owner, request, send).run(fault)
        self.wfile.write(b"0\r\n\r\n")
