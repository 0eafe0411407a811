# Rejects the deletion of an AspenCluster that has spec.deletionProtection or is a Helm upgrade hook,
# and the deletion of a protected cluster's namespace.
# The API server enforces this even if no operator runs.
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
  # Helm deletes an upgrade hook before it creates it again, which would stop the cluster. The
  # controllers of Kubernetes may delete it, so that its namespace can still be deleted.
  - expression: >-
      !has(oldObject.metadata.annotations) || !('helm.sh/hook' in oldObject.metadata.annotations) ||
      !oldObject.metadata.annotations['helm.sh/hook'].matches('upgrade|rollback') ||
      request.userInfo.username == 'system:kube-controller-manager' ||
      request.userInfo.username in ['system:serviceaccount:kube-system:namespace-controller',
      'system:serviceaccount:kube-system:generic-garbage-collector']
    reason: Forbidden
    message: >-
      this cluster is a Helm hook, so every Helm upgrade would delete it and stop its pods. Make it a
      regular template (see docs/kubernetes/install.md). To delete it, first remove its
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
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: namespace-protection.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  # With Fail, no namespace could be deleted while the API server does not know the CRD: for up to
  # 40 seconds after its start, and for good once the CRD is removed. The next policy holds then.
  failurePolicy: Ignore
  paramKind: {apiVersion: aspen.io/v1beta1, kind: AspenCluster}
  matchConstraints:
    resourceRules:
    - apiGroups: ['']
      apiVersions: [v1]
      operations: [DELETE]
      resources: [namespaces]
  validations:
  - expression: '!has(params.spec.deletionProtection) || !params.spec.deletionProtection'
    reason: Forbidden
    message: an AspenCluster in this namespace has spec.deletionProtection; set it to false first
    messageExpression: >-
      "cluster " + params.metadata.name + " in this namespace has spec.deletionProtection enabled. To
      delete the namespace and the cluster's data, disable the protection first: kubectl patch aspen " +
      params.metadata.name + " -n " + params.metadata.namespace +
      " --type merge -p '{\"spec\":{\"deletionProtection\":false}}'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: namespace-protection.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  policyName: namespace-protection.aspen.io
  validationActions: [Deny]
  # Every AspenCluster in the namespace of the request.
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: namespace-label-protection.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  # The operator labels the peer Service of a protected cluster. The kind must be one that the API
  # server caches anyway: it stops the cache of any other built-in kind until its next restart when
  # the binding is deleted (https://github.com/kubernetes/kubernetes/issues/130887). The Service also
  # goes with its cluster, so a label cannot outlive the CRD.
  failurePolicy: Fail
  paramKind: {apiVersion: v1, kind: Service}
  matchConstraints:
    resourceRules:
    - apiGroups: ['']
      apiVersions: [v1]
      operations: [DELETE]
      resources: [namespaces]
  variables:
  - name: clusters
    expression: >-
      has(params.metadata.ownerReferences) ?
      params.metadata.ownerReferences.filter(owner, owner.kind == 'AspenCluster') : []
  validations:
  - expression: size(variables.clusters) == 0
    reason: Forbidden
    message: an AspenCluster in this namespace has spec.deletionProtection; set it to false first
    messageExpression: >-
      "cluster " + variables.clusters[0].name + " in this namespace has spec.deletionProtection enabled. To
      delete the namespace and the cluster's data, disable the protection first: kubectl patch aspen " +
      variables.clusters[0].name + " -n " + params.metadata.namespace +
      " --type merge -p '{\"spec\":{\"deletionProtection\":false}}'. If you have just done so, try
      again. If no operator runs, also run: kubectl label service " +
      params.metadata.name + " -n " + params.metadata.namespace + " aspen.io/protected-"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: namespace-label-protection.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  policyName: namespace-label-protection.aspen.io
  validationActions: [Deny]
  # Every labelled Service in the namespace of the request.
  paramRef:
    selector:
      matchLabels: {aspen.io/protected: 'true'}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: volume-protection.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  # Keeps the PVCs and the CA of a protected cluster in a namespace that is terminating nevertheless,
  # as it can if the cluster has no Service yet.
  # The operator sets the label, which limits a failure of this policy to those objects.
  failurePolicy: Fail
  paramKind: {apiVersion: aspen.io/v1beta1, kind: AspenCluster}
  matchConstraints:
    objectSelector:
      matchLabels: {aspen.io/protected: 'true'}
    resourceRules:
    - apiGroups: ['']
      apiVersions: [v1]
      operations: [DELETE]
      resources: [persistentvolumeclaims, secrets]
  validations:
  - expression: >-
      namespaceObject.status.phase != 'Terminating' ||
      !has(params.spec.deletionProtection) || !params.spec.deletionProtection ||
      !('aspen.io/cluster' in oldObject.metadata.labels) ||
      oldObject.metadata.labels['aspen.io/cluster'] != params.metadata.name
    reason: Forbidden
    message: its AspenCluster has spec.deletionProtection; set it to false first
    messageExpression: >-
      "cluster " + params.metadata.name + " in this namespace has spec.deletionProtection enabled. To
      delete the namespace and the cluster's data, disable the protection first: kubectl patch aspen " +
      params.metadata.name + " -n " + params.metadata.namespace +
      " --type merge -p '{\"spec\":{\"deletionProtection\":false}}'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: volume-protection.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  policyName: volume-protection.aspen.io
  validationActions: [Deny]
  # Every AspenCluster in the namespace of the request.
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
