# Mark a field with `pod-permission` if it gives a pod an image, Secret, claim, ServiceAccount or outside
# address. pod-permission.yaml must cover each marked field.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: aspenbackups.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    # Deleting this CRD deletes the records of all backups.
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
          description: The AspenCluster that is backed up
          jsonPath: .spec.cluster
        - name: Phase
          type: string
          description: The phase of the backup
          jsonPath: .status.phase
        - name: Revision
          type: integer
          description: The revision that the backup contains
          jsonPath: .status.revision
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: File
          type: string
          description: Path or URL of the backup file
          priority: 1
          jsonPath: .status.file
        - name: Message
          type: string
          description: Why the backup is pending or failed
          priority: 1
          jsonPath: .status.message
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            AspenBackup is one backup of an AspenCluster. Create one to take an on-demand backup; the operator
            creates one for each scheduled backup. Deleting the resource does not delete the backup file. The
            name must have at most 63 characters.
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 63
              message: the name must have at most 63 characters
          properties:
            apiVersion:
              type: string
              description: The API version of this resource, aspen.io/v1beta1.
            kind:
              type: string
              description: The kind of this resource, AspenBackup.
            metadata:
              type: object
            spec:
              type: object
              description: The requested backup. To change it, create another AspenBackup.
              required: [cluster]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: spec is immutable; create another AspenBackup
                  reason: FieldValueForbidden
              properties:
                cluster:
                  type: string
                  minLength: 1
                  maxLength: 40
                  description: Name of the AspenCluster to back up, in the same namespace.
                to:
                  type: object
                  description: >-
                    A location for this backup, where no retention policy applies. Set exactly one of s3 and
                    claim. By default the backup goes to the cluster's spec.backup.to and is subject to its
                    retention policy.
                  x-kubernetes-validations:
                    - rule: has(self.s3) != has(self.claim)
                      message: exactly one of s3 and claim must be set
                    - rule: "!has(self.s3) || has(self.s3.secret) || has(self.serviceAccountName)"
                      message: s3.secret is required unless serviceAccountName is set
                      fieldPath: .s3.secret
                  properties:
                    s3:
                      type: object
                      description: A bucket in Amazon S3 or an S3-compatible store such as MinIO or Ceph.
                      required: [bucket]
                      properties:
                        bucket:  # pod-permission
                          type: string
                          minLength: 3
                          maxLength: 63
                          description: Name of the bucket.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9][-a-z0-9.]*[a-z0-9]$')
                              message: >-
                                must be a bucket name of lowercase letters, digits, '-' and '.', such as
                                backups
                        endpoint:  # pod-permission
                          type: string
                          minLength: 8
                          maxLength: 253
                          description: >-
                            URL of an S3-compatible store, such as https://minio.example.com:9000. Defaults to
                            Amazon S3.
                          x-kubernetes-validations:
                            - rule: self.matches('^https?://[A-Za-z0-9]([-A-Za-z0-9._]*[A-Za-z0-9])?(:0*([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?$')
                              message: >-
                                must be an http:// or https:// URL without a path, such as
                                https://minio.example.com:9000
                        region:
                          type: string
                          minLength: 1
                          maxLength: 63
                          description: Region of the bucket. Defaults to us-east-1.
                          x-kubernetes-validations:
                            - rule: self.matches('^[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?$')
                              message: must be a region such as eu-central-1
                        secret:  # pod-permission
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            Name of a Secret in this namespace with the keys AWS_ACCESS_KEY_ID and
                            AWS_SECRET_ACCESS_KEY. All its keys become environment variables, so it can also
                            hold AWS_SESSION_TOKEN. Required unless serviceAccountName is set.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                              message: must be the name of a Secret, such as backup-credentials
                        caSecret:  # pod-permission
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            Name of a Secret in this namespace whose key ca.crt holds the CA certificate of
                            the endpoint. By default the public CAs are trusted.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                              message: must be the name of a Secret, such as store-ca
                        addressingStyle:
                          type: string
                          enum: [Path, Virtual]
                          description: >-
                            Whether requests name the bucket in the URL path or in the host name. Defaults to
                            Virtual for Amazon S3 and to Path for other stores.
                    serviceAccountName:  # pod-permission
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        ServiceAccount of the pods that access this location. With IRSA or EKS Pod Identity,
                        it replaces s3.secret.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                          message: must be the name of a ServiceAccount, such as backups
                    encryptionSecret:  # pod-permission
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a Secret in this namespace whose entry "key" holds the key that encrypts and
                        decrypts the backups. Generate the key with "aspenctl backup key". By default backups
                        are not encrypted.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                          message: must be the name of a Secret, such as backup-key
                    claim:  # pod-permission
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        Name of a PersistentVolumeClaim in this namespace that holds the backups. Pods on any
                        Node must be able to mount it.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                          message: must be the name of a PersistentVolumeClaim, such as backups
                    path:
                      type: string
                      minLength: 1
                      maxLength: 512
                      description: >-
                        Directory in the bucket or volume. Each cluster needs its own. Defaults to
                        NAMESPACE/NAME of the cluster.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*(/[A-Za-z0-9_][-A-Za-z0-9_.]*)*$')
                          message: must be a relative path without a trailing slash, such as team/shop
            status:
              type: object
              description: The result of the backup, written by the operator.
              properties:
                phase:
                  type: string
                  enum: [Pending, Running, Succeeded, Failed]
                  description: Phase of the backup.
                startedAt:
                  type: string
                  format: date-time
                  maxLength: 64
                  description: Start time of the backup.
                completedAt:
                  type: string
                  format: date-time
                  maxLength: 64
                  description: Time at which the backup succeeded or failed.
                file:
                  type: string
                  maxLength: 4096
                  description: Path or URL of the backup file.
                revision:
                  type: integer
                  format: int64
                  minimum: 0
                  description: The revision that the backup contains.
                sizeBytes:
                  type: integer
                  format: int64
                  minimum: 0
                  description: Size of the backed-up data in bytes.
                member:
                  type: string
                  maxLength: 253
                  description: The member from which the backup was taken.
                clusterId:
                  type: string
                  maxLength: 16
                  description: ID of the cluster that was backed up.
                restorableFrom:
                  type: string
                  format: date-time
                  maxLength: 64
                  description: Start of the location's recovery window when this backup finished.
                restorableUntil:
                  type: string
                  format: date-time
                  maxLength: 64
                  description: End of the location's recovery window when this backup finished.
                message:
                  type: string
                  maxLength: 4096
                  description: Why the backup is pending or failed.
