"""Specifications that the API server has to refuse, each with a part of what it has to say."""

S3 = {"bucket": "backups", "secret": "credentials"}


def _to(**place):
    return {"backup": {"to": place}}


def _schedule(text):
    return {"backup": {"schedule": text, "to": {"claim": "backups"}}}


def _limits(**limits):
    rule = {"namespaces": ["*"], "prefix": "/{namespace}/", "access": "Write", "limits": limits}
    return {"auth": {"allow": [rule]}}


def _etcd(*endpoints):
    return {"bootstrap": {"etcd": {"endpoints": list(endpoints)}}}


def ranges(*texts):
    return {"clientService": {"type": "LoadBalancer", "loadBalancerSourceRanges": list(texts)}}


def peers(name, **peer):
    return {"networkPolicy": {name: [peer]}}


def _block(name, cidr, *excepted):
    return peers(name, ipBlock={"cidr": cidr, "except": list(excepted)})


def _from(**source):
    return {"env": [{"name": "A", "valueFrom": source}]}


_LISTS = ("clients", "monitoring")
_MALFORMED = ("300.0.113.0/24", "010.0.0.0/8", "10.0.0.0/08", "10.0.0.0/33", "1:2/16", "::/129",
              "1::2::/32", "12345::/16")
_HOST_BITS = ("203.0.113.7/24", "10.128.0.0/8", "10.64.0.0/9", "1.0.0.0/0", "2001:db8::7/64")
_SPREAD = {"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "DoNotSchedule"}

# ---- what the Service, the NetworkPolicy, a pod or aspen-node would refuse: specification, message
_PASSED_ON = [
    *[(ranges(text), "loadBalancerSourceRanges[0]") for text in _MALFORMED],
    *[(ranges("10.0.0.0/8", text), "bits set after its prefix") for text in _HOST_BITS],
    *[(_block(name, text), "bits set after its prefix") for name in _LISTS for text in _HOST_BITS],
    *[(_block(name, "10.0.0.0/9", "10.1.0.0/16", text), "must be a part of cidr") for name in _LISTS
      for text in ("10.128.0.0/16", "11.0.0.0/16", "10.0.0.0/9", "0.0.0.0/0", "fd00::/16")],
    *[(peers(name, **{kind: selector}), text)
      for name in _LISTS for kind in ("podSelector", "namespaceSelector") for selector, text in (
          ({"matchLabels": {"my team": "a"}}, "must be label keys"),
          ({"matchLabels": {"team": "a b"}}, "matchLabels.team"),
          ({"matchExpressions": [{"key": "a b", "operator": "Exists"}]}, "[0].key"),
          ({"matchExpressions": [{"key": "a", "operator": "In"}]}, "need values"),
          ({"matchExpressions": [{"key": "a", "operator": "In", "values": ["-"]}]}, "values[0]"))],
    ({"clientService": {"annotations": {"a..b/c": ""}}}, "spec.clientService.annotations"),
    ({"podLabels": {"a.-b/c": ""}}, "spec.podLabels"),
    ({"serviceAccountName": "a..b"}, "spec.serviceAccountName"),
    (_to(claim="a-.b"), "spec.backup.to.claim"),
    (_to(s3={**S3, "endpoint": "https://minio:65536"}), "spec.backup.to.s3.endpoint"),
    (_etcd("etcd:65536"), "endpoints[0]"),
    ({"standby": {"source": {"endpoints": ["east:0"]}}}, "endpoints[0]"),
    (_from(secretKeyRef={"name": "a", "key": "..a"}), "secretKeyRef.key"),
    (_from(fieldRef={"fieldPath": "metadata.labels[team]"}), "fieldRef.fieldPath"),
    ({"placement": {"topologySpreadConstraints": [_SPREAD, _SPREAD]}}, "the same topologyKey"),
    ({"replaceAfter": "30 seconds"}, "spec.replaceAfter"),
    *[({"settings": {key: value}}, f"spec.settings.{key}") for key, value in (
        ("autoCompaction", "500d"), ("autoCompaction", "999ms"), ("autoCompaction", "9999h61m"),
        ("electionTimeout", "2 mins"), ("heartbeatInterval", "500us"),
        ("watchProgressInterval", "2 days"), ("memoryLimit", "1e8"), ("quotaBytes", "100 bytes"),
        ("snapshotRate", "2TiB"), ("segmentBytes", "1 GiB"))],
]

# ---- at creation: title, specification, part of the message
AT_CREATION = [
    *[(str(spec), spec, text) for spec, text in _PASSED_ON],
    ("growth without a limit", {"storage": {"autoGrow": {}}}, "spec.storage.autoGrow.limit"),
    ("a limit that is no size", {"storage": {"autoGrow": {"limit": "much"}}}, "such as 100Gi"),
    ("a standby of nothing", {"standby": {"source": {}}}, "exactly one of endpoints and backup"),
    ("a failover of any cluster", {"standby": {"failover": {}}}, "timelineId"),
    ("a token that is cut", {"standby": {"promote": {"clusterId": "0" * 16, "token": "demoted-5"}}},
     "promote.token"),
    ("a backup that goes nowhere", {"backup": {"schedule": "@daily"}}, "spec.backup.to"),
    ("a backup to no place", _to(path="a"), "exactly one of s3 and claim"),
    ("a backup to two places", _to(s3=S3, claim="backups"), "exactly one of s3 and claim"),
    ("a bucket without credentials", _to(s3={"bucket": "backups"}), "spec.backup.to.s3.secret"),
    ("a bucket in capitals", _to(s3={**S3, "bucket": "Backups"}), "must be a bucket name"),
    ("a store without a scheme", _to(s3={**S3, "endpoint": "minio:9000"}), "must be an http://"),
    ("a path that leads out", _to(claim="backups", path="../other"), "must be a relative path"),
    ("a path with a slash at its end", _to(claim="b", path="a/"), "must be a relative path"),
    ("a beginning with a time of day", {"bootstrap": {"backup": {
        "from": {"claim": "b"}, "until": "12:30:00, yesterday"}}},
     "must be a timestamp with a time zone"),
    ("a beginning with a name and a time", {"bootstrap": {"backup": {
        "from": {"claim": "b"}, "until": "2031-04-01T12:30:00Z", "name": "a.db"}}},
     "name and until are mutually exclusive"),
    ("a schedule of four parts", _schedule("0 3 * *"), "must be a cron schedule"),
    ("an hour that no day has", _schedule("0 24 * * *"), "must be a cron schedule"),
    ("a schedule in words", _schedule("every night"), "must be a cron schedule"),
    ("an unknown shorthand", _schedule("@nightly"), "must be a cron schedule"),
    ("the 30th of February", _schedule("0 0 30 2 *"), "schedule would never run"),
    ("the 31st of short months", _schedule("0 0 31 4,jun *"), "schedule would never run"),
    ("an offset as a time zone", {"backup": {"timeZone": "+01:00", "to": {"claim": "b"}}},
     "must be an IANA time zone"),
    ("an age without a unit", {"backup": {"keepFor": "30", "to": {"claim": "b"}}}, "such as 30d"),
    ("an age of zero", {"backup": {"keepFor": "0d", "to": {"claim": "b"}}}, "such as 30d"),
    ("a beginning with a name and a revision", {"bootstrap": {"backup": {
        "from": {"claim": "b"}, "revision": 7, "name": "a.db"}}}, "cannot be combined with"),
    ("no backup to keep", {"backup": {"keep": 0, "to": {"claim": "b"}}},
     "greater than or equal to 1"),
    ("a beginning without a source", {"bootstrap": {"backup": {}}}, "spec.bootstrap.backup.from"),
    ("a backup's path as its name",
     {"bootstrap": {"backup": {"from": {"claim": "b"}, "name": "a/b.db"}}},
     "must be a file name"),
    ("a log on a tiny volume", {"storage": {"log": {"size": "16Mi"}}}, "at least 256Mi"),
    ("a log without a size", {"storage": {"log": {"className": "fast"}}}, "spec.storage.log.size"),
    ("a key that is a path", _to(claim="b", encryptionSecret="/root/backup.key"),
     "must be the name of a Secret"),
    ("a beginning with two things", {"bootstrap": {
        "backup": {"from": {"claim": "b"}}, "etcd": {"endpoints": ["etcd:2379"]}}},
     "backup and etcd are mutually exclusive"),
    ("an etcd without an address", _etcd(), "spec.bootstrap.etcd.endpoints"),
    ("an etcd without a port", _etcd("https://etcd.example.com"), "must be a host and a port"),
    ("an etcd by another protocol", _etcd("tcp://etcd:2379"), "must be a host and a port"),
    ("a quota in words", _limits(maxBytes="much"), "maxBytes in body should match"),
    ("a limit of zero", _limits(maxKeys=0), "greater than or equal to 1"),
    ("an issuer without TLS", {"auth": {"oidc": {"issuer": "http://a"}}}, "should match"),
    ("no members", {"replicas": 0}, "spec.replicas in body should be greater than or equal to 1"),
    ("a negative number of members", {"replicas": -3}, "greater than or equal to 1"),
    ("too many members", {"replicas": 65},
     "spec.replicas in body should be less than or equal to 64"),
    ("members as text", {"replicas": "three"}, "spec.replicas in body must be of type integer"),
    ("half a member", {"replicas": 2.5}, "spec.replicas in body must be of type int"),
    ("a version that is none", {"version": "latest"}, "must be a semantic version"),
    ("a version of two numbers", {"version": "0.1.0.0"}, "must be a semantic version"),
    ("a version with a v", {"version": "v0.1.0"}, "must be a semantic version"),
    ("a version with a leading zero", {"version": "0.01.0"}, "must be a semantic version"),
    ("a version with build metadata", {"version": "0.1.0+5"}, "must be a semantic version"),
    ("an empty version", {"version": ""}, "spec.version in body should be at least 5 chars long"),
    ("a version with a line break", {"version": "0.1.0\n"}, "must be a semantic version"),
    ("an image without a tag", {"image": "registry.example:5000/aspen/node"},
     "must be an image reference with a tag"),
    ("an image with a space", {"image": "aspen/node 0.1.0"}, "must be an image reference"),
    ("an empty image", {"image": ""}, "spec.image in body should be at least 1 chars long"),
    ("an image with an upper-case path", {"image": "registry/Aspen:1"},
     "must be an image reference"),
    ("a size without a number", {"storage": {"size": "large"}},
     "must be a quantity of at least 256Mi"),
    ("a size of nothing", {"storage": {"size": "0"}}, "must be a quantity of at least 256Mi"),
    ("a negative size", {"storage": {"size": "-1Gi"}}, "must be a quantity of at least 256Mi"),
    ("a size in the node's spelling", {"storage": {"size": "10GiB"}},
     "must be a quantity of at least 256Mi"),
    ("a reserved variable", {"env": [{"name": "ASPEN_DATA_DIR", "value": "/tmp"}]}, "is reserved"),
    ("source ranges without a load balancer",
     {"clientService": {"loadBalancerSourceRanges": ["10.0.0.0/8"]}}, "needs type LoadBalancer"),
    ("a class with a slash", {"storage": {"className": "a/b"}},
     "must be the name of a StorageClass"),
    ("an unknown whenDeleted", {"storage": {"whenDeleted": "Orphan"}},
     'supported values: "Delete", "Retain"'),
    ("an unknown retention", {"storage": {"retention": "Recycle"}},
     'supported values: "Delete", "Retain"'),
    ("an unknown mode of TLS", {"tls": {"mode": "Maybe"}},
     'supported values: "Managed", "Disabled"'),
    ("an election timeout without a unit", {"settings": {"electionTimeout": "1000"}},
     "must be a duration from 100ms to 50s"),
    ("an election timeout too short", {"settings": {"electionTimeout": "50ms"}},
     "must be a duration from 100ms to 50s"),
    ("an election timeout too long", {"settings": {"electionTimeout": "51s"}},
     "must be a duration from 100ms to 50s"),
    ("an election timeout of two parts", {"settings": {"electionTimeout": "1m500ms"}},
     "must be a duration from 100ms to 50s"),
    ("a setting that ends its string", {"settings": {"electionTimeout": '1s"\nx="'}},
     "must be a duration from 100ms to 50s"),
    ("a setting with a backslash", {"settings": {"electionTimeout": "1s\\"}},
     "must be a duration from 100ms to 50s"),
    ("a setting with a line break at its end", {"settings": {"memoryLimit": "512MiB\n"}},
     "must be a size of at least 256MiB"),
    ("a heartbeat too short", {"settings": {"heartbeatInterval": "9ms"}},
     "must be a duration of at least 10ms"),
    ("a heartbeat too long for its timeout",
     {"settings": {"electionTimeout": "600ms", "heartbeatInterval": "300ms"}},
     "must not exceed one third of settings.electionTimeout"),
    ("a heartbeat too long for the default timeout", {"settings": {"heartbeatInterval": "334ms"}},
     "must not exceed one third of settings.electionTimeout"),
    ("too little memory", {"settings": {"memoryLimit": "255MiB"}},
     "must be a size of at least 256MiB"),
    ("memory in an ambiguous unit", {"settings": {"memoryLimit": "1GB"}},
     "must be a size of at least 256MiB"),
    ("memory without a unit", {"settings": {"memoryLimit": "512"}},
     "must be a size of at least 256MiB"),
    ("too little memory in a short unit", {"settings": {"memoryLimit": "255m"}},
     "must be a size of at least 256MiB"),
    ("more memory than the container has",
     {"settings": {"memoryLimit": "1GiB"}, "resources": {"limits": {"memory": "512Mi"}}},
     "settings.memoryLimit must not exceed resources.limits.memory"),
    ("a quota too small", {"settings": {"quotaBytes": "8MiB"}},
     "must be a size of at least 16MiB"),
    ("history of no age", {"settings": {"autoCompaction": "0h"}},
     "must be an age such as 1h, or a number of revisions"),
    ("progress notifications too often", {"settings": {"watchProgressInterval": "10ms"}},
     "must be a duration from 100ms to 24h"),
    ("a snapshot rate too low", {"settings": {"snapshotRate": "64KiB"}},
     "must be a size of at least 1MiB"),
    ("segments too small", {"settings": {"segmentBytes": "8MiB"}},
     "must be a size from 16MiB to 256MiB"),
    ("segments too large for the volume",
     {"storage": {"size": "1Gi"}, "settings": {"segmentBytes": "128MiB"}},
     "settings.segmentBytes must not exceed 1/16 of storage.size"),
    ("segments too large", {"settings": {"segmentBytes": "1GiB"}},
     "must be a size from 16MiB to 256MiB"),
    ("an unknown level of logging", {"settings": {"logLevel": "trace"}},
     'supported values: "debug", "info", "warn", "error"'),
    ("a request above its limit, cores",
     {"resources": {"requests": {"cpu": 2}, "limits": {"cpu": "1500m"}}},
     "requests.cpu must not exceed limits.cpu"),
    ("a request above its limit, memory",
     {"resources": {"requests": {"memory": "2Gi"}, "limits": {"memory": "1Gi"}}},
     "requests.memory must not exceed limits.memory"),
    ("a request above its limit, disk",
     {"resources": {"requests": {"ephemeral-storage": "2Gi"},
                    "limits": {"ephemeral-storage": "1Gi"}}},
     "requests.ephemeral-storage must not exceed limits.ephemeral-storage"),
    ("no processor time", {"resources": {"limits": {"cpu": 0}}},
     "must be a quantity greater than zero"),
    ("processor time that is no quantity", {"resources": {"requests": {"cpu": "two"}}},
     "must be a quantity greater than zero"),
    ("a limit of memory too small", {"resources": {"limits": {"memory": "64Mi"}}},
     "must be a quantity of at least 256Mi"),
    ("a limit of memory in the node's spelling", {"resources": {"limits": {"memory": "1GiB"}}},
     "must be a quantity of at least 256Mi"),
    ("an unknown anti-affinity", {"placement": {"antiAffinity": "Forbidden"}},
     'supported values: "Preferred", "Required"'),
    ("a selector that is no label", {"placement": {"nodeSelector": {"a b": "c"}}},
     "keys must be label keys"),
    ("a selector whose value is no label", {"placement": {"nodeSelector": {"a": "b c"}}},
     "label values must contain only"),
    ("too many selectors", {"placement": {"nodeSelector": {f"k{i}": "v" for i in range(17)}}},
     "must have at most 16 items"),
    ("a toleration of nothing", {"placement": {"tolerations": [{}]}},
     "operator must be Exists when key is empty"),
    ("a toleration with a needless value",
     {"placement": {"tolerations": [{"key": "a", "operator": "Exists", "value": "b"}]}},
     "value must be empty when operator is Exists"),
    ("a toleration of unknown effect",
     {"placement": {"tolerations": [{"key": "a", "effect": "Evict"}]}},
     'supported values: "NoSchedule", "PreferNoSchedule", "NoExecute"'),
    ("a toleration with needless seconds",
     {"placement": {"tolerations": [{"key": "a", "effect": "NoSchedule", "tolerationSeconds": 5}]}},
     "tolerationSeconds requires effect NoExecute"),
    ("a toleration of an unknown operator",
     {"placement": {"tolerations": [{"key": "a", "operator": "Near"}]}},
     'supported values: "Exists", "Equal"'),
    ("too many tolerations",
     {"placement": {"tolerations": [{"key": f"k{i}"} for i in range(17)]}},
     "must have at most 16 items"),
    ("a spread without a limit",
     {"placement": {"topologySpreadConstraints": [{"topologyKey": "zone"}]}},
     "topologySpreadConstraints[0].maxSkew: Required value"),
    ("a spread that counts places and need not hold",
     {"placement": {"topologySpreadConstraints": [
         {"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "ScheduleAnyway",
          "minDomains": 2}]}},
     "minDomains requires whenUnsatisfiable DoNotSchedule"),
    ("a priority class with a space", {"placement": {"priorityClassName": "very high"}},
     "must be the name of a PriorityClass"),
    ("an affinity to a Node without values",
     {"placement": {"affinity": {"nodeAffinity": {
         "requiredDuringSchedulingIgnoredDuringExecution": {
             "nodeSelectorTerms": [{"matchExpressions": [{"key": "disk", "operator": "In"}]}]}}}}},
     "values is required for In and NotIn"),
    ("an affinity to a Node of more than one number",
     {"placement": {"affinity": {"nodeAffinity": {
         "requiredDuringSchedulingIgnoredDuringExecution": {
             "nodeSelectorTerms": [{"matchExpressions": [
                 {"key": "disks", "operator": "Gt", "values": ["1", "2"]}]}]}}}}},
     "one integer for Gt and Lt"),
    ("an affinity to pods without a place",
     {"placement": {"affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
         {"labelSelector": {"matchLabels": {"app": "web"}}}]}}}},
     "topologyKey: Required value"),
    ("an affinity to pods with a needless value",
     {"placement": {"affinity": {"podAntiAffinity": {
         "preferredDuringSchedulingIgnoredDuringExecution": [
             {"weight": 1, "podAffinityTerm": {"topologyKey": "zone", "labelSelector": {
                 "matchExpressions": [{"key": "a", "operator": "Exists", "values": ["b"]}]}}}]}}}},
     "must be empty for Exists and DoesNotExist"),
    ("a wish that counts too much",
     {"placement": {"affinity": {"nodeAffinity": {
         "preferredDuringSchedulingIgnoredDuringExecution": [
             {"weight": 101, "preference": {"matchExpressions": [
                 {"key": "a", "operator": "Exists"}]}}]}}}},
     "weight in body should be less than or equal to 100"),
    ("a misspelt affinity", {"placement": {"affinity": {"nodeAfinity": {}}}},
     'unknown field "spec.placement.affinity.nodeAfinity"'),
    ("a label of the operator's", {"podLabels": {"app.kubernetes.io/name": "mine"}},
     "labels reserved for the operator or Kubernetes"),
    ("a label of Kubernetes' own", {"podLabels": {"controller-revision-hash": "1"}},
     "labels reserved for the operator or Kubernetes"),
    ("a claim label of the operator's", {"storage": {"labels": {"aspen.io/cluster": "d"}}},
     "labels reserved for the operator or Kubernetes"),
    ("a claim label with a space", {"storage": {"labels": {"team": "a b"}}},
     "label values must contain only"),
    ("a claim annotation of Kubernetes'",
     {"storage": {"annotations": {"volume.beta.kubernetes.io/storage-class": "fast"}}},
     "annotations reserved for the operator or Kubernetes"),
    ("a label with a space", {"podLabels": {"team": "a b"}}, "label values must contain only"),
    ("a label of a bad name", {"podLabels": {"-team": "a"}}, "must be qualified names"),
    ("an annotation of the operator's", {"podAnnotations": {"aspen.io/config": "1"}},
     "prefix aspen.io/ is reserved for the operator"),
    ("an annotation of a bad name", {"podAnnotations": {"a b": "1"}}, "must be qualified names"),
    ("a type of Service that is none", {"clientService": {"type": "ExternalName"}},
     'supported values: "ClusterIP", "NodePort", "LoadBalancer"'),
    ("an annotation of the Service with a bad name",
     {"clientService": {"annotations": {"/a": "b"}}}, "must be qualified names"),
    ("a transport that is none", {"peerTransport": "udp"}, 'supported values: "tcp", "quic"'),
    ("a domain with a point at its end", {"clusterDomain": "cluster.local."},
     "DNS domain without a trailing dot"),
    ("a domain in capitals", {"clusterDomain": "Cluster.Local"}, "must be a lowercase DNS domain"),
    ("an issuer without a name", {"tls": {"issuerRef": {"kind": "Issuer"}}},
     "spec.tls.issuerRef.name: Required value"),
    ("an issuer where there is no TLS",
     {"tls": {"mode": "Disabled", "issuerRef": {"name": "company"}}},
     "tls.issuerRef requires tls.mode Managed"),
    ("a kind of issuer that cert-manager does not have",
     {"tls": {"issuerRef": {"name": "company", "kind": "StepIssuer"}}},
     "must be Issuer or ClusterIssuer; for an external issuer, also set group"),
    ("a Secret's key as the issuer", {"tls": {"issuerRef": {"name": "company/ca.crt"}}},
     "must be the name of an issuer, such as company-ca"),
    ("a group with its version",
     {"tls": {"issuerRef": {"name": "company", "group": "cert-manager.io/v1"}}},
     "must be an API group, such as cert-manager.io"),
    ("a name with a port", {"tls": {"extraNames": ["kv.example.com:2379"]}},
     "must be a DNS name or an IP address, without a scheme or port"),
    ("a name with a scheme", {"tls": {"extraNames": ["https://kv.example.com"]}},
     "must be a DNS name or an IP address"),
    ("an address out of range", {"tls": {"extraNames": ["10.0.0.256"]}},
     "must be a DNS name or an IP address"),
    ("an address with a group too many", {"tls": {"extraNames": ["1:2:3:4:5:6:7:8:9"]}},
     "must be a DNS name or an IP address"),
    ("a wildcard for a whole domain", {"tls": {"extraNames": ["*.com"]}},
     "must be a DNS name or an IP address"),
    ("one name twice", {"tls": {"extraNames": ["a.b", "a.b"]}}, "Duplicate value"),
    ("patience without a unit", {"replaceAfter": "10"}, "must be a duration from 1m to 168h"),
    ("patience too short", {"replaceAfter": "59s"}, "must be a duration from 1m to 168h"),
    ("patience too long", {"replaceAfter": "169h"}, "must be a duration from 1m to 168h"),
    ("patience of two parts", {"replaceAfter": "168h1m"}, "must be a duration from 1m to 168h"),
    ("patience in days", {"replaceAfter": "8d"}, "must be a duration from 1m to 168h"),
    ("patience of nothing", {"replaceAfter": "0m"}, "must be a duration from 1m to 168h"),
    ("patience as a number", {"replaceAfter": 600}, "spec.replaceAfter in body must be of type"),
    ("a namespace that cannot be", {"clientNamespaces": ["Shop"]},
     'must be the name of a namespace, or "*"'),
    ("one namespace twice", {"clientNamespaces": ["shop", "shop"]}, "Duplicate value"),
    ("a recovery that names nobody", {"recovery": {"clusterId": "5d3cbd64a1c97d3e"}},
     "spec.recovery.survivor: Required value"),
    ("a recovery of any cluster", {"recovery": {"survivor": "c-1"}},
     "spec.recovery.clusterId: Required value"),
    ("a recovery of a cluster by its name", {"recovery": {"survivor": "c-1", "clusterId": "demo"}},
     "must be the 16 hex digits of status.clusterId"),
    ("hibernated as text", {"hibernated": "yes"},
     "spec.hibernated in body must be of type boolean"),
    ("hibernated as a number", {"hibernated": 1},
     "spec.hibernated in body must be of type boolean"),
    ("protection as text", {"deletionProtection": "on"},
     "spec.deletionProtection in body must be of type boolean"),
    ("paused as text", {"paused": "yes"}, "spec.paused in body must be of type boolean"),
    ("storage as text", {"storage": "10Gi"}, "spec.storage in body must be of type object"),
    ("a field that does not exist", {"size": 3}, 'unknown field "spec.size"'),
    ("a setting that does not exist", {"settings": {"logFormat": "text"}},
     'unknown field "spec.settings.logFormat"'),
    ("no specification", None, "spec: Required value"),
]

