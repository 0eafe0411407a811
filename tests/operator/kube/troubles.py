"""What goes wrong around a cluster, and how it is shown: each part takes the cluster that writers
use and makes others beside it."""
import json
import os
import shutil
import tempfile

import kube
from kube import Cluster, kubectl, wait
from verdict import check, say

HOSTNAME = "kubernetes.io/hostname"


def make(cluster, name, spec, space=None):
    """Another cluster of one member."""
    other = Cluster(space or cluster.namespace, name)
    other.apply({"replicas": 1, "storage": {"size": "256Mi", "whenDeleted": "Delete"}, **spec})
    return other


def delete(cluster):
    kubectl("-n", cluster.namespace, "delete", "aspen", cluster.name, "--wait=true")
    wait(f"the pods of {cluster.name} are gone", lambda: not cluster.pods(), 120)


def events(cluster):
    items = kube.get("events", space=cluster.namespace)["items"]
    return {event["reason"]: event.get("message") or event.get("note", "") for event in items
            if event.get("involvedObject", event.get("regarding", {})).get("name") == cluster.name}


def shows(cluster, type_, reason, word):
    """The condition with that reason, once its message has the word."""
    def there():
        condition = cluster.condition(type_)
        return condition if condition["reason"] == reason and word in condition["message"] else None
    return cluster.wait(f"{type_} {reason} with '{word}'", there, 150)[0]


def disk_of(node, path):
    """A class and a volume of it on the Node with that hostname label."""
    term = {"key": HOSTNAME, "operator": "In", "values": [node]}
    return [{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
             "metadata": {"name": "aspen-life-disks"},
             "provisioner": "kubernetes.io/no-provisioner",
             "volumeBindingMode": "WaitForFirstConsumer"},
            {"apiVersion": "v1", "kind": "PersistentVolume",
             "metadata": {"name": "aspen-life-disk"},
             "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
                      "persistentVolumeReclaimPolicy": "Retain",
                      "storageClassName": "aspen-life-disks", "local": {"path": path},
                      "nodeAffinity": {"required": {"nodeSelectorTerms": [
                          {"matchExpressions": [term]}]}}}}]


def part_names(cluster):
    """A Node whose hostname label is not its name, as on many clouds: its disk is not lost, so that
    a cluster forms there. Nothing else may start while the label is another."""
    node = cluster.pods()[0]["spec"]["nodeName"]
    before = kube.get("nodes", node)["metadata"]["labels"][HOSTNAME]
    path = tempfile.mkdtemp(prefix="aspen-disk-", dir="/var/lib")
    os.chmod(path, 0o777)
    def label(value):
        kubectl("label", "node", node, f"{HOSTNAME}={value}", "--overwrite")
    objects = disk_of("of-a-cloud", path)
    try:
        label("of-a-cloud")
        kube.apply(objects)
        other = make(cluster, "named", {"storage": {"size": "1Gi",
                                                    "className": "aspen-life-disks",
                                                    "whenDeleted": "Delete"}})
        took = other.wait_ready(1, 120)
        say(f"a Node with another label than its name: ready after {took:.1f} s")
        delete(other)
    finally:
        label(before)
        kubectl("delete", "--ignore-not-found", "-f", "-", stdin="\n---\n".join(
            json.dumps(each) for each in objects), check=False)
        shutil.rmtree(path, ignore_errors=True)


def part_refused(cluster):
    """A class that does not exist and a quota are named; what is left of the first try with the
    class does not keep the next cluster of that name from forming."""
    space = f"{cluster.namespace}-refused"
    kubectl("create", "namespace", space)
    retained = {"size": "256Mi"}
    other = make(cluster, "refused", {"storage": {**retained, "className": "fsat"}}, space)
    condition = shows(other, "Degraded", "VolumeRefused", "data-refused-0")
    check("fsat" in condition["message"], f"the class is not named: {condition['message']}")
    say(f"a misspelt class: {condition['message']}")
    delete(other)
    check(other.claim(0) is not None, "a retained claim went with its cluster")
    other = make(cluster, "refused", {"storage": retained}, space)
    took = other.wait_ready(1, 120)
    kube.apply([{"apiVersion": "v1", "kind": "ResourceQuota",
                 "metadata": {"name": "small", "namespace": space},
                 "spec": {"hard": {"persistentvolumeclaims": "1"}}}])
    other.scale(3)
    condition = shows(other, "Degraded", "PodRefused", "exceeded quota: small")
    say(f"the right class: ready after {took:.1f} s; a quota: {condition['message']}")
    delete(other)
    kube.delete_namespaces(space)


