apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: aspenclients.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    # Deleting this CRD deletes the clients' Secrets.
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
          description: The AspenCluster that the credentials are for
          jsonPath: .spec.cluster
        - name: Ready
          type: boolean
          description: Whether the Secret holds a valid certificate
          jsonPath: .status.ready
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Access
          type: string
          description: What the certificate may do
          priority: 1
          jsonPath: .status.access
        - name: Message
          type: string
          description: Why the credentials are not ready
          priority: 1
          jsonPath: .status.message
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            AspenClient requests credentials for one application. The operator creates a Secret in the same
            namespace with a client certificate (tls.crt, tls.key), the cluster's CA (ca.crt) and its
            endpoints, and renews the certificate before it expires.
          required: [spec]
          properties:
            apiVersion:
              type: string
              description: The API version of this resource, aspen.io/v1beta1.
            kind:
              type: string
              description: The kind of this resource, AspenClient.
            metadata:
              type: object
            spec:
              type: object
              description: The requested credentials.
              required: [cluster]
              x-kubernetes-validations:
                - rule: has(self.secretName) == has(oldSelf.secretName) && (!has(self.secretName) || self.secretName == oldSelf.secretName)
                  message: secretName is immutable; create another AspenClient
                  reason: FieldValueForbidden
              properties:
                cluster:
                  type: string
                  minLength: 1
                  maxLength: 40
                  description: Name of the AspenCluster to connect to.
                clusterNamespace:
                  type: string
                  minLength: 1
                  maxLength: 63
                  description: >-
                    Namespace of the AspenCluster. Defaults to the namespace of this resource. A cluster in
                    another namespace must list this resource's namespace in spec.clientNamespaces.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                      message: must be the name of a namespace, such as databases
                access:
                  type: array
                  maxItems: 100
                  description: >-
                    The keys that the application needs, in a cluster with spec.auth. The cluster's
                    spec.auth.allow must permit each entry.
                  items:
                    type: object
                    description: Requests a type of access to a prefix.
                    required: [prefix, access]
                    properties:
                      prefix:
                        type: string
                        maxLength: 1024
                        description: A key prefix. An empty one means all keys.
                      access:
                        type: string
                        enum: [Read, Write, ReadWrite]
                        description: The type of access to the keys with this prefix.
                fullAccess:
                  type: boolean
                  description: >-
                    Requests all keys. With spec.auth, the cluster must allow the namespace to read and write the
                    empty prefix. A cluster that does not enforce authentication issues a certificate only with
                    this field, and only to its own namespace and those that spec.clientNamespaces names. That
                    certificate has all permissions, and is revoked when this field or this resource is removed.
                serviceAccountName:
                  type: string
                  minLength: 1
                  maxLength: 253
                  description: A ServiceAccount in this namespace whose tokens get the same access as the certificate.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                      message: must be the name of a ServiceAccount, such as shop
                secretName:
                  type: string
                  minLength: 1
                  maxLength: 253
                  description: Name of the Secret to create. Defaults to the name of this resource.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                      message: must be the name of a Secret, such as shop-credentials
            status:
              type: object
              description: The state of the credentials, written by the operator.
              properties:
                ready:
                  type: boolean
                  description: Whether the Secret holds a valid certificate and all requested access is granted.
                access:
                  type: string
                  enum: [None, Limited, Full]
                  description: >-
                    What the certificate may do. Limited means that the cluster enforces the client's role, and
                    Full that the cluster does not enforce authentication.
                legacyAccessTo:
                  type: string
                  maxLength: 104
                  description: >-
                    Namespace and name of the cluster to which release 0.5.0 or earlier gave this client full
                    access. The operator renews that certificate without spec.fullAccess.
                notAfter:
                  type: string
                  format: date-time
                  maxLength: 64
                  description: >-
                    Expiry time of the certificate. The operator renews it when one third of its lifetime
                    remains.
                message:
                  type: string
                  maxLength: 1024
                  description: Why the credentials are not ready, or that they have legacy access.
