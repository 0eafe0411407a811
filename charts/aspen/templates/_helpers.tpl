{{/* Names are cut where a label's value may not be longer. */}}
{{- define "aspen.fullname" -}}
{{- if contains .Chart.Name .Release.Name -}}
{{- printf "%s-operator" .Release.Name | trunc 52 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s-operator" .Release.Name .Chart.Name | trunc 52 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{/* Of what has no namespace, so that releases of one name in two namespaces do not meet. */}}
{{- define "aspen.clusterWideName" -}}
{{- printf "%s:%s" .Release.Namespace (include "aspen.fullname" .) -}}
{{- end -}}

{{- define "aspen.selectorLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: operator
{{- end -}}

{{/* All labels but the component. */}}
{{- define "aspen.commonLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/part-of: aspen
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{- end -}}

{{- define "aspen.labels" -}}
app.kubernetes.io/component: operator
{{ include "aspen.commonLabels" . }}
{{- end -}}

{{- define "aspen.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}
{{- default (include "aspen.fullname" .) .Values.serviceAccount.name -}}
{{- else -}}
{{- default "default" .Values.serviceAccount.name -}}
{{- end -}}
{{- end -}}

{{- define "aspen.image" -}}
{{- if .Values.image.digest -}}
{{- printf "%s@%s" .Values.image.repository .Values.image.digest -}}
{{- else -}}
{{- printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) -}}
{{- end -}}
{{- end -}}

{{/*
User and group of all pods: a number, or "none" where whoever admits pods gives them theirs. OpenShift
does so by its restricted-v2, and refuses pods that ask for others.
*/}}
{{- define "aspen.podUser" -}}
{{- if not (kindIs "string" .Values.podUser) -}}
{{- int64 .Values.podUser -}}
{{- else if ne .Values.podUser "auto" -}}
{{- .Values.podUser -}}
{{- else if .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
none
{{- else -}}
65532
{{- end -}}
{{- end -}}

{{/* What the restricted Pod Security Standard asks of a pod and of a container. */}}
{{- define "aspen.podSecurity" -}}
runAsNonRoot: true
{{- $user := include "aspen.podUser" . }}
{{- if ne $user "none" }}
runAsUser: {{ $user }}
runAsGroup: {{ $user }}
fsGroup: {{ $user }}
{{- end }}
seccompProfile:
  type: RuntimeDefault
{{- end -}}

{{- define "aspen.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end -}}

{{/*
What the operator does in a namespace with clusters; `selfcheck` asks for the same. Secrets cannot be
limited by name, since the names follow those of the clusters; it touches only those with its own
labels. Finalizers: some API servers ask for that right where an owner's deletion may be blocked.
*/}}
{{- define "aspen.clusterRules" -}}
- apiGroups: [aspen.io]
  resources: [aspenclusters]
  verbs: [list, watch]
- apiGroups: [aspen.io]
  resources: [aspenclusters/status]
  verbs: [patch]
- apiGroups: [aspen.io]
  resources: [aspenclients]
  verbs: [list, watch, patch]
- apiGroups: [aspen.io]
  resources: [aspenclients/status]
  verbs: [patch]
- apiGroups: [aspen.io]
  resources: [aspenbackups]
  verbs: [list, watch, create, patch, delete]
- apiGroups: [aspen.io]
  resources: [aspenbackups/status]
  verbs: [patch]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [list, watch, create, patch, delete]
- apiGroups: [apps]
  resources: [deployments]
  verbs: [list, watch, create, patch, delete]
- apiGroups: [aspen.io]
  resources: [aspenclusters/finalizers]
  verbs: [update]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [services, configmaps, secrets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch, patch, delete]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [list, create, patch]
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, create, patch, delete]
- apiGroups: [cert-manager.io]
  resources: [certificaterequests]
  verbs: [list]
{{- end -}}
