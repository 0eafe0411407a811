"""A client of the JSON gateway: calls of etcd's API, with keys and values as text."""
import base64
import json
import urllib.request

FIRST = base64.b64encode(b"\0").decode()  # as key and range_end: every key


def coded(data):
    """Text or bytes, as the gateway takes them."""
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def post(url, path, body, timeout_s, context=None, **headers):
    """The answer; OSError if there is none, or a refusal."""
    request = urllib.request.Request(f"{url}/v3/{path}", json.dumps(body).encode(), headers)
    with urllib.request.urlopen(request, timeout=timeout_s, context=context) as answer:
        return json.load(answer)


class GatewayClient:
    def __init__(self, address):
        self.address = address

    def call(self, path, **body):
        return post(f"http://{self.address}", path, body, 10)

    def everything(self):
        """(revision, pairs) of all keys at one moment."""
        answer = self.call("kv/range", key=FIRST, range_end=FIRST)
        return int(answer["header"]["revision"]), answer.get("kvs", [])

    def compact(self, revision):
        self.call("kv/compaction", revision=revision)
