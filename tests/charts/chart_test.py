#!/usr/bin/env python3
"""charts/aspen as Helm renders it: lint, values and their schema, and what is in the objects.

usage: chart_test.py HELM      HELM: helm, helm3 or helm4, found on PATH
Exit status: 0 passed, 1 failed, 77 that Helm is missing
"""
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import yaml

SOURCE = pathlib.Path(os.environ.get("ASPEN_SOURCE", pathlib.Path(__file__).parents[2]))
CHART = SOURCE / "charts" / "aspen"
MONITORING = ["--api-versions", "monitoring.coreos.com/v1/ServiceMonitor",
              "--api-versions", "monitoring.coreos.com/v1/PodMonitor",
              "--api-versions", "monitoring.coreos.com/v1/PrometheusRule"]
VERSION = re.search(r"project\(aspen VERSION ([0-9.]+)",
                    (SOURCE / "CMakeLists.txt").read_text())[1]
# Definition and dashboard take the one in Python most of a second, at each rendering.
LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
helm = "helm"


def run(*words):
    return subprocess.run([helm, *map(str, words)], capture_output=True, text=True, check=False)


def render(*words, release="demo", namespace="aspen-system"):
    done = run("template", release, CHART, "--namespace", namespace, "--kube-version", "1.31.0",
               *words)
    if done.returncode != 0:
        raise AssertionError(done.stderr)
    return [document for document in yaml.load_all(done.stdout, LOADER) if document]


def kinds(documents, kind):
    return [document for document in documents if document["kind"] == kind]


def pods_of(documents):
    return ([document["spec"]["template"] for document in kinds(documents, "Deployment")]
            + kinds(documents, "Pod"))


def rules_of(documents, kind, name=r".*operator$"):
    return [rule for document in kinds(documents, kind)
            if re.fullmatch(name, document["metadata"]["name"]) for rule in document["rules"]]


def granted(rules):
    """Verbs by (group, resource)."""
    rights = {}
    for rule in rules:
        for group, resource in itertools.product(rule["apiGroups"], rule["resources"]):
            rights.setdefault((group, resource), set()).update(rule["verbs"])
    return rights


def asked_by_selfcheck():
    """The same of operator/selfcheck.cc."""
    text = (SOURCE / "operator" / "selfcheck.cc").read_text()
    rows = re.findall(r'\{"([a-z0-9.-]*)",\s*"([a-z/]+)",\s*\{([^}]*)\}', text)
    asked = {}
    for group, resource, verbs in rows:
        asked.setdefault((group, resource), set()).update(re.findall(r"\w+", verbs))
    return asked