# ---- names: name, part of the message
NAMES = [
    ("a" * 41, "the name must have at most 40 characters"),
    ("with.dot", "the name must start with a letter"),
    ("3nodes", "the name must start with a letter"),
]

# ---- at a change: title, specification before and after, part of the message
AT_CHANGE = [
    ("a first schedule that is never due", {}, _schedule("0 0 30 2 *"), "schedule would never run"),
    ("a smaller volume", {"storage": {"size": "2Gi"}}, {"storage": {"size": "2047Mi"}},
     "storage.size cannot be decreased"),
    ("a smaller volume by leaving it out", {"storage": {"size": "20Gi"}}, {},
     "storage.size cannot be decreased"),
    ("a volume that is none", {"storage": {"size": "2Gi"}}, {"storage": {"size": "more"}},
     "must be a quantity of at least 256Mi"),
    ("TLS switched off", {}, {"tls": {"mode": "Disabled"}},
     "tls.mode is immutable"),
    ("TLS switched on by leaving it out", {"tls": {"mode": "Disabled"}}, {},
     "tls.mode is immutable"),
    *((f"without TLS, from {before} straight to {after}",
       {"tls": {"mode": "Disabled"}, **before}, {"tls": {"mode": "Disabled"}, **after},
       "set peerTransport to quic-or-tcp")
      for tcp in ({}, {"peerTransport": "tcp"})
      for before, after in ((tcp, {"peerTransport": "quic"}), ({"peerTransport": "quic"}, tcp))),
]

