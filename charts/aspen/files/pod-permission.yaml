# These fields make the operator run an image, use a ServiceAccount, Secret or volume of the namespace,
# or connect to an outside address. So only a user who may create pods there may set or change them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: pod-permission.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [aspen.io]
      apiVersions: ['*']
      operations: [CREATE, UPDATE]
      resources: [aspenclusters, aspenbackups]
  variables:
  - name: spec
    expression: dyn(object).spec
  - name: before
    expression: 'oldObject == null ? dyn({}) : dyn(oldObject).spec'
  - name: guarded
    expression: >-
      ['image', 'serviceAccountName', 'env', 'bootstrap', 'to', 'backup.to', 'standby.source',
      'helperPods.env', 'auth.oidc', 'settings.tracingEndpoint']
  - name: fields
    expression: >-
      variables.guarded.map(f, f.split('.')).filter(p, p[0] in variables.spec && (size(p) == 1
      ? !(p[0] in variables.before && variables.before[p[0]] == variables.spec[p[0]])
      : p[1] in variables.spec[p[0]] && !(p[0] in variables.before && p[1] in variables.before[p[0]] &&
      variables.before[p[0]][p[1]] == variables.spec[p[0]][p[1]]))).map(p, p.join('.'))
  validations:
  - expression: >-
      size(variables.fields) == 0 ||
      authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed()
    reason: Forbidden
    message: this spec needs the permission to create pods in the namespace
    messageExpression: >-
      "spec." + variables.fields[0] + " needs the permission to create pods in namespace " + request.namespace
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: pod-permission.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
spec:
  policyName: pod-permission.aspen.io
  validationActions: [Deny]
