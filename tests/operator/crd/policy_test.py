#!/usr/bin/env python3
"""The chart's admission policies at a real API server: what they reject, and what they admit."""
import json
import os
import time

import api_server
from cluster import wait_until
from crd_test import BACKUPS_CRD, CLUSTERS, CRD, SOURCE, STRICT, backup, cluster, merge
from pod_permission_test import guarded
from verdict import check, must, run_main, skip_without, told

PROTECTION = "charts/aspen/files/deletion-protection.yaml"
POD_PERMISSION = "charts/aspen/files/pod-permission.yaml"
REVOCATION = "charts/aspen/files/revocation-protection.yaml"


def protect(server):
    """A protected cluster is not deleted, alone or with all others; then it is."""
    done = server.kubectl("apply", "-f", os.path.join(SOURCE, PROTECTION))
    check(done.returncode == 0 and "Warning" not in done.stderr, f"the policy: {done.stderr}")
    server.call("POST", CLUSTERS + STRICT, cluster("kept", {"deletionProtection": True}))
    # A policy is in force a moment after it was made.
    end = time.monotonic() + 60
    while time.monotonic() < end:
        status, body = server.call("DELETE", f"{CLUSTERS}/kept?dryRun=All")
        if status != 200:
            break
    for path in (f"{CLUSTERS}/kept", f"{CLUSTERS}?dryRun=All"):
        status, body = server.call("DELETE", path)
        check(status == 403 and "disable the protection first" in body.get("message", ""),
              f"DELETE {path}: {status} {body.get('message')}")
    check(server.call("GET", f"{CLUSTERS}/kept")[0] == 200, "a protected cluster was deleted")
    # As the message says.
    done = server.kubectl("patch", "aspen", "kept", "-n", "default", "--type", "merge", "-p",
                          '{"spec":{"deletionProtection":false}}')
    check(done.returncode == 0, f"the protection is taken away: {done.stderr}")
    server.call("POST", CLUSTERS + STRICT, cluster("c", {}))
    for name in ("kept", "c"):
        status, body = server.call("DELETE", f"{CLUSTERS}/{name}")
        check(status == 200, f"{name} without protection: {status} {body.get('message')}")


def protect_hooks(server):
    """Precondition: the policy is in force."""
    for name, hook, expected in (("hook", "post-install,post-upgrade", 403), ("test", "test", 200)):
        body = cluster(name, {})
        body["metadata"]["annotations"] = {"helm.sh/hook": hook}
        server.call("POST", CLUSTERS + STRICT, body)
        status, body = server.call("DELETE", f"{CLUSTERS}/{name}")
        check(status == expected, f"DELETE of a hook {hook}: {status} {body.get('message')}")
    server.kubectl("annotate", "aspen", "hook", "helm.sh/hook-")
    check(server.call("DELETE", f"{CLUSTERS}/hook")[0] == 200, "a former hook is not deleted")


def protect_namespace(server):
    """Precondition: the policies are installed. No controller empties a terminating namespace."""
    space = "/api/v1/namespaces/shop"
    clusters = CLUSTERS.replace("default", "shop")

    def deletes(path, expected):
        """The API server learns of a CRD within 30 seconds, and of a resource at once."""
        def answered():
            status, body = server.call("DELETE", f"{path}?dryRun=All")
            return status == expected and (status == 200 or "aspen db -n shop" in body["message"])
        wait_until(answered, f"DELETE {path} gives {expected}", limit_s=90)

    def set_protection(value):
        merge(server, f"{clusters}/db", {"spec": {"deletionProtection": value}})

    for name in ("shop", "empty"):
        must(server.kubectl("create", "namespace", name))
    for name in ("a", "db", "z"):
        server.call("POST", clusters + STRICT, cluster(name, {"deletionProtection": name == "db"}))
    data = [f"{space}/persistentvolumeclaims", f"{space}/secrets"]
    metadata = {"name": "db", "labels": {"aspen.io/cluster": "db", "aspen.io/protected": "true"}}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    for path, body in zip(data, ({"spec": claim}, {})):
        check(server.call("POST", path, {"metadata": metadata, **body})[0] == 201, f"POST {path}")
    deletes(space, 403)
    deletes("/api/v1/namespaces/empty", 200)
    deletes(f"{data[0]}/db", 200)  # as the operator does when it replaces or removes a member
    set_protection(False)
    deletes(space, 200)
    check(server.call("DELETE", space)[0] == 200, "the namespace is not deleted")
    set_protection(True)
    for path in data:
        deletes(path, 403)  # the namespace controller deletes collections
        deletes(f"{path}/db", 403)
    set_protection(False)
    for path in data:
        deletes(path, 200)


