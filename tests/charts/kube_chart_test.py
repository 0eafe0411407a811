#!/usr/bin/env python3
"""charts/aspen in a real Kubernetes, by each Helm: install, upgrade, uninstall, install again.

usage: kube_chart_test.py      exit status: 0 passed, 1 failed, 77 no cluster, kubectl or helm
"""
import os
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

import yaml

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "operator" / "kube"))
import api  # noqa: E402
import kube  # noqa: E402
from kube import get, kubectl, run  # noqa: E402
from verdict import run_main, say  # noqa: E402

CHART = pathlib.Path(kube.CHART)
SYSTEM = "aspen-system"
OTHERS = ("watched", "foreign")
ACCOUNT = f"system:serviceaccount:{SYSTEM}:aspen-operator"
DEFINITIONS, DEFINITION = "customresourcedefinitions", "aspenclusters.aspen.io"


def helms():
    """Both Helms if they are told apart, else the one that is there."""
    return [name for name in ("helm4", "helm3") if shutil.which(name)] or ["helm"]


def wait_for(what, condition, seconds=60):
    return kube.wait(what, condition, seconds)[0]


def may(verb, resource, namespace=None, account=ACCOUNT):
    return api.may(account, verb, resource, namespace)


def make_namespace(name, **labels):
    kube.apply([{"apiVersion": "v1", "kind": "Namespace",
                 "metadata": {"name": name, "labels": labels}}])


def clean_up():
    """No release, no cluster, no definition; the namespaces stay until the end."""
    run([helms()[0], "uninstall", "aspen", "--namespace", SYSTEM, "--ignore-not-found", "--wait"],
        check=False)
    kube.remove_definitions()
    run(["kubectl", "delete", "rolebinding", "--all", "-n", "watched"], check=False)
    # Its holder lost its rights before it could give it back; the next would wait for its end.
    run(["kubectl", "delete", "lease", "--all", "-n", SYSTEM], check=False)


def chart_before(folder):
    """The chart as an older release had it, and the number of columns in its definition."""
    old = folder / "aspen"
    shutil.copytree(CHART, old)
    file = old / "Chart.yaml"
    described = yaml.safe_load(file.read_text())
    described["version"] = "0.0.9"
    file.write_text(yaml.safe_dump(described))
    # Its definition had a column less.
    file = old / "files/aspenclusters.yaml"
    definition = yaml.safe_load(file.read_text())
    columns = definition["spec"]["versions"][0]["additionalPrinterColumns"]
    columns.pop(0)
    file.write_text(yaml.safe_dump(definition))
    # The names of its ClusterRoles were without the namespace.
    file = old / "templates/_helpers.tpl"
    name = 'printf "%s:%s" .Release.Namespace (include "aspen.fullname" .)'
    text = file.read_text()
    if name not in text:
        raise RuntimeError(f"{file} names ClusterRoles in another way")
    file.write_text(text.replace(name, 'include "aspen.fullname" .'))
    return old, len(columns)


