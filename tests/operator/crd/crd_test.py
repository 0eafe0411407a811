#!/usr/bin/env python3
"""The CustomResourceDefinition at a real API server: what it refuses and with which words, what it
lets pass, what it fills in, and what kubectl shows and scales."""
import functools
import json
import os
import sys
import time

import api_server
from bad_specs import AT_CHANGE, AT_CREATION, BACKUPS, CLIENTS, GOOD, NAMES, peers, ranges
from verdict import check, run_main, skip_without

SOURCE = os.environ.get("ASPEN_SOURCE", os.path.join(os.path.dirname(__file__), "../../.."))
CRD = os.path.join(SOURCE, "charts/aspen/files/aspenclusters.yaml")
BACKUPS_CRD = os.path.join(SOURCE, "charts/aspen/files/aspenbackups.yaml")
BACKUP_PATH = "/apis/aspen.io/v1beta1/namespaces/default/aspenbackups"
CLIENTS_CRD = os.path.join(SOURCE, "charts/aspen/files/aspenclients.yaml")
CLIENT_PATH = "/apis/aspen.io/v1beta1/namespaces/default/aspenclients"
CLUSTERS = "/apis/aspen.io/v1beta1/namespaces/default/aspenclusters"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
STRICT = "?fieldValidation=Strict"


def resource(kind, name, spec):
    body = {"apiVersion": "aspen.io/v1beta1", "kind": kind, "metadata": {"name": name}}
    if spec is not None:
        body["spec"] = spec
    return body


cluster, backup, client = (functools.partial(resource, kind)
                           for kind in ("AspenCluster", "AspenBackup", "AspenClient"))


def definition(server, plural="aspenclusters"):
    return server.call("GET", f"{DEFINITIONS}/{plural}.aspen.io")[1]


def merge(server, path, body):
    return server.call("PATCH", path, body, "application/merge-patch+json")


def refused(title, answer, text):
    status, body = answer
    message = body.get("message", "")
    check(status in (400, 422), f"{title}: status {status}, {message}")
    check(text in message, f"{title}: '{text}' is not in '{message}'")
    fails = "evaluat" in message or "no such" in message
    check(not fails, f"{title}: a rule cannot be evaluated: {message}")


def install(server):
    # Client-side apply keeps the whole object in an annotation, which has a maximum.
    for _ in range(2):
        done = server.kubectl("apply", "-f", CRD)
        check(done.returncode == 0, f"client-side apply: {done.stdout}{done.stderr}")
        check("Warning" not in done.stderr, f"warnings: {done.stderr}")
    done = server.kubectl("apply", "--server-side", "--force-conflicts", "-f", CRD)
    check(done.returncode == 0, f"server-side apply: {done.stderr}")
    done = server.kubectl("wait", "--for=condition=Established", "--timeout=60s",
                          "crd/aspenclusters.aspen.io")
    if done.returncode != 0:
        sys.exit(f"the definition is not established: {done.stderr}")
    crd = definition(server)
    wrong = [c for c in crd["status"]["conditions"]
             if c["type"] == "NonStructuralSchema" and c["status"] == "True"]
    check(not wrong, f"structural: {wrong}")
    size = len(json.dumps(crd["spec"]))
    check(size < 256 * 1024, f"{size} bytes of definition")
    print(f"the definition has {size} bytes", flush=True)


def tell_bad_ones(server):
    for title, spec, text in AT_CREATION:
        refused(title, server.call("POST", CLUSTERS + STRICT, cluster("bad", spec)), text)
    for name, text in NAMES:
        refused(name, server.call("POST", CLUSTERS + STRICT, cluster(name, {})), text)
    for number, (title, before, after, text) in enumerate(AT_CHANGE):
        name = f"changed-{number}"
        status, made = server.call("POST", CLUSTERS + STRICT, cluster(name, before))
        check(status == 201, f"{title}: {made}")
        body = cluster(name, after)
        body["metadata"]["resourceVersion"] = made.get("metadata", {}).get("resourceVersion")
        refused(title, server.call("PUT", f"{CLUSTERS}/{name}{STRICT}", body), text)
        server.call("DELETE", f"{CLUSTERS}/{name}")
    count = len(AT_CREATION) + len(NAMES) + len(AT_CHANGE)
    check(count >= 40, f"only {count} bad specifications")
    print(f"{count} bad specifications refused", flush=True)


