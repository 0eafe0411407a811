#!/usr/bin/env python3
"""Two sites of three members, in three zones each, switch over and back. The writers stay connected
to a load balancer that checks /primary. A ResourceQuota and Pod Security apply to all pods."""
import pathlib
import subprocess

import kube
from standby_test import NAMESPACE, Site
from verdict import check, run_main, say
from writers import WriterProcess

BALANCER = "127.0.0.1:23790"
SPEC = {"tls": {"mode": "Disabled"}, "storage": {"size": "1Gi"},
        "resources": {"requests": {"cpu": "10m"}, "limits": {"cpu": 1, "memory": "256Mi"}},
        "placement": {"topologySpreadConstraints": [
            {"maxSkew": 1, "minDomains": 3, "topologyKey": "topology.kubernetes.io/zone",
             "whenUnsatisfiable": "DoNotSchedule"}]}}


def following(primary):
    return {"standby": {"source": {"endpoints": [primary.endpoint()]}}}


def start_balancer(folder, pods):
    config = pathlib.Path(folder, "haproxy.cfg")
    config.write_text(
        f"listen aspen\n bind {BALANCER}\n option httpchk GET /primary\n"
        " timeout connect 2s\n timeout client 1h\n timeout server 1h\n" + "".join(
            f" server {pod['metadata']['name']} {pod['status']['podIP']}:2379"
            " check port 2381 inter 500 rise 1 fall 1\n" for pod in pods))
    return subprocess.Popen(["haproxy", "-q", "-db", "-f", config])


def switch(old, new, timeline):
    old.patch({"standby": {"demote": old.now()}})
    old.wait_role("Demoted", timeline)
    new.patch({"standby": {"promote": {"clusterId": new.resource()["status"]["clusterId"],
                                       "token": old.standby()["demotionToken"]}}})
    new.wait_role("Primary", timeline + 1)
    old.wait_role("Standby", timeline + 1)


def write_through_switchovers(east, west):
    writers = WriterProcess(kube.BINARIES, "--clients", "2", "--endpoints", BALANCER)

    def wait_for_writes():
        say(str(writers.mark()))
        kube.wait("writes are acknowledged", lambda: writers.mark()["done"], 60)

    wait_for_writes()
    for timeline, (old, new) in enumerate(((east, west), (west, east)), 1):
        switch(old, new, timeline)
        wait_for_writes()
    writers.end_without_loss("two switchovers")


def main():
    kube.need(programs=["haproxy"])
    kube.load_images()
    east, west = Site("east", "west"), Site("west", "east")
    with kube.workspace(NAMESPACE) as folder, kube.reporting(west.describe):
        kube.install(NAMESPACE)
        kube.kubectl("label", "ns", NAMESPACE, "pod-security.kubernetes.io/enforce=restricted")
        kube.kubectl("-n", NAMESPACE, "create", "quota", "cpu", "--hard=limits.cpu=16")
        east.apply(SPEC)
        west.apply({**SPEC, **following(east)})
        for site in (east, west):
            site.wait_ready(3, 240)
            check(len({pod["spec"]["nodeName"] for pod in site.pods()}) == 3, "a Node is shared")
        east.patch(following(west))
        west.wait_role("Standby", 1)
        with start_balancer(folder, east.pods() + west.pods()) as balancer:
            try:
                write_through_switchovers(east, west)
            finally:
                balancer.kill()


if __name__ == "__main__":
    run_main(main)
