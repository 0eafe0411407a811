#!/usr/bin/env python3
"""Two AspenClusters with TLS and authentication: a standby, a switchover, a revert of its
manifests, a failover, and the return of the old primary."""
import re

import kube
from kube import kubectl
from verdict import check, run_main, say

NAMESPACE = "aspen-standby"


class Site(kube.Cluster):
    def __init__(self, name, other):
        super().__init__(NAMESPACE, name)
        self.source = {"endpoints": [f"https://{other}-client.{NAMESPACE}.svc:2379"],
                       "secret": f"{other}-client-tls"}

    def declare(self, **standby):
        self.apply({"replicas": 1, "storage": {"size": "1Gi"}, "auth": {},
                    **({"standby": standby} if standby else {})})

    def standby(self):
        return self.resource().get("status", {}).get("standby", {})

    def wait_role(self, role, timeline):
        self.wait(f"{self.name} is {role}", lambda: (
            self.standby().get("role"), self.standby().get("timeline")) == (role, timeline), 120)

    def now(self):
        found, _ = kube.wait("a timeline ID", lambda: self.standby().get("timelineId"), 120)
        return {"timelineId": found}

    def aspenctl(self, *words):
        done = kube.run(["kubectl", "-n", NAMESPACE, "exec", f"{self.name}-0", "--", "aspenctl",
                         *words], check=False)
        return done.stdout + done.stderr

    def wait_key(self, key):
        self.wait(f"{self.name} has {key}",
                  lambda: "stored" in self.aspenctl("get", "--serializable", key), 120)


def live(east, west):
    kube.install(NAMESPACE)
    east.declare()
    east.wait_ready(1, 240)
    east.aspenctl("put", "first", "stored")
    west.declare(source=west.source)
    west.wait_ready(1, 240)
    west.wait_role("Standby", 1)
    west.wait_key("first")
    check("east-client" in west.aspenctl("put", "k", "v"), "the standby names its primary")
    east.declare(source=east.source)
    east.declare(source=east.source, demote=east.now())
    east.wait_role("Demoted", 1)
    west.declare(source=west.source, promote={"clusterId": west.resource()["status"]["clusterId"],
                                              "token": east.standby()["demotionToken"]})
    west.wait_role("Primary", 2)
    west.aspenctl("put", "second", "stored")
    east.wait_key("second")
    east.wait_role("Standby", 2)
    say("switched over")
    west.declare(source=west.source)
    east.declare()
    east.wait("it says so", lambda: "follows nothing" in east.standby().get("message", ""), 120)
    east.wait("its pod is gone", lambda: "east-standby" not in kubectl(
        "-n", NAMESPACE, "get", "pods", "-o", "name"), 120)
    check([site.standby()["role"] for site in (east, west)] == ["Standby", "Primary"],
          "a revert changes no role")
    west.aspenctl("put", "lost", "stored")
    east.declare(failover=east.now())
    east.wait_role("Primary", 3)
    east.aspenctl("put", "third", "stored")
    demote = west.now()
    west.declare(source=west.source, demote=demote)

    def advice():
        return re.search(r"replaceRevision to (\d+)", west.standby().get("message", ""))
    found, _ = kube.wait("the revision to replace", advice, 180)
    west.declare(source=west.source, demote=demote, replaceRevision=int(found[1]))
    west.wait_role("Standby", 3)
    west.wait_key("third")
    check("stored" not in west.aspenctl("get", "--serializable", "lost"), "the lost write is gone")


def main():
    kube.need()
    kube.load_images()
    east, west = Site("east", "west"), Site("west", "east")
    follower = ("pods", "-l", "app.kubernetes.io/component=standby")
    with kube.workspace(NAMESPACE), kube.reporting(lambda: west.describe(*follower)):
        live(east, west)


if __name__ == "__main__":
    run_main(main)