class Rendering(unittest.TestCase):
    def test_lint_is_strict_and_clean(self):
        for values in ([], ["--set", "watchNamespaces={a,b}"], ["--set", "replicas=2"],
                       ["--set", "crds.enabled=false,rbac.create=false"]):
            done = run("lint", "--strict", CHART, *values)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertNotIn("[WARNING]", done.stdout)

    def test_no_object_twice_and_all_in_the_releases_namespace_or_none(self):
        for words in ([], ["--set", "watchNamespaces={a,aspen-system}"], MONITORING):
            seen = set()
            for document in render(*words):
                place = document["metadata"].get("namespace")
                key = (document["kind"], place, document["metadata"]["name"])
                self.assertNotIn(key, seen)
                seen.add(key)
                self.assertIn(place, ("aspen-system", "a", None), key)
                self.assertLessEqual(len(document["metadata"]["name"]), 63)

    def test_names_of_a_long_release_stay_legal(self):
        for document in render("--set", "replicas=2", *MONITORING, release="r" * 53):
            wide = document["kind"].startswith("ClusterRole")
            self.assertLessEqual(len(document["metadata"]["name"]), 253 if wide else 63)
            for value in document["metadata"].get("labels", {}).values():
                self.assertLessEqual(len(value), 63)

    def test_releases_of_one_name_in_two_namespaces_share_no_object(self):
        def names(namespace, watched, *words):
            return {(document["kind"], document["metadata"].get("namespace"),
                     document["metadata"]["name"])
                    for document in render("--set", f"watchNamespaces={{{watched}}}", *words,
                                           namespace=namespace)}
        self.assertFalse(names("one", "a")
                         & names("two", "b", "--set", "crds.enabled=false"))

    def test_monitoring_objects_only_where_their_kinds_exist_and_are_wanted(self):
        wanted = {"ServiceMonitor", "PodMonitor", "PrometheusRule"}
        here = {document["kind"] for document in render(*MONITORING)}
        self.assertLessEqual(wanted, here)
        for words in ([], [*MONITORING, "--set", "metrics.serviceMonitor.enabled=false",
                           "--set", "metrics.prometheusRule.enabled=false"]):
            self.assertFalse(wanted & {document["kind"] for document in render(*words)})

    def test_rules_and_dashboard_arrive_as_they_are_in_the_files(self):
        documents = render(*MONITORING)
        rule, = kinds(documents, "PrometheusRule")
        self.assertEqual(rule["spec"], yaml.load((CHART / "files/rules.yaml").read_text(), LOADER))
        dashboard = [document for document in kinds(documents, "ConfigMap")
                     if "grafana_dashboard" in document["metadata"]["labels"]]
        self.assertEqual(dashboard[0]["data"]["aspen.json"].strip(),
                         (CHART / "files/dashboard.json").read_text().strip())
        linked, = kinds(render(*MONITORING, "--set",
                               "metrics.prometheusRule.runbooks=https://wiki.example/"),
                        "PrometheusRule")
        for group in linked["spec"]["groups"]:
            for alert in group["rules"]:
                if "alert" in alert:
                    self.assertTrue(alert["annotations"]["runbook_url"].startswith(
                        "https://wiki.example/runbooks.md#"))

    def test_the_definitions_are_kept_small_and_optional(self):
        crds = {crd["metadata"]["name"]: crd for crd in kinds(render(), "CustomResourceDefinition")}
        self.assertEqual(set(crds), {"aspenclusters.aspen.io", "aspenbackups.aspen.io",
                                     "aspenclients.aspen.io"})
        for name, crd in crds.items():
            file = CHART / "files" / (name.split(".")[0] + ".yaml")
            self.assertLess(file.stat().st_size, 256 * 1024)
            self.assertEqual(crd, yaml.load(file.read_text(), LOADER))
            self.assertEqual(crd["metadata"]["annotations"]["helm.sh/resource-policy"], "keep")
        self.assertFalse(kinds(render("--set", "crds.enabled=false"),
                               "CustomResourceDefinition"))

    def test_deletion_protection_goes_with_the_definition_where_kubernetes_has_it(self):
        policies = kinds(render(), "ValidatingAdmissionPolicy")
        bindings = kinds(render(), "ValidatingAdmissionPolicyBinding")
        self.assertEqual([binding["spec"]["policyName"] for binding in bindings],
                         [policy["metadata"]["name"] for policy in policies])
        for document in policies + bindings:
            self.assertEqual(document["metadata"]["annotations"]["helm.sh/resource-policy"], "keep")
        rules = [rule for policy in policies
                 for rule in policy["spec"]["matchConstraints"]["resourceRules"]]
        self.assertEqual([rule["resources"] for rule in rules],
                         [["aspenclusters"], ["namespaces"], ["namespaces"],
                          ["persistentvolumeclaims", "secrets"], ["secrets"]])
        self.assertEqual([rule["operations"] for rule in rules[:4]], [["DELETE"]] * 4)
        self.assertFalse(kinds(render("--set", "crds.enabled=false"), "ValidatingAdmissionPolicy"))

    def test_a_kubernetes_that_cannot_protect_a_cluster_is_refused(self):
        done = run("template", "aspen", CHART, "--kube-version", "1.29.4")
        self.assertIn("requires kubeVersion: >=1.30", done.stderr)

    def test_argo_cd_and_flux_never_prune_what_helm_keeps(self):
        kept = [document["metadata"]["annotations"] for document in render()
                if "helm.sh/resource-policy" in document["metadata"].get("annotations", {})]
        self.assertEqual(len(kept), 13)
        for annotations in kept:
            self.assertEqual(annotations["argocd.argoproj.io/sync-options"],
                             "Prune=false,Delete=false")
            self.assertEqual(annotations["kustomize.toolkit.fluxcd.io/prune"], "disabled")

    def test_the_digest_wins_over_the_tag(self):
        digest = "sha256:" + "a" * 64
        container = pods_of(render("--set", f"image.tag=t,image.digest={digest}"))[0]
        self.assertEqual(container["spec"]["containers"][0]["image"], f"aspen/operator@{digest}")
        container = pods_of(render("--set", "image.tag=t"))[0]
        self.assertEqual(container["spec"]["containers"][0]["image"], "aspen/operator:t")
        container = pods_of(render())[0]
        self.assertEqual(container["spec"]["containers"][0]["image"], f"aspen/operator:{VERSION}")

    def test_selectors_find_the_operators_pods_and_not_those_of_clusters(self):
        documents = render("--set", "replicas=2", *MONITORING)
        labels = kinds(documents, "Deployment")[0]["spec"]["template"]["metadata"]["labels"]
        selectors = [kinds(documents, "Deployment")[0]["spec"]["selector"]["matchLabels"],
                     kinds(documents, "Service")[0]["spec"]["selector"],
                     kinds(documents, "NetworkPolicy")[0]["spec"]["podSelector"]["matchLabels"],
                     kinds(documents, "PodDisruptionBudget")[0]["spec"]["selector"]["matchLabels"]]
        for selector in selectors:
            self.assertLessEqual(selector.items(), labels.items())
            self.assertEqual(selector["app.kubernetes.io/component"], "operator")
        nodes, = kinds(documents, "PodMonitor")
        self.assertEqual(nodes["spec"]["selector"]["matchLabels"]["app.kubernetes.io/component"],
                         "node")

    def test_arguments_follow_the_values(self):
        def arguments(*words):
            return kinds(render(*words), "Deployment")[0]["spec"]["template"]["spec"][
                "containers"][0]["args"]
        self.assertIn("--watch-namespaces=", arguments())
        self.assertIn("--watch-namespaces=a,b", arguments("--set", "watchNamespaces={a,b}"))
        self.assertIn("--log-level=debug", arguments("--set", "log.level=debug"))
        self.assertIn("--ca-grace=7d", arguments("--set", "ca.grace=7d"))
        self.assertIn("--ca-grace=1h 30min", arguments("--set", "ca.grace=1h 30min"))
        self.assertIn(f"--node-image=aspen/node:{VERSION}", arguments())
        self.assertIn(f"--node-image=registry.example/node:{VERSION}", arguments(
            "--set", "nodeImage.repository=registry.example/node"))
        self.assertIn("--node-pull-secrets=a,b", arguments(
            "--set", "nodeImage.pullSecrets[0].name=a,nodeImage.pullSecrets[1].name=b"))


