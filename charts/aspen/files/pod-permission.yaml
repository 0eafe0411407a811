# These fields make the operator run an image, or use a ServiceAccount, Secret or volume of the
# namespace. So only a user who may create pods there may set or change them.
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
  - name: fields
    expression: >-
      ['image', 'serviceAccountName', 'bootstrap', 'to'].filter(f, f in variables.spec &&
      !(f in variables.before && variables.before[f] == variables.spec[f])) +
      ('backup' in variables.spec && !('backup' in variables.before &&
      variables.before['backup']['to'] == variables.spec['backup']['to']) ? ['backup.to'] : [])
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
