# A three-member cluster with volumes of the default StorageClass and operator-issued certificates.
# It runs the version of the installed chart. In production, pin the version with spec.version.
apiVersion: aspen.io/v1beta1
kind: AspenCluster
metadata:
  name: demo
spec:
  replicas: 3
  storage:
    size: 1Gi
  resources:
    requests:
      cpu: 100m
      memory: 128Mi
    limits:
      memory: 512Mi
  settings:
    autoCompaction: 1h # retain one hour of history