class Security(unittest.TestCase):
    def test_pods_meet_the_restricted_standard(self):
        for pod in pods_of(render()):
            spec = pod["spec"]
            self.assertTrue(spec["securityContext"]["runAsNonRoot"])
            self.assertEqual(spec["securityContext"]["runAsUser"], 65532)
            self.assertEqual(spec["securityContext"]["seccompProfile"], {"type": "RuntimeDefault"})
            self.assertFalse({"hostNetwork", "hostPID", "hostIPC"} & spec.keys())
            for container in spec["containers"]:
                self.assertEqual(container["securityContext"], {
                    "allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True,
                    "capabilities": {"drop": ["ALL"]}})
                self.assertIn("memory", container["resources"]["limits"])

    def test_on_openshift_whoever_admits_pods_gives_them_their_user(self):
        openshift = ["--api-versions", "security.openshift.io/v1"]
        for words, user in (([], 65532), (openshift, None),
                            ([*openshift, "--set", "podUser=1000680000"], 1000680000),
                            (["--set", "podUser=none"], None)):
            documents = render(*words)
            for pod in pods_of(documents):
                context = pod["spec"]["securityContext"]
                self.assertTrue(context["runAsNonRoot"])
                for name in ("runAsUser", "runAsGroup", "fsGroup"):
                    self.assertEqual(context.get(name), user, words)
            container = kinds(documents, "Deployment")[0]["spec"]["template"]["spec"]["containers"]
            self.assertIn(f"--pod-user={user or 'none'}", container[0]["args"])

    def test_no_pod_has_a_volume_that_stops_a_drain(self):
        for pod in pods_of(render()):
            for volume in pod["spec"].get("volumes", []):
                self.assertFalse({"emptyDir", "hostPath"} & volume.keys())

    def test_the_operator_may_do_no_more_than_it_needs(self):
        documents = render("--set", "watchNamespaces={a,b}")
        for kind in ("Role", "ClusterRole"):
            for rule in rules_of(documents, kind, ".*"):
                self.assertNotIn("*", rule["verbs"] + rule["resources"] + rule["apiGroups"])
                self.assertFalse({"pods/exec", "pods/attach", "roles", "rolebindings"}
                                 & set(rule["resources"]))
                self.assertFalse({"bind", "escalate", "impersonate"} & set(rule["verbs"]))
        self.assertFalse(rules_of(documents, "ClusterRole"),
                         "with watchNamespaces nothing but Nodes is read outside of them")
        spaces = {role["metadata"]["namespace"] for role in kinds(documents, "Role")
                  if role["metadata"]["name"].endswith("operator")}
        self.assertEqual(spaces, {"a", "b"})
        nodes = rules_of(documents, "ClusterRole", ".*-nodes")
        self.assertEqual([rule["verbs"] for rule in nodes], [["get", "list"], ["get"], ["get"]])
        self.assertFalse(rules_of(render("--set", "rbac.readNodes=false"), "ClusterRole",
                                  ".*-nodes"))

    def test_the_operator_has_the_rights_that_the_selfcheck_asks_for_and_no_others(self):
        documents = render()
        rules = [rule for kind in ("Role", "ClusterRole")
                 for rule in rules_of(documents, kind, ".*(operator|-lease|-nodes)")]
        self.assertEqual(granted(rules), asked_by_selfcheck())
        for rule in rules:
            if "leases" in rule["resources"] and rule["verbs"] != ["create"]:
                self.assertEqual(rule["resourceNames"], ["aspen-operator"])

    def test_the_api_server_and_dns_are_reached_behind_whatever_port_they_have(self):
        def egress(*words):
            policy, = kinds(render(*words), "NetworkPolicy")
            return {(port["protocol"], port.get("port")) for rule in policy["spec"]["egress"]
                    if "to" not in rule for port in rule["ports"]}
        names = set(itertools.product(("UDP", "TCP"), (53, 5353)))
        self.assertEqual(egress(), names | {("TCP", None)})
        self.assertEqual(egress("--set", "networkPolicy.apiServerPorts={16443}"),
                         names | {("TCP", 16443)})

    def test_secrets_are_deleted_only_by_name_and_leases_stay_at_home(self):
        for rule in rules_of(render(), "ClusterRole"):
            if "secrets" in rule["resources"]:
                self.assertFalse({"deletecollection", "update"} & set(rule["verbs"]))
        leases = [role["metadata"].get("namespace")
                  for kind in ("Role", "ClusterRole") for role in kinds(render(), kind)
                  if "leases" in str(role["rules"])]
        self.assertEqual(leases, ["aspen-system"])

    def test_every_binding_names_a_role_that_is_there_and_the_pods_account(self):
        for words in ([], ["--set", "watchNamespaces={a,b}"],
                      ["--set", "serviceAccount.create=false,serviceAccount.name=mine"]):
            documents = render(*words)
            account = pods_of(documents)[0]["spec"]["serviceAccountName"]
            for prefix in ("", "Cluster"):
                there = {(role["metadata"].get("namespace"), role["metadata"]["name"])
                         for role in kinds(documents, prefix + "Role")}
                for binding in kinds(documents, prefix + "RoleBinding"):
                    self.assertIn((binding["metadata"].get("namespace"),
                                   binding["roleRef"]["name"]), there)
                    self.assertEqual(binding["subjects"], [{
                        "kind": "ServiceAccount", "name": account, "namespace": "aspen-system"}])
            created = {item["metadata"]["name"] for item in kinds(documents, "ServiceAccount")}
            self.assertEqual(created, set() if account == "mine" else {account})

    def test_users_roles_are_aggregated(self):
        documents = kinds(render(), "ClusterRole")
        to = {role["metadata"]["name"].rsplit("-", 1)[1]: sorted(
            label.rsplit("-", 1)[1] for label in role["metadata"]["labels"] if "aggregate" in label)
            for role in documents if "aggregate" in str(role["metadata"]["labels"])}
        self.assertEqual(to, {"view": ["admin", "edit", "view"], "edit": ["admin", "edit"]})


