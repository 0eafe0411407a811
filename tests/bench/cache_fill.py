#!/usr/bin/env python3
"""Prints how long a kube-apiserver takes to fill its watch caches, on Aspen and on etcd.

A first API server stores ConfigMaps. In each round a new one starts, and the time runs from the
start of its process until it is ready and has cached them. Needs $ASPEN_BIN, the folder of the
built programs, and kube-apiserver in $KUBEBUILDER_ASSETS.
"""
import argparse
import concurrent.futures
import http.client
import json
import os
import pathlib
import random
import re
import ssl
import statistics
import sys
import time

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path[:0] = [str(TESTS / "support"), str(TESTS / "operator" / "crd")]
from api_server import TOKEN, ApiServer  # noqa: E402
from cluster import Cluster, EtcdCluster, wait_until  # noqa: E402
from footprint import MEMBERS, AnyCluster, cpu_ns, print_table  # noqa: E402
import verdict  # noqa: E402

OBJECTS = "/api/v1/namespaces/default/configmaps"
WRITERS = 32
FILLED = r'^apiserver_watch_cache_initializations_total{.*resource="configmaps".*} 1$'


def api_server_on(cluster: AnyCluster) -> ApiServer:
    return ApiServer(",".join(f"http://{address}" for address in cluster.client))


def create(port: int, numbers: range) -> None:
    connection = http.client.HTTPSConnection("127.0.0.1", port,
                                             context=ssl._create_unverified_context())
    headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"}
    for number in numbers:
        text = random.Random(number).randbytes(512).hex() * 4
        body = {"metadata": {"name": f"object-{number}"}, "data": {"text": text}}
        connection.request("POST", OBJECTS, json.dumps(body).encode(), headers)
        response = connection.getresponse()
        verdict.check(response.status == 201, response.read().decode())


def fill(cluster: AnyCluster, objects: int) -> None:
    with api_server_on(cluster) as server, concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
        wait_until(lambda: server.call("GET", "/api/v1/namespaces/default")[0] == 200,
                   "the namespace exists")
        list(pool.map(lambda first: create(server.port, range(first, objects, WRITERS)),
                      range(WRITERS)))


def measure(cluster: AnyCluster) -> tuple[float, float]:
    """The seconds until the caches are filled, and the CPU seconds of all members."""
    server = api_server_on(cluster)
    began, cpu_before = time.monotonic(), cpu_ns(cluster)
    with server:
        wait_until(lambda: re.search(FILLED, server.call("GET", "/metrics")[1]["message"], re.M),
                   "the cache is filled")
        return time.monotonic() - began, (cpu_ns(cluster) - cpu_before) / 1e9


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--objects", type=int, default=50_000, help="ConfigMaps of 4 KiB")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--etcd", default=os.environ.get("ASPEN_ETCD", "etcd"),
                        help="default: $ASPEN_ETCD, or etcd on PATH")
    options = parser.parse_args()
    if "KUBEBUILDER_ASSETS" not in os.environ:
        parser.error("set KUBEBUILDER_ASSETS to a folder with kube-apiserver")
    with (Cluster.formed(MEMBERS, segment=None) as aspen,
          EtcdCluster.formed(MEMBERS, binary=options.etcd) as etcd):
        clusters = {"aspen": aspen, "etcd": etcd}
        for cluster in clusters.values():
            fill(cluster, options.objects)
        rounds = [{name: measure(cluster) for name, cluster in clusters.items()}
                  for _ in range(options.rounds)]
    print_table(["server", "until the caches are filled, s", "CPU of the store, s"],
                [[name, *map(statistics.median, zip(*(each[name] for each in rounds)))]
                 for name in clusters])


if __name__ == "__main__":
    verdict.run_main(main)