def store_unchecked(server, name, spec, rules="x-kubernetes-validations"):
    """Creates a cluster that the rules at that path refuse, as under an older definition."""
    def set_rules(value, answer):
        path = f"/spec/versions/0/schema/openAPIV3Schema/{rules}"
        server.kubectl("patch", "crd/aspenclusters.aspen.io", "--type=json", "-p",
                       json.dumps([{"op": "add", "path": path, "value": value}]))
        end = time.monotonic() + 60
        while server.call("POST", f"{CLUSTERS}?dryRun=All", cluster("new", spec))[0] != answer:
            if time.monotonic() > end:
                sys.exit("the changed definition does not take effect")

    crd = definition(server)
    set_rules([], 201)
    server.call("POST", CLUSTERS, cluster(name, spec))
    schema = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    set_rules(functools.reduce(dict.get, rules.split("/"), schema), 422)


def check_peers(server):
    """A typo is never pruned, which would admit more clients. A stored one can be corrected."""
    def admit(peer):
        return {"networkPolicy": {"clients": [peer]}}

    team = {"matchLabels": {"team": "web"}}
    typo = {"namespaceSelector": team, "podSelecter": team}
    for peer in (typo, {}, {"podSelector": {"matchLabel": {}}},
                 {"podSelector": {**team, "matchExpression": []}}, {"ipBlock": {"cidr": "a"}},
                 {"ipBlock": {"cidr": "10.0.0.0/8", "exept": []}}):
        refused(peer, server.call("POST", CLUSTERS, cluster("bad", admit(peer))), "clients[0]")
    store_unchecked(server, "typo", admit(typo),
                    "properties/spec/properties/networkPolicy/properties/clients/items/anyOf")
    status, stored = merge(server, f"{CLUSTERS}/typo/status", {"status": {"leader": "typo-0"}})
    check(status == 200 and stored["spec"]["networkPolicy"]["clients"] == [typo], stored)
    for spec in ({"replicas": 5}, admit({"namespaceSelector": {}, "podSelector": team}),
                 admit({"ipBlock": {"cidr": "fd00::/8", "except": ["fd00::1/128"]}})):
        status, answer = merge(server, f"{CLUSTERS}/typo", {"spec": spec})
        check(status == 200, f"{spec} with a stored typo: {answer.get('message')}")
    server.call("DELETE", f"{CLUSTERS}/typo")


def check_ranges(server):
    """A stored range with host bits blocks no update, even where no rule is ratcheted."""
    def specs(text):
        return [ranges(text), *(peers(name, ipBlock={"cidr": text})
                                for name in ("clients", "monitoring"))]

    path = f"{CLUSTERS}/ranges"
    for stored, other, good in zip(*map(specs, ("10.0.0.1/8", "10.0.0.2/8", "10.0.0.0/8"))):
        store_unchecked(server, "ranges", stored)
        for body, part in (({"status": {"leader": "a"}}, "/status"),
                           ({"spec": {"replicas": 5}}, "")):
            status, answer = merge(server, path + part, body)
            check(status == 200, f"{body} with {stored}: {answer.get('message')}")
        refused(other, merge(server, path, {"spec": other}), "bits set after its prefix")
        check(merge(server, path, {"spec": good})[0] == 200, f"{stored} is corrected")
        server.call("DELETE", path)