# ---- what has to pass, at creation
GOOD = [
    ("ranges", ranges("0.0.0.0/0", "10.128.0.0/9", "203.0.113.7/32", "::/0", "2001:DB8::/32",
                      "1:2:3:4:0:0:0:0/64", "fd00::7/128", "64:ff9b::192.0.2.0/120")),
    ("as many ranges as there may be", ranges(*["203.100.113.128/25"] * 1000)),
    ("exceptions", _block("clients", "10.0.0.0/9", "10.127.0.0/16", "10.0.0.1/32")),
    ("exceptions from all", _block("monitoring", "0.0.0.0/0", "192.168.0.0/16")),
    ("a label as a variable", _from(fieldRef={"fieldPath": "metadata.labels['a.b--c/d']"})),
    ("the last port", _etcd("etcd:65535")),
    *[(f"history for {kept}", {"settings": {"autoCompaction": kept}})
      for kept in ("off", "1s", "1000 ms", "10000h", "1d 12h", "1e3s", "90 mins")],
    ("backups each night", _schedule("0 3 * * *")),
    ("backups at odd times", _schedule("*/15 8-18,22 1,15 JAN-jun mon-FRI")),
    ("ranges that wrap around", _schedule("0 22-2 * NOV-FEB MON-SUN")),
    ("an age in words", {"backup": {"keepFor": "1.5 days 86400s", "to": {"claim": "b"}}}),
    ("leap days", _schedule("0 0 29,30 2 *")),
    ("Mondays in February", _schedule("0 0 30 2 MON")),
    ("a time zone and an age", {"backup": {"schedule": "@daily", "timeZone": "America/New_York",
                                           "keepFor": "1d12h", "to": {"claim": "b"}}}),
    ("a bucket by a service account", _to(serviceAccountName="backups", s3={
        "bucket": "backups", "caSecret": "store-ca", "addressingStyle": "Virtual"})),
    ("backups in a bucket",
     _to(s3={**S3, "endpoint": "https://minio.example.com:9000"}, path="a/b")),
    ("each change is kept", {"backup": {"to": {"claim": "b"}, "changes": True}}),
    ("a beginning with a minute", {"bootstrap": {"backup": {
        "from": {"claim": "b"}, "until": "2031-04-01T12:30:00Z"}}}),
    *[(f"a restore until {until}",
       {"bootstrap": {"backup": {"from": {"claim": "b"}, "until": until}}})
      for until in ("2031-04-01 14:30:00.123456789+02:00", "2031-04-01t12:30:00z",
                    "2031-04-01T12:30Z", "20310401T123000Z", "2031-4-1T9:30:00 -0300")],
    *[(f"replaceAfter {wait}", {"replaceAfter": wait}) for wait in ("1h30m", "2d", "10 Minutes")],
    ("settings in other spellings",
     {"settings": {"electionTimeout": "1s500ms", "heartbeatInterval": ".1 sec", "memoryLimit": "1G",
                   "segmentBytes": "32Mi", "quotaBytes": "2e9", "autoCompaction": "7d"},
      "resources": {"limits": {"memory": "1Gi"}}}),
    ("a beginning with a backup", {"bootstrap": {"backup": {"from": {"s3": S3}}}}),
    ("a log of its own", {"storage": {"log": {"size": "2Gi", "className": "fast-ssd"}}}),
    ("encrypted backups", _to(claim="b", encryptionSecret="backup-key")),
    ("an etcd to take over", {"bootstrap": {"etcd": {
        "endpoints": ["https://etcd-0.example.com:2379", "10.0.0.7:2379", "[fd00::7]:2379"],
        "secret": "etcd-client", "switch": True}}}),
    ("nothing said", {}),
    ("one member", {"replicas": 1}),
    ("an even number", {"replicas": 4}),
    ("the largest number", {"replicas": 64}),
    ("a version before its release", {"version": "1.20.3-rc.1"}),
    ("an image by digest", {"image": "registry.example:5000/aspen/node:0.1.0@sha256:" + "0" * 64}),
    ("an image without a registry", {"image": "aspen/node:0.1.0"}),
    ("the smallest volume",
     {"storage": {"size": "256Mi", "className": "memory", "retention": "Retain"}}),
    ("a volume in bytes", {"storage": {"size": "1000000000"}}),
    ("all settings",
     {"settings": {"electionTimeout": "1.5s", "heartbeatInterval": "500ms", "memoryLimit": "0.5GiB",
                   "segmentBytes": "16MiB", "logLevel": "debug", "quotaBytes": "512MiB",
                   "autoCompaction": "10000", "watchProgressInterval": "5s",
                   "snapshotRate": "200MiB"}}),
    ("a heartbeat for the default timeout", {"settings": {"heartbeatInterval": "333ms"}}),
    ("as much memory as the container has",
     {"settings": {"memoryLimit": "512MiB"}, "resources": {"limits": {"memory": "512Mi"}}}),
    ("resources in all spellings",
     {"resources": {"requests": {"cpu": "250m", "memory": 268435456},
                    "limits": {"cpu": 1, "memory": "1Gi", "ephemeral-storage": "1G"}}}),
    ("a placement",
     {"placement": {"antiAffinity": "Required",
                    "nodeSelector": {"kubernetes.io/os": "linux", "spot": ""},
                    "tolerations": [{"operator": "Exists"},
                                    {"key": "a/b", "value": "c", "effect": "NoExecute",
                                     "tolerationSeconds": 30}]}}),
    ("a placement in all detail",
     {"placement": {
         "priorityClassName": "system-cluster-critical",
         "topologySpreadConstraints": [
             {"maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone", "minDomains": 3,
              "whenUnsatisfiable": "DoNotSchedule", "nodeTaintsPolicy": "Honor"},
             {"maxSkew": 2, "topologyKey": "rack", "whenUnsatisfiable": "ScheduleAnyway",
              "labelSelector": {"matchLabels": {"team": "kv"}}}],
         "affinity": {
             "nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {
                 "nodeSelectorTerms": [{"matchExpressions": [
                     {"key": "disk", "operator": "In", "values": ["ssd", "nvme"]},
                     {"key": "cores", "operator": "Gt", "values": ["3"]},
                     {"key": "spot", "operator": "DoesNotExist"}]}]}},
             "podAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [
                 {"weight": 10, "podAffinityTerm": {
                     "topologyKey": "topology.kubernetes.io/zone", "namespaces": ["web"],
                     "labelSelector": {"matchLabels": {"app": "web"}}}}]},
             "podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
                 {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchExpressions": [
                     {"key": "app", "operator": "In", "values": ["etcd"]}]}}]}}}}),
    ("labels and annotations of claims",
     {"storage": {"labels": {"example.com/team": "kv"}, "annotations": {"k8up.io/backup": "no"}}}),
    ("labels and annotations of pods",
     {"podLabels": {"example.com/team": "kv", "app.kubernetes.io/version": "1"},
      "podAnnotations": {"restarted": "2026-01-01T00:00:00Z", "prometheus.io/scrape": "false"}}),
    ("a Service for clients from outside",
     {"clientService": {"type": "LoadBalancer",
                        "annotations": {"networking.gke.io/load-balancer-type": "Internal"}},
      "tls": {"extraNames": ["kv.example.com", "*.kv.example.com", "kv", "192.0.2.10", "::1",
                             "2001:db8::10", "fe80::1:2:3:4", "1:2:3:4:5:6:7:8", "1::"]}}),
    ("a CA of an issuer", {"tls": {"issuerRef": {"name": "company-ca"}}}),
    ("a CA of an issuer for all namespaces",
     {"tls": {"issuerRef": {"name": "company", "kind": "ClusterIssuer",
                            "group": "cert-manager.io"}}}),
    ("a CA of an issuer that cert-manager does not have",
     {"tls": {"issuerRef": {"name": "a", "kind": "StepIssuer", "group": "certmanager.step.sm"}}}),
    ("another domain", {"clusterDomain": "k8s.example.com"}),
    ("another transport", {"peerTransport": "quic"}),
    ("plain text, paused", {"tls": {"mode": "Disabled"}, "paused": True}),
    ("the shortest patience", {"replaceAfter": "60s"}),
    ("clients of other namespaces", {"clientNamespaces": ["shop", "web-2"]}),
    ("clients of all namespaces", {"clientNamespaces": ["*"]}),
    ("a recovery", {"recovery": {"survivor": "c-1", "clusterId": "5d3cbd64a1c97d3e"}}),
    ("the longest patience, asleep, protected",
     {"replaceAfter": "168h", "hibernated": True, "deletionProtection": True}),
]

# ---- of an AspenClient: title, specification, part of the message
CLIENTS = [
    ("a client of nobody", {}, "spec.cluster"),
    ("a client of a namespace that cannot be", {"cluster": "c", "clusterNamespace": "A b"},
     "must be the name of a namespace, such as databases"),
    ("a Secret that cannot be", {"cluster": "c", "secretName": "Shop"},
     "must be the name of a Secret, such as shop-credentials"),
]

# ---- of an AspenBackup: title, specification, part of the message
BACKUPS = [
    ("a backup of nobody", {}, "spec.cluster"),
    ("a backup to two places", {"cluster": "c", "to": {"s3": S3, "claim": "b"}},
     "exactly one of s3 and claim"),
    ("a backup to a bucket without credentials", {"cluster": "c", "to": {"s3": {"bucket": "abc"}}},
     "spec.to.s3.secret"),
]
