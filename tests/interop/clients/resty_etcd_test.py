#!/usr/bin/env python3
"""What APISIX asks of etcd gets the same answers from Aspen and from etcd 3.7.

This stands for lua-resty-etcd 1.10, which needs OpenResty and libraries that Debian does not have.
None of its code runs: the test sends what its source, that of lua-resty-http below it and that of
`apisix init` say, and reads answers the way they do.

Exit 77: there is no etcd 3.7.
"""
import json
import socket

import search_path  # noqa: F401
import etcdctl
from auth_client import enable_auth
from cluster import Cluster, EtcdCluster
from gateway_client import coded
from json_gateway_test import normal
from verdict import run_main

OLDEST_ETCD = (3, 4, 0)
TIMEOUT_S = 30
ROUTES = "/apisix/routes/"
ROUTE = ROUTES + "1"


def encoded(message):
    """As lua-cjson, which escapes the slashes of base64."""
    return json.dumps(message, separators=(",", ":")).replace("/", "\\/")


class Connection:
    """lua-resty-http: the head and the body of a request are sent one after the other, and little
    is taken from the head of an answer."""

    def __init__(self, address, token=None):
        self.address = address
        self.login = {"Authorization": token} if token else {}
        self.socket = socket.create_connection(address.split(":"), timeout=TIMEOUT_S)
        self.answer = self.socket.makefile("rb")
        self.fields = {}
        self.unread = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.answer.close()
        self.socket.close()

    def ask(self, method, path, body="", fields=None):
        """The status; the body is still to be read."""
        fields = fields or {"User-Agent": "lua-resty-http/0.16.1 (Lua) ngx_lua/10021",
                            "Host": self.address, **self.login}
        if method == "POST":
            fields = {**fields, "Content-Length": len(body)}
        head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
        self.socket.sendall(f"{method} {path} HTTP/1.1\r\n{head}\r\n".encode())
        if body:
            self.socket.sendall(body.encode())
        status = self.answer.readline().decode()
        lines = iter(lambda: self.answer.readline().decode().strip(), "")
        self.fields = {name.lower(): value.strip()
                       for name, value in (line.split(":", 1) for line in lines)}
        assert status[5:8] == "1.1", status
        return int(status[9:12])

    def chunk(self):
        """Empty at the end."""
        size = int(self.answer.readline(), 16)
        bytes = self.answer.read(size)
        assert self.answer.read(2) == b"\r\n"
        return bytes.decode()

    def body(self):
        if self.fields.get("transfer-encoding") == "chunked":
            return "".join(iter(self.chunk, ""))
        return self.answer.read(int(self.fields["content-length"])).decode()

    def message(self):
        """The next one of a watch. lua-resty-etcd reads chunks until one ends a line, and then
        takes each line for a message."""
        if not self.unread:
            text = self.chunk()
            while not text.endswith("\n"):
                text += self.chunk()
            self.unread = text.splitlines()
        return json.loads(self.unread.pop(0))


class Client:
    """lua-resty-etcd: one connection is kept for all requests, each watch has its own. Remembers
    the answers, without what differs from server to server."""

    def __init__(self, address, token=None):
        self.connection = Connection(address, token)
        self.lease = "none yet"
        self.answers = []

    def remember(self, what, status, said):
        text = f"{what} {status} {json.dumps(normal(said))}"
        self.answers.append(text.replace(self.lease, "ID"))

    def post(self, path, message=None):
        body = "" if message is None else encoded(message)
        status = self.connection.ask("POST", "/v3" + path, body)
        said = json.loads(self.connection.body())
        if path == "/lease/grant":
            self.lease = said["ID"]
        said.pop("TTL", None)  # of a lease that is asked about, the time passes
        self.remember(f"{path} {body}", status, said)
        return said

    def get(self, key, range_end=None):
        """It sends what is not asked for, too."""
        message = {"key": coded(key), "limit": 0, "revision": 0, "sort_order": 0, "sort_target": 0,
                   "serializable": False, "keys_only": False, "count_only": False,
                   "min_mod_revision": 0, "max_mod_revision": 0, "min_create_revision": 0,
                   "max_create_revision": 0}
        return self.post("/kv/range", {**message, "range_end": coded(range_end)} if range_end
                         else message)

    def watch(self, connection, revision):
        """All of APISIX; what its first answer says."""
        message = {"create_request": {"key": coded("/apisix/"), "range_end": coded("/apisix0"),
                                      "start_revision": revision}}
        self.told(connection, connection.ask("POST", "/v3/watch", encoded(message)))

    def told(self, connection, status=200):
        said = connection.message()
        if "compact_revision" in said["result"]:
            said["result"]["header"].pop("revision", None)  # etcd leaves it out
        self.remember("/watch", status, said)