def check_auth(server):
    """A stored prefix rule blocks no update, and spec.auth stays while it is enforced."""
    def allow(*prefixes):
        return {"auth": {"allow": [{"namespaces": ["*"], "prefix": prefix, "access": "Read"}
                                   for prefix in prefixes]}}

    def patch(body, part=""):
        return merge(server, f"{CLUSTERS}/auth{part}", body)

    stored = "/apps/{namespace}"
    store_unchecked(server, "auth", allow(stored))
    for bad in ("{namespace}", "/{namespace}-", "/{namespace}x", "{namespace}{namespace}"):
        refused(bad, server.call("POST", CLUSTERS, cluster("bad", allow(bad))), "separator")
        refused(bad, patch({"spec": allow(stored, bad)}), "separator")
    good = ("", "/all", "/{namespace}/", "{namespace}-data.", "/{namespace}/{namespace}")
    for spec in ({"replicas": 5}, allow(*good, stored), {"auth": {"enabled": False}}):
        status, answer = patch({"spec": spec})
        check(status == 200, f"{spec} with a stored rule: {answer.get('message')}")
    for truth, reason, expected in (("True", "AuthEnabled", 422),
                                    ("Unknown", "LastSeenEnforced", 422),
                                    ("False", "AuthDisabled", 200)):
        patch({"status": {"conditions": [{
            "type": "AuthEnforced", "status": truth, "reason": reason,
            "lastTransitionTime": "2026-11-25T09:00:00Z"}]}}, "/status")
        status, answer = patch({"spec": {"auth": None}})
        check(status == expected, f"removing auth while {reason}: {answer.get('message')}")
    server.call("DELETE", f"{CLUSTERS}/auth")


def check_schedules(server):
    """A schedule that an older definition accepted blocks no update; a new bad one is refused."""
    def scheduled(**fields):
        return {"backup": {"to": {"claim": "b"}, **fields}}

    def patch(body, part=""):
        return merge(server, f"{CLUSTERS}/old{part}", body)

    store_unchecked(server, "old", scheduled(schedule="0 0 30 2 *"))
    for body, part in (({"status": {"leader": "old-0"}}, "/status"),
                       ({"spec": {"replicas": 5}}, "")):
        status, answer = patch(body, part)
        check(status == 200, f"{body} with a stored schedule: {answer.get('message')}")
    refused("another one", patch({"spec": scheduled(schedule="0 0 31 2 *")}), "would never run")
    status, answer = patch({"spec": scheduled(timeZone="Europe/Berlni")})
    check(status == 422 and "unknown time zone" in answer["message"], f"a misspelt zone: {answer}")
    check(server.call("DELETE", f"{CLUSTERS}/old")[0] == 200, "it is deleted")


def accept_good_ones(server):
    for title, spec in GOOD:
        path = f"{CLUSTERS}{STRICT}&dryRun=All"
        status, body = server.call("POST", path, cluster("a" * 40, spec))
        check(status == 201, f"{title}: {status} {body.get('message')}")
    done = server.kubectl("apply", "--dry-run=server", "--validate=strict", "-f",
                          os.path.join(SOURCE, "charts/samples"))
    check(done.returncode == 0 and "aspen.io/production" in done.stdout and not done.stderr,
          f"the samples: {done.stdout}{done.stderr}")


def fill_in(server, version):
    status, made = server.call("POST", CLUSTERS + STRICT, cluster("c", {}))
    check(status == 201, f"a cluster of defaults: {made}")
    expected = {"replicas": 3, "version": version,
                "storage": {"size": "10Gi", "retention": "Delete", "whenDeleted": "Retain"},
                "tls": {"mode": "Managed"}, "placement": {"antiAffinity": "Preferred"}}
    check(made.get("spec") == expected, f"defaults: {made.get('spec')}")
    check(made.get("status") == {"observedGeneration": 0}, f"status: {made.get('status')}")
    # What may change does.
    done = server.kubectl("patch", "aspen", "c", "--type=merge", "-p", json.dumps(
        {"spec": {"version": "0.2.0", "paused": True,
                  "storage": {"retention": "Retain", "size": "20Gi"}}}))
    check(done.returncode == 0, f"a change: {done.stderr}")