class Values(unittest.TestCase):
    def test_typing_errors_and_wrong_types_are_refused(self):
        for words in ("replica=1", "image.repo=x", "metrics.serviceMonitor.enable=true",
                      "replicas=-1", "replicas=two", "log.level=loud", "image.digest=abc",
                      "watchNamespaces={A}", "image.pullPolicy=Sometimes", "crds.keep=false",
                      "networkPolicy.apiServerPorts={0}", "podLabels.x.y=z", "podUser=root",
                      "podUser=0", "enabled=maybe"):
            for command in (["lint", CHART], ["template", "x", CHART, "--kube-version", "1.31.0"]):
                self.assertNotEqual(run(*command, "--set", words).returncode, 0, words)

    def test_what_the_operator_or_prometheus_refuses_is_refused_before(self):
        for words in ("ca.grace=9999h", "ca.grace=367d", "nodeImage.pullSecrets[0].name=A",
                      "nodeImage.repository=aspen/node:v1", "metrics.serviceMonitor.interval=1s1m",
                      f"watchNamespaces={{{','.join(f'n{i}' for i in range(65))}}}"):
            self.assertNotEqual(run("lint", CHART, "--set", words).returncode, 0, words)
        for grace, interval in (("366d", "1h"), ("8784h", "1m30s"), ("0s", "500ms")):
            monitor, = kinds(render(*MONITORING, "--set", f"ca.grace={grace}", "--set",
                                    "nodeImage.repository=registry:5000/aspen/node", "--set",
                                    f"metrics.serviceMonitor.interval={interval}"),
                             "ServiceMonitor")
            self.assertEqual(monitor["spec"]["endpoints"][0]["interval"], interval)

    def test_an_upgrade_may_reuse_the_values_of_a_release(self):
        """`helm upgrade --reuse-values` replaces the chart's defaults by the old ones."""
        released = sorted((SOURCE / "tests" / "released").glob("*-values.yaml"))
        self.assertTrue(released)
        for values in released:
            with self.subTest(values.name), tempfile.TemporaryDirectory() as folder:
                chart = shutil.copytree(CHART, f"{folder}/aspen")
                shutil.copy(values, f"{chart}/values.yaml")
                done = run("template", "demo", chart, "--kube-version", "1.31.0", *MONITORING)
                self.assertEqual(done.returncode, 0, done.stderr)

    def test_values_and_schema_name_the_same_keys(self):
        schema = yaml.load((CHART / "values.schema.json").read_text(), LOADER)

        def of_schema(node, path=()):
            if "$ref" in node:
                node = schema["definitions"][node["$ref"].rsplit("/", 1)[1]]
            named = node.get("properties")
            if not named or path in (("resources",),):
                return {path}
            return {leaf for name, below in named.items()
                    for leaf in of_schema(below, (*path, name))}

        def of_values(node, path=()):
            if not isinstance(node, dict) or not node or path in (("resources",),):
                return {path}
            return {leaf for name, below in node.items()
                    for leaf in of_values(below, (*path, name))}

        values = yaml.load((CHART / "values.yaml").read_text(), LOADER)
        # What a chart above this one may say.
        self.assertEqual(of_values(values), of_schema(schema) - {("global",), ("enabled",)})

    def test_every_value_says_what_it_is(self):
        lines = (CHART / "values.yaml").read_text().splitlines()
        for number, line in enumerate(lines):
            value = re.match(r"( *)(\w+):(.*)", line)
            if not value or line.startswith("#"):
                continue
            indent = value[1] + "  "
            below = [other for other in lines[number + 1:number + 3] if other.strip()]
            if value[3].strip() == "" and below and below[0].startswith(indent):
                if not lines[number - 1].lstrip().startswith("#"):
                    continue  # Only what is in it is described.
            elif re.match(r"    (cpu|memory)|  (requests|limits)", line):
                continue
            self.assertTrue(lines[number - 1].lstrip().startswith("#"), line)