def part_client(cluster, folder):
    """etcdctl from a pod, through the client Service, with the Secret of clients."""
    image = kube.load_program(folder, "etcdctl")
    kube.apply([{
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "client", "namespace": cluster.namespace},
        "spec": {"restartPolicy": "Never",
                 "containers": [{
                     "name": "client", "image": image, "imagePullPolicy": "IfNotPresent",
                     # Without it the pod comes last, and etcdctl gives up after five seconds.
                     "resources": {"requests": {"cpu": "100m"}},
                     "args": ["--endpoints", f"https://{cluster.name}-client:2379",
                              "--cacert", "/tls/ca.crt", "--cert", "/tls/tls.crt",
                              "--key", "/tls/tls.key", "get", "hello", "--print-value-only"],
                     "volumeMounts": [{"name": "tls", "mountPath": "/tls", "readOnly": True}]}],
                 "volumes": [{"name": "tls",
                              "secret": {"secretName": f"{cluster.name}-client-tls"}}]}}])
    def ended():
        phase = cluster.get("pods", "client")["status"]["phase"]
        return phase if phase in ("Succeeded", "Failed") else None
    phase, took = wait("the client's pod ends", ended, 60)
    text = kubectl("-n", cluster.namespace, "logs", "client").strip()
    check(phase == "Succeeded" and text == "world", f"etcdctl in a pod: {phase}: {text}")
    kubectl("-n", cluster.namespace, "delete", "pod", "client", "--wait=false")
    say(f"etcdctl in a pod read '{text}' after {took:.1f} s")


def part_image(cluster):
    """An image that cannot be pulled is named; the right one mends it; the data goes with it."""
    other = make(cluster, "unpulled", {"image": "aspen/node:absent"})
    def named():
        members = other.resource().get("status", {}).get("members", [])
        return members and "Image" in members[0].get("message", "")
    wait("the member says that its image is not there", named, 150)
    condition = shows(other, "Ready", "Bootstrap", "unpulled-0")
    message = other.resource()["status"]["members"][0]["message"]
    say(f"an image that cannot be pulled: {message}; Ready: {condition['message']}")
    other.patch({"image": None})  # the default
    took = other.wait_ready(1, 120)
    delete(other)
    wait("its volume is gone", lambda: other.claim(0) is None, 60)
    say(f"the right image: ready after {took:.1f} s; deleted with its volume")


def part_foreign(cluster):
    """An object of somebody else that has our name is left alone and named; retained data comes
    back to a cluster of the same name."""
    kube.apply([{"apiVersion": "v1", "kind": "Service",
                 "metadata": {"name": "taken-client", "namespace": cluster.namespace},
                 "spec": {"ports": [{"port": 80}], "selector": {"app": "somebody"}}}])
    other = make(cluster, "taken", {"storage": {"size": "256Mi"}})
    condition = shows(other, "Ready", "OwnershipConflict", "taken-client")
    say(f"OwnershipConflict: {condition['message']}")
    service = other.get("services", "taken-client")
    check(service["spec"]["selector"] == {"app": "somebody"}, "a foreign Service was changed")
    wait("an event names the foreign object",
         lambda: "taken-client" in " ".join(events(other).values()), 30)
    kubectl("-n", cluster.namespace, "delete", "service", "taken-client")
    took = other.wait_ready(1, 120)
    uid, identity = other.claim(0)["metadata"]["uid"], other.resource()["status"]["clusterId"]
    delete(other)
    claim = other.claim(0)
    check(claim is not None and "deletionTimestamp" not in claim["metadata"],
          "a retained volume went with its cluster")
    other = make(cluster, "taken", {"storage": {"size": "256Mi"}})
    again = other.wait_ready(1, 120)
    check(other.claim(0)["metadata"]["uid"] == uid, "the volume is another")
    check(other.resource()["status"]["clusterId"] == identity, "the cluster has another identity")
    other.patch({"storage": {"size": "256Mi", "whenDeleted": "Delete"}})
    say(f"the foreign object gone: ready after {took:.1f} s; deleted with its data retained and "
        f"made again: ready after {again:.1f} s")