def change_transport(server):
    """Without TLS by way of quic-or-tcp; with TLS directly."""
    for mode, steps in (("Disabled", ("quic-or-tcp", "quic", "quic-or-tcp", None)),
                        ("Managed", ("quic", "tcp"))):
        name = f"transport-{mode.lower()}"
        server.call("POST", CLUSTERS + STRICT, cluster(name, {"tls": {"mode": mode}}))
        for step in steps:
            done = server.kubectl("patch", "aspen", name, "--type=merge", "-p",
                                  json.dumps({"spec": {"peerTransport": step}}))
            check(done.returncode == 0, f"{mode}, to {step}: {done.stderr}")
        server.call("DELETE", f"{CLUSTERS}/{name}")


def change_default_version(server, version):
    """The table "The default version" of docs/kubernetes/install.md: which updates of a
    resource that never named a version keep the one that an older CRD filled in."""
    def set_default(value):
        path = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/version/default"
        server.kubectl("patch", "crd/aspenclusters.aspen.io", "--type=json", "-p",
                       json.dumps([{"op": "replace", "path": path, "value": value}]))
        end = time.monotonic() + 60
        while server.call("POST", f"{CLUSTERS}?dryRun=All",
                          cluster("new", {}))[1].get("spec", {}).get("version") != value:
            if time.monotonic() > end:
                sys.exit("the changed default does not take effect")

    def write(command, name, spec):
        done = server.kubectl(*command.split(), "-f", "-", text=json.dumps(cluster(name, spec)))
        check(done.returncode == 0, f"kubectl {command} of {name}: {done.stderr}")
        return server.call("GET", f"{CLUSTERS}/{name}")[1]["spec"]["version"]

    old, server_side = "0.1.0", "apply --server-side"
    # Name: how it is created and with what, how it is updated and with what, the version then.
    cases = {"applied": ("apply", {}, "apply", {"paused": True}, old),
             "server-side": (server_side, {}, server_side, {"paused": True}, old),
             "replaced": ("apply", {}, "replace", {}, version),
             "switched": ("apply", {}, server_side, {"paused": True}, version),
             "unpinned": ("apply", {"version": old}, "apply", {}, version),
             "pinned": ("apply", {}, "replace", {"version": old}, old)}
    set_default(old)
    for name, (create, spec, *_) in cases.items():
        check(write(create, name, {"replicas": 3, **spec}) == old, f"{name} begins with {old}")
    set_default(version)
    for name, (_, _, update, spec, expected) in cases.items():
        stored = server.call("GET", f"{CLUSTERS}/{name}")[1]["spec"]["version"]
        check(stored == old, f"the new CRD alone changes {name} to {stored}")
        found = write(update, name, {"replicas": 3, **spec})
        check(found == expected, f"{name} has version {found}, not {expected}")
        server.call("DELETE", f"{CLUSTERS}/{name}")


def sample_status():
    time = "2026-11-25T09:00:00Z"
    conditions = [{"type": "Ready", "status": "False", "reason": "ScaleUp", "message": "c-2 joins",
                   "observedGeneration": 1, "lastTransitionTime": time}]
    members = [{"name": "c-0", "role": "Leader", "ready": True, "nodeId": "00000000000000a1",
                "incarnation": "0" * 31 + "1", "version": "0.1.0"},
               {"name": "c-1", "role": "Pending", "ready": False, "message": "no pod"}]
    return {"observedGeneration": 1, "conditions": conditions, "clusterId": "0123456789abcdef",
            "leader": "c-0", "term": 7, "members": members, "readyMembers": "1/3", "replicas": 2,
            "selector": "app.kubernetes.io/instance=c", "version": "0.1.0",
            "backup": {"succeededAt": time, "revision": 7, "file": "s3://backups/c/aspen.db",
                       "restorableFrom": time, "restorableUntil": time},
            "etcd": {"phase": "Switched", "revision": 9},
            "operation": {"type": "ScaleUp", "step": "CatchingUp", "subject": "c-2",
                          "startedAt": time}}


