# -- Number of operator pods, from 0 to 5. One is the elected leader; the others are standbys.
replicas: 1

image:
  # -- Repository of the operator image.
  repository: aspen/operator
  # -- Tag of the operator image. Defaults to the chart's appVersion.
  tag: ""
  # -- Digest of the operator image (sha256:...). Overrides the tag.
  digest: ""
  # -- Image pull policy: Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent

# -- Pull secrets for the operator image, in the release's namespace: [{name: ...}].
imagePullSecrets: []

nodeImage:
  # -- Repository of the node image, without a tag, for clusters that do not set spec.image. Members
  # use their cluster's spec.version as the tag; backup and other Jobs use the chart's appVersion.
  repository: aspen/node
  # -- Pull secrets for the node image: [{name: ...}]. They must exist in each cluster's namespace.
  pullSecrets: []

# -- User and group ID of the operator's pods and of new clusters: a number, none or auto. With none,
# the admission controller assigns the IDs. auto means none on OpenShift and 65532 elsewhere.
podUser: auto

# -- Number of clusters that are backed up at a time. The others wait their turn.
maxConcurrentBackups: 10

ca:
  # -- How long clients have to reload their certificates at each of the two waits in a CA rotation,
  # such as 90s, 10m, 24h or 7d. At most 366d.
  grace: 24h

# -- Namespaces that the operator watches, at most 64. If empty, it watches all namespaces and gets a
# ClusterRole. Otherwise it gets a Role in each listed namespace and cannot read Secrets elsewhere.
watchNamespaces: []

crds:
  # -- Install and upgrade the CRDs (AspenCluster, AspenBackup, AspenClient) and the deletion
  # protection policy. helm uninstall keeps them and all clusters.
  enabled: true

rbac:
  # -- Create the operator's roles and role bindings. If false, create them yourself.
  create: true
  # -- Allow the operator to read Nodes, PersistentVolumes and StorageClasses. It needs this to
  # replace members on lost Nodes and volumes that cannot be expanded.
  readNodes: true
  # -- Add the Aspen resources to the built-in ClusterRoles view, edit and admin.
  aggregate: true

serviceAccount:
  # -- Create the operator's ServiceAccount.
  create: true
  # -- Name of the ServiceAccount. Defaults to the name of the operator's Deployment, or to "default"
  # if create is false.
  name: ""
  # -- Annotations of the ServiceAccount.
  annotations: {}

log:
  # -- Log level of the operator: debug, info, warn or error.
  level: info
  # -- Log format of the operator: json or text.
  format: json

# -- Resource requests and limits of the operator container.
resources:
  requests:
    cpu: 100m
    memory: 64Mi
  limits:
    memory: 256Mi

# -- Additional labels for the operator's pods.
podLabels: {}
# -- Additional annotations for the operator's pods.
podAnnotations: {}
# -- Node selector of the operator's pods.
nodeSelector: {}
# -- Tolerations of the operator's pods.
tolerations: []
# -- Affinity rules of the operator's pods.
affinity: {}
# -- PriorityClass of the operator's pods. Defaults to the global default PriorityClass.
priorityClassName: ""

podDisruptionBudget:
  # -- Create a PodDisruptionBudget that keeps one operator pod running. Applies if replicas > 1.
  enabled: true

# -- Admit spec.image, ServiceAccounts, backup locations and bootstrap sources only from users who may
# create pods in that namespace.
requirePodPermission: false

networkPolicy:
  # -- Create a NetworkPolicy for the operator that limits ingress to its metrics and health port,
  # and egress to DNS, the API server and the members.
  enabled: true
  # -- Ports on which the API server itself listens (not its Service), often 6443, 8443 or 16443.
  # If empty, the policy allows egress to every TCP port.
  apiServerPorts: []
  # -- AspenClusters whose members get a NetworkPolicy, each with `namespace`, `name` and `clients`:
  # the NetworkPolicy peers that may connect to the client port besides the operator and its Jobs.
  # `monitoring` limits the metrics port likewise. A cluster's owner can set spec.networkPolicy instead.
  clusters: []

metrics:
  # -- Add prometheus.io/* annotations to the operator's pods, for Prometheus without the Prometheus
  # Operator. Member pods always have these annotations.
  annotations: true
  serviceMonitor:
    # -- Create a ServiceMonitor for the operator and a PodMonitor for the members, if the Prometheus
    # Operator's CRDs are installed.
    enabled: true
    # -- Scrape interval. Defaults to the global interval of Prometheus.
    interval: ""
    # -- Additional labels for both monitors, to match the selectors of your Prometheus.
    labels: {}
  prometheusRule:
    # -- Create a PrometheusRule with recording and alerting rules, if its CRD is installed.
    enabled: true
    # -- Additional labels for the PrometheusRule, to match the rule selector of your Prometheus.
    labels: {}
    # -- URL prefix for the alerts' runbook_url: where you publish the chart's runbooks.md, with a
    # trailing slash.
    runbooks: ""
  dashboard:
    # -- Create a ConfigMap with the Grafana dashboard, for Grafana's dashboard sidecar.
    enabled: true
    # -- Namespace of the ConfigMap. Defaults to the release's namespace.
    namespace: ""
    # -- The label key that the sidecar selects.
    label: grafana_dashboard
    # -- The value of that label.
    labelValue: "1"
