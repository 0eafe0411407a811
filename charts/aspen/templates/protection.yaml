{{- /* They go with the definitions. */}}
{{- if .Values.crds.enabled }}
{{ .Files.Get "files/deletion-protection.yaml" }}
---
{{ .Files.Get "files/revocation-protection.yaml" }}
{{- end }}
