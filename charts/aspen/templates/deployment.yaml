apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "aspen.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "aspen.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "aspen.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- include "aspen.labels" . | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: operator
        {{- if .Values.metrics.annotations }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
        prometheus.io/path: /metrics
        {{- end }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "aspen.serviceAccountName" . }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 45
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        {{- include "aspen.podSecurity" . | nindent 8 }}
      containers:
      - name: operator
        image: {{ include "aspen.image" . }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - --watch-namespaces={{ join "," .Values.watchNamespaces }}
        - --listen-http=[::]:8080
        - --namespace=$(POD_NAMESPACE)
        - --ca-grace={{ .Values.ca.grace }}
        - --max-concurrent-backups={{ .Values.maxConcurrentBackups | int64 }}
        - --pod-user={{ include "aspen.podUser" . }}
        - --log-format={{ .Values.log.format }}
        - --log-level={{ .Values.log.level }}
        {{- with .Values.nodeImage }}
        - --node-image={{ .repository }}:{{ $.Chart.AppVersion }}
        {{- with .pullSecrets }}
        {{- $names := list }}
        {{- range . }}{{ $names = append $names .name }}{{ end }}
        - --node-pull-secrets={{ join "," $names }}
        {{- end }}
        {{- end }}
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_UID
          valueFrom:
            fieldRef:
              fieldPath: metadata.uid
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        ports:
        - name: http
          containerPort: 8080
          protocol: TCP
        startupProbe:
          httpGet:
            path: /livez
            port: http
          periodSeconds: 2
          failureThreshold: 30
        livenessProbe:
          httpGet:
            path: /livez
            port: http
          periodSeconds: 10
          timeoutSeconds: 3
          failureThreshold: 6
        readinessProbe:
          httpGet:
            path: /readyz
            port: http
          periodSeconds: 5
          timeoutSeconds: 3
        resources:
          {{- toYaml .Values.resources | nindent 10 }}
        securityContext:
          {{- include "aspen.containerSecurity" . | nindent 10 }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