def show(server):
    status = sample_status()
    code, body = merge(server, f"{CLUSTERS}/c/status{STRICT}", {"status": status})
    check(code == 200, f"the status: {body.get('message')}")
    check(body.get("status") == status, f"the status comes back: {body.get('status')}")
    # Of the resource itself the status is no part.
    merge(server, f"{CLUSTERS}/c", {"status": {"leader": "x"}})
    lines = server.kubectl("get", "aspen").stdout.splitlines()
    check(lines[0].split() == ["NAME", "READY", "MEMBERS", "LEADER", "VERSION", "AGE"], lines)
    check(lines[1].split()[:5] == ["c", "False", "1/3", "c-0", "0.1.0"], lines)
    wide = server.kubectl("get", "aspenclusters", "-o", "wide").stdout.splitlines()
    check(wide[0].split()[-4:] == ["STATUS", "TERM", "BACKUP", "ROLE"], wide)
    check(wide[1].split()[-3:-1] == ["ScaleUp", "7"], wide)
    told = server.kubectl("explain", "aspencluster.spec.storage.retention").stdout
    check("Retain keeps them" in told, f"kubectl explain: {told}")


def back_up(server):
    done = server.kubectl("apply", "-f", BACKUPS_CRD)
    check(done.returncode == 0 and "Warning" not in done.stderr, f"{done.stdout}{done.stderr}")
    server.kubectl("wait", "--for=condition=Established", "--timeout=60s",
                   "crd/aspenbackups.aspen.io")
    look_through(definition(server, "aspenbackups"))
    for title, spec, text in BACKUPS:
        refused(title, server.call("POST", BACKUP_PATH + STRICT, backup("bad", spec)), text)
    refused("a long name", server.call("POST", BACKUP_PATH, backup("a" * 64, {"cluster": "c"})),
            "at most 63 characters")
    status, made = server.call("POST", BACKUP_PATH + STRICT, backup("now", {"cluster": "c"}))
    check(status == 201, f"a backup: {made}")
    done = server.kubectl("patch", "aspenbackup", "now", "--type=merge", "-p",
                          '{"spec": {"cluster": "d"}}')
    check("spec is immutable" in done.stderr, f"a change: {done.stderr}")
    merge(server, f"{BACKUP_PATH}/now/status{STRICT}",
          {"status": {"phase": "Succeeded", "revision": 7}})
    lines = server.kubectl("get", "aspenbackups").stdout.splitlines()
    check(lines[0].split() == ["NAME", "CLUSTER", "PHASE", "REVISION", "AGE"], lines)
    check(lines[1].split()[:4] == ["now", "c", "Succeeded", "7"], lines)


def let_in(server):
    """AspenClients."""
    done = server.kubectl("apply", "-f", CLIENTS_CRD)
    check(done.returncode == 0 and "Warning" not in done.stderr, f"{done.stdout}{done.stderr}")
    server.kubectl("wait", "--for=condition=Established", "--timeout=60s",
                   "crd/aspenclients.aspen.io")
    for title, spec, text in CLIENTS:
        refused(title, server.call("POST", CLIENT_PATH + STRICT, client("bad", spec)), text)
    status, made = server.call("POST", CLIENT_PATH + STRICT,
                               client("shop", {"cluster": "c", "clusterNamespace": "databases"}))
    check(status == 201, f"a client: {made}")
    done = server.kubectl("patch", "aspenclient", "shop", "--type=merge", "-p",
                          '{"spec": {"secretName": "other"}}')
    check("secretName is immutable" in done.stderr, f"another Secret: {done.stderr}")
    merge(server, f"{CLIENT_PATH}/shop/status{STRICT}", {"status": {"ready": True}})
    lines = server.kubectl("get", "aspenclients").stdout.splitlines()
    check(lines[0].split() == ["NAME", "CLUSTER", "READY", "AGE"], lines)
    check(lines[1].split()[:3] == ["shop", "c", "true"], lines)


