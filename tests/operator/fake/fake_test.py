#!/usr/bin/env python3
"""That the small API server keeps the rules of the real one, on which the other tests here rely."""
import http.client
import json
import threading
import unittest

import budgets
from api_server import ApiServer, Fault
from objects import Objects, Refused

MAP = {"metadata": {"name": "m", "labels": {"a": "b"}}, "data": {"one": "1", "two": "2"}}


class Rules(unittest.TestCase):
    def setUp(self):
        self.objects = Objects()
        self.server = ApiServer(self.objects).__enter__()
        self.addCleanup(self.server.__exit__)

    def apply(self, body, manager="x", force=True):
        return self.objects.apply("configmaps", "s", "m", body, manager, force)[0]

    def call(self, method, path, body=None, content="application/json"):
        connection = http.client.HTTPConnection("127.0.0.1", self.server.url.rsplit(":", 1)[1],
                                                timeout=10)
        self.addCleanup(connection.close)
        connection.request(method, path, json.dumps(body) if body else None,
                           {"Content-Type": content})
        answer = connection.getresponse()
        return answer.status, [json.loads(line) for line in answer.read().splitlines()]

    def watch(self, version):
        return self.call("GET", "/api/v1/namespaces/s/configmaps?watch=true&timeoutSeconds=1"
                         f"&labelSelector=a&resourceVersion={version}")[1]

    def test_the_same_intent_again_changes_nothing(self):
        self.assertEqual(self.apply(MAP), self.apply(MAP))

    def test_what_an_intent_no_longer_has_goes_unless_another_manager_has_it_too(self):
        self.apply(MAP)
        self.apply({"metadata": {"name": "m"}, "data": {"one": "1"}}, "y")
        left = self.apply({"metadata": {"name": "m"}})
        self.assertEqual(left["data"], {"one": "1"})
        self.assertNotIn("labels", left["metadata"])

    def test_another_value_of_another_manager_is_a_conflict_without_force(self):
        self.apply(MAP)
        self.objects.patch("configmaps", "s", "m", {"data": {"one": "9"}}, "y")
        with self.assertRaises(Refused) as refused:
            self.apply(MAP, force=False)
        self.assertEqual(refused.exception.code, 409)
        self.assertEqual(self.apply(MAP)["data"]["one"], "1")

    def test_items_of_lists_with_keys_are_merged(self):
        def apply(names, manager):
            containers = [{"name": name, "image": manager} for name in names]
            body = {"metadata": {"name": "p"}, "spec": {"containers": containers}}
            return self.objects.apply("pods", "s", "p", body, manager, True)[0]
        apply(["a", "b"], "x")
        apply(["c"], "y")
        names = [item["name"] for item in apply(["b"], "x")["spec"]["containers"]]
        self.assertEqual(names, ["b", "c"])

    def test_what_an_orphaning_deletion_leaves_has_no_owner(self):
        owner = self.objects.create("statefulsets", "s", {
            "metadata": {"name": "c"},
            "spec": {"template": {"spec": {"containers": []}}}})["metadata"]["uid"]
        self.objects.create("pods", "s", {"metadata": {
            "name": "c-0", "ownerReferences": [{"kind": "StatefulSet", "uid": owner}]}})
        path = "/apis/apps/v1/namespaces/s/statefulsets/c"
        self.assertEqual(self.call("DELETE", path, {"propagationPolicy": "Orphan"})[0], 200)
        self.assertIsNone(self.objects.find("statefulsets", "s", "c"))
        self.assertEqual(self.objects.get("pods", "s", "c-0")["metadata"]["ownerReferences"], [])

    def test_a_stale_version_is_refused(self):
        old = self.apply(MAP)
        self.objects.patch("configmaps", "s", "m", {"data": {"one": "9"}})
        with self.assertRaises(Refused) as refused:
            self.objects.update("configmaps", "s", old)
        self.assertEqual((refused.exception.code, refused.exception.reason), (409, "Conflict"))
        path = "/api/v1/namespaces/s/configmaps/m"
        self.assertEqual(self.call("DELETE", path, {"preconditions": {"uid": "other"}})[0], 409)

    def three_pods(self):
        """And their budget, as its controller sees it; that is called again by what is given."""
        running = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        labels = {"app": "c"}
        for name in ("c-0", "c-1", "c-2"):
            self.objects.create("pods", "s", {"metadata": {"name": name, "labels": labels},
                                              "spec": {}, "status": running})
        self.objects.create("poddisruptionbudgets", "s", {
            "metadata": {"name": "c"},
            "spec": {"maxUnavailable": 1, "selector": {"matchLabels": labels}}})
        def count():
            budget = self.objects.get("poddisruptionbudgets", "s", "c")
            status = budgets.status_of(budget, self.objects.list("pods", "s")[0], 3)
            self.objects.update("poddisruptionbudgets", "s", {**budget, "status": status},
                                status=True)
        return count

    def evict(self, name):
        code, (answer,) = self.call("POST", f"/api/v1/namespaces/s/pods/{name}/eviction",
                                    {"metadata": {"name": name}})
        causes = answer.get("details", {}).get("causes", [{}])
        return code, causes[0].get("message", "")

    def test_a_budget_allows_one_eviction_until_the_pod_is_back(self):
        count = self.three_pods()
        self.assertEqual(self.evict("c-0")[0], 429)  # the controller has not looked yet
        count()
        self.assertEqual(self.evict("c-0")[0], 201)
        self.assertEqual(self.evict("c-1")[0], 429)  # nor does it take its word for the first
        count()
        self.assertEqual(self.evict("c-1"),
                         (429, "The disruption budget c needs 2 healthy pods and has 2 currently"))
        pod = self.objects.get("pods", "s", "c-0")
        self.objects.gone("pods", "s", "c-0")
        del pod["metadata"]["deletionTimestamp"]
        self.objects.create("pods", "s", pod)
        count()
        self.assertEqual(self.evict("c-1")[0], 201)

    def test_a_pod_that_is_not_ready_is_evicted_if_the_others_are_enough(self):
        count = self.three_pods()
        unready = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
        self.objects.patch("pods", "s", "c-0", unready, status=True)
        count()
        self.assertEqual(self.evict("c-1")[0], 429)
        self.assertEqual(self.evict("c-0")[0], 201)

    def test_generation_moves_with_the_spec_alone(self):
        self.objects.create("aspenclusters", "s", {"metadata": {"name": "c"}, "spec": {}})
        status = self.objects.patch("aspenclusters", "s", "c", {"status": {"term": 1}}, status=True)
        self.assertEqual(status["metadata"]["generation"], 1)
        self.assertEqual(status["spec"]["replicas"], 3)  # the schema's default
        spec = self.objects.patch("aspenclusters", "s", "c", {"spec": {"replicas": 5}})
        self.assertEqual((spec["metadata"]["generation"], spec["status"]),
                         (2, {"observedGeneration": 0, "term": 1}))

    def test_a_watch_shows_the_loss_of_a_label_as_a_deletion(self):
        version = self.objects.version
        self.apply(MAP)
        self.objects.patch("configmaps", "s", "m", {"metadata": {"labels": {"a": None}}})
        self.assertEqual([event["type"] for event in self.watch(version)], ["ADDED", "DELETED"])

    def test_a_watch_from_a_forgotten_version_says_so(self):
        version = self.objects.version
        self.apply(MAP)
        self.objects.forget_events("configmaps")
        (event,) = self.watch(version)
        self.assertEqual((event["type"], event["object"]["code"]), ("ERROR", 410))

    def test_pages_are_of_one_version(self):
        for i in range(5):
            self.objects.create("configmaps", "s", {"metadata": {"name": f"m{i}"}})
        first = self.call("GET", "/api/v1/configmaps?limit=3")[1][0]
        self.objects.create("configmaps", "s", {"metadata": {"name": "m9"}})
        rest = self.call("GET", "/api/v1/configmaps?limit=3&continue="
                         + first["metadata"]["continue"])[1][0]
        self.assertEqual(len(first["items"]) + len(rest["items"]), 5)
        self.assertEqual(rest["metadata"], {"resourceVersion":
                                            first["metadata"]["resourceVersion"]})

    def test_a_cut_answer_leaves_its_effect(self):
        self.server.faults = [Fault("create", "*", ("cut_after",))]
        with self.assertRaises((ConnectionError, http.client.HTTPException)):
            self.call("POST", "/api/v1/namespaces/s/configmaps", MAP)
        self.assertEqual(self.call("POST", "/api/v1/namespaces/s/configmaps", MAP)[0], 409)

    def test_a_watch_goes_on_where_another_was_cut(self):
        version = self.objects.version
        self.server.faults = [Fault("watch", "*", ("cut", 1))]
        threading.Timer(0.2, self.apply, [MAP]).start()
        with self.assertRaises((ConnectionError, http.client.HTTPException)):
            self.watch(version)
        self.assertEqual([event["type"] for event in self.watch(version)], ["ADDED"])


if __name__ == "__main__":
    unittest.main()
