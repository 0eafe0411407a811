{{- range .Values.networkPolicy.clusters }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .name }}-members
  namespace: {{ .namespace }}
  labels:
    {{- include "aspen.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: aspen
      app.kubernetes.io/instance: {{ .name | quote }}
      app.kubernetes.io/component: node
  policyTypes: [Ingress]
  ingress:
  # The other members, over TCP or QUIC.
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: aspen
          app.kubernetes.io/instance: {{ .name | quote }}
          app.kubernetes.io/component: node
    ports:
    - {protocol: TCP, port: 2380}
    - {protocol: UDP, port: 2380}
  # The operator, its Jobs, and the applications.
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: {{ $.Release.Namespace | quote }}
      podSelector:
        matchLabels:
          {{- include "aspen.selectorLabels" $ | nindent 10 }}
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: aspen
          app.kubernetes.io/instance: {{ .name | quote }}
    {{- with .clients }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    ports:
    - {protocol: TCP, port: 2379}
  # Metrics and health, for Prometheus and the kubelet.
  - ports:
    - {protocol: TCP, port: 2381}
    {{- with .monitoring }}
    from:
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