def protect_namespace_after_restart(server):
    """Precondition: the policies are installed. The test labels the Service as the operator does.
    It removes the CRD of clusters."""
    def delete(space):
        try:
            status, body = server.call("DELETE", f"/api/v1/namespaces/{space}?dryRun=All")
        except OSError:
            return 0, ""
        return status, body.get("message", "")

    def follows_the_label(when):
        for label, expected in (("aspen.io/protected-", 200), ("aspen.io/protected=true", 403)):
            must(server.kubectl("label", "service", "db-peer", "-n", "bank", label))
            wait_until(lambda expected=expected: delete("bank")[0] == expected,
                       f"{when}, {label} gives {expected}")

    def refusal():
        status, message = delete("bank")
        assert status != 200, "a protected namespace can be deleted after a restart"
        return message

    for space in ("unlabelled", "bank"):
        must(server.kubectl("create", "namespace", space))
        made = server.call("POST", CLUSTERS.replace("default", space) + STRICT,
                           cluster("db", {"deletionProtection": True}))[1]
    owner = {"apiVersion": made["apiVersion"], "kind": made["kind"], "name": "db",
             "uid": made["metadata"]["uid"]}
    for space, owners in (("bank", [owner]), ("empty", [])):  # an orphan protects nothing
        status, body = server.call("POST", f"/api/v1/namespaces/{space}/services", {
            "metadata": {"name": "db-peer", "labels": {"aspen.io/protected": "true"},
                         "ownerReferences": owners}, "spec": {"clusterIP": "None"}})
        check(status == 201, f"the Service: {body}")

    def knows_the_crd():
        refusal()
        return "aspen db -n unlabelled" in delete("unlabelled")[1]
    server.restart()
    wait_until(knows_the_crd, "the API server knows the CRD again", limit_s=120)

    # Now the other policy fails open for good. No garbage collector deletes the Service.
    must(server.kubectl("delete", "crd", "aspenclusters.aspen.io"))
    server.restart()
    wait_until(lambda: "kubectl label service db-peer -n bank" in refusal(), "the label's refusal",
               limit_s=120)
    check("kubectl patch aspen db -n bank" in refusal(), refusal())
    for space in ("empty", "unlabelled"):
        check(delete(space)[0] == 200, f"the namespace {space}: {delete(space)}")
    follows_the_label("without the CRD")
    must(server.kubectl("delete", "-f", os.path.join(SOURCE, PROTECTION)))
    wait_until(lambda: delete("bank")[0] == 200, "the policies are gone")
    must(server.kubectl("apply", "-f", os.path.join(SOURCE, PROTECTION)))
    wait_until(lambda: delete("bank")[0] == 403, "the policies are back")
    follows_the_label("after the policies were installed again")


def require_pod_permission(server):
    """A user who may write clusters, but no pods, cannot choose what their pods run."""
    must(server.kubectl("apply", "-f", os.path.join(SOURCE, POD_PERMISSION)))
    must(server.kubectl("create", "role", "owner", "--verb=*",
                        "--resource=aspenclusters,aspenbackups"))
    must(server.kubectl("create", "rolebinding", "owner", "--role=owner", "--user=owner"))

    def apply(body):
        return server.kubectl("--as=owner", "apply", "--dry-run=server", "-f", "-",
                              text=json.dumps(body))
    place = {"claim": "backups"}
    wait_until(lambda: "spec.image needs" in apply(cluster("new", {"image": "a:1"})).stderr,
               "the policy is in force")
    env = [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "payroll", "key": "a"}}}]
    approved = {"image": "a:1", "serviceAccountName": "admin", "env": env, "backup": {"to": place},
                "bootstrap": {"backup": {"from": place}}, "standby": {"source": {"backup": place}},
                "helperPods": {"env": env}, "auth": {"oidc": {"issuer": "https://a.example"}},
                "settings": {"tracingEndpoint": "a.example:4317"}}
    for field in guarded():
        top = field.split(".")[0]
        body = (backup("new", {"cluster": "c", "to": place}) if field == "to"
                else cluster("new", {top: approved[top]}))
        told(apply(body), 1, f"spec.{field} needs the permission to create pods")
    must(apply(cluster("new", {})))
    must(apply(backup("new", {"cluster": "c"})))
    server.call("POST", CLUSTERS, cluster("approved", approved))
    must(apply(cluster("approved", {**approved, "replicas": 5})))
    told(apply(cluster("approved", {**approved, "backup": {"to": {"claim": "other"}}})), 1,
         "spec.backup.to needs")


def protect_revocation_list(server):
    must(server.kubectl("apply", "-f", os.path.join(SOURCE, REVOCATION)))
    secrets = "/api/v1/namespaces/default/secrets"
    own = {"aspen.io/cluster": "c"}

    def create(name, labels, immutable, query="?dryRun=All"):
        body = {"metadata": {"name": name, "labels": labels}, "immutable": immutable}
        return server.call("POST", secrets + query, body)[0]
    wait_until(lambda: create("c-crl", own, True) == 403, "the policy holds")
    check(create("c-ca", own, True) == 201, "an immutable CA is rejected")
    check(create("c-crl", {}, True) == 201, "a Secret of no cluster is rejected")
    check(create("c-crl", own, False, "") == 201, "the list is rejected")
    for change in ({"immutable": True}, {"immutable": True, "metadata": {"labels": None}}):
        check(merge(server, f"{secrets}/c-crl", change)[0] == 403, f"{change} is admitted")
    check(merge(server, f"{secrets}/c-crl", {"data": {"crl.pem": ""}})[0] == 200, "no update")


def main():
    skip_without(api_server.missing())
    with api_server.ApiServer() as server:
        must(server.kubectl("apply", "-f", CRD, "-f", BACKUPS_CRD))
        must(server.kubectl("wait", "--for=condition=Established", "--timeout=60s", "crd", "--all"))
        protect(server)
        protect_hooks(server)
        protect_namespace(server)
        require_pod_permission(server)
        protect_revocation_list(server)
        protect_namespace_after_restart(server)


if __name__ == "__main__":
    run_main(main)
