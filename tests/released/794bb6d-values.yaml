# -- How many operators; one works at a time, the others wait for its Lease.
replicas: 1

image:
  # -- Where the operator's image is.
  repository: aspen/operator
  # -- Its tag; empty: the chart's appVersion.
  tag: ""
  # -- Its digest (sha256:...), which wins over the tag.
  digest: ""
  # -- Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent

# -- Secrets with credentials of the registry, in the release's namespace: [{name: ...}].
imagePullSecrets: []

nodeImage:
  # -- Where the image of the nodes is, for clusters that name none.
  # The tag is each cluster's spec.version.
  repository: aspen/node
  # -- Secrets with credentials of its registry, in the namespace of each cluster: [{name: ...}].
  pullSecrets: []

ca:
  # -- How long clients have to read their certificates again, at each of two steps, while the CA of a
  # cluster is exchanged: 90s, 10m, 24h, 7d; a year at most.
  grace: 24h

# -- Namespaces whose AspenClusters are served, at most 64. Empty: all, which takes a ClusterRole;
# otherwise the operator gets a Role in each of them and may not read a Secret anywhere else.
watchNamespaces: []

crds:
  # -- Install and upgrade the definition of AspenCluster. It stays when the release is uninstalled,
  # and so do all clusters.
  enabled: true

rbac:
  # -- Create the roles of the operator; without, somebody else has to.
  create: true
  # -- Let it read Nodes and PersistentVolumes, so that a member whose machine is gone is replaced.
  readNodes: true
  # -- Add AspenClusters to the roles view, edit and admin of the users.
  aggregate: true

serviceAccount:
  # -- Create the operator's account.
  create: true
  # -- Its name; empty: the release's full name.
  name: ""
  # -- Annotations of the account.
  annotations: {}

log:
  # -- debug, info, warn or error.
  level: info
  # -- json or text.
  format: json

# -- Of the operator's container.
resources:
  requests:
    cpu: 50m
    memory: 64Mi
  limits:
    memory: 256Mi

# -- Further labels of the operator's pods.
podLabels: {}
# -- Further annotations of the operator's pods.
podAnnotations: {}
# -- Where the operator's pods run.
nodeSelector: {}
# -- Taints they tolerate.
tolerations: []
# -- Their affinity.
affinity: {}
# -- Their priority class; empty: the cluster's default.
priorityClassName: ""

podDisruptionBudget:
  # -- Keep one operator when there are several and nodes are drained.
  enabled: true

networkPolicy:
  # -- Restrict how the operator is reached (metrics and health only) and what it reaches.
  enabled: true
  # -- Ports of the API server itself, not of its Service: often 6443, 8443 or 16443. Empty: the
  # operator may use every TCP port; otherwise only these, DNS and those of the clusters.
  apiServerPorts: []

metrics:
  # -- prometheus.io/* annotations on the operator's pods, for a Prometheus without its operator. The
  # pods of clusters always have them.
  annotations: true
  serviceMonitor:
    # -- ServiceMonitor of the operator and PodMonitor of the clusters' pods, if their kinds exist.
    enabled: true
    # -- How often they are scraped; empty: Prometheus's own interval.
    interval: ""
    # -- Labels by which a Prometheus selects its monitors.
    labels: {}
  prometheusRule:
    # -- Recording and alert rules, if their kind exists.
    enabled: true
    # -- Labels by which a Prometheus selects its rules.
    labels: {}
    # -- Where your people find the chart's runbooks.md: what alerts link to begins with this.
    runbooks: ""
  dashboard:
    # -- ConfigMap with the Grafana dashboard, for Grafana's sidecar.
    enabled: true
    # -- Namespace of the ConfigMap; empty: that of the release.
    namespace: ""
    # -- Label that the sidecar looks for.
    label: grafana_dashboard
    # -- Its value.
    labelValue: "1"
