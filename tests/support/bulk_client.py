"""A client of the JSON gateway for tests with much data. Keys and values are bytes."""
import http.client
import json

from cluster import coded

TIMEOUT_S = 200


def prefix(start):
    return {"key": coded(start), "range_end": coded(start[:-1] + bytes([start[-1] + 1]))}


class BulkClient:
    def __init__(self, address):
        self.address = address

    def send(self, path, **body):
        """The connection, with its response unread."""
        connection = http.client.HTTPConnection(self.address, timeout=TIMEOUT_S)
        connection.request("POST", f"/v3/{path}", json.dumps(body))
        return connection

    def attempt(self, path, **body):
        """The response, or the error with its `message`."""
        connection = self.send(path, **body)
        try:
            return json.load(connection.getresponse())
        finally:
            connection.close()

    def call(self, path, **body):
        answer = self.attempt(path, **body)
        assert "message" not in answer, answer
        return answer

    def put(self, pairs, **more):
        return self.call("kv/txn", success=[
            {"request_put": {"key": coded(key), "value": coded(value), **more}}
            for key, value in pairs])

    def delete(self, start):
        """Deletes a prefix; returns the revision."""
        return int(self.call("kv/deleterange", **prefix(start))["header"]["revision"])

    def count(self, start, **more):
        return int(self.call("kv/range", **prefix(start), count_only=True, **more).get("count", 0))

    def watch(self, start, **more):
        """The responses of a watch that has been created, which are read on demand."""
        connection = self.send("watch", create_request={**prefix(start), **more})

        def responses():
            try:
                for line in connection.getresponse():
                    yield json.loads(line)["result"]
            finally:
                connection.close()
        stream = responses()
        assert next(stream)["created"]
        return stream
