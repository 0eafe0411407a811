apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: aspenbackups.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    # To take the definition away forgets where backups are.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: aspen.io
  scope: Namespaced
  names:
    kind: AspenBackup
    listKind: AspenBackupList
    plural: aspenbackups
    singular: aspenbackup
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          description: Whose data it is
          jsonPath: .spec.cluster
        - name: Phase
          type: string
          description: How far it is
          jsonPath: .status.phase
        - name: Revision
          type: integer
          description: The cluster's revision in it
          jsonPath: .status.revision
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: File
          type: string
          description: Where it is
          priority: 1
          jsonPath: .status.file
        - name: Message
          type: string
          description: Why it waits or failed
          priority: 1
          jsonPath: .status.message
      schema:
        openAPIV3Schema:
          type: object
          description: One backup of an AspenCluster. The file outlives this resource.
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 63
              message: the name may have at most 63 characters
          properties:
            apiVersion:
              type: string
              description: The version of this schema, aspen.io/v1beta1.
            kind:
              type: string
              description: AspenBackup.
            metadata:
              type: object
            spec:
              type: object
              description: What is asked for.
              required: [cluster]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: a backup does not change; make another one
                  reason: FieldValueForbidden
              properties:
                cluster:
                  type: string
                  minLength: 1
                  maxLength: 40
                  description: The AspenCluster of this namespace.
                to:
                  type: object
                  description: >-
                    Where it goes, to stay until somebody removes it. If it is left out: where spec.backup of the cluster says, among those.
                  x-kubernetes-validations:
                    - rule: has(self.s3) != has(self.claim)
                      message: expected either s3 or claim
                    - rule: "!has(self.s3) || has(self.s3.secret) || has(self.serviceAccountName)"
                      message: expected a Secret with an access key, or serviceAccountName beside s3
                      fieldPath: .s3.secret
                  properties:
                    s3:
                      type: object
                      description: A bucket of S3, or of a store that speaks its protocol, such as MinIO or Ceph.
                      required: [bucket]
                      properties:
                        bucket:
                          type: string
                          minLength: 3
                          maxLength: 63
                          description: The bucket's name.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9][-a-z0-9.]*[a-z0-9]$')
                              message: expected lower-case letters, digits, '-' and '.', such as backups
                        endpoint:
                          type: string
                          minLength: 8
                          maxLength: 253
                          description: Where the store answers; Amazon's S3 if it is left out.
                          x-kubernetes-validations:
                            - rule: self.matches('^https?://[A-Za-z0-9]([-A-Za-z0-9._:]*[A-Za-z0-9])?$')
                              message: expected http:// or https:// with a host and a port, such as https://minio.example.com:9000
                        region:
                          type: string
                          minLength: 1
                          maxLength: 63
                          description: The bucket's region; us-east-1 if it is left out.
                          x-kubernetes-validations:
                            - rule: self.matches('^[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?$')
                              message: expected a region such as eu-central-1
                        secret:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            A Secret of this namespace with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Its
                            other keys become variables as well, such as AWS_SESSION_TOKEN.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: expected the name of a Secret, such as backup-credentials
                        caSecret:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            A Secret of this namespace whose entry ca.crt is the CA of the endpoint. Default: the public CAs.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: expected the name of a Secret, such as store-ca
                        addressingStyle:
                          type: string
                          enum: [Path, Virtual]
                          description: Whether the bucket is in the path or the host name. Default is Path with an endpoint.
                    serviceAccountName:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        The ServiceAccount of the pods that use this location. With IRSA or EKS Pod Identity it
                        replaces s3.secret.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: expected the name of a ServiceAccount, such as backups
                    encryptionSecret:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        A Secret of this namespace whose entry key encrypts the backups and reads them again; aspenctl
                        backup key makes one. Left out: they are written as they are.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: expected the name of a Secret, such as backup-key
                    claim:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        A PersistentVolumeClaim of this namespace that pods on any Node can use.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: expected the name of a PersistentVolumeClaim, such as backups
                    path:
                      type: string
                      minLength: 1
                      maxLength: 512
                      description: >-
                        The folder below it, of this cluster alone; NAMESPACE/NAME of the cluster if it is left out.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*(/[A-Za-z0-9_][-A-Za-z0-9_.]*)*$')
                          message: expected a path such as team/shop, without a slash at its ends
            status:
              type: object
              description: What became of it.
              properties:
                phase:
                  type: string
                  enum: [Pending, Running, Succeeded, Failed]
                  description: How far it is.
                startedAt:
                  type: string
                  format: date-time
                  maxLength: 64
                  description: When it was begun.
                completedAt:
                  type: string
                  format: date-time
                  maxLength: 64
                  description: When it ended.
                file:
                  type: string
                  maxLength: 4096
                  description: Where it is.
                revision:
                  type: integer
                  format: int64
                  minimum: 0
                  description: The cluster's revision in it.
                sizeBytes:
                  type: integer
                  format: int64
                  minimum: 0
                  description: The size of the data.
                member:
                  type: string
                  maxLength: 253
                  description: The member that gave it.
                clusterId:
                  type: string
                  maxLength: 16
                  description: The id of the cluster that it was made for.
                restorableFrom:
                  type: string
                  format: date-time
                  maxLength: 64
                  description: The earliest time that its location could restore when it finished.
                restorableUntil:
                  type: string
                  format: date-time
                  maxLength: 64
                  description: The latest time that its location could restore when it finished.
                message:
                  type: string
                  maxLength: 4096
                  description: Why it waits or failed.