class Dependency(unittest.TestCase):
    """A chart that has this one as a dependency, by its condition."""

    def setUp(self):
        self.chart = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "shop")
        shutil.copytree(CHART, self.chart / "charts" / "aspen")
        described = yaml.load((CHART / "Chart.yaml").read_text(), LOADER)
        (self.chart / "Chart.yaml").write_text(yaml.safe_dump({
            "apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [
                {"name": "aspen", "version": described["version"], "condition": "aspen.enabled"}]}))

    def render(self, values):
        (self.chart / "values.yaml").write_text(yaml.safe_dump(values))
        done = run("template", "prod", self.chart, "--namespace", "shop", "--kube-version",
                   "1.31.0")
        self.assertEqual(done.returncode, 0, done.stderr)
        return [document for document in yaml.load_all(done.stdout, LOADER) if document]

    def test_its_condition_switches_it_on_and_off(self):
        documents = self.render({"aspen": {"enabled": True, "replicas": 2},
                                 "global": {"imageRegistry": "registry.example", "any": [1]}})
        deployment, = kinds(documents, "Deployment")
        self.assertEqual(deployment["metadata"]["name"], "prod-aspen-operator")
        self.assertEqual(deployment["spec"]["replicas"], 2)
        self.assertEqual(len(kinds(documents, "CustomResourceDefinition")), 3)
        self.assertEqual(self.render({"aspen": {"enabled": False}}), [])
        self.assertTrue(self.render({}), "without a word it is there")

    def test_a_misspelt_value_is_refused_there_too(self):
        (self.chart / "values.yaml").write_text("aspen: {enabled: true, replica: 2}")
        done = run("template", "prod", self.chart, "--kube-version", "1.31.0")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("replica", done.stderr)


