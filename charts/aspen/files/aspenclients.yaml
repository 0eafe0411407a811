apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: aspenclients.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    # To take the definition away would take the clients' credentials along.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: aspen.io
  scope: Namespaced
  names:
    kind: AspenClient
    listKind: AspenClientList
    plural: aspenclients
    singular: aspenclient
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          description: Whose client it is
          jsonPath: .spec.cluster
        - name: Ready
          type: boolean
          description: Whether the Secret is there
          jsonPath: .status.ready
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          description: Why it is not ready
          priority: 1
          jsonPath: .status.message
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            Credentials for one application: a Secret in its own namespace with a certificate of its own,
            the cluster's CA and where to connect, renewed in time.
          required: [spec]
          properties:
            apiVersion:
              type: string
              description: The version of this schema, aspen.io/v1beta1.
            kind:
              type: string
              description: AspenClient.
            metadata:
              type: object
            spec:
              type: object
              description: What is asked for.
              required: [cluster]
              x-kubernetes-validations:
                - rule: has(self.secretName) == has(oldSelf.secretName) && (!has(self.secretName) || self.secretName == oldSelf.secretName)
                  message: the Secret's name does not change; make another AspenClient
                  reason: FieldValueForbidden
              properties:
                cluster:
                  type: string
                  minLength: 1
                  maxLength: 40
                  description: The AspenCluster.
                clusterNamespace:
                  type: string
                  minLength: 1
                  maxLength: 63
                  description: >-
                    Its namespace, if that is another one; the cluster has to name this one in
                    spec.clientNamespaces then.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                      message: expected the name of a namespace, such as databases
                secretName:
                  type: string
                  minLength: 1
                  maxLength: 253
                  description: The name of the Secret to make; that of this resource if it is left out.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                      message: expected the name of a Secret, such as shop-credentials
            status:
              type: object
              description: What became of it.
              properties:
                ready:
                  type: boolean
                  description: Whether the Secret is there, with a certificate that is good.
                notAfter:
                  type: string
                  format: date-time
                  maxLength: 64
                  description: When the certificate ends; it is renewed when a third of its life is left.
                message:
                  type: string
                  maxLength: 1024
                  description: Why it is not ready.
