{{- if .Values.requirePodPermission }}
{{ .Files.Get "files/pod-permission.yaml" }}
{{- end }}