class Sample(unittest.TestCase):
    def test_the_sample_is_a_cluster_of_three(self):
        sample = yaml.load((SOURCE / "charts/samples/cluster.yaml").read_text(), LOADER)
        self.assertEqual((sample["apiVersion"], sample["kind"]),
                         ("aspen.io/v1beta1", "AspenCluster"))
        self.assertEqual(sample["spec"]["replicas"], 3)

    def test_the_production_sample_pins_the_version_of_the_chart(self):
        sample = yaml.load((SOURCE / "charts/samples/production.yaml").read_text(), LOADER)
        chart = yaml.load((CHART / "Chart.yaml").read_text(), LOADER)
        self.assertEqual(sample["spec"]["version"], chart["appVersion"])

    def test_a_packaged_chart_holds_every_file(self):
        done = run("package", CHART, "--destination", os.environ.get("TMPDIR", "/tmp"))
        self.assertEqual(done.returncode, 0, done.stderr)
        package = pathlib.Path(done.stdout.split(": ")[-1].strip())
        names = subprocess.run(["tar", "tzf", package], capture_output=True, text=True,
                               check=True).stdout.split()
        package.unlink()
        for wanted in ("files/rules.yaml", "files/dashboard.json", "values.schema.json",
                       "runbooks.md"):
            self.assertIn(f"aspen/{wanted}", names)


if __name__ == "__main__":
    if len(sys.argv) > 1:
        helm = sys.argv.pop(1)
    if not shutil.which(helm):
        print(f"skipped: there is no {helm} on PATH")
        sys.exit(77)
    unittest.main()
