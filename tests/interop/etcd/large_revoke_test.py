"""A lease whose keys do not fit one revision has none left when a revocation is answered."""
import json

import search_path  # noqa: F401
from bulk_client import BulkClient
from cluster import Cluster
from verdict import run_main


def main():
    with Cluster.formed(1, flags=["--election-timeout=5s"]) as cluster:
        client = BulkClient(cluster.client[0])
        client.call("lease/grant", ID=7, TTL=3600)
        # The limit of a revision is in bytes, so long keys stand for many.
        for i in range(0, 2400, 120):
            client.put([(b"sessions/%04000d" % k, b"") for k in range(i, i + 120)], lease=7)
        revoked = 0
        for connection in [client.send("lease/revoke", ID=7) for _ in range(2)]:
            answer = json.load(connection.getresponse())
            assert client.count(b"sessions/") == 0
            if "lease not found" not in answer.get("message", ""):
                assert client.count(b"sessions/", revision=answer["header"]["revision"]) == 0
                revoked += 1
        assert revoked > 0


if __name__ == "__main__":
    run_main(main)