class Chart(unittest.TestCase):
    helm = "helm"

    def setUp(self):
        clean_up()
        say("cleaned")
        self.addCleanup(say, self.id())
        # Whatever the chart makes must be admitted where the strictest standard is enforced.
        make_namespace(SYSTEM, **{"pod-security.kubernetes.io/enforce": "restricted"})
        for name in OTHERS:
            make_namespace(name)

    def install(self, *words, chart=CHART):
        return run([self.helm, "install", "aspen", str(chart), "--namespace", SYSTEM,
                    "--timeout", "110s", *words])

    def admitted(self):
        """The operator's pod was made; whether it runs is another question."""
        pods = get("pods", space=SYSTEM, labels=kube.OPERATORS)["items"]
        return [pod["metadata"]["name"] for pod in pods
                if "deletionTimestamp" not in pod["metadata"]]

    def established(self):
        conditions = get(DEFINITIONS, DEFINITION)["status"].get("conditions", [])
        return any(item["type"] == "Established" and item["status"] == "True"
                   for item in conditions)

    def test_clusters_outlive_the_releases_that_look_after_them(self):
        """One life, as each installation takes its time: an older release is upgraded, its cluster
        forms, it is uninstalled, and the next release takes over with fewer rights."""
        notes = self.upgrade_from_the_version_before()
        with self.subTest("the sample, and the cluster in the notes"):
            kubectl("apply", "--dry-run=server", "-f", kube.SAMPLE)
            manifest = notes.split("<<'EOF'\n", 1)[1].split("  EOF", 1)[0]
            kubectl("apply", "--dry-run=server", "-f", "-", stdin=manifest)
        kubectl("apply", "-n", "watched", "-f", kube.SAMPLE)
        with self.subTest("the operator's rights"):
            self.look_at_rights()
        with self.subTest("the rights of users"):
            self.look_at_users()
        run([self.helm, "test", "aspen", "--namespace", SYSTEM])
        cluster = kube.Cluster("watched", "demo")
        cluster.wait_ready(3, 120)
        say("its cluster is ready")
        self.install_again_beside(cluster)

    def install_again_beside(self, cluster):
        pods = {pod["metadata"]["uid"] for pod in cluster.pods()}
        identity = cluster.resource()["status"]["clusterId"]
        run([self.helm, "uninstall", "aspen", "--namespace", SYSTEM, "--wait"])
        self.assertNotIn("aspen-operator", kubectl("get", "clusterroles", "-o", "name"))
        self.assertEqual({pod["metadata"]["uid"] for pod in cluster.pods()}, pods)
        say("uninstalled")
        self.install("--wait", "--set", "watchNamespaces={watched}")
        say("installed again")
        with self.subTest("the rights in watched namespaces"):
            self.look_at_bounded_rights()
        kubectl("scale", "aspen/demo", "-n", "watched", "--replicas=1")
        cluster.wait_ready(1, 120)
        self.assertLess({pod["metadata"]["uid"] for pod in cluster.pods()}, pods)
        self.assertEqual(cluster.resource()["status"]["clusterId"], identity)
        kubectl("delete", "aspen", "demo", "-n", "watched", "--timeout=60s")
        kube.delete_data("watched", "demo")

    def look_at_rights(self):
        for verb, resource, namespace in (
                ("list", "aspenclusters.aspen.io", None), ("watch", "secrets", None),
                ("patch", "aspenclusters.aspen.io/status", "foreign"),
                ("create", "statefulsets.apps", "foreign"), ("delete", "pods", "foreign"),
                ("delete", "persistentvolumeclaims", "foreign"),
                ("patch", "persistentvolumeclaims", "foreign"), ("list", "nodes", None),
                ("create", "events.events.k8s.io", "foreign"),
                ("update", "leases.coordination.k8s.io=aspen-operator", SYSTEM),
                ("create", "leases.coordination.k8s.io", SYSTEM)):
            self.assertTrue(may(verb, resource, namespace), (verb, resource, namespace))
        for verb, resource, namespace in (
                ("create", "pods/exec", "foreign"), ("create", "pods", "foreign"),
                ("deletecollection", "secrets", "foreign"), ("delete", "nodes", None),
                ("watch", "nodes", None),
                ("delete", "aspenclusters.aspen.io", "foreign"),
                ("patch", "aspenclusters.aspen.io", "foreign"),
                ("update", "leases.coordination.k8s.io=another", SYSTEM),
                ("create", "leases.coordination.k8s.io", "foreign"),
                ("create", "clusterroles.rbac.authorization.k8s.io", None)):
            self.assertFalse(may(verb, resource, namespace), (verb, resource, namespace))

    def look_at_users(self):
        for role in ("view", "edit"):
            kubectl("create", "rolebinding", role, "-n", "watched", f"--clusterrole={role}",
                    f"--user={role}er")
        cluster = "aspenclusters.aspen.io"
        wait_for("aggregation", lambda: may("update", cluster, "watched", "editer"))
        self.assertTrue(may("list", cluster, "watched", "viewer"))
        self.assertFalse(may("update", cluster, "watched", "viewer"))
        self.assertFalse(may("list", cluster, "foreign", "viewer"))

    def look_at_bounded_rights(self):
        self.assertTrue(may("list", "secrets", "watched"))
        self.assertTrue(may("list", "aspenclusters.aspen.io", "watched"))
        for resource in ("secrets", "aspenclusters.aspen.io", "pods"):
            self.assertFalse(may("list", resource, "foreign"), resource)
            self.assertFalse(may("list", resource), resource)

    def upgrade_from_the_version_before(self):
        """The notes of the upgrade."""
        with tempfile.TemporaryDirectory() as home:
            old, columns = chart_before(pathlib.Path(home))
            self.install(chart=old)
        wait_for("the definition", self.established)
        notes = run([self.helm, "upgrade", "aspen", str(CHART), "--namespace", SYSTEM]).stdout
        wait_for("the operator's pod", self.admitted)
        label = get("deployments", "aspen-operator", SYSTEM)["metadata"]["labels"]
        self.assertNotEqual(label["helm.sh/chart"], "aspen-0.0.9")
        roles = kubectl("get", "clusterroles", "-o", "name").split()
        self.assertNotIn("clusterrole.rbac.authorization.k8s.io/aspen-operator", roles)
        self.assertTrue(may("list", "secrets"))
        found = get(DEFINITIONS, DEFINITION)["spec"]["versions"][0]["additionalPrinterColumns"]
        self.assertEqual(len(found), columns + 1)
        status = run([self.helm, "status", "aspen", "--namespace", SYSTEM]).stdout
        self.assertIn("deployed", status)
        say("upgraded")
        return notes

    def test_an_application_chart_keeps_its_cluster(self):
        """GitOps in docs/kubernetes/install.md: from a hook to a template, an upgrade, an
        orphaning deletion, hibernation under --wait, and the uninstallation."""
        self.install("--wait")
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (home / "shop/templates").mkdir(parents=True)
        (home / "shop/Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}")
        manual = (CHART.parents[1] / "docs/kubernetes/install.md").read_text()
        advised = yaml.safe_load(re.search(r"## GitOps.*?```yaml\n(.*?)```", manual, re.S)[1])
        cluster = kube.Cluster("foreign", "demo")
        self.addCleanup(run, ["kubectl", "delete", "secret", "-n", "foreign", "-l", "owner=helm"])

        def release(annotations=None, check=True, **spec):
            metadata = {"name": "demo",
                        "annotations": annotations or advised["metadata"]["annotations"]}
            (home / "shop/templates/cluster.yaml").write_text(yaml.safe_dump({
                **advised, "metadata": metadata,
                "spec": {"replicas": 1, "storage": {"size": "1Gi"}, **spec}}))
            return run([self.helm, "upgrade", "--install", "shop", str(home / "shop"), "-n",
                        "foreign", "--wait", "--timeout", "100s"], check=check)

        def identity():
            return (cluster.resource()["status"]["clusterId"], cluster.claim(0)["metadata"]["uid"],
                    cluster.get("secrets", "demo-ca")["data"],
                    [pod["metadata"]["uid"] for pod in cluster.pods()])

        hook = {"helm.sh/hook": "post-install,post-upgrade"}
        release(hook)
        cluster.wait_ready(1, 120)
        before = identity()
        self.assertIn("is a Helm hook", release(hook, check=False).stderr)
        for command in re.findall(r"^kubectl (?:label|annotate) aspen .*", manual, re.M):
            run(command.replace("NAMESPACE", "foreign").replace("RELEASE", "shop").split())
        release()
        release()
        self.assertEqual(identity(), before)
        with self.subTest("adoption"):
            kubectl("delete", "aspen", "demo", "-n", "foreign", "--cascade=orphan")
            release()
            cluster.wait_ready(1, 120)
            self.assertEqual(identity(), before)
        with self.subTest("a proxy in a pod's environment"):
            files = cluster.credentials(str(home))
            call = [os.path.join(kube.BINARIES, "aspenctl"), "--endpoints", cluster.endpoint(),
                    *kube.tls_flags(files), "member", "list"]
            proxied = ["env", "grpc_proxy=http://127.0.0.1:1", "no_grpc_proxy=none.invalid"]
            run([*proxied, "KUBERNETES_SERVICE_HOST=127.0.0.1", *call])
            self.assertNotEqual(run([*proxied, "KUBERNETES_SERVICE_HOST=", *call],
                                    check=False).returncode, 0, "elsewhere the proxy is used")
        release(hibernated=True)
        run([self.helm, "uninstall", "shop", "-n", "foreign", "--wait"])
        self.assertEqual(cluster.claim(0)["metadata"]["uid"], before[1])
        kubectl("delete", "aspen", "demo", "-n", "foreign", "--timeout=60s")
        wait_for("the StatefulSet is deleted", lambda: not kubectl(
            "get", "statefulset", "demo", "-n", "foreign", "--ignore-not-found"))
        self.assertNotIn("deletionTimestamp", cluster.claim(0)["metadata"])
        kube.delete_data("foreign", "demo")

    def test_as_a_dependency_the_definitions_come_from_the_parents_crds(self):
        """As docs/kubernetes/install.md says. The operator need not run for that."""
        shop = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(CHART, shop / "charts/aspen")
        for folder, files in (("crds", CHART.glob("files/aspen*.yaml")),
                              ("templates", [kube.SAMPLE])):
            (shop / folder).mkdir()
            for file in files:
                shutil.copy(file, shop / folder)
        (shop / "Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}")
        (shop / "values.yaml").write_text("aspen: {crds: {enabled: false}, replicas: 0}")
        self.install(chart=shop)
        cluster = kube.Cluster(SYSTEM, "demo")
        uid = cluster.resource()["metadata"]["uid"]
        run([self.helm, "upgrade", "aspen", str(shop), "--namespace", SYSTEM])
        self.assertEqual(cluster.resource()["metadata"]["uid"], uid)

    def test_a_wrong_value_is_refused_before_anything_is_made(self):
        done = run([self.helm, "install", "aspen", str(CHART), "--namespace", SYSTEM, "--set",
                    "replica=2"], check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertFalse(self.admitted())


def main():
    kube.need()
    kube.load_images()
    suite = unittest.TestSuite()
    loader = unittest.TestLoader()
    for helm in helms():
        suite.addTests(loader.loadTestsFromTestCase(
            type(f"ChartBy_{helm}", (Chart,), {"helm": helm})))
    try:
        return 0 if unittest.TextTestRunner(verbosity=2).run(suite).wasSuccessful() else 1
    finally:
        clean_up()
        kube.delete_namespaces(SYSTEM, *OTHERS)


if __name__ == "__main__":
    run_main(main)
