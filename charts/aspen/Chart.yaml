apiVersion: v2
name: aspen
description: Kubernetes operator for Aspen, a strongly consistent key-value store with the etcd v3 API
type: application
version: 0.6.0
appVersion: "0.6.0"
kubeVersion: ">=1.30.0-0"
keywords: [etcd, raft, key-value, operator]
annotations:
  artifacthub.io/operator: "true"