def start_apisix(address):
    """`apisix init` asks with LuaSocket, on a new connection each time."""
    fields = {"user-agent": "LuaSocket 3.0.0", "te": "trailers", "connection": "close, TE",
              "host": address}
    with Connection(address) as connection:
        assert connection.ask("GET", "/version", fields=fields) == 200
        version = json.loads(connection.body())["etcdcluster"]
        assert tuple(map(int, version.split("."))) >= OLDEST_ETCD, version
        assert connection.answer.read() == b"", "the connection ends when it was asked to"
    with Connection(address) as connection:
        body = f'{{"value":"{coded("init_dir")}", "key":"{coded(ROUTES)}"}}'
        status = connection.ask("POST", "/v3/kv/put", body, fields)
        said = connection.body()
        assert status == 200 and "error" not in said, said


def requests(client):
    """Each method of the library that APISIX or its users call."""
    client.get(ROUTES, "/apisix/routes0")
    client.get("/apisix/nothing")
    client.post("/lease/grant", {"TTL": 600, "ID": 0})
    client.post("/kv/put", {"key": coded(ROUTE), "value": coded('{"uri":"/?"}'),
                            "lease": client.lease, "prev_kv": True})
    client.post("/lease/keepalive", {"ID": client.lease})
    client.post("/kv/lease/timetolive", {"ID": client.lease, "keys": True})
    client.post("/lease/leases")
    client.post("/kv/put", {"key": coded(ROUTE), "value": coded("{}"), "prev_kv": True})
    found = client.get(ROUTE)["kvs"][0]
    for revision in (found["mod_revision"], 1):
        client.post("/kv/txn", {
            "compare": [{"key": coded(ROUTE), "target": "MOD", "result": "EQUAL",
                         "mod_revision": revision}],
            "success": [{"requestPut": {"key": coded(ROUTE), "value": coded("[]"),
                                        "lease": client.lease}}]})
    for branch in ("success", "failure"):
        client.post("/kv/txn", {
            "compare": [{"target": "CREATE", "key": coded(ROUTE), "createRevision": 0}],
            branch: [{"requestPut": {"key": coded(ROUTE), "value": coded("[1]")}}]})
    client.post("/kv/lease/revoke", {"ID": client.lease})
    client.post("/kv/lease/revoke", {"ID": client.lease})
    client.post("/kv/deleterange", {"key": coded(ROUTE), "prev_kv": True})
    client.post("/kv/deleterange", {"key": coded(ROUTE)})
    client.post("/auth/authenticate", {"name": "a", "password": "b"})


def watches(client, address):
    """From where it read, as APISIX does; then from a revision that is compacted."""
    revision = int(client.get(ROUTES)["header"]["revision"])
    with Connection(address) as connection:
        client.watch(connection, revision + 1)
        client.post("/kv/put", {"key": coded(ROUTE), "value": coded("{}")})
        client.told(connection)
        client.post("/kv/deleterange",
                    {"key": coded(ROUTES), "range_end": coded("/apisix/routes0")})
        client.told(connection)
    client.post("/kv/compaction", {"revision": revision})
    with Connection(address) as connection:
        client.watch(connection, 1)
        client.told(connection)


def stop(aspen):
    """What the library reads of an error, in the watch of a server that stops. etcd 3.7 leaves it
    out, and the library fails there."""
    with Connection(aspen.client[0]) as connection:
        Client(aspen.client[0]).watch(connection, 0)
        aspen.terminate(0)
        error = connection.message()["error"]
        assert error["http_code"] >= 500 and error["http_status"], error


def answers(cluster):
    address = cluster.client[0]
    start_apisix(address)
    client = Client(address)
    requests(client)
    watches(client, address)
    root = enable_auth(cluster)
    user = Client(address, root.add_tenant("/apisix").token)
    requests(user)
    with Connection(address, root.login("/apisix").token) as connection:
        user.watch(connection, 0)
    # The library logs in again when it gets the status 401.
    root.must("auth/user/changepw", name="/apisix", password="another")
    user.get(ROUTE)
    root.must("auth/disable")
    return client.answers + user.answers


def main():
    etcdctl.need_etcd("3.7")
    with EtcdCluster(1) as etcd, Cluster(1, flags=["--bcrypt-cost", "4"]) as aspen:
        etcd.bootstrap()
        aspen.bootstrap()
        ours, theirs = answers(aspen), answers(etcd)
        stop(aspen)
    different = [(a, b) for a, b in zip(ours, theirs) if a != b]
    for ours_said, theirs_said in different:
        print(f"aspen {ours_said}\netcd  {theirs_said}")
    print(f"{len(ours)} answers, {len(different)} differences")
    return 1 if different or len(ours) != len(theirs) else 0


if __name__ == "__main__":
    run_main(main)
