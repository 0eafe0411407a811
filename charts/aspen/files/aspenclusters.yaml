# Mark a field with `pod-permission` if it gives a pod an image, Secret, claim, ServiceAccount or outside
# address. pod-permission.yaml must cover each marked field.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: aspenclusters.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    # Deleting this CRD deletes every cluster.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: aspen.io
  scope: Namespaced
  names:
    kind: AspenCluster
    listKind: AspenClusterList
    plural: aspenclusters
    singular: aspencluster
    shortNames: [aspen]
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Ready
          type: string
          description: Whether all members are ready and the cluster matches its spec
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Members
          type: string
          description: Ready members out of the desired members
          jsonPath: .status.readyMembers
        - name: Leader
          type: string
          description: The current leader
          jsonPath: .status.leader
        - name: Version
          type: string
          description: The version that all members run
          jsonPath: .status.version
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Status
          type: string
          description: The reason of the Ready condition
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Term
          type: integer
          description: The current Raft term
          priority: 1
          jsonPath: .status.term
        - name: Backup
          type: date
          description: Start time of the latest successful backup
          priority: 1
          jsonPath: .status.backup.succeededAt
        - name: Role
          type: string
          description: The role in replication, if the cluster has spec.standby
          priority: 1
          jsonPath: .status.standby.role
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            AspenCluster is a cluster of Aspen, a strongly consistent key-value store with the etcd v3 API.
            The name must be a DNS label of at most 40 characters that starts with a letter.
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40
              message: the name must have at most 40 characters
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: >-
                the name must start with a letter, end with a letter or digit, and contain only lowercase
                letters, digits and '-'
            # A schedule that is never due is refused on creation, when there is no status, and on a change.
            - rule: >-
                has(self.status) || !has(self.spec.backup) || !has(self.spec.backup.schedule) ||
                !self.spec.backup.schedule.matches('(?i)^[^ ]+ [^ ]+ ((30-31|3[01])(/[0-9]+)?(,(30-31|3[01])(/[0-9]+)?)* (0?2|FEB)(,(0?2|FEB))*|31 (0?[2469]|11|FEB|APR|JUN|SEP|NOV)(,(0?[2469]|11|FEB|APR|JUN|SEP|NOV))*) [*]')
              message: the schedule would never run, because the selected months do not have the selected days
              fieldPath: .spec.backup.schedule
            - rule: >-
                !has(self.status) || !has(self.spec.backup) || !has(self.spec.backup.schedule) ||
                (has(oldSelf.spec.backup) && has(oldSelf.spec.backup.schedule) &&
                oldSelf.spec.backup.schedule == self.spec.backup.schedule) ||
                !self.spec.backup.schedule.matches('(?i)^[^ ]+ [^ ]+ ((30-31|3[01])(/[0-9]+)?(,(30-31|3[01])(/[0-9]+)?)* (0?2|FEB)(,(0?2|FEB))*|31 (0?[2469]|11|FEB|APR|JUN|SEP|NOV)(,(0?[2469]|11|FEB|APR|JUN|SEP|NOV))*) [*]')
              message: the schedule would never run, because the selected months do not have the selected days
              fieldPath: .spec.backup.schedule
            # Likewise for a prefix rule that crosses namespaces. The operator narrows a stored one.
            - rule: >-
                has(self.status) || !has(self.spec.auth) || !has(self.spec.auth.allow) ||
                self.spec.auth.allow.all(r,
                !r.prefix.contains('{namespace}') || r.prefix.matches('[{]namespace[}][-a-z0-9]*[^-a-z0-9{]'))
              message: >-
                a prefix needs a separator after {namespace}, as in /apps/{namespace}/, or namespace shop
                would get the keys of namespace shop-prod
              fieldPath: .spec.auth.allow
            - rule: >-
                !has(self.status) || !has(self.spec.auth) || !has(self.spec.auth.allow) ||
                self.spec.auth.allow.all(r,
                !r.prefix.contains('{namespace}') || r.prefix.matches('[{]namespace[}][-a-z0-9]*[^-a-z0-9{]') ||
                (has(oldSelf.spec.auth) && has(oldSelf.spec.auth.allow) && r in oldSelf.spec.auth.allow))
              message: >-
                a prefix needs a separator after {namespace}, as in /apps/{namespace}/, or namespace shop
                would get the keys of namespace shop-prod
              fieldPath: .spec.auth.allow
            # Likewise for a range with host bits, which worked before Kubernetes 1.36. The operator clears them
            # in a stored range, in an exception, and where these rules cannot see them in an IPv6 range.
            - rule: >-
                has(self.status) ||
                !has(self.spec.clientService) || !has(self.spec.clientService.loadBalancerSourceRanges) ||
                self.spec.clientService.loadBalancerSourceRanges.all(r,
                (r.contains(':') ? r.matches(':0*/|/(11[3-9]|12[0-8])$') :
                [r.replace('/', '.').split('.')].all(o, size(o) != 5 ||
                [0, 1, 2, 3].all(i, [int(o[4]) - 8 * i].all(bits,
                bits >= 8 || int(o[i]) % [256, 128, 64, 32, 16, 8, 4, 2][bits < 0 ? 0 : bits] == 0)))))
              message: >-
                a range must not have bits set after its prefix: write 203.0.113.0/24 for the network, or
                203.0.113.7/32 for one address
              fieldPath: .spec.clientService.loadBalancerSourceRanges
            - rule: >-
                !has(self.status) ||
                !has(self.spec.clientService) || !has(self.spec.clientService.loadBalancerSourceRanges) ||
                (has(oldSelf.spec.clientService) && has(oldSelf.spec.clientService.loadBalancerSourceRanges) &&
                oldSelf.spec.clientService.loadBalancerSourceRanges == self.spec.clientService.loadBalancerSourceRanges) ||
                self.spec.clientService.loadBalancerSourceRanges.all(r,
                (r.contains(':') ? r.matches(':0*/|/(11[3-9]|12[0-8])$') :
                [r.replace('/', '.').split('.')].all(o, size(o) != 5 ||
                [0, 1, 2, 3].all(i, [int(o[4]) - 8 * i].all(bits,
                bits >= 8 || int(o[i]) % [256, 128, 64, 32, 16, 8, 4, 2][bits < 0 ? 0 : bits] == 0)))))
              message: >-
                a range must not have bits set after its prefix: write 203.0.113.0/24 for the network, or
                203.0.113.7/32 for one address
              fieldPath: .spec.clientService.loadBalancerSourceRanges
            - rule: >-
                has(self.status) ||
                !has(self.spec.networkPolicy) || !has(self.spec.networkPolicy.clients) ||
                self.spec.networkPolicy.clients.all(r,
                !has(r.ipBlock) || (r.ipBlock.cidr.contains(':') ? r.ipBlock.cidr.matches(':0*/|/(11[3-9]|12[0-8])$') :
                [r.ipBlock.cidr.replace('/', '.').split('.')].all(o, size(o) != 5 ||
                [0, 1, 2, 3].all(i, [int(o[4]) - 8 * i].all(bits,
                bits >= 8 || int(o[i]) % [256, 128, 64, 32, 16, 8, 4, 2][bits < 0 ? 0 : bits] == 0)))))
              message: >-
                a range must not have bits set after its prefix: write 203.0.113.0/24 for the network, or
                203.0.113.7/32 for one address
              fieldPath: .spec.networkPolicy.clients
            - rule: >-
                !has(self.status) ||
                !has(self.spec.networkPolicy) || !has(self.spec.networkPolicy.clients) ||
                (has(oldSelf.spec.networkPolicy) && has(oldSelf.spec.networkPolicy.clients) &&
                oldSelf.spec.networkPolicy.clients == self.spec.networkPolicy.clients) ||
                self.spec.networkPolicy.clients.all(r,
                !has(r.ipBlock) || (r.ipBlock.cidr.contains(':') ? r.ipBlock.cidr.matches(':0*/|/(11[3-9]|12[0-8])$') :
                [r.ipBlock.cidr.replace('/', '.').split('.')].all(o, size(o) != 5 ||
                [0, 1, 2, 3].all(i, [int(o[4]) - 8 * i].all(bits,
                bits >= 8 || int(o[i]) % [256, 128, 64, 32, 16, 8, 4, 2][bits < 0 ? 0 : bits] == 0)))))
              message: >-
                a range must not have bits set after its prefix: write 203.0.113.0/24 for the network, or
                203.0.113.7/32 for one address
              fieldPath: .spec.networkPolicy.clients
            - rule: >-
                has(self.status) ||
                !has(self.spec.networkPolicy) || !has(self.spec.networkPolicy.monitoring) ||
                self.spec.networkPolicy.monitoring.all(r,
                !has(r.ipBlock) || (r.ipBlock.cidr.contains(':') ? r.ipBlock.cidr.matches(':0*/|/(11[3-9]|12[0-8])$') :
                [r.ipBlock.cidr.replace('/', '.').split('.')].all(o, size(o) != 5 ||
                [0, 1, 2, 3].all(i, [int(o[4]) - 8 * i].all(bits,
                bits >= 8 || int(o[i]) % [256, 128, 64, 32, 16, 8, 4, 2][bits < 0 ? 0 : bits] == 0)))))
              message: >-
                a range must not have bits set after its prefix: write 203.0.113.0/24 for the network, or
                203.0.113.7/32 for one address
              fieldPath: .spec.networkPolicy.monitoring
            - rule: >-
                !has(self.status) ||
                !has(self.spec.networkPolicy) || !has(self.spec.networkPolicy.monitoring) ||
                (has(oldSelf.spec.networkPolicy) && has(oldSelf.spec.networkPolicy.monitoring) &&
                oldSelf.spec.networkPolicy.monitoring == self.spec.networkPolicy.monitoring) ||
                self.spec.networkPolicy.monitoring.all(r,
                !has(r.ipBlock) || (r.ipBlock.cidr.contains(':') ? r.ipBlock.cidr.matches(':0*/|/(11[3-9]|12[0-8])$') :
                [r.ipBlock.cidr.replace('/', '.').split('.')].all(o, size(o) != 5 ||
                [0, 1, 2, 3].all(i, [int(o[4]) - 8 * i].all(bits,
                bits >= 8 || int(o[i]) % [256, 128, 64, 32, 16, 8, 4, 2][bits < 0 ? 0 : bits] == 0)))))
              message: >-
                a range must not have bits set after its prefix: write 203.0.113.0/24 for the network, or
                203.0.113.7/32 for one address
              fieldPath: .spec.networkPolicy.monitoring
            - rule: >-
                has(self.spec.auth) || !has(oldSelf.spec.auth) ||
                !has(oldSelf.status) || !has(oldSelf.status.conditions) ||
                !oldSelf.status.conditions.exists(c,
                c.type == 'AuthEnforced' && (c.status == 'True' || c.reason == 'LastSeenEnforced'))
              message: wait until the condition AuthEnforced is False before you remove auth
              fieldPath: .spec.auth
              reason: FieldValueForbidden
            - rule: >-
                !has(self.spec.storage) || !has(oldSelf.spec.storage) ||
                !isQuantity(self.spec.storage.size) || !isQuantity(oldSelf.spec.storage.size) ||
                quantity(self.spec.storage.size).compareTo(quantity(oldSelf.spec.storage.size)) >= 0 ||
                (has(oldSelf.status) && has(oldSelf.status.volumeSize) &&
                isQuantity(oldSelf.status.volumeSize) &&
                quantity(self.spec.storage.size).compareTo(quantity(oldSelf.status.volumeSize)) >= 0)
              message: storage.size cannot be decreased below status.volumeSize, because volumes cannot shrink
              fieldPath: .spec.storage.size
              reason: FieldValueForbidden
          properties:
            apiVersion:
              type: string
              description: The API version of this resource, aspen.io/v1beta1.
            kind:
              type: string
              description: The kind of this resource, AspenCluster.
            metadata:
              type: object
            spec:
              type: object
              description: The desired state of the cluster.
              x-kubernetes-validations:
                - rule: "!has(self.auth) || !has(self.tls) || self.tls.mode != 'Disabled'"
                  message: auth needs tls.mode Managed
                  fieldPath: .auth
                - rule: >-
                    !has(self.tls) || self.tls.mode != 'Disabled' ||
                    !((has(oldSelf.peerTransport) ? oldSelf.peerTransport : 'tcp') + ' ' +
                    (has(self.peerTransport) ? self.peerTransport : 'tcp') in ['tcp quic', 'quic tcp'])
                  message: >-
                    with tls.mode Disabled, members on tcp and on quic cannot connect: set peerTransport to
                    quic-or-tcp first, which allows plaintext TCP, and then to the new transport
                  fieldPath: .peerTransport
                  reason: FieldValueForbidden
                - rule: has(self.auth) || !has(oldSelf.auth) || !oldSelf.auth.enabled
                  message: set auth.enabled to false before you remove auth
                  fieldPath: .auth
                  reason: FieldValueForbidden
                - rule: >-
                    !has(self.settings) || !has(self.settings.memoryLimit) ||
                    !self.settings.memoryLimit.matches('(?i)^[0-9]{1,9}([.][0-9]{1,3})?[KMGT](iB?)?$') ||
                    !has(self.resources) || !has(self.resources.limits) ||
                    !has(self.resources.limits.memory) ||
                    !isQuantity(string(self.resources.limits.memory)) ||
                    quantity(self.settings.memoryLimit.upperAscii().find('[0-9.]+[KMGT]') + 'i').compareTo(
                    quantity(string(self.resources.limits.memory))) <= 0
                  message: settings.memoryLimit must not exceed resources.limits.memory
                  fieldPath: .settings
                - rule: >-
                    !has(self.settings) || !has(self.settings.segmentBytes) || !has(self.storage) ||
                    !self.settings.segmentBytes.matches('(?i)^[0-9]{1,9}([.][0-9]{1,3})?[KMGT](iB?)?$') ||
                    !isQuantity(self.storage.size) ||
                    quantity(self.settings.segmentBytes.upperAscii().find('[0-9.]+[KMGT]') + 'i').asApproximateFloat() * 16.0 <=
                    quantity(self.storage.size).asApproximateFloat()
                  message: settings.segmentBytes must not exceed 1/16 of storage.size
                  fieldPath: .settings
              properties:
                replicas:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 64
                  default: 3
                  description: >-
                    Number of members. The number of voters is the largest odd number that fits, at most 7.
                    The other members are learners, which replicate the data but do not vote.
                version:
                  type: string
                  minLength: 5
                  maxLength: 64
                  default: 0.6.0
                  description: >-
                    The Aspen version that the members run, used as the image tag: 0.5.0 or newer. Changing it
                    starts a rolling upgrade, with the leader last. The default is the version of the installed CRD.
                    Set this field in your manifest, because kubectl replace resets an omitted version to that
                    default.
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^(0|[1-9][0-9]*)[.](0|[1-9][0-9]*)[.](0|[1-9][0-9]*)(-[0-9A-Za-z]+([.-][0-9A-Za-z]+)*)?$')
                      message: >-
                        must be a semantic version without a leading v or build metadata, such as 0.6.0 or
                        0.6.0-rc.1
                image:  # pod-permission
                  type: string
                  minLength: 1
                  maxLength: 512
                  description: >-
                    Full image reference for the members, with a tag or digest, such as
                    registry.example/aspen/node:0.6.0. Overrides version. Defaults to the chart's
                    nodeImage.repository with version as the tag. Changing it starts a rolling upgrade.
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^[a-zA-Z0-9]([a-zA-Z0-9._-]*[a-zA-Z0-9])?(:[0-9]+)?(/[a-z0-9]+([._-]+[a-z0-9]+)*)*(:[A-Za-z0-9_][A-Za-z0-9_.-]*)?(@sha256:[a-f0-9]{64})?$')
                        && (self.contains('@') || self.matches(':[^/]+$'))
                      message: >-
                        must be an image reference with a tag or a sha256 digest, such as
                        registry.example/aspen/node:0.6.0
                storage:
                  type: object
                  default: {}
                  description: Persistent storage of each member.
                  x-kubernetes-validations:
                    - rule: >-
                        has(self.log) == has(oldSelf.log) && (!has(self.log) || self.log == oldSelf.log)
                      message: storage.log is immutable
                      fieldPath: .log
                      reason: FieldValueForbidden
                  properties:
                    log:
                      type: object
                      description: >-
                        A separate volume for each member's write-ahead log (WAL), so that its fsyncs do not
                        wait for other writes. Can be set only when the cluster is created.
                      required: [size]
                      properties:
                        size:
                          type: string
                          minLength: 1
                          maxLength: 20
                          description: Size of each WAL volume, at least 256Mi.
                          x-kubernetes-validations:
                            - rule: isQuantity(self) && quantity(self).compareTo(quantity('256Mi')) >= 0
                              message: must be a quantity of at least 256Mi, such as 4Gi
                        className:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: StorageClass of the WAL volumes. Defaults to the default StorageClass.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                              message: must be the name of a StorageClass, such as fast-ssd
                    size:
                      type: string
                      minLength: 1
                      maxLength: 20
                      default: 10Gi
                      description: >-
                        Size of each data volume, at least 256Mi. Increasing it expands the existing volumes,
                        or replaces them if their StorageClass does not allow expansion. It cannot be
                        decreased below status.volumeSize.
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).compareTo(quantity('256Mi')) >= 0
                          message: must be a quantity of at least 256Mi, such as 10Gi
                    className:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        StorageClass of the data volumes. Defaults to the default StorageClass. Changing it
                        replaces the volumes, one member at a time. Removing it keeps the present volumes.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                          message: must be the name of a StorageClass, such as standard
                    retention:
                      type: string
                      enum: [Delete, Retain]
                      default: Delete
                      description: >-
                        What happens to the PersistentVolumeClaims of a member that is removed, as in a
                        scale-down. Delete deletes them, and Retain keeps them.
                    whenDeleted:
                      type: string
                      enum: [Delete, Retain]
                      default: Retain
                      description: >-
                        What happens to the PersistentVolumeClaims and the CA when this resource is deleted.
                        Retain keeps them, and a new AspenCluster of the same name continues with them. Delete
                        deletes them and all data.
                    labels:
                      type: object
                      maxProperties: 32
                      description: >-
                        Additional labels for the members' PersistentVolumeClaims. Labels that the operator
                        sets are reserved.
                      additionalProperties:
                        type: string
                        maxLength: 63
                        description: The label value.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key, key.size() <= 317 &&
                            key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: keys must be qualified names, such as example.com/team
                        - rule: self.all(key, self[key].matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'))
                          message: >-
                            label values must contain only letters, digits, '-', '_' and '.', and must start
                            and end with a letter or digit
                        - rule: >-
                            !self.exists(key, key.startsWith('aspen.io/') ||
                            key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component',
                            'app.kubernetes.io/part-of', 'app.kubernetes.io/managed-by'])
                          message: >-
                            must not contain labels reserved for the operator or Kubernetes, such as
                            aspen.io/* and app.kubernetes.io/name
                    annotations:
                      type: object
                      maxProperties: 32
                      description: >-
                        Additional annotations for the members' PersistentVolumeClaims. Annotations that the
                        operator or Kubernetes sets are reserved.
                      additionalProperties:
                        type: string
                        maxLength: 4096
                        description: The annotation value.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key, key.size() <= 317 &&
                            key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: keys must be qualified names, such as example.com/team
                        - rule: >-
                            !self.exists(key, key.startsWith('aspen.io/') || key.startsWith('pv.kubernetes.io/') ||
                            key.startsWith('volume.kubernetes.io/') || key.startsWith('volume.beta.kubernetes.io/'))
                          message: >-
                            must not contain annotations reserved for the operator or Kubernetes (aspen.io/*,
                            pv.kubernetes.io/*, volume.kubernetes.io/*, volume.beta.kubernetes.io/*)
                    autoGrow:
                      type: object
                      description: >-
                        Automatic volume expansion. The operator expands a data volume by 50% when less than
                        20% or less than 256Mi of it is free. Requires a StorageClass that allows expansion.
                        Disabled by default.
                      required: [limit]
                      properties:
                        limit:
                          type: string
                          minLength: 1
                          maxLength: 20
                          description: >-
                            Maximum size to which a volume is expanded automatically, such as 100Gi.
                          x-kubernetes-validations:
                            - rule: isQuantity(self) && quantity(self).compareTo(quantity('256Mi')) >= 0
                              message: must be a quantity of at least 256Mi, such as 100Gi
                resources:
                  type: object
                  description: >-
                    Resource requests and limits of each member's container. A request must not exceed its
                    limit. Changing them starts a rolling restart.
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.requests) || !has(self.limits) || !has(self.requests.cpu) ||
                        !has(self.limits.cpu) || !isQuantity(string(self.requests.cpu)) ||
                        !isQuantity(string(self.limits.cpu)) ||
                        quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu))) <= 0
                      message: requests.cpu must not exceed limits.cpu
                      fieldPath: .requests
                    - rule: >-
                        !has(self.requests) || !has(self.limits) || !has(self.requests.memory) ||
                        !has(self.limits.memory) || !isQuantity(string(self.requests.memory)) ||
                        !isQuantity(string(self.limits.memory)) ||
                        quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory))) <= 0
                      message: requests.memory must not exceed limits.memory
                      fieldPath: .requests
                    - rule: >-
                        !has(self.requests) || !has(self.limits) ||
                        !has(self.requests.ephemeral__dash__storage) ||
                        !has(self.limits.ephemeral__dash__storage) ||
                        !isQuantity(string(self.requests.ephemeral__dash__storage)) ||
                        !isQuantity(string(self.limits.ephemeral__dash__storage)) ||
                        quantity(string(self.requests.ephemeral__dash__storage)).compareTo(
                        quantity(string(self.limits.ephemeral__dash__storage))) <= 0
                      message: requests.ephemeral-storage must not exceed limits.ephemeral-storage
                      fieldPath: .requests
                  properties:
                    requests:
                      type: object
                      description: Resources reserved for each member.
                      properties:
                        cpu:
                          x-kubernetes-int-or-string: true
                          anyOf: [{type: integer}, {type: string}]
                          maxLength: 20
                          description: CPU in cores, such as 2 or 500m.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                              message: must be a quantity greater than zero, such as 2 or 500m
                        memory:
                          x-kubernetes-int-or-string: true
                          anyOf: [{type: integer}, {type: string}]
                          maxLength: 20
                          description: Memory in bytes, at least 64Mi.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('64Mi')) >= 0
                              message: must be a quantity of at least 64Mi, such as 1Gi
                        ephemeral-storage:
                          x-kubernetes-int-or-string: true
                          anyOf: [{type: integer}, {type: string}]
                          maxLength: 20
                          description: Local ephemeral storage in bytes, such as 256Mi.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                              message: must be a quantity greater than zero, such as 256Mi
                    limits:
                      type: object
                      description: Maximum resources that each member may use.
                      properties:
                        cpu:
                          x-kubernetes-int-or-string: true
                          anyOf: [{type: integer}, {type: string}]
                          maxLength: 20
                          description: CPU in cores, such as 2 or 500m.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                              message: must be a quantity greater than zero, such as 2 or 500m
                        memory:
                          x-kubernetes-int-or-string: true
                          anyOf: [{type: integer}, {type: string}]
                          maxLength: 20
                          description: >-
                            Memory in bytes, at least 256Mi. A member sizes its caches from this limit.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('256Mi')) >= 0
                              message: must be a quantity of at least 256Mi, such as 1Gi
                        ephemeral-storage:
                          x-kubernetes-int-or-string: true
                          anyOf: [{type: integer}, {type: string}]
                          maxLength: 20
                          description: Local ephemeral storage in bytes, such as 256Mi.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                              message: must be a quantity greater than zero, such as 256Mi
                tls:
                  type: object
                  default: {}
                  description: TLS for client and peer connections.
                  x-kubernetes-validations:
                    - rule: "!has(self.issuerRef) || !has(self.mode) || self.mode != 'Disabled'"
                      message: tls.issuerRef requires tls.mode Managed
                      fieldPath: .issuerRef
                  properties:
                    mode:
                      type: string
                      enum: [Managed, Disabled]
                      default: Managed
                      description: >-
                        With Managed, the operator issues and renews certificates, and all connections use
                        mutual TLS. With Disabled, all connections are plaintext and unauthenticated.
                      x-kubernetes-validations:
                        - rule: self == oldSelf
                          message: tls.mode is immutable
                          reason: FieldValueForbidden
                    issuerRef:
                      type: object
                      required: [name]
                      description: >-
                        A cert-manager issuer that signs the cluster's CA. That CA signs all other
                        certificates of the cluster. By default the operator creates a self-signed CA. You can
                        set, change or remove this field at any time without a restart. Requires mode Managed.
                      x-kubernetes-validations:
                        - rule: >-
                            !has(self.kind) || self.kind == 'Issuer' || self.kind == 'ClusterIssuer' ||
                            (has(self.group) && self.group != 'cert-manager.io')
                          message: must be Issuer or ClusterIssuer; for an external issuer, also set group
                          fieldPath: .kind
                      properties:
                        name:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: Name of the issuer.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                              message: must be the name of an issuer, such as company-ca
                        kind:
                          type: string
                          minLength: 1
                          maxLength: 63
                          description: >-
                            Kind of the issuer, either Issuer (in the cluster's namespace) or ClusterIssuer.
                            Any other kind also requires group. Defaults to Issuer.
                          x-kubernetes-validations:
                            - rule: self.matches('^[A-Za-z][A-Za-z0-9]*$')
                              message: must be a kind, such as ClusterIssuer
                        group:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: API group of the issuer. Defaults to cert-manager.io.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                              message: must be an API group, such as cert-manager.io
                    extraNames:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: set
                      description: >-
                        Additional DNS names and IP addresses (SANs) for the members' certificates. List the
                        names that clients outside Kubernetes connect to.
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                        description: A DNS name, such as kv.example.com or *.example.com, or an IP address.
                        x-kubernetes-validations:
                          - rule: >-
                              self.matches('^([*][.][A-Za-z0-9_]([-A-Za-z0-9_]{0,61}[A-Za-z0-9_])?[.])?([A-Za-z0-9_]([-A-Za-z0-9_]{0,61}[A-Za-z0-9_])?[.])*[A-Za-z]([-A-Za-z0-9_]{0,61}[A-Za-z0-9_])?$') ||
                              self.matches('^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])[.]){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])$') ||
                              self.matches('^(([0-9A-Fa-f]{1,4}:){7}[0-9A-Fa-f]{1,4}|([0-9A-Fa-f]{1,4}:){1,7}:|([0-9A-Fa-f]{1,4}:){1,6}(:[0-9A-Fa-f]{1,4}){1,1}|([0-9A-Fa-f]{1,4}:){1,5}(:[0-9A-Fa-f]{1,4}){1,2}|([0-9A-Fa-f]{1,4}:){1,4}(:[0-9A-Fa-f]{1,4}){1,3}|([0-9A-Fa-f]{1,4}:){1,3}(:[0-9A-Fa-f]{1,4}){1,4}|([0-9A-Fa-f]{1,4}:){1,2}(:[0-9A-Fa-f]{1,4}){1,5}|([0-9A-Fa-f]{1,4}:){1,1}(:[0-9A-Fa-f]{1,4}){1,6}|:(:[0-9A-Fa-f]{1,4}){1,7}|::)$')
                            message: must be a DNS name or an IP address, without a scheme or port
                settings:
                  type: object
                  description: >-
                    Configuration of aspen-node on each member. Changing it starts a rolling restart.
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.heartbeatInterval) ||
                        !self.heartbeatInterval.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') ||
                        (has(self.electionTimeout) &&
                        !self.electionTimeout.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$')) ||
                        duration(self.heartbeatInterval) + duration(self.heartbeatInterval) +
                        duration(self.heartbeatInterval) <=
                        duration(has(self.electionTimeout) ? self.electionTimeout : '1s')
                      message: >-
                        settings.heartbeatInterval must not exceed one third of settings.electionTimeout
                        (default 1s)
                      fieldPath: .heartbeatInterval
                  properties:
                    electionTimeout:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        Raft election timeout, from 100ms to 50s. A follower starts an election after one to
                        two timeouts without contact from the leader. Defaults to 1s.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^([+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[-+]?[0-9]+)? *([num]?s|(msec|millisecond|sec|second|min|minute|hr|hour|day)s?|[mhd]) *)+$') &&
                            (!self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') ||
                            duration(self) >= duration('100ms') && duration(self) <= duration('50s')) &&
                            (self.matches('(?i)[0-9. ][a-df-z][a-z]* *[+0-9.]') || [double(self.find('(?i)[0-9.]+(e[-+]?[0-9]+)?')) *
                            (self.matches('(?i)[0-9. ]ns') ? 1e-6 : self.matches('(?i)us') ? 1e-3 : self.matches('(?i)ms|mil') ? 1.0 :
                            self.matches('(?i)[0-9. ]s') ? 1e3 : self.matches('(?i)m') ? 6e4 : self.matches('(?i)h') ? 36e5 : 864e5)
                            ].all(ms, ms >= 100.0 && ms <= 5e4))
                          message: must be a duration from 100ms to 50s, such as 500ms or 1s
                    heartbeatInterval:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        Interval between the leader's heartbeats, from 10ms to one third of electionTimeout.
                        Defaults to one tenth of electionTimeout.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^([+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[-+]?[0-9]+)? *([num]?s|(msec|millisecond|sec|second|min|minute|hr|hour|day)s?|[mhd]) *)+$') &&
                            (!self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') ||
                            duration(self) >= duration('10ms')) &&
                            (self.matches('(?i)[0-9. ][a-df-z][a-z]* *[+0-9.]') || [double(self.find('(?i)[0-9.]+(e[-+]?[0-9]+)?')) *
                            (self.matches('(?i)[0-9. ]ns') ? 1e-6 : self.matches('(?i)us') ? 1e-3 : self.matches('(?i)ms|mil') ? 1.0 :
                            self.matches('(?i)[0-9. ]s') ? 1e3 : self.matches('(?i)m') ? 6e4 : self.matches('(?i)h') ? 36e5 : 864e5)
                            ].all(ms, ms >= 10.0 && ms <= 5e4))
                          message: must be a duration of at least 10ms, such as 100ms
                    memoryLimit:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        Memory budget of each member, at least 256MiB and at most resources.limits.memory.
                        Defaults to the container's memory limit.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^[+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[+]?[0-9]+)? *(b|bytes?|[kmgtpe](ib?)?)?$') &&
                            [double(self.find('(?i)[0-9.]+(e[-+]?[0-9]+)?')) * (self.matches('(?i)byte') ? 1.0 :
                            {'': 1.0, 'k': 1024.0, 'm': 1048576.0, 'g': 1073741824.0, 't': 1099511627776.0,
                            'p': 1125899906842624.0, 'e': 1152921504606846976.0}[self.lowerAscii().find('[kmgtp]|e(ib?)?$').find('.')])
                            ].all(n, n >= 268435456.0 && n <= 9e18)
                          message: must be a size of at least 256MiB, such as 512MiB or 2GiB
                    quotaBytes:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        Storage quota of each member, at least 16MiB. Above the quota, the cluster rejects all
                        writes except deletes and compactions. By default only the volume size limits the
                        data.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^[+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[+]?[0-9]+)? *(b|bytes?|[kmgtpe](ib?)?)?$') &&
                            [double(self.find('(?i)[0-9.]+(e[-+]?[0-9]+)?')) * (self.matches('(?i)byte') ? 1.0 :
                            {'': 1.0, 'k': 1024.0, 'm': 1048576.0, 'g': 1073741824.0, 't': 1099511627776.0,
                            'p': 1125899906842624.0, 'e': 1152921504606846976.0}[self.lowerAscii().find('[kmgtp]|e(ib?)?$').find('.')])
                            ].all(n, n >= 16777216.0 && n <= 9e18)
                          message: must be a size of at least 16MiB, such as 512MiB or 2GiB
                    autoCompaction:
                      type: string
                      minLength: 1
                      maxLength: 16
                      description: >-
                        History that automatic compaction retains, either an age such as 1h or a number of
                        revisions such as "10000". "off" retains all history. Defaults to 1h, or to "off" if the
                        cluster's volumes are from release 0.5.0 or earlier.
                      x-kubernetes-validations:
                        - rule: >-
                            self == 'off' || self.matches('^[1-9][0-9]{0,8}$') || self.matches('[1-9]') &&
                            self.matches('(?i)^([+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[-+]?[0-9]+)? *([num]?s|(msec|millisecond|sec|second|min|minute|hr|hour|day)s?|[mhd]) *)+$') &&
                            (!self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') ||
                            duration(self) >= duration('1s') && duration(self) <= duration('10000h')) &&
                            (self.matches('(?i)[0-9. ][a-df-z][a-z]* *[+0-9.]') || [double(self.find('(?i)[0-9.]+(e[-+]?[0-9]+)?')) *
                            (self.matches('(?i)[0-9. ]ns') ? 1e-6 : self.matches('(?i)us') ? 1e-3 : self.matches('(?i)ms|mil') ? 1.0 :
                            self.matches('(?i)[0-9. ]s') ? 1e3 : self.matches('(?i)m') ? 6e4 : self.matches('(?i)h') ? 36e5 : 864e5)
                            ].all(ms, ms >= 1e3 && ms <= 36e9))
                          message: >-
                            must be an age such as 1h, or a number of revisions such as "10000", or "off"; an
                            age is from 1s to 10000h
                    watchProgressInterval:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        Interval between progress notifications on idle watches that request them, from 100ms
                        to 24h. Use 5s for kube-apiserver. Defaults to 10m.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^([+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[-+]?[0-9]+)? *([num]?s|(msec|millisecond|sec|second|min|minute|hr|hour|day)s?|[mhd]) *)+$') &&
                            (!self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') ||
                            duration(self) >= duration('100ms') && duration(self) <= duration('24h')) &&
                            (self.matches('(?i)[0-9. ][a-df-z][a-z]* *[+0-9.]') || [double(self.find('(?i)[0-9.]+(e[-+]?[0-9]+)?')) *
                            (self.matches('(?i)[0-9. ]ns') ? 1e-6 : self.matches('(?i)us') ? 1e-3 : self.matches('(?i)ms|mil') ? 1.0 :
                            self.matches('(?i)[0-9. ]s') ? 1e3 : self.matches('(?i)m') ? 6e4 : self.matches('(?i)h') ? 36e5 : 864e5)
                            ].all(ms, ms >= 100.0 && ms <= 864e5))
                          message: must be a duration from 100ms to 24h, such as 5s
                    snapshotRate:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        Bytes per second at which a member sends snapshots to new or lagging members, from
                        1MiB to 1024GiB. Defaults to 64MiB.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^[+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[+]?[0-9]+)? *(b|bytes?|[kmgtpe](ib?)?)?$') &&
                            [double(self.find('(?i)[0-9.]+(e[-+]?[0-9]+)?')) * (self.matches('(?i)byte') ? 1.0 :
                            {'': 1.0, 'k': 1024.0, 'm': 1048576.0, 'g': 1073741824.0, 't': 1099511627776.0,
                            'p': 1125899906842624.0, 'e': 1152921504606846976.0}[self.lowerAscii().find('[kmgtp]|e(ib?)?$').find('.')])
                            ].all(n, n >= 1048576.0 && n <= 1099511627776.0)
                          message: must be a size of at least 1MiB and at most 1024GiB, such as 64MiB
                    segmentBytes:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        Size of one WAL segment file, from 16MiB to 256MiB and at most 1/16 of storage.size.
                        Defaults to 64MiB, or less on a volume smaller than 2Gi.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^[+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[+]?[0-9]+)? *(b|bytes?|[kmgtpe](ib?)?)?$') &&
                            [double(self.find('(?i)[0-9.]+(e[-+]?[0-9]+)?')) * (self.matches('(?i)byte') ? 1.0 :
                            {'': 1.0, 'k': 1024.0, 'm': 1048576.0, 'g': 1073741824.0, 't': 1099511627776.0,
                            'p': 1125899906842624.0, 'e': 1152921504606846976.0}[self.lowerAscii().find('[kmgtp]|e(ib?)?$').find('.')])
                            ].all(n, n >= 16777216.0 && n <= 268435456.0)
                          message: must be a size from 16MiB to 256MiB, such as 64MiB
                    logLevel:
                      type: string
                      enum: [debug, info, warn, error]
                      description: Minimum severity of the members' log messages. Defaults to info.
                    auditLog:
                      type: string
                      enum: [admin, writes, reads]
                      description: >-
                        Level of the audit log, which members write to their standard output. Defaults to no audit log.
                    logKeys:
                      type: string
                      enum: [full, prefix, none]
                      description: What slow requests and traces show of keys. Defaults to full.
                    prefixMetrics:
                      type: integer
                      minimum: 0
                      maximum: 100
                      description: >-
                        Number of the largest and of the busiest key prefixes that get metrics. Anyone who can
                        scrape a member sees their names. Defaults to 0.
                    tracingEndpoint:  # pod-permission
                      type: string
                      maxLength: 270
                      pattern: '^(https?://)?[A-Za-z0-9]([-.A-Za-z0-9]*[A-Za-z0-9])?:([1-9][0-9]{0,3}|[1-5][0-9]{4})$'
                      description: >-
                        HOST:PORT of an OTLP/gRPC collector, with https:// for TLS. Members export the spans of
                        requests that their clients trace. Defaults to no tracing.
                placement:
                  type: object
                  default: {}
                  description: >-
                    Scheduling constraints for the members' pods. Changing them starts a rolling restart.
                  properties:
                    antiAffinity:
                      type: string
                      enum: [Preferred, Required]
                      default: Preferred
                      description: >-
                        Pod anti-affinity between the members. With Preferred, two members share a Node only
                        if no other Node fits. With Required, they never do.
                    nodeSelector:
                      type: object
                      maxProperties: 16
                      description: Labels that a Node must have to run a member.
                      additionalProperties:
                        type: string
                        maxLength: 63
                        description: The label value.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key, key.size() <= 317 &&
                            key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: keys must be label keys, such as topology.kubernetes.io/zone
                        - rule: self.all(key, self[key].matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'))
                          message: >-
                            label values must contain only letters, digits, '-', '_' and '.', and must start
                            and end with a letter or digit
                    tolerations:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      description: Tolerations of the members' pods, as in a Pod spec.
                      items:
                        type: object
                        description: A toleration.
                        x-kubernetes-validations:
                          - rule: (has(self.key) && self.key != '') || (has(self.operator) && self.operator == 'Exists')
                            message: operator must be Exists when key is empty
                          - rule: >-
                              !has(self.operator) || self.operator != 'Exists' || !has(self.value) ||
                              self.value == ''
                            message: value must be empty when operator is Exists
                          - rule: >-
                              !has(self.tolerationSeconds) ||
                              (has(self.effect) && self.effect == 'NoExecute')
                            message: tolerationSeconds requires effect NoExecute
                        properties:
                          key:
                            type: string
                            maxLength: 317
                            description: >-
                              The taint key to tolerate. An empty key with operator Exists matches all taints.
                            x-kubernetes-validations:
                              - rule: >-
                                  self.matches('^(([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$')
                                message: must be the key of a taint, such as node.kubernetes.io/not-ready
                          operator:
                            type: string
                            enum: [Exists, Equal]
                            description: >-
                              Equal matches the taint's key and value, and Exists matches only its key.
                              Defaults to Equal.
                          value:
                            type: string
                            maxLength: 63
                            description: The taint value to match. Must be empty with operator Exists.
                            x-kubernetes-validations:
                              - rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                                message: >-
                                  must contain only letters, digits, '-', '_' and '.', and must start and end
                                  with a letter or digit
                          effect:
                            type: string
                            enum: [NoSchedule, PreferNoSchedule, NoExecute]
                            description: The taint effect to tolerate. By default all effects are tolerated.
                          tolerationSeconds:
                            type: integer
                            format: int64
                            description: >-
                              How many seconds the pod tolerates a NoExecute taint before it is evicted. By
                              default it is never evicted.
                    priorityClassName:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        PriorityClass of the members' pods. Defaults to the global default PriorityClass.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                          message: must be the name of a PriorityClass, such as system-cluster-critical
                    topologySpreadConstraints:
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      description: >-
                        Topology spread constraints of the members' pods, as in a Pod spec. By default the
                        members are spread across zones where possible. An empty list disables that default.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(a, self.exists_one(b,
                            a.topologyKey == b.topologyKey && a.whenUnsatisfiable == b.whenUnsatisfiable))
                          message: two constraints have the same topologyKey and whenUnsatisfiable
                      items:
                        type: object
                        description: A topology spread constraint.
                        required: [maxSkew, topologyKey, whenUnsatisfiable]
                        x-kubernetes-validations:
                          - rule: "!has(self.minDomains) || self.whenUnsatisfiable == 'DoNotSchedule'"
                            message: minDomains requires whenUnsatisfiable DoNotSchedule
                        properties:
                          maxSkew:
                            type: integer
                            format: int32
                            minimum: 1
                            description: >-
                              Maximum difference in the number of matching pods between two topology domains.
                          topologyKey:
                            type: string
                            minLength: 1
                            maxLength: 317
                            pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                            description: >-
                              The Node label that defines a topology domain, such as
                              topology.kubernetes.io/zone.
                          whenUnsatisfiable:
                            type: string
                            enum: [DoNotSchedule, ScheduleAnyway]
                            description: >-
                              Whether a pod that would violate the constraint stays pending or is scheduled
                              anyway.
                          minDomains:
                            type: integer
                            format: int32
                            minimum: 1
                            description: >-
                              Minimum number of eligible domains. Requires whenUnsatisfiable DoNotSchedule.
                          nodeAffinityPolicy:
                            type: string
                            enum: [Honor, Ignore]
                            description: >-
                              With Honor, only Nodes that match the pod's node affinity and node selector are
                              counted. Defaults to Honor.
                          nodeTaintsPolicy:
                            type: string
                            enum: [Honor, Ignore]
                            description: >-
                              With Honor, only Nodes whose taints the pod tolerates are counted. Defaults to
                              Ignore.
                          labelSelector:
                            type: object
                            description: Selects the pods to count. Defaults to the members of this cluster.
                            properties:
                              matchLabels:
                                type: object
                                x-kubernetes-validations:
                                  - rule: >-
                                      self.all(key, key.size() <= 317 &&
                                      key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                                    message: keys must be label keys, such as team or example.com/team
                                maxProperties: 16
                                description: Labels that a pod must have.
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                                  pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  description: The label value.
                              matchExpressions:
                                type: array
                                maxItems: 8
                                x-kubernetes-list-type: atomic
                                description: Label requirements that a pod must all meet.
                                items:
                                  type: object
                                  description: A label requirement.
                                  required: [key, operator]
                                  x-kubernetes-validations:
                                    - rule: >-
                                        (self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)
                                      message: >-
                                        values is required for In and NotIn, and must be empty for Exists and
                                        DoesNotExist
                                  properties:
                                    key:
                                      type: string
                                      maxLength: 317
                                      pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                      description: The label key.
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: How the label is compared with values.
                                    values:
                                      type: array
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      description: >-
                                        The values to compare with. Required for In and NotIn; must be empty
                                        for Exists and DoesNotExist.
                                      items:
                                        type: string
                                        maxLength: 63
                                        pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                        description: A label value.
                    affinity:
                      type: object
                      description: >-
                        Additional affinity rules of the members' pods, as in a Pod spec. Use antiAffinity to
                        keep the members apart from each other.
                      properties:
                        nodeAffinity:
                          type: object
                          description: Rules that select the Nodes on which the members run.
                          properties:
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: object
                              description: Rules that must be met to schedule a member.
                              required: [nodeSelectorTerms]
                              properties:
                                nodeSelectorTerms:
                                  type: array
                                  minItems: 1
                                  maxItems: 8
                                  x-kubernetes-list-type: atomic
                                  description: Node selector terms. A Node must match at least one.
                                  items:
                                    type: object
                                    description: A node selector term.
                                    minProperties: 1
                                    properties:
                                      matchExpressions:
                                        type: array
                                        maxItems: 8
                                        x-kubernetes-list-type: atomic
                                        description: Label requirements that a Node must all meet.
                                        items:
                                          type: object
                                          description: A label requirement.
                                          required: [key, operator]
                                          x-kubernetes-validations:
                                            - rule: >-
                                                (self.operator == 'Exists' || self.operator == 'DoesNotExist') != (has(self.values) && size(self.values) > 0)
                                                && (!(self.operator == 'Gt' || self.operator == 'Lt') ||
                                                (size(self.values) == 1 && self.values[0].matches('^[0-9]+$')))
                                              message: >-
                                                values is required for In and NotIn, must be one integer for Gt and
                                                Lt, and must be empty for Exists and DoesNotExist
                                          properties:
                                            key:
                                              type: string
                                              maxLength: 317
                                              pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                              description: The label key.
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                              description: How the label is compared with values.
                                            values:
                                              type: array
                                              maxItems: 32
                                              x-kubernetes-list-type: atomic
                                              description: >-
                                                The values to compare with. Required for In and NotIn; one integer for
                                                Gt and Lt; must be empty for Exists and DoesNotExist.
                                              items:
                                                type: string
                                                maxLength: 63
                                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                                description: A label value.
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              description: Rules that the scheduler prefers to meet.
                              items:
                                type: object
                                description: A weighted scheduling preference.
                                required: [weight, preference]
                                properties:
                                  weight:
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 100
                                    description: >-
                                      Weight of this preference. The scheduler favors the Node with the
                                      highest sum.
                                  preference:
                                    type: object
                                    description: A node selector term.
                                    minProperties: 1
                                    properties:
                                      matchExpressions:
                                        type: array
                                        maxItems: 8
                                        x-kubernetes-list-type: atomic
                                        description: Label requirements that a Node must all meet.
                                        items:
                                          type: object
                                          description: A label requirement.
                                          required: [key, operator]
                                          x-kubernetes-validations:
                                            - rule: >-
                                                (self.operator == 'Exists' || self.operator == 'DoesNotExist') != (has(self.values) && size(self.values) > 0)
                                                && (!(self.operator == 'Gt' || self.operator == 'Lt') ||
                                                (size(self.values) == 1 && self.values[0].matches('^[0-9]+$')))
                                              message: >-
                                                values is required for In and NotIn, must be one integer for Gt and
                                                Lt, and must be empty for Exists and DoesNotExist
                                          properties:
                                            key:
                                              type: string
                                              maxLength: 317
                                              pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                              description: The label key.
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                              description: How the label is compared with values.
                                            values:
                                              type: array
                                              maxItems: 32
                                              x-kubernetes-list-type: atomic
                                              description: >-
                                                The values to compare with. Required for In and NotIn; one integer for
                                                Gt and Lt; must be empty for Exists and DoesNotExist.
                                              items:
                                                type: string
                                                maxLength: 63
                                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                                description: A label value.
                        podAffinity:
                          type: object
                          description: >-
                            Rules that schedule the members in the same topology domain as other pods.
                          properties:
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              description: Rules that must be met to schedule a member.
                              items:
                                type: object
                                description: A set of pods and the topology domain that the rule applies to.
                                required: [labelSelector, topologyKey]
                                properties:
                                  labelSelector:
                                    type: object
                                    description: Selects the pods that the rule applies to.
                                    properties:
                                      matchLabels:
                                        type: object
                                        x-kubernetes-validations:
                                          - rule: >-
                                              self.all(key, key.size() <= 317 &&
                                              key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                                            message: keys must be label keys, such as team or example.com/team
                                        maxProperties: 16
                                        description: Labels that a pod must have.
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                          pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                          description: The label value.
                                      matchExpressions:
                                        type: array
                                        maxItems: 8
                                        x-kubernetes-list-type: atomic
                                        description: Label requirements that a pod must all meet.
                                        items:
                                          type: object
                                          description: A label requirement.
                                          required: [key, operator]
                                          x-kubernetes-validations:
                                            - rule: >-
                                                (self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)
                                              message: >-
                                                values is required for In and NotIn, and must be empty for Exists and
                                                DoesNotExist
                                          properties:
                                            key:
                                              type: string
                                              maxLength: 317
                                              pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                              description: The label key.
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist]
                                              description: How the label is compared with values.
                                            values:
                                              type: array
                                              maxItems: 32
                                              x-kubernetes-list-type: atomic
                                              description: >-
                                                The values to compare with. Required for In and NotIn; must be empty
                                                for Exists and DoesNotExist.
                                              items:
                                                type: string
                                                maxLength: 63
                                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                                description: A label value.
                                  namespaces:
                                    type: array
                                    maxItems: 16
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Namespaces of the selected pods. Defaults to the namespace of the
                                      AspenCluster.
                                    items:
                                      type: string
                                      maxLength: 63
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      description: A namespace name.
                                  topologyKey:
                                    type: string
                                    minLength: 1
                                    maxLength: 317
                                    pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                    description: >-
                                      The Node label that defines a topology domain, such as
                                      kubernetes.io/hostname.
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              description: Rules that the scheduler prefers to meet.
                              items:
                                type: object
                                description: A weighted scheduling preference.
                                required: [weight, podAffinityTerm]
                                properties:
                                  weight:
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 100
                                    description: >-
                                      Weight of this preference. The scheduler favors the Node with the
                                      highest sum.
                                  podAffinityTerm:
                                    type: object
                                    description: >-
                                      A set of pods and the topology domain that the rule applies to.
                                    required: [labelSelector, topologyKey]
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Selects the pods that the rule applies to.
                                        properties:
                                          matchLabels:
                                            type: object
                                            x-kubernetes-validations:
                                              - rule: >-
                                                  self.all(key, key.size() <= 317 &&
                                                  key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                                                message: keys must be label keys, such as team or example.com/team
                                            maxProperties: 16
                                            description: Labels that a pod must have.
                                            additionalProperties:
                                              type: string
                                              maxLength: 63
                                              pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                              description: The label value.
                                          matchExpressions:
                                            type: array
                                            maxItems: 8
                                            x-kubernetes-list-type: atomic
                                            description: Label requirements that a pod must all meet.
                                            items:
                                              type: object
                                              description: A label requirement.
                                              required: [key, operator]
                                              x-kubernetes-validations:
                                                - rule: >-
                                                    (self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)
                                                  message: >-
                                                    values is required for In and NotIn, and must be empty for Exists and
                                                    DoesNotExist
                                              properties:
                                                key:
                                                  type: string
                                                  maxLength: 317
                                                  pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                                  description: The label key.
                                                operator:
                                                  type: string
                                                  enum: [In, NotIn, Exists, DoesNotExist]
                                                  description: How the label is compared with values.
                                                values:
                                                  type: array
                                                  maxItems: 32
                                                  x-kubernetes-list-type: atomic
                                                  description: >-
                                                    The values to compare with. Required for In and NotIn; must be empty
                                                    for Exists and DoesNotExist.
                                                  items:
                                                    type: string
                                                    maxLength: 63
                                                    pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                                    description: A label value.
                                      namespaces:
                                        type: array
                                        maxItems: 16
                                        x-kubernetes-list-type: atomic
                                        description: >-
                                          Namespaces of the selected pods. Defaults to the namespace of the
                                          AspenCluster.
                                        items:
                                          type: string
                                          maxLength: 63
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                          description: A namespace name.
                                      topologyKey:
                                        type: string
                                        minLength: 1
                                        maxLength: 317
                                        pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                        description: >-
                                          The Node label that defines a topology domain, such as
                                          kubernetes.io/hostname.
                        podAntiAffinity:
                          type: object
                          description: Rules that keep the members out of the topology domain of other pods.
                          properties:
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              description: Rules that must be met to schedule a member.
                              items:
                                type: object
                                description: A set of pods and the topology domain that the rule applies to.
                                required: [labelSelector, topologyKey]
                                properties:
                                  labelSelector:
                                    type: object
                                    description: Selects the pods that the rule applies to.
                                    properties:
                                      matchLabels:
                                        type: object
                                        x-kubernetes-validations:
                                          - rule: >-
                                              self.all(key, key.size() <= 317 &&
                                              key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                                            message: keys must be label keys, such as team or example.com/team
                                        maxProperties: 16
                                        description: Labels that a pod must have.
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                          pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                          description: The label value.
                                      matchExpressions:
                                        type: array
                                        maxItems: 8
                                        x-kubernetes-list-type: atomic
                                        description: Label requirements that a pod must all meet.
                                        items:
                                          type: object
                                          description: A label requirement.
                                          required: [key, operator]
                                          x-kubernetes-validations:
                                            - rule: >-
                                                (self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)
                                              message: >-
                                                values is required for In and NotIn, and must be empty for Exists and
                                                DoesNotExist
                                          properties:
                                            key:
                                              type: string
                                              maxLength: 317
                                              pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                              description: The label key.
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist]
                                              description: How the label is compared with values.
                                            values:
                                              type: array
                                              maxItems: 32
                                              x-kubernetes-list-type: atomic
                                              description: >-
                                                The values to compare with. Required for In and NotIn; must be empty
                                                for Exists and DoesNotExist.
                                              items:
                                                type: string
                                                maxLength: 63
                                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                                description: A label value.
                                  namespaces:
                                    type: array
                                    maxItems: 16
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Namespaces of the selected pods. Defaults to the namespace of the
                                      AspenCluster.
                                    items:
                                      type: string
                                      maxLength: 63
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      description: A namespace name.
                                  topologyKey:
                                    type: string
                                    minLength: 1
                                    maxLength: 317
                                    pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                    description: >-
                                      The Node label that defines a topology domain, such as
                                      kubernetes.io/hostname.
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              description: Rules that the scheduler prefers to meet.
                              items:
                                type: object
                                description: A weighted scheduling preference.
                                required: [weight, podAffinityTerm]
                                properties:
                                  weight:
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 100
                                    description: >-
                                      Weight of this preference. The scheduler favors the Node with the
                                      highest sum.
                                  podAffinityTerm:
                                    type: object
                                    description: >-
                                      A set of pods and the topology domain that the rule applies to.
                                    required: [labelSelector, topologyKey]
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Selects the pods that the rule applies to.
                                        properties:
                                          matchLabels:
                                            type: object
                                            x-kubernetes-validations:
                                              - rule: >-
                                                  self.all(key, key.size() <= 317 &&
                                                  key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                                                message: keys must be label keys, such as team or example.com/team
                                            maxProperties: 16
                                            description: Labels that a pod must have.
                                            additionalProperties:
                                              type: string
                                              maxLength: 63
                                              pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                              description: The label value.
                                          matchExpressions:
                                            type: array
                                            maxItems: 8
                                            x-kubernetes-list-type: atomic
                                            description: Label requirements that a pod must all meet.
                                            items:
                                              type: object
                                              description: A label requirement.
                                              required: [key, operator]
                                              x-kubernetes-validations:
                                                - rule: >-
                                                    (self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)
                                                  message: >-
                                                    values is required for In and NotIn, and must be empty for Exists and
                                                    DoesNotExist
                                              properties:
                                                key:
                                                  type: string
                                                  maxLength: 317
                                                  pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                                  description: The label key.
                                                operator:
                                                  type: string
                                                  enum: [In, NotIn, Exists, DoesNotExist]
                                                  description: How the label is compared with values.
                                                values:
                                                  type: array
                                                  maxItems: 32
                                                  x-kubernetes-list-type: atomic
                                                  description: >-
                                                    The values to compare with. Required for In and NotIn; must be empty
                                                    for Exists and DoesNotExist.
                                                  items:
                                                    type: string
                                                    maxLength: 63
                                                    pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                                    description: A label value.
                                      namespaces:
                                        type: array
                                        maxItems: 16
                                        x-kubernetes-list-type: atomic
                                        description: >-
                                          Namespaces of the selected pods. Defaults to the namespace of the
                                          AspenCluster.
                                        items:
                                          type: string
                                          maxLength: 63
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                          description: A namespace name.
                                      topologyKey:
                                        type: string
                                        minLength: 1
                                        maxLength: 317
                                        pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                        description: >-
                                          The Node label that defines a topology domain, such as
                                          kubernetes.io/hostname.
                podLabels:
                  type: object
                  maxProperties: 32
                  description: >-
                    Additional labels for all pods of the cluster. Labels that the operator or Kubernetes sets
                    are reserved. Changing them starts a rolling restart.
                  additionalProperties:
                    type: string
                    maxLength: 63
                    description: The label value.
                  x-kubernetes-validations:
                    - rule: >-
                        self.all(key, key.size() <= 317 &&
                        key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: keys must be qualified names, such as example.com/team
                    - rule: self.all(key, self[key].matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'))
                      message: >-
                        label values must contain only letters, digits, '-', '_' and '.', and must start and
                        end with a letter or digit
                    - rule: >-
                        !self.exists(key, key.startsWith('aspen.io/') || key == 'controller-revision-hash' ||
                        key.startsWith('statefulset.kubernetes.io/') || key == 'apps.kubernetes.io/pod-index' ||
                        key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component',
                        'app.kubernetes.io/part-of', 'app.kubernetes.io/managed-by'])
                      message: >-
                        must not contain labels reserved for the operator or Kubernetes, such as aspen.io/*
                        and app.kubernetes.io/name
                podAnnotations:
                  type: object
                  maxProperties: 32
                  description: >-
                    Additional annotations for all pods of the cluster. The prefix aspen.io/ is reserved.
                    Changing them starts a rolling restart, so you can set a timestamp here to request one.
                  additionalProperties:
                    type: string
                    maxLength: 4096
                    description: The annotation value.
                  x-kubernetes-validations:
                    - rule: >-
                        self.all(key, key.size() <= 317 &&
                        key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: keys must be qualified names, such as example.com/team
                    - rule: >-
                        !self.exists(key, key.startsWith('aspen.io/'))
                      message: the annotation prefix aspen.io/ is reserved for the operator
                env:  # pod-permission
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  description: >-
                    Additional environment variables of the members. ASPEN_* variables set node flags, and
                    override settings. Changing them starts a rolling restart.
                  items:
                    type: object
                    description: An environment variable.
                    required: [name]
                    x-kubernetes-validations:
                      - rule: "!has(self.value) || !has(self.valueFrom)"
                        message: set either value or valueFrom
                    properties:
                      name:
                        type: string
                        maxLength: 253
                        pattern: '^[-._a-zA-Z][-._a-zA-Z0-9]*$'
                        description: The name of the variable.
                        x-kubernetes-validations:
                          - rule: >-
                              !self.matches('^ASPEN_(NAME|CONFIG|(DATA|CONTROL)_DIR|ROOT_COMMON_NAME|CLIENT_CERTIFICATE|PEER_TRANSPORT|(LISTEN|ADVERTISE|INITIAL|CLIENT_TLS|PEER_TLS)_.*)$')
                            message: is reserved, because the operator sets the members' names, paths, addresses and TLS
                      value:
                        type: string
                        maxLength: 32768
                        description: The value. $(NAME) expands to an earlier variable.
                      valueFrom:
                        type: object
                        minProperties: 1
                        maxProperties: 1
                        description: The source of the value.
                        properties:
                          secretKeyRef:
                            type: object
                            description: A key of a Secret in the cluster's namespace.
                            required: [name, key]
                            properties:
                              name:
                                type: string
                                maxLength: 253
                                pattern: '^[a-z0-9]((-*|[.])[a-z0-9])*$'
                                description: The name of the Secret.
                              key:
                                type: string
                                maxLength: 253
                                pattern: '^[.]?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$'
                                description: The key.
                              optional:
                                type: boolean
                                description: If true, the pod also starts without the Secret or the key.
                          configMapKeyRef:
                            type: object
                            description: A key of a ConfigMap in the cluster's namespace.
                            required: [name, key]
                            properties:
                              name:
                                type: string
                                maxLength: 253
                                pattern: '^[a-z0-9]((-*|[.])[a-z0-9])*$'
                                description: The name of the ConfigMap.
                              key:
                                type: string
                                maxLength: 253
                                pattern: '^[.]?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$'
                                description: The key.
                              optional:
                                type: boolean
                                description: If true, the pod also starts without the ConfigMap or the key.
                          fieldRef:
                            type: object
                            description: A field of the pod.
                            required: [fieldPath]
                            properties:
                              apiVersion:
                                type: string
                                maxLength: 2
                                pattern: '^v1$'
                                description: The API version of the pod, v1.
                              fieldPath:
                                type: string
                                maxLength: 400
                                pattern: '^(metadata[.](name|namespace|uid|(labels|annotations)\[''([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?''\])|spec[.](nodeName|serviceAccountName)|status[.](host|pod)IPs?)$'
                                description: The path of the field, such as status.hostIP.
                helperPods:
                  type: object
                  description: >-
                    The pods for backup, restore, recovery, migration and a standby's follower. They also take
                    placement, podLabels and podAnnotations from this spec.
                  properties:
                    resources:
                      type: object
                      description: >-
                        Resource requests and limits, which replace the defaults. Restore and recovery default
                        to spec.resources. The others request 50m and 192Mi, and are limited to 512Mi and to
                        the members' CPU limit, if any, but at most one CPU.
                      x-kubernetes-validations:
                        - rule: >-
                            !has(self.requests) || !has(self.limits) || !has(self.requests.cpu) ||
                            !has(self.limits.cpu) || !isQuantity(string(self.requests.cpu)) ||
                            !isQuantity(string(self.limits.cpu)) ||
                            quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu))) <= 0
                          message: requests.cpu must not exceed limits.cpu
                          fieldPath: .requests
                        - rule: >-
                            !has(self.requests) || !has(self.limits) || !has(self.requests.memory) ||
                            !has(self.limits.memory) || !isQuantity(string(self.requests.memory)) ||
                            !isQuantity(string(self.limits.memory)) ||
                            quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory))) <= 0
                          message: requests.memory must not exceed limits.memory
                          fieldPath: .requests
                        - rule: >-
                            !has(self.requests) || !has(self.limits) ||
                            !has(self.requests.ephemeral__dash__storage) ||
                            !has(self.limits.ephemeral__dash__storage) ||
                            !isQuantity(string(self.requests.ephemeral__dash__storage)) ||
                            !isQuantity(string(self.limits.ephemeral__dash__storage)) ||
                            quantity(string(self.requests.ephemeral__dash__storage)).compareTo(
                            quantity(string(self.limits.ephemeral__dash__storage))) <= 0
                          message: requests.ephemeral-storage must not exceed limits.ephemeral-storage
                          fieldPath: .requests
                      properties:
                        requests:
                          type: object
                          description: Resources reserved for each pod.
                          properties:
                            cpu:
                              x-kubernetes-int-or-string: true
                              anyOf: [{type: integer}, {type: string}]
                              maxLength: 20
                              description: CPU in cores, such as 2 or 500m.
                              x-kubernetes-validations:
                                - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                                  message: must be a quantity greater than zero, such as 2 or 500m
                            memory:
                              x-kubernetes-int-or-string: true
                              anyOf: [{type: integer}, {type: string}]
                              maxLength: 20
                              description: Memory in bytes, at least 64Mi.
                              x-kubernetes-validations:
                                - rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('64Mi')) >= 0
                                  message: must be a quantity of at least 64Mi, such as 1Gi
                            ephemeral-storage:
                              x-kubernetes-int-or-string: true
                              anyOf: [{type: integer}, {type: string}]
                              maxLength: 20
                              description: Local ephemeral storage in bytes, such as 256Mi.
                              x-kubernetes-validations:
                                - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                                  message: must be a quantity greater than zero, such as 256Mi
                        limits:
                          type: object
                          description: Maximum resources that each pod may use.
                          properties:
                            cpu:
                              x-kubernetes-int-or-string: true
                              anyOf: [{type: integer}, {type: string}]
                              maxLength: 20
                              description: CPU in cores, such as 2 or 500m.
                              x-kubernetes-validations:
                                - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                                  message: must be a quantity greater than zero, such as 2 or 500m
                            memory:
                              x-kubernetes-int-or-string: true
                              anyOf: [{type: integer}, {type: string}]
                              maxLength: 20
                              description: >-
                                Memory in bytes, at least 256Mi.
                              x-kubernetes-validations:
                                - rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('256Mi')) >= 0
                                  message: must be a quantity of at least 256Mi, such as 1Gi
                            ephemeral-storage:
                              x-kubernetes-int-or-string: true
                              anyOf: [{type: integer}, {type: string}]
                              maxLength: 20
                              description: Local ephemeral storage in bytes, such as 256Mi.
                              x-kubernetes-validations:
                                - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                                  message: must be a quantity greater than zero, such as 256Mi
                    env:  # pod-permission
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      description: >-
                        Additional environment variables, such as HTTPS_PROXY. A variable that the operator sets
                        from another field keeps that value.
                      items:
                        type: object
                        description: An environment variable.
                        required: [name]
                        x-kubernetes-validations:
                          - rule: "!has(self.value) || !has(self.valueFrom)"
                            message: set either value or valueFrom
                        properties:
                          name:
                            type: string
                            maxLength: 253
                            pattern: '^[-._a-zA-Z][-._a-zA-Z0-9]*$'
                            description: The name of the variable.
                          value:
                            type: string
                            maxLength: 32768
                            description: The value. $(NAME) expands to an earlier variable.
                          valueFrom:
                            type: object
                            minProperties: 1
                            maxProperties: 1
                            description: The source of the value.
                            properties:
                              secretKeyRef:
                                type: object
                                description: A key of a Secret in the cluster's namespace.
                                required: [name, key]
                                properties:
                                  name:
                                    type: string
                                    maxLength: 253
                                    pattern: '^[a-z0-9]((-*|[.])[a-z0-9])*$'
                                    description: The name of the Secret.
                                  key:
                                    type: string
                                    maxLength: 253
                                    pattern: '^[.]?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$'
                                    description: The key.
                                  optional:
                                    type: boolean
                                    description: If true, the pod also starts without the Secret or the key.
                              configMapKeyRef:
                                type: object
                                description: A key of a ConfigMap in the cluster's namespace.
                                required: [name, key]
                                properties:
                                  name:
                                    type: string
                                    maxLength: 253
                                    pattern: '^[a-z0-9]((-*|[.])[a-z0-9])*$'
                                    description: The name of the ConfigMap.
                                  key:
                                    type: string
                                    maxLength: 253
                                    pattern: '^[.]?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$'
                                    description: The key.
                                  optional:
                                    type: boolean
                                    description: If true, the pod also starts without the ConfigMap or the key.
                              fieldRef:
                                type: object
                                description: A field of the pod.
                                required: [fieldPath]
                                properties:
                                  apiVersion:
                                    type: string
                                    maxLength: 2
                                    pattern: '^v1$'
                                    description: The API version of the pod, v1.
                                  fieldPath:
                                    type: string
                                    maxLength: 400
                                    pattern: '^(metadata[.](name|namespace|uid|(labels|annotations)\[''([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?''\])|spec[.](nodeName|serviceAccountName)|status[.](host|pod)IPs?)$'
                                    description: The path of the field, such as status.hostIP.
                clientService:
                  type: object
                  description: The Service NAME-client, through which clients reach the members.
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.loadBalancerSourceRanges) || size(self.loadBalancerSourceRanges) == 0 ||
                        (has(self.type) && self.type == 'LoadBalancer')
                      message: loadBalancerSourceRanges needs type LoadBalancer
                  properties:
                    loadBalancerSourceRanges:
                      type: array
                      maxItems: 1000
                      description: The client addresses that the load balancer admits. Defaults to all.
                      items:
                        type: string
                        maxLength: 49
                        pattern: '(?i)^(((25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])[.]){3}(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])/([12]?[0-9]|3[0-2])|(([0-9a-f]{1,4}:){7}[0-9a-f]{1,4}|([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?::([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?|[0-9a-f:]+:([0-9]+[.]){3}[0-9]+)/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$'
                        description: An address range in CIDR notation, such as 192.0.2.0/24.
                    type:
                      type: string
                      enum: [ClusterIP, NodePort, LoadBalancer]
                      description: >-
                        Type of the Service. Defaults to ClusterIP. For external clients, also list the
                        external names and addresses in tls.extraNames.
                    annotations:
                      type: object
                      maxProperties: 32
                      description: >-
                        Additional annotations for the Service, such as those that configure a cloud load
                        balancer. The prefix aspen.io/ is reserved.
                      additionalProperties:
                        type: string
                        maxLength: 4096
                        description: The annotation value.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key, key.size() <= 317 &&
                            key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: keys must be qualified names, such as example.com/team
                        - rule: >-
                            !self.exists(key, key.startsWith('aspen.io/'))
                          message: the annotation prefix aspen.io/ is reserved for the operator
                peerTransport:
                  type: string
                  enum: [tcp, quic, quic-or-tcp]
                  description: >-
                    Transport for peer connections. QUIC uses UDP port 2380, which network policies must
                    allow. Defaults to tcp. Changing it starts a rolling restart. With tls.mode Disabled,
                    quic-or-tcp is the required step between tcp and quic.
                clusterDomain:
                  type: string
                  minLength: 1
                  maxLength: 190
                  description: >-
                    DNS domain of the Kubernetes cluster, used in the members' certificates. Defaults to
                    cluster.local.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?([.][a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$')
                      message: must be a lowercase DNS domain without a trailing dot, such as cluster.local
                backup:
                  type: object
                  description: Scheduled and continuous backup, and retention.
                  required: [to]
                  properties:
                    schedule:
                      type: string
                      minLength: 6
                      maxLength: 100
                      description: >-
                        Backup schedule in five-field cron format, such as "0 3 * * *" for 03:00 every day, or
                        a shorthand such as @hourly. The first backup starts immediately. Without a schedule,
                        backups run only when you create an AspenBackup.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^@(hourly|daily|midnight|weekly|monthly|yearly)$') ||
                            (self.split(' ').size() == 5 &&
                            self.split(' ')[0].matches('(?i)^([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?(,([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?)*$') &&
                            self.split(' ')[1].matches('(?i)^([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?(,([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?)*$') &&
                            self.split(' ')[2].matches('(?i)^([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?)*$') &&
                            self.split(' ')[3].matches('(?i)^([*]|(0?[1-9]|1[0-2]|JAN|FEB|MAR|APR|MAY|JUN|JUL|AUG|SEP|OCT|NOV|DEC)(-(0?[1-9]|1[0-2]|JAN|FEB|MAR|APR|MAY|JUN|JUL|AUG|SEP|OCT|NOV|DEC))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|1[0-2]|JAN|FEB|MAR|APR|MAY|JUN|JUL|AUG|SEP|OCT|NOV|DEC)(-(0?[1-9]|1[0-2]|JAN|FEB|MAR|APR|MAY|JUN|JUL|AUG|SEP|OCT|NOV|DEC))?)(/[1-9][0-9]?)?)*$') &&
                            self.split(' ')[4].matches('(?i)^([*]|([0-7]|SUN|MON|TUE|WED|THU|FRI|SAT)(-([0-7]|SUN|MON|TUE|WED|THU|FRI|SAT))?)(/[1-9][0-9]?)?(,([*]|([0-7]|SUN|MON|TUE|WED|THU|FRI|SAT)(-([0-7]|SUN|MON|TUE|WED|THU|FRI|SAT))?)(/[1-9][0-9]?)?)*$'))
                          message: >-
                            must be a cron schedule with five fields (minute, hour, day, month, weekday), such
                            as "0 3 * * *", or one of @hourly, @daily, @weekly, @monthly and @yearly
                    timeZone:
                      type: string
                      minLength: 1
                      maxLength: 64
                      description: IANA time zone of the schedule, such as Europe/Berlin. Defaults to UTC.
                      x-kubernetes-validations:
                        # getHours() fails with "unknown time zone" for a name that does not exist.
                        - rule: >-
                            self.matches('^[A-Z][-+_/A-Za-z0-9]*$') && self != 'Local' &&
                            timestamp('2030-01-01T00:00:00Z').getHours(self) >= 0
                          message: must be an IANA time zone, such as Europe/Berlin
                    keepFor:
                      type: string
                      minLength: 2
                      maxLength: 20
                      description: >-
                        Retention by age, such as 30d or 36h. A backup is deleted only when it is older than
                        keepFor and not among the newest keep backups.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('[1-9]') &&
                            self.matches('^(([0-9]{1,4}([.][0-9]{1,3})? *(d|days?)|[0-9]{1,5}([.][0-9]{1,3})? *(h|hrs?|hours?)|[0-9]{1,7}([.][0-9]{1,3})? *(m|mins?|minutes?)|[0-9]{1,9}([.][0-9]{1,3})? *(s|secs?|seconds?)) *){1,4}$')
                          message: must be a duration in d, h, m or s, such as 30d
                    takeOver:
                      type: string
                      minLength: 1
                      maxLength: 64
                      description: >-
                        Set to this cluster's status.clusterId to declare that it replaces the clusters that
                        it was restored or recovered from. Retention then also deletes their backups, and a
                        restore chooses this cluster. Any other ID has no effect, so a copied manifest is safe.
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9a-f]{16}$')
                          message: must be the 16 hex digits of status.clusterId
                    changes:
                      type: boolean
                      description: >-
                        Enables continuous backup for point-in-time recovery. A Deployment saves all changes
                        between backups to the backup location. Defaults to false.
                    keep:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 10000
                      default: 30
                      description: >-
                        Retention by count, the number of backups to keep. Older backups are deleted after a
                        new backup has been verified.
                    to:
                      type: object
                      description: The backup location. Set exactly one of s3 and claim.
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
                                URL of an S3-compatible store, such as https://minio.example.com:9000.
                                Defaults to Amazon S3.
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
                                AWS_SECRET_ACCESS_KEY. All its keys become environment variables, so it can
                                also hold AWS_SESSION_TOKEN. Required unless serviceAccountName is set.
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                                  message: must be the name of a Secret, such as backup-credentials
                            caSecret:  # pod-permission
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: >-
                                Name of a Secret in this namespace whose key ca.crt holds the CA certificate
                                of the endpoint. By default the public CAs are trusted.
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                                  message: must be the name of a Secret, such as store-ca
                            addressingStyle:
                              type: string
                              enum: [Path, Virtual]
                              description: >-
                                Whether requests name the bucket in the URL path or in the host name. Defaults
                                to Virtual for Amazon S3 and to Path for other stores.
                        serviceAccountName:  # pod-permission
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            ServiceAccount of the pods that access this location. With IRSA or EKS Pod
                            Identity, it replaces s3.secret.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                              message: must be the name of a ServiceAccount, such as backups
                        encryptionSecret:  # pod-permission
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            Name of a Secret in this namespace whose entry "key" holds the key that encrypts
                            and decrypts the backups. Generate the key with "aspenctl backup key". By default
                            backups are not encrypted.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                              message: must be the name of a Secret, such as backup-key
                        claim:  # pod-permission
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            Name of a PersistentVolumeClaim in this namespace that holds the backups. Pods on
                            any Node must be able to mount it.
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
                bootstrap:
                  type: object
                  description: >-
                    The initial data of a new cluster. Set at most one of backup and etcd. Ignored once the
                    cluster has data.
                  x-kubernetes-validations:
                    - rule: "!has(self.backup) || !has(self.etcd)"
                      message: backup and etcd are mutually exclusive
                  properties:
                    etcd:
                      type: object
                      description: >-
                        Migrates from a running etcd cluster. The operator copies all keys and leases and
                        replicates changes until you set switch. The cluster is read-only until then, or
                        until you remove this field. status.etcd shows the progress.
                      required: [endpoints]
                      properties:
                        endpoints:  # pod-permission
                          type: array
                          minItems: 1
                          maxItems: 16
                          description: Client endpoints of the etcd members.
                          items:
                            type: string
                            minLength: 3
                            maxLength: 253
                            description: >-
                              An endpoint with host and port, such as https://etcd.example.com:2379.
                            x-kubernetes-validations:
                              - rule: self.matches('^(https?://)?([A-Za-z0-9]([-A-Za-z0-9._]*[A-Za-z0-9])?|[[][0-9A-Fa-f:.]+[]]):0*([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$')
                                message: must be a host and a port, such as https://etcd.example.com:2379
                        secret:  # pod-permission
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            Name of a Secret in this namespace with ca.crt, tls.crt and tls.key for connecting
                            to etcd over TLS. By default the connection is plaintext.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                              message: must be the name of a Secret, such as etcd-client
                        loginSecret:  # pod-permission
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            Name of a Secret in this namespace with the username and password of an etcd user
                            that has the role root.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                              message: must be the name of a Secret, such as etcd-login
                        switch:
                          type: boolean
                          description: >-
                            Set to true to cut over. The operator makes etcd reject all writes except deletes,
                            copies the remaining changes and stops replicating.
                    backup:
                      type: object
                      description: >-
                        Restores a backup. The restored cluster starts at a revision above any that the source
                        cluster can have issued. Set at most one of name, until and revision.
                      required: [from]
                      x-kubernetes-validations:
                        - rule: "!has(self.name) || !has(self.until)"
                          message: name and until are mutually exclusive
                        - rule: "!has(self.revision) || (!has(self.name) && !has(self.until))"
                          message: revision cannot be combined with name or until
                        - rule: "!has(self.name) || !has(self.clusterId)"
                          message: name and clusterId are mutually exclusive
                      properties:
                        clusterId:
                          type: string
                          minLength: 1
                          maxLength: 64
                          description: >-
                            ID of the cluster whose backups are restored. Set it if several clusters share
                            the location and the latest backup is of one that has not taken over.
                          x-kubernetes-validations:
                            - rule: self.matches('^[0-9a-f]{16}$')
                              message: must be the 16 hex digits of status.clusterId
                        from:
                          type: object
                          description: >-
                            The location to restore from, as in spec.backup.to of the source cluster. Set
                            exactly one of s3 and claim.
                          x-kubernetes-validations:
                            - rule: has(self.s3) != has(self.claim)
                              message: exactly one of s3 and claim must be set
                            - rule: "!has(self.s3) || has(self.s3.secret) || has(self.serviceAccountName)"
                              message: s3.secret is required unless serviceAccountName is set
                              fieldPath: .s3.secret
                          properties:
                            s3:
                              type: object
                              description: >-
                                A bucket in Amazon S3 or an S3-compatible store such as MinIO or Ceph.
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
                                        must be a bucket name of lowercase letters, digits, '-' and '.', such
                                        as backups
                                endpoint:  # pod-permission
                                  type: string
                                  minLength: 8
                                  maxLength: 253
                                  description: >-
                                    URL of an S3-compatible store, such as https://minio.example.com:9000.
                                    Defaults to Amazon S3.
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
                                    AWS_SECRET_ACCESS_KEY. All its keys become environment variables, so it
                                    can also hold AWS_SESSION_TOKEN. Required unless serviceAccountName is
                                    set.
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                                      message: must be the name of a Secret, such as backup-credentials
                                caSecret:  # pod-permission
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  description: >-
                                    Name of a Secret in this namespace whose key ca.crt holds the CA
                                    certificate of the endpoint. By default the public CAs are trusted.
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                                      message: must be the name of a Secret, such as store-ca
                                addressingStyle:
                                  type: string
                                  enum: [Path, Virtual]
                                  description: >-
                                    Whether requests name the bucket in the URL path or in the host name.
                                    Defaults to Virtual for Amazon S3 and to Path for other stores.
                            serviceAccountName:  # pod-permission
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: >-
                                ServiceAccount of the pods that access this location. With IRSA or EKS Pod
                                Identity, it replaces s3.secret.
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                                  message: must be the name of a ServiceAccount, such as backups
                            encryptionSecret:  # pod-permission
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: >-
                                Name of a Secret in this namespace whose entry "key" holds the key that
                                encrypts and decrypts the backups. Generate the key with "aspenctl backup
                                key". By default backups are not encrypted.
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                                  message: must be the name of a Secret, such as backup-key
                            claim:  # pod-permission
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: >-
                                Name of a PersistentVolumeClaim in this namespace that holds the backups. Pods
                                on any Node must be able to mount it.
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                                  message: must be the name of a PersistentVolumeClaim, such as backups
                            path:
                              type: string
                              minLength: 1
                              maxLength: 512
                              description: >-
                                Directory of the source cluster's backups in the bucket or volume. Defaults to
                                NAMESPACE/NAME of the new cluster.
                              x-kubernetes-validations:
                                - rule: >-
                                    self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*(/[A-Za-z0-9_][-A-Za-z0-9_.]*)*$')
                                  message: must be a relative path without a trailing slash, such as team/shop
                        revision:
                          type: integer
                          format: int64
                          minimum: 1
                          description: >-
                            Point-in-time recovery to this revision. Requires that the source cluster had
                            spec.backup.changes enabled.
                        until:
                          type: string
                          minLength: 12
                          maxLength: 64
                          description: >-
                            Point-in-time recovery to this time, which must include a time zone, such as
                            2031-04-01T12:30:00Z. Requires that the source cluster had spec.backup.changes
                            enabled.
                          x-kubernetes-validations:
                            - rule: self.matches('^[0-9]{4}-?[01]?[0-9]-?[0-3]?[0-9][Tt ][0-2]?[0-9]:?[0-5]?[0-9](:?[0-6]?[0-9]([.,][0-9]+)?)? *([Zz]|[-+][0-2][0-9](:?[0-5][0-9])?)$')
                              message: must be a timestamp with a time zone, such as 2031-04-01T12:30:00Z
                        name:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            File name of the backup to restore, the last part of an AspenBackup's status.file.
                            Defaults to the latest intact backup.
                          x-kubernetes-validations:
                            - rule: self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*$')
                              message: >-
                                must be a file name without a directory, such as aspen-20310401T030000Z.db
                standby:
                  type: object
                  description: >-
                    Replication from or to a cluster at another site. Each change of role names a timeline or a
                    token and takes effect once, so removing a field or applying an older manifest changes no
                    role. status.standby shows the role.
                  properties:
                    source:
                      type: object
                      description: >-
                        What the cluster follows unless it is the primary. A new cluster with this field starts
                        as a standby. Set exactly one of endpoints and backup.
                      x-kubernetes-validations:
                        - rule: has(self.endpoints) != has(self.backup)
                          message: exactly one of endpoints and backup must be set
                        - rule: has(self.endpoints) || !(has(self.secret) || has(self.loginSecret))
                          message: secret and loginSecret need endpoints
                      properties:
                        endpoints:  # pod-permission
                          type: array
                          minItems: 1
                          maxItems: 16
                          description: Client endpoints of the primary.
                          items:
                            type: string
                            maxLength: 253
                            pattern: '^(https?://)?([A-Za-z0-9]([-A-Za-z0-9._]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\]):0*([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$'
                            description: An endpoint with host and port, such as https://east.example.com:2379.
                        secret:  # pod-permission
                          type: string
                          maxLength: 253
                          pattern: '^[a-z0-9]((-*|[.])[a-z0-9])*$'
                          description: >-
                            Name of a Secret in this namespace with ca.crt, tls.crt and tls.key of an
                            administrator of the primary, such as a copy of its Secret NAME-client-tls. By
                            default the connection is plaintext.
                        loginSecret:  # pod-permission
                          type: string
                          maxLength: 253
                          pattern: '^[a-z0-9]((-*|[.])[a-z0-9])*$'
                          description: >-
                            Name of a Secret in this namespace with the username and password of a user of the
                            primary that has the role root.
                        backup:
                          type: object
                          description: >-
                            The primary's backup location, as in its spec.backup.to. The primary needs
                            spec.backup.changes. Set exactly one of s3 and claim.
                          x-kubernetes-validations:
                            - rule: has(self.s3) != has(self.claim)
                              message: exactly one of s3 and claim must be set
                            - rule: "!has(self.s3) || has(self.s3.secret) || has(self.serviceAccountName)"
                              message: s3.secret is required unless serviceAccountName is set
                              fieldPath: .s3.secret
                          properties:
                            s3:
                              type: object
                              description: >-
                                A bucket in Amazon S3 or an S3-compatible store such as MinIO or Ceph.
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
                                        must be a bucket name of lowercase letters, digits, '-' and '.', such
                                        as backups
                                endpoint:  # pod-permission
                                  type: string
                                  minLength: 8
                                  maxLength: 253
                                  description: >-
                                    URL of an S3-compatible store, such as https://minio.example.com:9000.
                                    Defaults to Amazon S3.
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
                                    AWS_SECRET_ACCESS_KEY. All its keys become environment variables, so it
                                    can also hold AWS_SESSION_TOKEN. Required unless serviceAccountName is
                                    set.
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                                      message: must be the name of a Secret, such as backup-credentials
                                caSecret:  # pod-permission
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  description: >-
                                    Name of a Secret in this namespace whose key ca.crt holds the CA
                                    certificate of the endpoint. By default the public CAs are trusted.
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                                      message: must be the name of a Secret, such as store-ca
                                addressingStyle:
                                  type: string
                                  enum: [Path, Virtual]
                                  description: >-
                                    Whether requests name the bucket in the URL path or in the host name.
                                    Defaults to Virtual for Amazon S3 and to Path for other stores.
                            serviceAccountName:  # pod-permission
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: >-
                                ServiceAccount of the pods that access this location. With IRSA or EKS Pod
                                Identity, it replaces s3.secret.
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                                  message: must be the name of a ServiceAccount, such as backups
                            encryptionSecret:  # pod-permission
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: >-
                                Name of a Secret in this namespace whose entry "key" holds the key that
                                encrypts and decrypts the backups. Generate the key with "aspenctl backup
                                key". By default backups are not encrypted.
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                                  message: must be the name of a Secret, such as backup-key
                            claim:  # pod-permission
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: >-
                                Name of a PersistentVolumeClaim in this namespace that holds the backups. Pods
                                on any Node must be able to mount it.
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]((-*|[.])[a-z0-9])*$')
                                  message: must be the name of a PersistentVolumeClaim, such as backups
                            path:
                              type: string
                              minLength: 1
                              maxLength: 512
                              description: >-
                                Directory of the primary's backups in the bucket or volume. Defaults to
                                NAMESPACE/NAME of this cluster.
                              x-kubernetes-validations:
                                - rule: >-
                                    self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*(/[A-Za-z0-9_][-A-Za-z0-9_.]*)*$')
                                  message: must be a relative path without a trailing slash, such as team/shop
                    demote:
                      type: object
                      description: >-
                        Makes this primary read-only, the first step of a switchover.
                        status.standby.demotionToken then has the token for the other cluster.
                      required: [timelineId]
                      properties:
                        timelineId:
                          type: string
                          maxLength: 16
                          pattern: '^[0-9a-f]{16}$'
                          description: This cluster's status.standby.timelineId.
                    promote:
                      type: object
                      description: >-
                        Switchover. This standby becomes the primary when it has reached the token, and no write
                        is lost.
                      required: [clusterId, token]
                      properties:
                        clusterId:
                          type: string
                          maxLength: 16
                          pattern: '^[0-9a-f]{16}$'
                          description: This cluster's status.clusterId.
                        token:
                          type: string
                          maxLength: 128
                          pattern: '^demoted-[0-9a-f]{16}-[0-9]+-[0-9]+-[0-9a-f]{16}-[0-9a-f]{8}$'
                          description: The old primary's status.standby.demotionToken.
                    failover:
                      type: object
                      description: >-
                        Makes this standby the primary without the old one. Writes that it has not received
                        are lost, and its revision jumps.
                      required: [timelineId]
                      properties:
                        timelineId:
                          type: string
                          maxLength: 16
                          pattern: '^[0-9a-f]{16}$'
                          description: This cluster's status.standby.timelineId.
                    replaceRevision:
                      type: integer
                      format: int64
                      minimum: 1
                      description: >-
                        If this demoted cluster or standby is at exactly this revision, data that its source
                        lacks is discarded. status.standby.message names the revision.
                auth:
                  type: object
                  description: >-
                    Role-based access control. The operator enables authentication, and gives each AspenClient
                    a user with the access that it requests and that allow permits. Adding this field restarts
                    the members one at a time.
                  properties:
                    enabled:
                      type: boolean
                      default: true
                      description: >-
                        With false, the operator disables authentication. Every certificate then has all rights,
                        and service accounts cannot log in.
                    serviceAccounts:
                      type: boolean
                      default: true
                      description: >-
                        Whether pods can log in with a projected service account token for the audience
                        aspen.io/NAMESPACE/NAME of this cluster, without a client certificate.
                    oidc:
                      type: object
                      description: >-
                        Where members get the keys that verify service account tokens, if not from the API server.
                        Changing it starts a rolling restart.
                      properties:
                        issuer:  # pod-permission
                          type: string
                          maxLength: 512
                          pattern: '^https://[A-Za-z0-9][-A-Za-z0-9._~:/?&=%+]*$'
                          description: The issuer in the tokens, an https:// URL with an OIDC discovery document.
                        jwksUrl:  # pod-permission
                          type: string
                          maxLength: 512
                          pattern: '^https://[A-Za-z0-9][-A-Za-z0-9._~:/?&=%+]*$'
                          description: The https:// URL of the issuer's keys (JWKS).
                    allow:
                      type: array
                      maxItems: 200
                      description: The most that the AspenClients of a namespace may request.
                      items:
                        type: object
                        description: Allows namespaces a type of access to a prefix.
                        required: [namespaces, prefix, access]
                        properties:
                          namespaces:
                            type: array
                            minItems: 1
                            maxItems: 100
                            description: The namespaces that the rule applies to.
                            items:
                              type: string
                              minLength: 1
                              maxLength: 63
                              description: A namespace name, or "*".
                          prefix:
                            type: string
                            maxLength: 1024
                            description: >-
                              A key prefix. {namespace} stands for the namespace of the AspenClient, and needs a
                              separator such as / after it.
                          access:
                            type: string
                            enum: [Read, Write, ReadWrite]
                            description: The type of access to the keys with this prefix.
                          limits:
                            type: object
                            description: >-
                              Quotas and rate limits for each namespace of this rule, which all of its AspenClients share. Of
                              two rules for one prefix, the one that names the namespace wins over "*".
                            properties:
                              maxBytes:
                                type: string
                                maxLength: 9
                                pattern: '^[1-9][0-9]{0,5}[KMGT]iB?$'
                                description: Size of the current keys and values under the prefix, such as 512Mi or 2GiB.
                              maxKeys:
                                type: integer
                                format: int64
                                minimum: 1
                                description: Number of keys under the prefix.
                              maxLeases:
                                type: integer
                                format: int64
                                minimum: 1
                                description: Number of leases.
                              maxWatches:
                                type: integer
                                format: int64
                                minimum: 1
                                description: Open watches on each member.
                              maxRequestsPerSecond:
                                type: integer
                                format: int64
                                minimum: 1
                                description: Request rate on each member.
                serviceAccountName:  # pod-permission
                  type: string
                  maxLength: 253
                  pattern: '^[a-z0-9]((-*|[.])[a-z0-9])*$'
                  description: >-
                    ServiceAccount of the members' pods. Defaults to the namespace's default ServiceAccount. Changing it
                    starts a rolling restart.
                # Pruning a misspelt field of a peer would admit more clients, because an empty selector
                # selects everything. So peers keep unknown fields, and anyOf rejects them.
                networkPolicy:
                  type: object
                  description: >-
                    Creates a NetworkPolicy that restricts ingress to the members. Only members reach the peer port, and
                    the operator and its Jobs always reach the client port.
                  properties:
                    clients:
                      type: array
                      maxItems: 100
                      description: >-
                        Who may reach the client port. Defaults to the cluster's namespace and clientNamespaces.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        anyOf:
                          - {maxProperties: 1, required: [namespaceSelector]}
                          - {maxProperties: 1, required: [podSelector]}
                          - {maxProperties: 2, required: [namespaceSelector, podSelector]}
                          - {maxProperties: 1, required: [ipBlock]}
                        description: A NetworkPolicy peer, with namespaceSelector, podSelector or ipBlock.
                        properties:
                          namespaceSelector:
                            type: object
                            description: Selects namespaces, by matchLabels and matchExpressions. If empty, it selects all.
                            x-kubernetes-preserve-unknown-fields: true
                            anyOf:
                              - {maxProperties: 1, required: [matchLabels]}
                              - {maxProperties: 1, required: [matchExpressions]}
                              - {maxProperties: 2, required: [matchLabels, matchExpressions]}
                              - {maxProperties: 0}
                            properties:
                              matchLabels:
                                type: object
                                x-kubernetes-validations:
                                  - rule: >-
                                      self.all(key, key.size() <= 317 &&
                                      key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                                    message: keys must be label keys, such as team or example.com/team
                                maxProperties: 256
                                description: Labels that must be present.
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                                  pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  description: The label value.
                              matchExpressions:
                                type: array
                                maxItems: 256
                                description: Label requirements that must all be met.
                                items:
                                  type: object
                                  description: A label requirement.
                                  required: [key, operator]
                                  x-kubernetes-validations:
                                    - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                                      message: In and NotIn need values, and the other operators take none
                                  properties:
                                    key:
                                      type: string
                                      maxLength: 317
                                      pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                      description: The label key.
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: How the label is compared with values.
                                    values:
                                      type: array
                                      maxItems: 10000
                                      description: The values for In and NotIn.
                                      items:
                                        type: string
                                        maxLength: 63
                                        pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                        description: A label value.
                          podSelector:
                            type: object
                            description: Selects pods, by matchLabels and matchExpressions. If empty, it selects all.
                            x-kubernetes-preserve-unknown-fields: true
                            anyOf:
                              - {maxProperties: 1, required: [matchLabels]}
                              - {maxProperties: 1, required: [matchExpressions]}
                              - {maxProperties: 2, required: [matchLabels, matchExpressions]}
                              - {maxProperties: 0}
                            properties:
                              matchLabels:
                                type: object
                                x-kubernetes-validations:
                                  - rule: >-
                                      self.all(key, key.size() <= 317 &&
                                      key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                                    message: keys must be label keys, such as team or example.com/team
                                maxProperties: 256
                                description: Labels that must be present.
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                                  pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  description: The label value.
                              matchExpressions:
                                type: array
                                maxItems: 256
                                description: Label requirements that must all be met.
                                items:
                                  type: object
                                  description: A label requirement.
                                  required: [key, operator]
                                  x-kubernetes-validations:
                                    - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                                      message: In and NotIn need values, and the other operators take none
                                  properties:
                                    key:
                                      type: string
                                      maxLength: 317
                                      pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                      description: The label key.
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: How the label is compared with values.
                                    values:
                                      type: array
                                      maxItems: 10000
                                      description: The values for In and NotIn.
                                      items:
                                        type: string
                                        maxLength: 63
                                        pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                        description: A label value.
                          ipBlock:
                            type: object
                            description: Selects IP addresses. Cannot be combined with a selector.
                            # The cost limit allows 16 exceptions, and CEL reads no hex digits. The operator checks the rest.
                            x-kubernetes-validations:
                              - rule: >-
                                  !has(self.except) || [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15].all(n,
                                  n >= size(self.except) || [self.cidr.replace('/', '.').split('.')].all(c,
                                  [self.except[n].replace('/', '.').split('.')].all(e,
                                  self.cidr.contains(':') == self.except[n].contains(':') &&
                                  int(e[size(e) - 1]) > int(c[size(c) - 1]) &&
                                  (self.cidr.contains(':') || [0, 1, 2, 3].all(i, [int(c[4]) - 8 * i].all(bits,
                                  bits <= 0 || [[128, 64, 32, 16, 8, 4, 2, 1][bits > 8 ? 7 : bits - 1]].all(step,
                                  int(c[i]) / step == int(e[i]) / step)))))))
                                message: each range in except must be a part of cidr
                            x-kubernetes-preserve-unknown-fields: true
                            anyOf:
                              - {maxProperties: 2, required: [cidr, except]}
                              - {maxProperties: 1, required: [cidr]}
                            properties:
                              cidr:
                                type: string
                                maxLength: 49
                                pattern: '(?i)^(((25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])[.]){3}(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])/([12]?[0-9]|3[0-2])|(([0-9a-f]{1,4}:){7}[0-9a-f]{1,4}|([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?::([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?|[0-9a-f:]+:([0-9]+[.]){3}[0-9]+)/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$'
                                description: An address range in CIDR notation, such as 192.0.2.0/24.
                              except:
                                type: array
                                maxItems: 10000
                                description: Ranges within cidr that are excluded.
                                items:
                                  type: string
                                  maxLength: 49
                                  pattern: '(?i)^(((25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])[.]){3}(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])/([12]?[0-9]|3[0-2])|(([0-9a-f]{1,4}:){7}[0-9a-f]{1,4}|([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?::([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?|[0-9a-f:]+:([0-9]+[.]){3}[0-9]+)/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$'
                                  description: An address range in CIDR notation, such as 192.0.2.0/24.
                    monitoring:
                      type: array
                      maxItems: 100
                      description: >-
                        Who may reach the metrics port. Defaults to anyone; an empty list admits nobody.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        anyOf:
                          - {maxProperties: 1, required: [namespaceSelector]}
                          - {maxProperties: 1, required: [podSelector]}
                          - {maxProperties: 2, required: [namespaceSelector, podSelector]}
                          - {maxProperties: 1, required: [ipBlock]}
                        description: A NetworkPolicy peer, with namespaceSelector, podSelector or ipBlock.
                        properties:
                          namespaceSelector:
                            type: object
                            description: Selects namespaces, by matchLabels and matchExpressions. If empty, it selects all.
                            x-kubernetes-preserve-unknown-fields: true
                            anyOf:
                              - {maxProperties: 1, required: [matchLabels]}
                              - {maxProperties: 1, required: [matchExpressions]}
                              - {maxProperties: 2, required: [matchLabels, matchExpressions]}
                              - {maxProperties: 0}
                            properties:
                              matchLabels:
                                type: object
                                x-kubernetes-validations:
                                  - rule: >-
                                      self.all(key, key.size() <= 317 &&
                                      key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                                    message: keys must be label keys, such as team or example.com/team
                                maxProperties: 256
                                description: Labels that must be present.
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                                  pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  description: The label value.
                              matchExpressions:
                                type: array
                                maxItems: 256
                                description: Label requirements that must all be met.
                                items:
                                  type: object
                                  description: A label requirement.
                                  required: [key, operator]
                                  x-kubernetes-validations:
                                    - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                                      message: In and NotIn need values, and the other operators take none
                                  properties:
                                    key:
                                      type: string
                                      maxLength: 317
                                      pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                      description: The label key.
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: How the label is compared with values.
                                    values:
                                      type: array
                                      maxItems: 10000
                                      description: The values for In and NotIn.
                                      items:
                                        type: string
                                        maxLength: 63
                                        pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                        description: A label value.
                          podSelector:
                            type: object
                            description: Selects pods, by matchLabels and matchExpressions. If empty, it selects all.
                            x-kubernetes-preserve-unknown-fields: true
                            anyOf:
                              - {maxProperties: 1, required: [matchLabels]}
                              - {maxProperties: 1, required: [matchExpressions]}
                              - {maxProperties: 2, required: [matchLabels, matchExpressions]}
                              - {maxProperties: 0}
                            properties:
                              matchLabels:
                                type: object
                                x-kubernetes-validations:
                                  - rule: >-
                                      self.all(key, key.size() <= 317 &&
                                      key.matches('^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                                    message: keys must be label keys, such as team or example.com/team
                                maxProperties: 256
                                description: Labels that must be present.
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                                  pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  description: The label value.
                              matchExpressions:
                                type: array
                                maxItems: 256
                                description: Label requirements that must all be met.
                                items:
                                  type: object
                                  description: A label requirement.
                                  required: [key, operator]
                                  x-kubernetes-validations:
                                    - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                                      message: In and NotIn need values, and the other operators take none
                                  properties:
                                    key:
                                      type: string
                                      maxLength: 317
                                      pattern: ^([a-z0-9]((-*|[.])[a-z0-9])*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                      description: The label key.
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: How the label is compared with values.
                                    values:
                                      type: array
                                      maxItems: 10000
                                      description: The values for In and NotIn.
                                      items:
                                        type: string
                                        maxLength: 63
                                        pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                        description: A label value.
                          ipBlock:
                            type: object
                            description: Selects IP addresses. Cannot be combined with a selector.
                            # The cost limit allows 16 exceptions, and CEL reads no hex digits. The operator checks the rest.
                            x-kubernetes-validations:
                              - rule: >-
                                  !has(self.except) || [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15].all(n,
                                  n >= size(self.except) || [self.cidr.replace('/', '.').split('.')].all(c,
                                  [self.except[n].replace('/', '.').split('.')].all(e,
                                  self.cidr.contains(':') == self.except[n].contains(':') &&
                                  int(e[size(e) - 1]) > int(c[size(c) - 1]) &&
                                  (self.cidr.contains(':') || [0, 1, 2, 3].all(i, [int(c[4]) - 8 * i].all(bits,
                                  bits <= 0 || [[128, 64, 32, 16, 8, 4, 2, 1][bits > 8 ? 7 : bits - 1]].all(step,
                                  int(c[i]) / step == int(e[i]) / step)))))))
                                message: each range in except must be a part of cidr
                            x-kubernetes-preserve-unknown-fields: true
                            anyOf:
                              - {maxProperties: 2, required: [cidr, except]}
                              - {maxProperties: 1, required: [cidr]}
                            properties:
                              cidr:
                                type: string
                                maxLength: 49
                                pattern: '(?i)^(((25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])[.]){3}(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])/([12]?[0-9]|3[0-2])|(([0-9a-f]{1,4}:){7}[0-9a-f]{1,4}|([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?::([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?|[0-9a-f:]+:([0-9]+[.]){3}[0-9]+)/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$'
                                description: An address range in CIDR notation, such as 192.0.2.0/24.
                              except:
                                type: array
                                maxItems: 10000
                                description: Ranges within cidr that are excluded.
                                items:
                                  type: string
                                  maxLength: 49
                                  pattern: '(?i)^(((25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])[.]){3}(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])/([12]?[0-9]|3[0-2])|(([0-9a-f]{1,4}:){7}[0-9a-f]{1,4}|([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?::([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?|[0-9a-f:]+:([0-9]+[.]){3}[0-9]+)/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$'
                                  description: An address range in CIDR notation, such as 192.0.2.0/24.
                clientNamespaces:
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  description: >-
                    Other namespaces whose AspenClients may get credentials for this cluster. "*" allows all
                    namespaces. The cluster's own namespace is always allowed.
                  items:
                    type: string
                    minLength: 1
                    maxLength: 63
                    description: A namespace name, or "*".
                    x-kubernetes-validations:
                      - rule: self == '*' || self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                        message: must be the name of a namespace, or "*"
                recovery:
                  type: object
                  required: [survivor, clusterId]
                  description: >-
                    Requests disaster recovery after permanent quorum loss. The operator builds a new cluster
                    from the data of one surviving member. It refuses while the quorum can still return, or
                    while another member may have newer data.
                  properties:
                    survivor:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: Name of the member whose data is recovered, such as demo-2.
                    clusterId:
                      type: string
                      minLength: 1
                      maxLength: 64
                      description: >-
                        ID of the cluster that lost its quorum, from status.clusterId. The recovered cluster
                        has a new ID, so the request takes effect only once.
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9a-f]{16}$')
                          message: must be the 16 hex digits of status.clusterId
                replaceAfter:
                  type: string
                  minLength: 2
                  maxLength: 16
                  description: >-
                    How long a Node may be unreachable before the operator replaces its member on another Node
                    with a new volume, from 1m to 168h. By default a member is replaced only when its Node is
                    deleted or has the out-of-service taint.
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('(?i)^([+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[-+]?[0-9]+)? *([num]?s|(msec|millisecond|sec|second|min|minute|hr|hour|day)s?|[mhd]) *)+$') &&
                        !self.matches('^([89]|[1-9][0-9]+) *d') &&
                        (!self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') ||
                        duration(self) >= duration('1m') && duration(self) <= duration('168h')) &&
                        (self.matches('(?i)[0-9. ][a-df-z][a-z]* *[+0-9.]') || [double(self.find('(?i)[0-9.]+(e[-+]?[0-9]+)?')) *
                        (self.matches('(?i)[0-9. ]ns') ? 1e-6 : self.matches('(?i)us') ? 1e-3 : self.matches('(?i)ms|mil') ? 1.0 :
                        self.matches('(?i)[0-9. ]s') ? 1e3 : self.matches('(?i)m') ? 6e4 : self.matches('(?i)h') ? 36e5 : 864e5)
                        ].all(ms, ms >= 6e4 && ms <= 6048e5))
                      message: must be a duration from 1m to 168h, such as 10m
                hibernated:
                  type: boolean
                  description: >-
                    Set to true to stop all pods, the leader last, and keep all volumes. Set to false to
                    resume the cluster with its data.
                deletionProtection:
                  type: boolean
                  description: >-
                    If true, the API server rejects the deletion of this resource and of its namespace. Requires
                    the chart's ValidatingAdmissionPolicies.
                paused:
                  type: boolean
                  description: >-
                    If true, the operator stops reconciling this cluster but still updates its status and
                    withdraws the access of AspenClients. The annotation aspen.io/paused=true has the same
                    effect. A paused cluster can still be deleted.
            status:
              type: object
              description: The observed state of the cluster, written by the operator.
              # Without an observedGeneration, kstatus (Helm, Flux) takes a new cluster for ready.
              default: {}
              properties:
                appliedStorageClass:
                  type: string
                  maxLength: 253
                  description: >-
                    The spec.storage.className that the operator last applied, or (changing) while it replaces
                    the volumes. Adopted volumes keep their own class until that field changes.
                defaultAutoCompaction:
                  type: string
                  maxLength: 16
                  description: >-
                    The history that the members retain if spec.settings.autoCompaction is unset. If absent, they
                    retain all history.
                volumeSize:
                  type: string
                  maxLength: 20
                  description: >-
                    The last spec.storage.size that all volumes reached, or 0 if they have not reached any
                    yet.
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  default: 0
                  description: The metadata.generation that the operator last reconciled.
                conditions:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    The conditions Ready, Available, Progressing, Degraded, Initialized and Paused. Hibernated
                    appears once hibernation has been requested, and Resizing and ReplacingVolume while volumes change. A
                    hibernated cluster has no Ready condition. AuthEnforced shows whether the members enforce
                    authentication.
                  items:
                    type: object
                    description: A condition.
                    required: [type, status, reason, lastTransitionTime]
                    properties:
                      type:
                        type: string
                        minLength: 1
                        maxLength: 316
                        description: Type of the condition.
                      status:
                        type: string
                        enum: ['True', 'False', Unknown]
                        description: Status of the condition.
                      reason:
                        type: string
                        minLength: 1
                        maxLength: 1024
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        description: Machine-readable reason for the status, in CamelCase.
                      message:
                        type: string
                        maxLength: 32768
                        description: Human-readable details.
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        description: The metadata.generation that the condition refers to.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                        description: Time of the last status change.
                etcd:
                  type: object
                  description: Progress of the migration from etcd (spec.bootstrap.etcd).
                  properties:
                    phase:
                      type: string
                      enum: [Pending, Copying, Following, Switching, Switched, Stopped]
                      description: >-
                        Phase of the migration. Following means that the initial copy is complete and changes
                        are being replicated. Switched means that the cutover is complete and etcd rejects
                        writes.
                    revision:
                      type: integer
                      format: int64
                      minimum: 0
                      description: The etcd revision at the cutover.
                    readOnly:
                      type: boolean
                      description: The cluster refuses clients' writes until the cutover.
                    message:
                      type: string
                      maxLength: 4096
                      description: The last error of the migration.
                standby:
                  type: object
                  description: The cluster's role in replication (spec.standby).
                  properties:
                    role:
                      type: string
                      enum: [Primary, Demoted, Standby, Copying]
                      description: >-
                        Only a Primary accepts writes. Copying is a standby whose base copy is incomplete.
                    timeline:
                      type: integer
                      format: int64
                      description: Starts at 1, and grows with each promotion.
                    timelineId:
                      type: string
                      maxLength: 16
                      description: Names this cluster on this timeline, for spec.standby.demote and failover.
                    refusedFailover:
                      type: string
                      maxLength: 16
                      description: A timelineId of spec.standby.failover that was refused, and stays without effect.
                    primaryId:
                      type: string
                      maxLength: 16
                      description: ID of the cluster that writes this timeline.
                    demotionToken:
                      type: string
                      maxLength: 128
                      description: Of a demoted cluster, for spec.standby.promotionToken of its standby.
                    lagRevisions:
                      type: integer
                      format: int64
                      description: >-
                        Revisions that the source is known to have and this standby lacks. Absent while the
                        standby hears nothing from its source.
                    lagSeconds:
                      type: integer
                      format: int64
                      description: >-
                        Time since this standby last had all that the primary had. Absent during a base copy.
                    message:
                      type: string
                      maxLength: 4096
                      description: Why replication or a requested change of role does not proceed.
                clusterId:
                  type: string
                  maxLength: 16
                  description: >-
                    The cluster ID, as 16 hexadecimal digits. The operator assigns it before it creates the
                    members.
                leader:
                  type: string
                  maxLength: 255
                  description: Name of the leader. Absent while there is no leader.
                term:
                  type: integer
                  format: int64
                  minimum: 0
                  description: The leader's Raft term.
                members:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  description: The members, ordered by pod ordinal.
                  items:
                    type: object
                    description: A member.
                    required: [name, role, ready]
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 63
                        description: Name of the member and its pod.
                      nodeId:
                        type: string
                        maxLength: 16
                        description: The member ID, as 16 hexadecimal digits. etcdctl prints the same ID.
                      incarnation:
                        type: string
                        maxLength: 32
                        description: Unique ID of the member's data directory, as 32 hexadecimal digits.
                      role:
                        type: string
                        enum: [Leader, Voter, Learner, Pending]
                        description: Role of the member. Pending means that it has not joined the cluster yet.
                      version:
                        type: string
                        maxLength: 64
                        description: The Aspen version that the member reports.
                      ready:
                        type: boolean
                        description: Whether the member serves requests.
                      message:
                        type: string
                        maxLength: 1024
                        description: Why the member is not ready.
                readyMembers:
                  type: string
                  maxLength: 16
                  description: Ready members out of the desired members, such as 3/3.
                replicas:
                  type: integer
                  format: int32
                  minimum: 0
                  description: Number of member pods.
                selector:
                  type: string
                  maxLength: 1024
                  description: Label selector of the member pods, for the scale subresource.
                version:
                  type: string
                  maxLength: 64
                  description: The version that all members report. Absent while their versions differ.
                backup:
                  type: object
                  description: Status of the backups.
                  properties:
                    scheduledAt:
                      type: string
                      format: date-time
                      maxLength: 64
                      description: Time at which the last scheduled backup was due.
                    succeededAt:
                      type: string
                      format: date-time
                      maxLength: 64
                      description: Start time of the latest successful backup.
                    file:
                      type: string
                      maxLength: 4096
                      description: Path or URL of the latest successful backup.
                    revision:
                      type: integer
                      format: int64
                      minimum: 0
                      description: The revision that the latest successful backup contains.
                    restorableFrom:
                      type: string
                      format: date-time
                      maxLength: 64
                      description: >-
                        Start of the recovery window, the earliest time that can be restored from
                        spec.backup.to.
                    restorableUntil:
                      type: string
                      format: date-time
                      maxLength: 64
                      description: >-
                        End of the recovery window. With spec.backup.changes it advances between backups.
                    message:
                      type: string
                      maxLength: 4096
                      description: Why backups are failing or not running.
                operation:
                  type: object
                  description: The operation in progress. Absent if there is none.
                  required: [type, startedAt]
                  properties:
                    type:
                      type: string
                      enum: [Bootstrap, ScaleUp, ScaleDown, Replace, Roll, Hibernate, Resume, Recover]
                      description: Type of the operation.
                    step:
                      type: string
                      maxLength: 64
                      description: Current step of the operation.
                    subject:
                      type: string
                      maxLength: 253
                      description: The member that the operation applies to.
                    startedAt:
                      type: string
                      format: date-time
                      maxLength: 64
                      description: Start time of the operation.
