# Rejects a withdrawal of access that would not reach the members, and what would keep later ones
# from reaching them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: revocation-protection.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [aspen.io]
      apiVersions: ['*']
      operations: [UPDATE, DELETE]
      resources: [aspenclients]
  variables:
  - name: obstacle
    expression: oldObject.?status.?revocationBlocked.orValue('')
  - name: withdraws
    expression: >-
      request.operation == 'DELETE' || object.spec.cluster != oldObject.spec.cluster ||
      object.spec.?clusterNamespace.orValue(request.namespace) !=
      oldObject.spec.?clusterNamespace.orValue(request.namespace) ||
      (oldObject.spec.?fullAccess.orValue(false) && !object.spec.?fullAccess.orValue(false))
  validations:
  - expression: variables.obstacle == '' || !variables.withdraws
    reason: Forbidden
    message: its certificate cannot be revoked; see status.revocationBlocked
    messageExpression: '"its certificate cannot be revoked, because " + variables.obstacle'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: revocation-protection.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  policyName: revocation-protection.aspen.io
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: revocation-list-protection.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  # A kubelet stops watching an immutable Secret.
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchExpressions:
      - {key: aspen.io/cluster, operator: Exists}
    resourceRules:
    - apiGroups: ['']
      apiVersions: [v1]
      operations: [CREATE, UPDATE]
      resources: [secrets]
  validations:
  - expression: >-
      !object.?immutable.orValue(false) ||
      !object.metadata.name.endsWith('-crl') ||
      (oldObject != null && oldObject.?immutable.orValue(false))
    reason: Forbidden
    message: a cluster's revocation list must not be immutable, or its members would learn of no revocation
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: revocation-list-protection.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  policyName: revocation-list-protection.aspen.io
  validationActions: [Deny]
