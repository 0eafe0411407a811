{{- /* It goes with the definition. */}}
{{- if .Values.crds.enabled }}
{{ .Files.Get "files/deletion-protection.yaml" }}
{{- end }}
