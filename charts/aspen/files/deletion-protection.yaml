# Rejects the deletion of an AspenCluster that has spec.deletionProtection or is a Helm upgrade hook.
# The API server enforces this even if no operator runs. Requires Kubernetes 1.30 or newer.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: deletion-protection.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    # Clusters outlive the release, and so does their protection.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [aspen.io]
      apiVersions: ['*']
      operations: [DELETE]
      resources: [aspenclusters]
  validations:
  - expression: '!has(oldObject.spec.deletionProtection) || !oldObject.spec.deletionProtection'
    reason: Forbidden
    message: spec.deletionProtection is true; set it to false before you delete the cluster
    messageExpression: >-
      "cluster " + oldObject.metadata.name + " has spec.deletionProtection enabled. To delete the
      cluster, disable the protection first: kubectl patch aspen " +
      oldObject.metadata.name + " -n " + oldObject.metadata.namespace +
      " --type merge -p '{\"spec\":{\"deletionProtection\":false}}'"
  # Helm deletes an upgrade hook before it creates it again, which would empty the cluster. The
  # controllers of Kubernetes may delete it, so that its namespace can still be deleted.
  - expression: >-
      !has(oldObject.metadata.annotations) || !('helm.sh/hook' in oldObject.metadata.annotations) ||
      !oldObject.metadata.annotations['helm.sh/hook'].matches('upgrade|rollback') ||
      request.userInfo.username == 'system:kube-controller-manager' ||
      request.userInfo.username in ['system:serviceaccount:kube-system:namespace-controller',
      'system:serviceaccount:kube-system:generic-garbage-collector']
    reason: Forbidden
    message: >-
      this cluster is a Helm hook, so every Helm upgrade would delete it and its data. Make it a
      regular template (see docs/kubernetes/gitops.md). To delete it, first remove its
      helm.sh/hook annotation
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: deletion-protection.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  policyName: deletion-protection.aspen.io
  validationActions: [Deny]
