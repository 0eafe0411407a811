"""Looks at the Kubernetes API without a kubectl for each: that takes a fifth of a second of a
processor, and those who wait look all the time. One `kubectl proxy` knows how to get in.

Thread: any, but the first look, which starts the proxy; it ends with the thread that started it.
"""
import atexit
import http.client
import json
import os
import shutil
import socket
import sys
import tempfile
import threading
import time
import urllib.parse

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..", "support"))
import processes  # noqa: E402

# Where each kind is served, by its plural.
GROUPS = {
    **dict.fromkeys(("aspenbackups", "aspenclients", "aspenclusters"), "/apis/aspen.io/v1beta1"),
    "clusterroles": "/apis/rbac.authorization.k8s.io/v1",
    "customresourcedefinitions": "/apis/apiextensions.k8s.io/v1",
    "deployments": "/apis/apps/v1",
    "jobs": "/apis/batch/v1",
    "leases": "/apis/coordination.k8s.io/v1",
    "statefulsets": "/apis/apps/v1",
    "storageclasses": "/apis/storage.k8s.io/v1",
    **dict.fromkeys(("configmaps", "events", "nodes", "persistentvolumeclaims",
                     "persistentvolumes", "pods", "secrets", "services"), "/api/v1"),
}
SECONDS = 30  # that an answer may take


class Connection(http.client.HTTPConnection):
    """HTTP over a Unix socket."""

    def __init__(self, path):
        super().__init__("localhost", timeout=SECONDS)
        self._path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.sock.settimeout(SECONDS)
        self.sock.connect(self._path)


class Proxy:
    def __init__(self):
        assert threading.current_thread() is threading.main_thread(), "see above"
        self._folder = tempfile.mkdtemp(prefix="aspen-api-")
        self._socket = os.path.join(self._folder, "socket")
        self._process = processes.start(["kubectl", "proxy", f"--unix-socket={self._socket}"],
                                        os.devnull)
        atexit.register(self._end)
        self._connections = threading.local()
        end = time.monotonic() + SECONDS
        while not self._listens():
            if self._process.poll() is not None or time.monotonic() > end:
                raise RuntimeError("kubectl proxy does not start")
            time.sleep(0.02)

    def _listens(self):
        """The socket is there a moment before it takes connections."""
        connection = Connection(self._socket)
        try:
            connection.connect()
            return True
        except OSError:
            return False
        finally:
            connection.close()

    def _end(self):
        processes.stop([self._process])
        shutil.rmtree(self._folder, ignore_errors=True)

    def ask(self, method, path, body=None, headers=None):
        """Status and text of the answer."""
        if not hasattr(self._connections, "one"):
            self._connections.one = Connection(self._socket)
        connection = self._connections.one
        try:
            connection.request(method, path, body, headers or {})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except (OSError, http.client.HTTPException) as error:
            connection.close()  # the next request connects anew
            raise RuntimeError(f"{method} {path}: {error}") from error


_proxy = None


def ask(method, path, body=None, headers=None):
    global _proxy
    if _proxy is None:
        _proxy = Proxy()
    return _proxy.ask(method, path, body, headers)


def get(kind, name=None, space=None, labels=None):
    """The object, or None if there is none; without a name the list as it is, of one or of all
    namespaces."""
    path = GROUPS[kind] + (f"/namespaces/{space}" if space else "") + "/" + kind
    if name:
        path += "/" + name
    if labels:
        path += "?" + urllib.parse.urlencode({"labelSelector": labels})
    status, text = ask("GET", path)
    if status == 200:
        return json.loads(text)
    if status == 404 and name and '"NotFound"' in text:
        return None
    raise RuntimeError(f"{path}: {status}: {text}")


def may(user, verb, resource, space=None):
    """Whether that user may; `resource` is PLURAL[.GROUP][/SUBRESOURCE][=NAME]."""
    kind, _, name = resource.partition("=")
    kind, _, subresource = kind.partition("/")
    plural, _, group = kind.partition(".")
    asked = {"verb": verb, "resource": plural, "group": group, "subresource": subresource,
             "name": name, "namespace": space or ""}
    status, text = ask(
        "POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
        json.dumps({"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview",
                    "spec": {"resourceAttributes": asked}}),
        {"Content-Type": "application/json", "Impersonate-User": user})
    if status != 201:
        raise RuntimeError(f"may {user} {verb} {resource}: {status}: {text}")
    return json.loads(text)["status"]["allowed"]
