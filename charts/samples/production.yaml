# A three-member cluster for production. Before you apply it:
#   1. Create the bucket, and set its name and region below.
#   2. Create the two Secrets, and keep a copy of backup.key outside Kubernetes:
#        kubectl create secret generic backup-credentials \
#          --from-literal=AWS_ACCESS_KEY_ID=... --from-literal=AWS_SECRET_ACCESS_KEY=...
#        aspenctl backup key backup.key
#        kubectl create secret generic backup-key --from-file=key=backup.key
# Each application gets its credentials from an AspenClient: see docs/kubernetes/access-control.md.
apiVersion: aspen.io/v1beta1
kind: AspenCluster
metadata:
  name: production
spec:
  replicas: 3
  version: 0.6.0
  deletionProtection: true
  storage:
    size: 20Gi
  resources:
    requests:
      cpu: "1"
      memory: 2Gi
    limits:
      memory: 2Gi
  placement:
    antiAffinity: Required # needs three Nodes
  settings:
    autoCompaction: 1h # retain one hour of history
  auth:
    enabled: true
    allow:
      - namespaces: ["*"] # its own, and those in spec.clientNamespaces
        prefix: /apps/{namespace}/
        access: ReadWrite
  backup:
    schedule: "0 3 * * *"
    keep: 14
    changes: true # continuous backup, for point-in-time recovery
    to:
      s3:
        bucket: aspen-backups
        region: eu-central-1
        secret: backup-credentials
      encryptionSecret: backup-key