def part_rights(cluster):
    """Without a permission the resource says which. Leaves its cluster to part_rights_again()."""
    roles = kube.get("clusterroles", labels="app.kubernetes.io/name=aspen")["items"]
    role = next(each for each in roles
                if any("statefulsets" in rule["resources"] for rule in each["rules"]))
    name, rules = role["metadata"]["name"], role["rules"]
    less = [{**rule, "verbs": [verb for verb in rule["verbs"] if verb != "patch"]}
            if "statefulsets" in rule["resources"] else rule for rule in rules]
    other = make(cluster, "unruled", {})
    other.wait_ready(1, 120)
    def set_rules(value):
        kubectl("patch", "clusterrole", name, "--type=json", "-p",
                json.dumps([{"op": "replace", "path": "/rules", "value": value}]))
    set_rules(less)
    try:
        other.scale(3)
        condition = shows(other, "Ready", "ReconcileFailed", "statefulsets")
        say(f"RBAC: {condition['message']}")
        wait("an event tells of the missing right",
             lambda: any("statefulsets" in text for text in events(other).values()), 30)
    finally:
        set_rules(rules)


def part_rights_again(cluster):
    """With the permission again, all goes on."""
    other = Cluster(cluster.namespace, "unruled")
    took = other.wait_ready(3, 180)
    say(f"with its rights again: three members after {took:.1f} s")
    delete(other)


def part_two(cluster, deployment):
    """Two operators: one leads; when it is gone without a word the other takes over."""
    space = cluster.namespace
    def pods():
        found = kube.get("pods", space=space, labels=kube.OPERATORS)["items"]
        return [pod["metadata"]["name"] for pod in found
                if "deletionTimestamp" not in pod["metadata"]]
    def holder():
        lease = kube.get("leases", deployment, space)
        return lease["spec"].get("holderIdentity", "")
    kubectl("-n", space, "scale", "deployment", deployment, "--replicas=2")
    kubectl("-n", space, "rollout", "status", f"deployment/{deployment}", "--timeout=60s")
    def leading():
        pages = f"/api/v1/namespaces/{space}/pods"
        shown = {pod: kubectl("get", "--raw", f"{pages}/{pod}:8080/proxy/metrics")
                 for pod in pods()}
        return [pod for pod, text in shown.items()
                if any(line.startswith("aspen_operator_leader_election_master_status{")
                       and line.endswith(" 1") for line in text.splitlines())]
    # An operator that an earlier part has killed holds the lease until it expires.
    wait("one of the two operators leads", leading, 60)
    leader = holder()
    leads = [pod for pod in pods() if leader.startswith(pod)]
    check(len(pods()) == 2 and len(leads) == 1, f"{leader} leads, of {pods()}")
    check(leading() == leads, f"these say that they lead: {leading()}, the lease says {leader}")
    kubectl("-n", space, "delete", "pod", leads[0], "--grace-period=0", "--force")
    took = wait("another holds the lease", lambda: holder() not in ("", leader), 60)[1]
    say(f"the leading of two operators killed: another leads after {took:.1f} s")
    kubectl("-n", space, "scale", "deployment", deployment, "--replicas=1")
    kubectl("-n", space, "rollout", "status", f"deployment/{deployment}", "--timeout=60s")