def lower_size(server):
    """As far as the volumes have come, and no further."""
    def patch(path, body):
        return merge(server, f"{CLUSTERS}/slip{path}{STRICT}", body)
    server.call("POST", CLUSTERS + STRICT, cluster("slip", {"storage": {"size": "100Ti"}}))
    patch("/status", {"status": {"volumeSize": "50Gi"}})
    refused("below the volumes' size", patch("", {"spec": {"storage": {"size": "49Gi"}}}),
            "status.volumeSize")
    for size in ("100Gi", "50Gi"):
        status, body = patch("", {"spec": {"storage": {"size": size}}})
        check(status == 200, f"back to {size}: {body.get('message')}")
    server.call("DELETE", f"{CLUSTERS}/slip")


def scale(server):
    done = server.kubectl("scale", "aspen/c", "--replicas=5")
    check(done.returncode == 0, f"kubectl scale: {done.stderr}")
    _, body = server.call("GET", f"{CLUSTERS}/c/scale")
    check(body.get("spec") == {"replicas": 5}, f"scale: {body}")
    check(body.get("status") == {"replicas": 2, "selector": "app.kubernetes.io/instance=c"},
          f"scale: {body}")
    for replicas, text in ((0, "greater than or equal to 1"), (65, "less than or equal to 64")):
        done = server.kubectl("scale", "aspen/c", f"--replicas={replicas}")
        check(done.returncode != 0 and text in done.stderr, f"to {replicas}: {done.stderr}")


def undescribed(schema, path):
    """Paths of fields without a description."""
    # The API server says itself what metadata is, and lets nobody describe it.
    found = [] if schema.get("description") or path == ".metadata" else [path]
    for name, field in schema.get("properties", {}).items():
        found += undescribed(field, f"{path}.{name}")
    for part in ("items", "additionalProperties"):
        if isinstance(schema.get(part), dict):
            found += undescribed(schema[part], f"{path}[]")
    return found


def unbounded(schema, path):
    """Paths of texts, lists and maps without a maximum."""
    free = "enum" not in schema and "maxLength" not in schema
    found = [path] if schema.get("type") == "string" and free else []
    if schema.get("type") == "array" and "maxItems" not in schema:
        found.append(path)
    if "additionalProperties" in schema and "maxProperties" not in schema:
        found.append(path)
    for name, field in schema.get("properties", {}).items():
        found += unbounded(field, f"{path}.{name}")
    for part in ("items", "additionalProperties"):
        if isinstance(schema.get(part), dict):
            found += unbounded(schema[part], f"{path}[]")
    return found


def look_through(crd):
    schema = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    check(not undescribed(schema, ""), f"without a description: {undescribed(schema, '')}")
    for part in ("spec", "status"):
        check(not unbounded(schema["properties"][part], part),
              f"without a maximum: {unbounded(schema['properties'][part], part)}")


def main():
    skip_without(api_server.missing())
    version = sys.argv[1]
    with api_server.ApiServer() as server:
        install(server)
        look_through(definition(server))
        tell_bad_ones(server)
        accept_good_ones(server)
        check_schedules(server)
        check_auth(server)
        check_peers(server)
        change_transport(server)
        check_ranges(server)
        change_default_version(server, version)
        fill_in(server, version)
        show(server)
        scale(server)
        back_up(server)
        let_in(server)
        lower_size(server)


if __name__ == "__main__":
    run_main(main)
