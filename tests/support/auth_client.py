"""Requests to the JSON gateway as a user, with refusals as values, and a cluster with users."""
import http.client
import json
import queue
import socket
import threading
import urllib.error
import urllib.request

from cluster import coded

DENIED = "etcdserver: permission denied"
NO_LOGIN = "etcdserver: user name is empty"
BAD_TOKEN = "etcdserver: invalid auth token"


def prefix(text):
    return {"key": coded(text), "range_end": coded(text[:-1] + chr(ord(text[-1]) + 1))}


class User:
    timeout_s = 30

    def __init__(self, address, token=None):
        self.address = address
        self.token = token

    def at(self, address):
        return User(address, self.token)

    def open(self, path, body):
        headers = {} if self.token is None else {"Authorization": self.token}
        return urllib.request.urlopen(urllib.request.Request(
            f"http://{self.address}/v3/{path}", json.dumps(body).encode(), headers),
            timeout=self.timeout_s)

    def call(self, path, **body):
        """The first response, or the text of the error."""
        try:
            with self.open(path, body) as answer:
                found = json.loads(answer.readline())
        except urllib.error.HTTPError as error:
            found = json.load(error)
        found = found.get("result", found)
        error = found.get("error") or found.get("message") or found.get("cancel_reason")
        if isinstance(error, dict):
            error = error["message"]
        return error.split("desc = ")[-1] if error else found

    def must(self, path, **body):
        found = self.call(path, **body)
        assert isinstance(found, dict), f"{path} {body}: {found}"
        return found

    def error(self, path, **body):
        found = self.call(path, **body)
        return found if isinstance(found, str) else None

    def put(self, key, value="v", **more):
        return self.error("kv/put", key=coded(key), value=coded(value), **more)

    def get(self, key):
        return self.error("kv/range", key=coded(key))

    def login(self, name, password=None):
        found = self.must("auth/authenticate", name=name, password=password or name + "-secret")
        return User(self.address, found["token"])

    def watch(self, **request):
        """A queue of the responses that follow the creation."""
        stream = self.open("watch", {"create_request": request})
        created = json.loads(stream.readline())["result"]
        assert not created.get("canceled"), created
        responses = queue.Queue()

        def read():
            try:
                for line in stream:
                    responses.put(json.loads(line).get("result"))
            except Exception as error:
                responses.put(error)
        threading.Thread(target=read, daemon=True).start()
        return responses

    def add_user(self, name, *permissions):
        """With a role of the same name, and the password NAME-secret."""
        self.must("auth/user/add", name=name, password=name + "-secret")
        self.must("auth/role/add", name=name)
        self.must("auth/user/grant", user=name, role=name)
        for permission in permissions:
            self.must("auth/role/grant", name=name, perm=permission)

    def add_tenant(self, name):
        """It may read and write NAME/."""
        self.add_user(name, {"permType": "READWRITE", **prefix(name + "/")})
        return self.login(name)


class Stream:
    """A stream of the JSON gateway that takes one request after another."""

    def __init__(self, user, path):
        self.link = socket.create_connection(tuple(user.address.split(":")), 60)
        self.link.sendall(f"POST /v3/{path} HTTP/1.1\r\nHost: aspen\r\nAuthorization: {user.token}"
                          "\r\nTransfer-Encoding: chunked\r\n\r\n".encode())
        self.response = http.client.HTTPResponse(self.link)

    def next(self):
        self.response.begin()
        return self.response.readline().decode()

    def accepts(self, request):
        line = json.dumps(request).encode() + b"\n"
        self.link.sendall(b"%x\r\n%s\r\n" % (len(line), line))
        answer = self.next()
        assert BAD_TOKEN in answer or ('"result"' in answer and "cancel" not in answer), answer
        return BAD_TOKEN not in answer


def enable_auth(cluster):
    """Root, logged in."""
    nobody = User(cluster.client[0])
    nobody.add_user("root")
    nobody.must("auth/enable")
    return nobody.login("root")
