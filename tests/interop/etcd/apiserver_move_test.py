"""A kube-apiserver moves from an etcd to Aspen by a backup: its objects keep their resource
versions, the next ones are above them, and watches hear of them.

Needs etcd, kube-apiserver and kubectl in KUBEBUILDER_ASSETS. Exit 77: they are missing."""
import json
import os
import sys
import urllib.request

import search_path  # noqa: F401
import aspenctl
import cluster as clusters
from verdict import must, run_main, skip_without

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "..", "operator", "crd"))
import api_server  # noqa: E402

OBJECTS = "/api/v1/namespaces/default/configmaps"


def make(server, name):
    status, made = server.call("POST", OBJECTS, {"metadata": {"name": name}, "data": {"a": "1"}})
    assert status == 201, made
    return made


def objects(server):
    _, known = server.call("GET", OBJECTS)
    return known["metadata"]["resourceVersion"], {
        item["metadata"]["name"]: item for item in known["items"]}


def first_event(server, version):
    """The first that somebody hears who goes on watching behind `version`."""
    request = urllib.request.Request(f"{server.url}{OBJECTS}?watch=true&resourceVersion={version}")
    request.add_header("Authorization", "Bearer " + api_server.TOKEN)
    with server.open(request) as answer:
        return json.loads(answer.readline())


def main():
    skip_without(api_server.missing())
    with clusters.EtcdCluster(1) as etcd, clusters.Cluster(1) as aspen:
        etcd.bootstrap()
        with api_server.ApiServer(f"http://{etcd.client[0]}") as server:
            for number in range(20):
                made = make(server, f"of-the-etcd-{number}")
                if number % 3 == 0:
                    server.call("DELETE", f"{OBJECTS}/{made['metadata']['name']}")
            version, before = objects(server)
        file = os.path.join(aspen.dir, "etcd.db")
        aspenctl.etcd(etcd.endpoints(), "snapshot", "save", file)
        must(aspen.aspenctl("snapshot", "restore", file, *aspen.restore_flags(0),
                            "--bump-revision", "0"))
        aspen.start_ready(0)
        with api_server.ApiServer(f"http://{aspen.client[0]}") as server:
            server.expect_range_stream(aspen)
            present, after = objects(server)
            assert after == before, "objects with their versions"
            made = make(server, "of-aspen")
            assert int(made["metadata"]["resourceVersion"]) > int(version), made
            event = first_event(server, present)
            assert (event["type"], event["object"]) == ("ADDED", made), event


if __name__ == "__main__":
    run_main(main)
