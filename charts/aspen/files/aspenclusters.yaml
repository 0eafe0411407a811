apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: aspenclusters.aspen.io
  labels:
    app.kubernetes.io/name: aspen
    app.kubernetes.io/part-of: aspen
  annotations:
    # To take the definition away takes every cluster with it.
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
          description: Whether the cluster is as it was asked for
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Members
          type: string
          description: How many members are ready, of how many
          jsonPath: .status.readyMembers
        - name: Leader
          type: string
          description: The member that leads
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
          description: Why the cluster is ready or not
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Term
          type: integer
          description: The term of the leader
          priority: 1
          jsonPath: .status.term
        - name: Backup
          type: date
          description: When the newest backup that is whole was begun
          priority: 1
          jsonPath: .status.backup.succeededAt
      schema:
        openAPIV3Schema:
          type: object
          description: A strongly consistent key-value store of one or more nodes, with the etcd v3 API.
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40
              message: the name may have at most 40 characters
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: >-
                the name has to begin with a letter and to consist of lowercase letters, digits and
                '-'
            # A schedule that is never due is refused on creation, when there is no status, and on a change. A
            # rule on the field would block every update of a resource that has one, before Kubernetes 1.30.
            - rule: >-
                has(self.status) || !has(self.spec.backup) || !has(self.spec.backup.schedule) ||
                !self.spec.backup.schedule.matches('(?i)^[^ ]+ [^ ]+ ((30-31|3[01])(/[0-9]+)?(,(30-31|3[01])(/[0-9]+)?)* (0?2|FEB)(,(0?2|FEB))*|31 (0?[2469]|11|FEB|APR|JUN|SEP|NOV)(,(0?[2469]|11|FEB|APR|JUN|SEP|NOV))*) [*]')
              message: this schedule is never due, because these months do not have these days
              fieldPath: .spec.backup.schedule
            - rule: >-
                !has(self.status) || !has(self.spec.backup) || !has(self.spec.backup.schedule) ||
                (has(oldSelf.spec.backup) && has(oldSelf.spec.backup.schedule) &&
                oldSelf.spec.backup.schedule == self.spec.backup.schedule) ||
                !self.spec.backup.schedule.matches('(?i)^[^ ]+ [^ ]+ ((30-31|3[01])(/[0-9]+)?(,(30-31|3[01])(/[0-9]+)?)* (0?2|FEB)(,(0?2|FEB))*|31 (0?[2469]|11|FEB|APR|JUN|SEP|NOV)(,(0?[2469]|11|FEB|APR|JUN|SEP|NOV))*) [*]')
              message: this schedule is never due, because these months do not have these days
              fieldPath: .spec.backup.schedule
            - rule: >-
                !has(self.spec.storage) || !has(oldSelf.spec.storage) ||
                !isQuantity(self.spec.storage.size) || !isQuantity(oldSelf.spec.storage.size) ||
                quantity(self.spec.storage.size).compareTo(quantity(oldSelf.spec.storage.size)) >= 0 ||
                (has(oldSelf.status) && has(oldSelf.status.volumeSize) &&
                isQuantity(oldSelf.status.volumeSize) &&
                quantity(self.spec.storage.size).compareTo(quantity(oldSelf.status.volumeSize)) >= 0)
              message: >-
                storage.size can only grow, as volumes cannot be made smaller; a size that the volumes
                have not reached can be lowered as far as status.volumeSize
              fieldPath: .spec.storage.size
              reason: FieldValueForbidden
          properties:
            apiVersion:
              type: string
              description: The version of this schema, aspen.io/v1beta1.
            kind:
              type: string
              description: AspenCluster.
            metadata:
              type: object
            spec:
              type: object
              description: What is asked for.
              x-kubernetes-validations:
                - rule: >-
                    !has(self.settings) || !has(self.settings.memoryLimit) ||
                    !self.settings.memoryLimit.matches('(?i)^[0-9]{1,9}([.][0-9]{1,3})?[KMGT](iB?)?$') ||
                    !has(self.resources) || !has(self.resources.limits) ||
                    !has(self.resources.limits.memory) ||
                    !isQuantity(string(self.resources.limits.memory)) ||
                    quantity(self.settings.memoryLimit.upperAscii().find('[0-9.]+[KMGT]') + 'i').compareTo(
                    quantity(string(self.resources.limits.memory))) <= 0
                  message: settings.memoryLimit may be at most resources.limits.memory
                  fieldPath: .settings
                - rule: >-
                    !has(self.settings) || !has(self.settings.segmentBytes) || !has(self.storage) ||
                    !self.settings.segmentBytes.matches('(?i)^[0-9]{1,9}([.][0-9]{1,3})?[KMGT](iB?)?$') ||
                    !isQuantity(self.storage.size) ||
                    quantity(self.settings.segmentBytes.upperAscii().find('[0-9.]+[KMGT]') + 'i').asApproximateFloat() * 16.0 <=
                    quantity(self.storage.size).asApproximateFloat()
                  message: settings.segmentBytes may be at most a 16th of storage.size
                  fieldPath: .settings
              properties:
                replicas:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 64
                  default: 3
                  description: >-
                    How many members, from 1 to 64. The largest odd number of them, at most 7, votes;
                    the others hold a copy of the data and only learn.
                version:
                  type: string
                  minLength: 5
                  maxLength: 64
                  default: 0.3.0
                  description: >-
                    The version of Aspen that the members run, such as 0.1.0; it is the tag of the
                    image. A change restarts one member at a time, the leader last.
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^(0|[1-9][0-9]*)[.](0|[1-9][0-9]*)[.](0|[1-9][0-9]*)(-[0-9A-Za-z]+([.-][0-9A-Za-z]+)*)?$')
                      message: expected a semantic version without build metadata, such as 0.1.0 or 0.2.0-rc.1
                image:
                  type: string
                  minLength: 1
                  maxLength: 512
                  description: >-
                    The whole reference of the members' image, such as
                    registry.example/aspen/node:0.1.0. By default the operator's repository with the
                    tag of the version.
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^[a-zA-Z0-9]([a-zA-Z0-9._-]*[a-zA-Z0-9])?(:[0-9]+)?(/[a-z0-9]+([._-]+[a-z0-9]+)*)*(:[A-Za-z0-9_][A-Za-z0-9_.-]*)?(@sha256:[a-f0-9]{64})?$')
                        && (self.contains('@') || self.matches(':[^/]+$'))
                      message: >-
                        expected an image reference with its tag, such as
                        registry.example/aspen/node:0.1.0, or one that ends in @sha256: and a digest
                storage:
                  type: object
                  default: {}
                  description: The volume of each member.
                  x-kubernetes-validations:
                    - rule: >-
                        has(self.className) == has(oldSelf.className) && (!has(self.className) ||
                        self.className == oldSelf.className)
                      message: storage.className cannot change once the cluster exists
                      fieldPath: .className
                      reason: FieldValueForbidden
                    - rule: >-
                        has(self.log) == has(oldSelf.log) && (!has(self.log) || self.log == oldSelf.log)
                      message: storage.log cannot change once the cluster exists
                      fieldPath: .log
                      reason: FieldValueForbidden
                  properties:
                    log:
                      type: object
                      description: >-
                        A volume of its own for the log of each member, so that its syncs wait for no other writes.
                      required: [size]
                      properties:
                        size:
                          type: string
                          minLength: 1
                          maxLength: 20
                          description: What each volume asks for.
                          x-kubernetes-validations:
                            - rule: isQuantity(self) && quantity(self).compareTo(quantity('256Mi')) >= 0
                              message: expected a quantity of at least 256Mi, such as 4Gi
                        className:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: The StorageClass; the default one if it is left out.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: expected the name of a StorageClass, such as fast-ssd
                    size:
                      type: string
                      minLength: 1
                      maxLength: 20
                      default: 10Gi
                      description: >-
                        How large the volume is, at least 256Mi. Existing volumes are expanded where
                        their StorageClass allows it. It can be lowered as far as status.volumeSize.
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).compareTo(quantity('256Mi')) >= 0
                          message: expected a quantity of at least 256Mi, such as 10Gi
                    className:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        The StorageClass of the volume; the cluster's default one if it is left out.
                        It cannot change once the cluster exists.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: expected the name of a StorageClass, such as standard
                    retention:
                      type: string
                      enum: [Delete, Retain]
                      default: Delete
                      description: >-
                        What becomes of the volumes of members that are removed and of a cluster that
                        is deleted: Delete takes them away, Retain keeps them.
                    labels:
                      type: object
                      maxProperties: 32
                      description: Further labels of the members' PersistentVolumeClaims.
                      additionalProperties:
                        type: string
                        maxLength: 63
                        description: The value.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key, key.size() <= 317 &&
                            key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: expected names such as example.com/team
                        - rule: self.all(key, self[key].matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'))
                          message: >-
                            expected values of labels: letters, digits, '-', '_' and '.', beginning
                            and ending with a letter or digit
                        - rule: >-
                            !self.exists(key, key.startsWith('aspen.io/') ||
                            key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component',
                            'app.kubernetes.io/part-of', 'app.kubernetes.io/managed-by'])
                          message: labels that the operator or Kubernetes sets cannot be given
                    annotations:
                      type: object
                      maxProperties: 32
                      description: Further annotations of the members' PersistentVolumeClaims.
                      additionalProperties:
                        type: string
                        maxLength: 4096
                        description: The value.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key, key.size() <= 317 &&
                            key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: expected names such as example.com/team
                        - rule: >-
                            !self.exists(key, key.startsWith('aspen.io/') || key.startsWith('pv.kubernetes.io/') ||
                            key.startsWith('volume.kubernetes.io/') || key.startsWith('volume.beta.kubernetes.io/'))
                          message: annotations that the operator or Kubernetes sets cannot be given
                    autoGrow:
                      type: object
                      description: >-
                        Lets a volume grow by half when less than a fifth of it is free, where its
                        StorageClass allows it. Left out: volumes grow when size does.
                      required: [limit]
                      properties:
                        limit:
                          type: string
                          minLength: 1
                          maxLength: 20
                          description: How large a volume may become, such as 100Gi.
                          x-kubernetes-validations:
                            - rule: isQuantity(self) && quantity(self).compareTo(quantity('256Mi')) >= 0
                              message: expected a quantity of at least 256Mi, such as 100Gi
                resources:
                  type: object
                  description: >-
                    Requests and limits of each member's container, as of any container. A change
                    restarts one member at a time.
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.requests) || !has(self.limits) || !has(self.requests.cpu) ||
                        !has(self.limits.cpu) || !isQuantity(string(self.requests.cpu)) ||
                        !isQuantity(string(self.limits.cpu)) ||
                        quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu))) <= 0
                      message: requests.cpu may be at most limits.cpu
                      fieldPath: .requests
                    - rule: >-
                        !has(self.requests) || !has(self.limits) || !has(self.requests.memory) ||
                        !has(self.limits.memory) || !isQuantity(string(self.requests.memory)) ||
                        !isQuantity(string(self.limits.memory)) ||
                        quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory))) <= 0
                      message: requests.memory may be at most limits.memory
                      fieldPath: .requests
                    - rule: >-
                        !has(self.requests) || !has(self.limits) ||
                        !has(self.requests.ephemeral__dash__storage) ||
                        !has(self.limits.ephemeral__dash__storage) ||
                        !isQuantity(string(self.requests.ephemeral__dash__storage)) ||
                        !isQuantity(string(self.limits.ephemeral__dash__storage)) ||
                        quantity(string(self.requests.ephemeral__dash__storage)).compareTo(
                        quantity(string(self.limits.ephemeral__dash__storage))) <= 0
                      message: requests.ephemeral-storage may be at most limits.ephemeral-storage
                      fieldPath: .requests
                  properties:
                    requests:
                      type: object
                      description: What is set aside for each member.
                      properties:
                        cpu:
                          x-kubernetes-int-or-string: true
                          anyOf: [{type: integer}, {type: string}]
                          maxLength: 20
                          description: Processor time in cores, such as 2 or 500m.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                              message: expected a quantity above zero, such as 2 or 500m
                        memory:
                          x-kubernetes-int-or-string: true
                          anyOf: [{type: integer}, {type: string}]
                          maxLength: 20
                          description: Memory in bytes, such as 1Gi, at least 64Mi.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('64Mi')) >= 0
                              message: expected a quantity of at least 64Mi, such as 1Gi
                        ephemeral-storage:
                          x-kubernetes-int-or-string: true
                          anyOf: [{type: integer}, {type: string}]
                          maxLength: 20
                          description: Room on the Node's own disk in bytes, such as 256Mi.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                              message: expected a quantity above zero, such as 256Mi
                    limits:
                      type: object
                      description: What each member may use at most.
                      properties:
                        cpu:
                          x-kubernetes-int-or-string: true
                          anyOf: [{type: integer}, {type: string}]
                          maxLength: 20
                          description: Processor time in cores, such as 2 or 500m.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                              message: expected a quantity above zero, such as 2 or 500m
                        memory:
                          x-kubernetes-int-or-string: true
                          anyOf: [{type: integer}, {type: string}]
                          maxLength: 20
                          description: >-
                            Memory in bytes, such as 1Gi, at least 256Mi. A member sizes its caches
                            by it.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('256Mi')) >= 0
                              message: expected a quantity of at least 256Mi, such as 1Gi
                        ephemeral-storage:
                          x-kubernetes-int-or-string: true
                          anyOf: [{type: integer}, {type: string}]
                          maxLength: 20
                          description: Room on the Node's own disk in bytes, such as 256Mi.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && quantity(string(self)).isGreaterThan(quantity('0'))
                              message: expected a quantity above zero, such as 256Mi
                tls:
                  type: object
                  default: {}
                  description: How members and clients are secured.
                  x-kubernetes-validations:
                    - rule: "!has(self.issuerRef) || !has(self.mode) || self.mode != 'Disabled'"
                      message: with tls.mode Disabled there is no CA that an issuer could sign
                      fieldPath: .issuerRef
                  properties:
                    mode:
                      type: string
                      enum: [Managed, Disabled]
                      default: Managed
                      description: >-
                        Managed: the operator issues and renews certificates, and members and clients
                        prove who they are. Disabled: plain text. It cannot change once the cluster
                        exists.
                      x-kubernetes-validations:
                        - rule: self == oldSelf
                          message: tls.mode cannot change once the cluster exists
                          reason: FieldValueForbidden
                    issuerRef:
                      type: object
                      required: [name]
                      description: >-
                        An issuer of cert-manager that signs the cluster's CA, which signs all its
                        certificates. Left out, the operator makes the CA. It can be set, changed and
                        taken away at any time; nothing restarts.
                      x-kubernetes-validations:
                        - rule: >-
                            !has(self.kind) || self.kind == 'Issuer' || self.kind == 'ClusterIssuer' ||
                            (has(self.group) && self.group != 'cert-manager.io')
                          message: expected Issuer or ClusterIssuer; an issuer of another kind needs its group
                          fieldPath: .kind
                      properties:
                        name:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: The name of the issuer.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: expected the name of an issuer, such as company-ca
                        kind:
                          type: string
                          minLength: 1
                          maxLength: 63
                          description: >-
                            Issuer, which is one of the cluster's own namespace, if it is left out; or
                            ClusterIssuer.
                          x-kubernetes-validations:
                            - rule: self.matches('^[A-Za-z][A-Za-z0-9]*$')
                              message: expected a kind, such as ClusterIssuer
                        group:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            The API group of the issuer; cert-manager.io if it is left out.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: expected an API group, such as cert-manager.io
                    extraNames:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: set
                      description: >-
                        Further DNS names and IP addresses that clients connect to, for the members'
                        certificates.
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                        description: A name such as kv.example.com or *.example.com, or an address.
                        x-kubernetes-validations:
                          - rule: >-
                              self.matches('^([*][.][A-Za-z0-9_]([-A-Za-z0-9_]{0,61}[A-Za-z0-9_])?[.])?([A-Za-z0-9_]([-A-Za-z0-9_]{0,61}[A-Za-z0-9_])?[.])*[A-Za-z]([-A-Za-z0-9_]{0,61}[A-Za-z0-9_])?$') ||
                              self.matches('^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])[.]){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])$') ||
                              self.matches('^(([0-9A-Fa-f]{1,4}:){7}[0-9A-Fa-f]{1,4}|([0-9A-Fa-f]{1,4}:){1,7}:|([0-9A-Fa-f]{1,4}:){1,6}(:[0-9A-Fa-f]{1,4}){1,1}|([0-9A-Fa-f]{1,4}:){1,5}(:[0-9A-Fa-f]{1,4}){1,2}|([0-9A-Fa-f]{1,4}:){1,4}(:[0-9A-Fa-f]{1,4}){1,3}|([0-9A-Fa-f]{1,4}:){1,3}(:[0-9A-Fa-f]{1,4}){1,4}|([0-9A-Fa-f]{1,4}:){1,2}(:[0-9A-Fa-f]{1,4}){1,5}|([0-9A-Fa-f]{1,4}:){1,1}(:[0-9A-Fa-f]{1,4}){1,6}|:(:[0-9A-Fa-f]{1,4}){1,7}|::)$')
                            message: expected a DNS name or an IP address, without scheme and port
                settings:
                  type: object
                  description: >-
                    Keys of the members' configuration; what is left out is theirs to choose. A change
                    restarts one member at a time.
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
                        settings.heartbeatInterval may be at most a third of settings.electionTimeout
                        (1s if it is left out)
                      fieldPath: .heartbeatInterval
                  properties:
                    electionTimeout:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        A follower waits between this and twice this for its leader: from 100ms to
                        50s, 1s if it is left out.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^([+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[-+]?[0-9]+)? *([num]?s|(msec|millisecond|sec|second|min|minute|hr|hour|day)s?|[mhd]) *)+$') &&
                            (!self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') ||
                            duration(self) >= duration('100ms') && duration(self) <= duration('50s'))
                          message: expected a duration from 100ms to 50s, such as 500ms or 1s
                    heartbeatInterval:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        How often a leader shows that it lives: from 10ms to a third of the election
                        timeout, a tenth of it if it is left out.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^([+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[-+]?[0-9]+)? *([num]?s|(msec|millisecond|sec|second|min|minute|hr|hour|day)s?|[mhd]) *)+$') &&
                            (!self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') ||
                            duration(self) >= duration('10ms'))
                          message: expected a duration of at least 10ms, such as 100ms
                    memoryLimit:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        What a member may use of memory, at least 256MiB; if it is left out, what its
                        container may use.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^[+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[+]?[0-9]+)? *(b|bytes?|[kmgtpe](ib?)?)?$') &&
                            !self.matches('^[0-9.]{1,7}$') &&
                            (!self.matches('(?i)^[0-9]{1,9}([.][0-9]{1,3})?[KMGT](iB?)?$') ||
                            quantity(self.upperAscii().find('[0-9.]+[KMGT]') + 'i').compareTo(quantity('256Mi')) >= 0)
                          message: expected a size of at least 256MiB, such as 512MiB or 2GiB
                    quotaBytes:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        What the data of a member may take, at least 16MiB; if it is left out, what
                        the volume has. Above it writes are refused, but for those that make room.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^[+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[+]?[0-9]+)? *(b|bytes?|[kmgtpe](ib?)?)?$') &&
                            !self.matches('^[0-9.]{1,7}$') &&
                            (!self.matches('(?i)^[0-9]{1,9}([.][0-9]{1,3})?[KMGT](iB?)?$') ||
                            quantity(self.upperAscii().find('[0-9.]+[KMGT]') + 'i').compareTo(quantity('16Mi')) >= 0)
                          message: expected a size of at least 16MiB, such as 512MiB or 2GiB
                    autoCompaction:
                      type: string
                      minLength: 1
                      maxLength: 16
                      description: >-
                        History that stays: an age such as 1h, or a number of revisions such as
                        10000; all of it if this is left out.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^[1-9][0-9]{0,8}$') || self.matches('[1-9]') &&
                            self.matches('(?i)^([+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[-+]?[0-9]+)? *([num]?s|(msec|millisecond|sec|second|min|minute|hr|hour|day)s?|[mhd]) *)+$')
                          message: expected an age such as 1h, or a number of revisions such as "10000"
                    watchProgressInterval:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        How often an idle watch gets a progress notification, if it asked for them:
                        from 100ms to 24h, 10m if it is left out. Use 5s for a kube-apiserver.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^([+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[-+]?[0-9]+)? *([num]?s|(msec|millisecond|sec|second|min|minute|hr|hour|day)s?|[mhd]) *)+$') &&
                            (!self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') ||
                            duration(self) >= duration('100ms') && duration(self) <= duration('24h'))
                          message: expected a duration from 100ms to 24h, such as 5s
                    segmentBytes:
                      type: string
                      minLength: 2
                      maxLength: 16
                      description: >-
                        The size of one file of the log, from 16MiB to 256MiB and at most a 16th of
                        the volume; if it is left out 64MiB, or less for a volume under 2Gi.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('(?i)^[+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[+]?[0-9]+)? *(b|bytes?|[kmgtpe](ib?)?)?$') &&
                            !self.matches('^[0-9.]{1,7}$') &&
                            (!self.matches('(?i)^[0-9]{1,9}([.][0-9]{1,3})?[KMGT](iB?)?$') ||
                            quantity(self.upperAscii().find('[0-9.]+[KMGT]') + 'i').compareTo(quantity('16Mi')) >= 0 &&
                            quantity(self.upperAscii().find('[0-9.]+[KMGT]') + 'i').compareTo(quantity('256Mi')) <= 0)
                          message: expected a size from 16MiB to 256MiB, such as 64MiB
                    logLevel:
                      type: string
                      enum: [debug, info, warn, error]
                      description: What members write to their logs at least; info if it is left out.
                placement:
                  type: object
                  default: {}
                  description: On which Nodes the members may run.
                  properties:
                    antiAffinity:
                      type: string
                      enum: [Preferred, Required]
                      default: Preferred
                      description: >-
                        Whether two members may share a Node: Preferred only if there is no other,
                        Required never.
                    nodeSelector:
                      type: object
                      maxProperties: 16
                      description: Labels that a Node has to have.
                      additionalProperties:
                        type: string
                        maxLength: 63
                        description: The value of the label.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key, key.size() <= 317 &&
                            key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: expected names of labels, such as topology.kubernetes.io/zone
                        - rule: self.all(key, self[key].matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'))
                          message: >-
                            expected values of labels: letters, digits, '-', '_' and '.', beginning
                            and ending with a letter or digit
                    tolerations:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      description: Taints of Nodes that the members tolerate, as of any pod.
                      items:
                        type: object
                        description: One toleration.
                        x-kubernetes-validations:
                          - rule: (has(self.key) && self.key != '') || (has(self.operator) && self.operator == 'Exists')
                            message: without a key the operator has to be Exists
                          - rule: >-
                              !has(self.operator) || self.operator != 'Exists' || !has(self.value) ||
                              self.value == ''
                            message: the operator Exists takes no value
                          - rule: >-
                              !has(self.tolerationSeconds) ||
                              (has(self.effect) && self.effect == 'NoExecute')
                            message: tolerationSeconds needs the effect NoExecute
                        properties:
                          key:
                            type: string
                            maxLength: 317
                            description: The taint's key; empty together with Exists means every taint.
                            x-kubernetes-validations:
                              - rule: >-
                                  self.matches('^(([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$')
                                message: expected the key of a taint, such as node.kubernetes.io/not-ready
                          operator:
                            type: string
                            enum: [Exists, Equal]
                            description: How key and value are compared; Equal if it is left out.
                          value:
                            type: string
                            maxLength: 63
                            description: The taint's value, with Equal.
                            x-kubernetes-validations:
                              - rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                                message: expected letters, digits, '-', '_' and '.'
                          effect:
                            type: string
                            enum: [NoSchedule, PreferNoSchedule, NoExecute]
                            description: Which effect is tolerated; every one if it is left out.
                          tolerationSeconds:
                            type: integer
                            format: int64
                            description: >-
                              With NoExecute: for how many seconds; without end if it is left out.
                    priorityClassName:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        The PriorityClass of the members' pods; the cluster's default one if it is
                        left out.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: expected the name of a PriorityClass, such as system-cluster-critical
                    topologySpreadConstraints:
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      description: >-
                        How the members spread, as of any pod. If it is left out, they spread over
                        zones as far as that is possible; an empty list asks for nothing.
                      items:
                        type: object
                        description: One constraint.
                        required: [maxSkew, topologyKey, whenUnsatisfiable]
                        x-kubernetes-validations:
                          - rule: "!has(self.minDomains) || self.whenUnsatisfiable == 'DoNotSchedule'"
                            message: minDomains needs whenUnsatisfiable DoNotSchedule
                        properties:
                          maxSkew:
                            type: integer
                            format: int32
                            minimum: 1
                            description: By how many members two places may differ.
                          topologyKey:
                            type: string
                            minLength: 1
                            maxLength: 317
                            pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                            description: >-
                              Nodes with one value of this label are one place, such as
                              topology.kubernetes.io/zone.
                          whenUnsatisfiable:
                            type: string
                            enum: [DoNotSchedule, ScheduleAnyway]
                            description: Whether a member waits rather than break the constraint.
                          minDomains:
                            type: integer
                            format: int32
                            minimum: 1
                            description: How many places there have to be at least.
                          nodeAffinityPolicy:
                            type: string
                            enum: [Honor, Ignore]
                            description: >-
                              Whether only Nodes count that the members may run on; Honor if it is
                              left out.
                          nodeTaintsPolicy:
                            type: string
                            enum: [Honor, Ignore]
                            description: >-
                              Whether only Nodes count whose taints are tolerated; Ignore if it is
                              left out.
                          labelSelector:
                            type: object
                            description: >-
                              Which pods are counted; those of this cluster if it is left out.
                            properties:
                              matchLabels:
                                type: object
                                maxProperties: 16
                                description: Labels that the pods have.
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                                  pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  description: The value of the label.
                              matchExpressions:
                                type: array
                                maxItems: 8
                                x-kubernetes-list-type: atomic
                                description: Conditions that all have to hold.
                                items:
                                  type: object
                                  description: One condition.
                                  required: [key, operator]
                                  x-kubernetes-validations:
                                    - rule: >-
                                        (self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)
                                      message: In and NotIn need values, Exists and DoesNotExist take none
                                  properties:
                                    key:
                                      type: string
                                      maxLength: 317
                                      pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                      description: The label.
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: How the label is compared with the values.
                                    values:
                                      type: array
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      description: What the label is compared with.
                                      items:
                                        type: string
                                        maxLength: 63
                                        pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                        description: One value.
                    affinity:
                      type: object
                      description: >-
                        Further rules, as of any pod. That members keep apart is asked for by
                        antiAffinity.
                      properties:
                        nodeAffinity:
                          type: object
                          description: On which Nodes the members may run.
                          properties:
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: object
                              description: What has to hold.
                              required: [nodeSelectorTerms]
                              properties:
                                nodeSelectorTerms:
                                  type: array
                                  minItems: 1
                                  maxItems: 8
                                  x-kubernetes-list-type: atomic
                                  description: One of them has to hold.
                                  items:
                                    type: object
                                    description: Conditions on a Node.
                                    minProperties: 1
                                    properties:
                                      matchExpressions:
                                        type: array
                                        maxItems: 8
                                        x-kubernetes-list-type: atomic
                                        description: >-
                                          Conditions on labels of the Node, which all have to hold.
                                        items:
                                          type: object
                                          description: One condition.
                                          required: [key, operator]
                                          x-kubernetes-validations:
                                            - rule: >-
                                                (self.operator == 'Exists' || self.operator == 'DoesNotExist') != (has(self.values) && size(self.values) > 0)
                                                && (!(self.operator == 'Gt' || self.operator == 'Lt') ||
                                                (size(self.values) == 1 && self.values[0].matches('^[0-9]+$')))
                                              message: In and NotIn need values, Gt and Lt one number, Exists and DoesNotExist none
                                          properties:
                                            key:
                                              type: string
                                              maxLength: 317
                                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                              description: The label.
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                              description: How the label is compared with the values.
                                            values:
                                              type: array
                                              maxItems: 32
                                              x-kubernetes-list-type: atomic
                                              description: What the label is compared with.
                                              items:
                                                type: string
                                                maxLength: 63
                                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                                description: One value.
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              description: What is preferred.
                              items:
                                type: object
                                description: One wish.
                                required: [weight, preference]
                                properties:
                                  weight:
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 100
                                    description: How much it counts, from 1 to 100.
                                  preference:
                                    type: object
                                    description: Conditions on a Node.
                                    minProperties: 1
                                    properties:
                                      matchExpressions:
                                        type: array
                                        maxItems: 8
                                        x-kubernetes-list-type: atomic
                                        description: >-
                                          Conditions on labels of the Node, which all have to hold.
                                        items:
                                          type: object
                                          description: One condition.
                                          required: [key, operator]
                                          x-kubernetes-validations:
                                            - rule: >-
                                                (self.operator == 'Exists' || self.operator == 'DoesNotExist') != (has(self.values) && size(self.values) > 0)
                                                && (!(self.operator == 'Gt' || self.operator == 'Lt') ||
                                                (size(self.values) == 1 && self.values[0].matches('^[0-9]+$')))
                                              message: In and NotIn need values, Gt and Lt one number, Exists and DoesNotExist none
                                          properties:
                                            key:
                                              type: string
                                              maxLength: 317
                                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                              description: The label.
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                              description: How the label is compared with the values.
                                            values:
                                              type: array
                                              maxItems: 32
                                              x-kubernetes-list-type: atomic
                                              description: What the label is compared with.
                                              items:
                                                type: string
                                                maxLength: 63
                                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                                description: One value.
                        podAffinity:
                          type: object
                          description: Pods that the members run near to.
                          properties:
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              description: What has to hold.
                              items:
                                type: object
                                description: Pods, and what counts as one place.
                                required: [labelSelector, topologyKey]
                                properties:
                                  labelSelector:
                                    type: object
                                    description: Which pods.
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 16
                                        description: Labels that the pods have.
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                          pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                          description: The value of the label.
                                      matchExpressions:
                                        type: array
                                        maxItems: 8
                                        x-kubernetes-list-type: atomic
                                        description: Conditions that all have to hold.
                                        items:
                                          type: object
                                          description: One condition.
                                          required: [key, operator]
                                          x-kubernetes-validations:
                                            - rule: >-
                                                (self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)
                                              message: In and NotIn need values, Exists and DoesNotExist take none
                                          properties:
                                            key:
                                              type: string
                                              maxLength: 317
                                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                              description: The label.
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist]
                                              description: How the label is compared with the values.
                                            values:
                                              type: array
                                              maxItems: 32
                                              x-kubernetes-list-type: atomic
                                              description: What the label is compared with.
                                              items:
                                                type: string
                                                maxLength: 63
                                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                                description: One value.
                                  namespaces:
                                    type: array
                                    maxItems: 16
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      The namespaces of these pods; that of the cluster if it is
                                      left out.
                                    items:
                                      type: string
                                      maxLength: 63
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      description: One namespace.
                                  topologyKey:
                                    type: string
                                    minLength: 1
                                    maxLength: 317
                                    pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                    description: >-
                                      Nodes with one value of this label are one place, such as
                                      kubernetes.io/hostname.
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              description: What is preferred.
                              items:
                                type: object
                                description: One wish.
                                required: [weight, podAffinityTerm]
                                properties:
                                  weight:
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 100
                                    description: How much it counts, from 1 to 100.
                                  podAffinityTerm:
                                    type: object
                                    description: Pods, and what counts as one place.
                                    required: [labelSelector, topologyKey]
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Which pods.
                                        properties:
                                          matchLabels:
                                            type: object
                                            maxProperties: 16
                                            description: Labels that the pods have.
                                            additionalProperties:
                                              type: string
                                              maxLength: 63
                                              pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                              description: The value of the label.
                                          matchExpressions:
                                            type: array
                                            maxItems: 8
                                            x-kubernetes-list-type: atomic
                                            description: Conditions that all have to hold.
                                            items:
                                              type: object
                                              description: One condition.
                                              required: [key, operator]
                                              x-kubernetes-validations:
                                                - rule: >-
                                                    (self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)
                                                  message: In and NotIn need values, Exists and DoesNotExist take none
                                              properties:
                                                key:
                                                  type: string
                                                  maxLength: 317
                                                  pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                                  description: The label.
                                                operator:
                                                  type: string
                                                  enum: [In, NotIn, Exists, DoesNotExist]
                                                  description: >-
                                                    How the label is compared with the values.
                                                values:
                                                  type: array
                                                  maxItems: 32
                                                  x-kubernetes-list-type: atomic
                                                  description: What the label is compared with.
                                                  items:
                                                    type: string
                                                    maxLength: 63
                                                    pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                                    description: One value.
                                      namespaces:
                                        type: array
                                        maxItems: 16
                                        x-kubernetes-list-type: atomic
                                        description: >-
                                          The namespaces of these pods; that of the cluster if it is
                                          left out.
                                        items:
                                          type: string
                                          maxLength: 63
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                          description: One namespace.
                                      topologyKey:
                                        type: string
                                        minLength: 1
                                        maxLength: 317
                                        pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                        description: >-
                                          Nodes with one value of this label are one place, such as
                                          kubernetes.io/hostname.
                        podAntiAffinity:
                          type: object
                          description: Pods that the members keep away from.
                          properties:
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              description: What has to hold.
                              items:
                                type: object
                                description: Pods, and what counts as one place.
                                required: [labelSelector, topologyKey]
                                properties:
                                  labelSelector:
                                    type: object
                                    description: Which pods.
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 16
                                        description: Labels that the pods have.
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                          pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                          description: The value of the label.
                                      matchExpressions:
                                        type: array
                                        maxItems: 8
                                        x-kubernetes-list-type: atomic
                                        description: Conditions that all have to hold.
                                        items:
                                          type: object
                                          description: One condition.
                                          required: [key, operator]
                                          x-kubernetes-validations:
                                            - rule: >-
                                                (self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)
                                              message: In and NotIn need values, Exists and DoesNotExist take none
                                          properties:
                                            key:
                                              type: string
                                              maxLength: 317
                                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                              description: The label.
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist]
                                              description: How the label is compared with the values.
                                            values:
                                              type: array
                                              maxItems: 32
                                              x-kubernetes-list-type: atomic
                                              description: What the label is compared with.
                                              items:
                                                type: string
                                                maxLength: 63
                                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                                description: One value.
                                  namespaces:
                                    type: array
                                    maxItems: 16
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      The namespaces of these pods; that of the cluster if it is
                                      left out.
                                    items:
                                      type: string
                                      maxLength: 63
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      description: One namespace.
                                  topologyKey:
                                    type: string
                                    minLength: 1
                                    maxLength: 317
                                    pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                    description: >-
                                      Nodes with one value of this label are one place, such as
                                      kubernetes.io/hostname.
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              maxItems: 8
                              x-kubernetes-list-type: atomic
                              description: What is preferred.
                              items:
                                type: object
                                description: One wish.
                                required: [weight, podAffinityTerm]
                                properties:
                                  weight:
                                    type: integer
                                    format: int32
                                    minimum: 1
                                    maximum: 100
                                    description: How much it counts, from 1 to 100.
                                  podAffinityTerm:
                                    type: object
                                    description: Pods, and what counts as one place.
                                    required: [labelSelector, topologyKey]
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Which pods.
                                        properties:
                                          matchLabels:
                                            type: object
                                            maxProperties: 16
                                            description: Labels that the pods have.
                                            additionalProperties:
                                              type: string
                                              maxLength: 63
                                              pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                              description: The value of the label.
                                          matchExpressions:
                                            type: array
                                            maxItems: 8
                                            x-kubernetes-list-type: atomic
                                            description: Conditions that all have to hold.
                                            items:
                                              type: object
                                              description: One condition.
                                              required: [key, operator]
                                              x-kubernetes-validations:
                                                - rule: >-
                                                    (self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)
                                                  message: In and NotIn need values, Exists and DoesNotExist take none
                                              properties:
                                                key:
                                                  type: string
                                                  maxLength: 317
                                                  pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                                  description: The label.
                                                operator:
                                                  type: string
                                                  enum: [In, NotIn, Exists, DoesNotExist]
                                                  description: >-
                                                    How the label is compared with the values.
                                                values:
                                                  type: array
                                                  maxItems: 32
                                                  x-kubernetes-list-type: atomic
                                                  description: What the label is compared with.
                                                  items:
                                                    type: string
                                                    maxLength: 63
                                                    pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                                    description: One value.
                                      namespaces:
                                        type: array
                                        maxItems: 16
                                        x-kubernetes-list-type: atomic
                                        description: >-
                                          The namespaces of these pods; that of the cluster if it is
                                          left out.
                                        items:
                                          type: string
                                          maxLength: 63
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                          description: One namespace.
                                      topologyKey:
                                        type: string
                                        minLength: 1
                                        maxLength: 317
                                        pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                        description: >-
                                          Nodes with one value of this label are one place, such as
                                          kubernetes.io/hostname.
                podLabels:
                  type: object
                  maxProperties: 32
                  description: >-
                    Further labels of all pods of the cluster. A change restarts one member at a time.
                  additionalProperties:
                    type: string
                    maxLength: 63
                    description: The value.
                  x-kubernetes-validations:
                    - rule: >-
                        self.all(key, key.size() <= 317 &&
                        key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: expected names such as example.com/team
                    - rule: self.all(key, self[key].matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'))
                      message: >-
                        expected values of labels: letters, digits, '-', '_' and '.', beginning
                        and ending with a letter or digit
                    - rule: >-
                        !self.exists(key, key.startsWith('aspen.io/') || key == 'controller-revision-hash' ||
                        key.startsWith('statefulset.kubernetes.io/') || key == 'apps.kubernetes.io/pod-index' ||
                        key in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component',
                        'app.kubernetes.io/part-of', 'app.kubernetes.io/managed-by'])
                      message: labels that the operator or Kubernetes sets cannot be given
                podAnnotations:
                  type: object
                  maxProperties: 32
                  description: >-
                    Further annotations of all pods of the cluster, such as a time at which members are to
                    restart: a change restarts one member at a time.
                  additionalProperties:
                    type: string
                    maxLength: 4096
                    description: The value.
                  x-kubernetes-validations:
                    - rule: >-
                        self.all(key, key.size() <= 317 &&
                        key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: expected names such as example.com/team
                    - rule: >-
                        !self.exists(key, key.startsWith('aspen.io/'))
                      message: annotations of aspen.io are the operator's
                clientService:
                  type: object
                  description: The Service that clients find the members by.
                  properties:
                    type:
                      type: string
                      enum: [ClusterIP, NodePort, LoadBalancer]
                      description: >-
                        From where it is reached; ClusterIP if it is left out. Clients from outside
                        connect to names or addresses that tls.extraNames has.
                    annotations:
                      type: object
                      maxProperties: 32
                      description: >-
                        Further annotations of the Service, such as those of a cloud's load balancer.
                      additionalProperties:
                        type: string
                        maxLength: 4096
                        description: The value.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key, key.size() <= 317 &&
                            key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: expected names such as example.com/team
                        - rule: >-
                            !self.exists(key, key.startsWith('aspen.io/'))
                          message: annotations of aspen.io are the operator's
                peerTransport:
                  type: string
                  enum: [tcp, quic]
                  description: >-
                    What the members' links to each other run over; tcp if it is left out. With quic
                    they use UDP port 2380 too, which network policies have to let through.
                clusterDomain:
                  type: string
                  minLength: 1
                  maxLength: 190
                  description: >-
                    The DNS domain of this Kubernetes, for the members' certificates; cluster.local
                    if it is left out.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?([.][a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$')
                      message: expected a DNS domain without a point at its end, such as cluster.local
                backup:
                  type: object
                  description: Backups of this cluster.
                  required: [to]
                  properties:
                    schedule:
                      type: string
                      minLength: 6
                      maxLength: 100
                      description: >-
                        When backups are made, as cron has it and in timeZone, such as 0 3 * * * for three o'clock each
                        night, or @hourly. The first one is made at once. Left out: only AspenBackups are.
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
                            expected minute, hour, day, month and weekday as cron has them, such as 0 3 * * *, or
                            @hourly, @daily, @weekly, @monthly, @yearly
                    timeZone:
                      type: string
                      minLength: 1
                      maxLength: 64
                      description: The time zone of the schedule, an IANA name such as Europe/Berlin. Default is UTC.
                      x-kubernetes-validations:
                        # getHours() fails with "unknown time zone" for a name that does not exist.
                        - rule: >-
                            self.matches('^[A-Z][-+_/A-Za-z0-9]*$') && self != 'Local' &&
                            timestamp('2030-01-01T00:00:00Z').getHours(self) >= 0
                          message: expected a time zone such as Europe/Berlin
                    keepFor:
                      type: string
                      minLength: 2
                      maxLength: 20
                      description: >-
                        Backups younger than this stay, such as 30d or 36h. A backup is deleted only if neither keep nor
                        keepFor keeps it.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('[1-9]') &&
                            self.matches('^(([0-9]{1,4}([.][0-9]{1,3})? *(d|days?)|[0-9]{1,5}([.][0-9]{1,3})? *(h|hrs?|hours?)|[0-9]{1,7}([.][0-9]{1,3})? *(m|mins?|minutes?)|[0-9]{1,9}([.][0-9]{1,3})? *(s|secs?|seconds?)) *){1,4}$')
                          message: expected a duration in d, h, m or s, such as 30d
                    changes:
                      type: boolean
                      description: >-
                        Whether what changes between the backups is kept as well, by a pod of its own, so that a new
                        cluster can begin with any minute.
                    keep:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 10000
                      default: 30
                      description: How many stay; the oldest go when a new one is whole.
                    to:
                      type: object
                      description: >-
                        Where they go.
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
                bootstrap:
                  type: object
                  description: What a new cluster begins with. Of no effect on one that has data.
                  x-kubernetes-validations:
                    - rule: "!has(self.backup) || !has(self.etcd)"
                      message: expected either backup or etcd
                  properties:
                    etcd:
                      type: object
                      description: >-
                        A running etcd whose keys and leases are copied and followed until switch. status.etcd says how far that is.
                      required: [endpoints]
                      properties:
                        endpoints:
                          type: array
                          minItems: 1
                          maxItems: 16
                          description: The client addresses of its members.
                          items:
                            type: string
                            minLength: 3
                            maxLength: 253
                            description: One address.
                            x-kubernetes-validations:
                              - rule: self.matches('^(https?://)?([A-Za-z0-9]([-A-Za-z0-9._]*[A-Za-z0-9])?|[[][0-9A-Fa-f:.]+[]]):[0-9]{1,5}$')
                                message: expected a host and a port, such as https://etcd.example.com:2379
                        secret:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            A Secret of this namespace with ca.crt, tls.crt and tls.key, for an etcd that speaks TLS.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: expected the name of a Secret, such as etcd-client
                        switch:
                          type: boolean
                          description: >-
                            Whether this cluster is to be the only one: the etcd refuses writes from then on, what is left is copied,
                            and it is not followed any more.
                    backup:
                      type: object
                      description: >-
                        The data of a backup, with a revision above all that the former cluster can have given out.
                      required: [from]
                      x-kubernetes-validations:
                        - rule: "!has(self.name) || !has(self.until)"
                          message: expected either name or until
                        - rule: "!has(self.revision) || (!has(self.name) && !has(self.until))"
                          message: expected only one of name, until and revision
                      properties:
                        from:
                          type: object
                          description: >-
                            Where backups are: what spec.backup.to of the former cluster was.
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
                                The folder below it, of the former cluster; NAMESPACE/NAME of this cluster if it is left out.
                              x-kubernetes-validations:
                                - rule: >-
                                    self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*(/[A-Za-z0-9_][-A-Za-z0-9_.]*)*$')
                                  message: expected a path such as team/shop, without a slash at its ends
                        revision:
                          type: integer
                          format: int64
                          minimum: 1
                          description: What the former cluster had at this revision. Needs its spec.backup.changes.
                        until:
                          type: string
                          minLength: 12
                          maxLength: 64
                          description: >-
                            What the former cluster had at this time, such as 2031-04-01T12:30:00Z. Its changes must have
                            been kept (spec.backup.changes).
                          x-kubernetes-validations:
                            - rule: self.matches('^[0-9]{4}-?[01]?[0-9]-?[0-3]?[0-9][Tt ][0-2]?[0-9]:?[0-5]?[0-9](:?[0-6]?[0-9]([.,][0-9]+)?)? *([Zz]|[-+][0-2][0-9](:?[0-5][0-9])?)$')
                              message: expected a time with a zone, such as 2031-04-01T12:30:00Z
                        name:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            The file's name, as AspenBackups show it; the newest one that is whole if it is left out.
                          x-kubernetes-validations:
                            - rule: self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*$')
                              message: expected a file's name such as aspen-20310401T030000Z.db
                clientNamespaces:
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: set
                  description: >-
                    Other namespaces whose AspenClients get credentials for this cluster; "*" stands for
                    all. Those of its own namespace always do.
                  items:
                    type: string
                    minLength: 1
                    maxLength: 63
                    description: A namespace, or "*".
                    x-kubernetes-validations:
                      - rule: self == '*' || self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                        message: expected the name of a namespace, or "*"
                recovery:
                  type: object
                  required: [survivor, clusterId]
                  description: >-
                    Asks for a new cluster out of what one member has left, when so many disks are
                    gone for good that the majority can never come back. It is refused while that is
                    not so, or while another member may have newer data.
                  properties:
                    survivor:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: The name of the member whose data goes on, such as demo-2.
                    clusterId:
                      type: string
                      minLength: 1
                      maxLength: 64
                      description: >-
                        The lost cluster's id, as status.clusterId has it. The new one has another id,
                        so that nothing follows from the request once it is fulfilled.
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9a-f]{16}$')
                          message: expected the 16 hex digits of status.clusterId
                replaceAfter:
                  type: string
                  minLength: 2
                  maxLength: 16
                  description: >-
                    The member of a Node that has not answered for so long, from 1m to 168h, is
                    removed and made anew on another Node, with a new volume. If it is left out, only
                    members of Nodes that were deleted or taken out of service are.
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('(?i)^([+]?([0-9]+[.]?[0-9]*|[.][0-9]+)(e[-+]?[0-9]+)? *([num]?s|(msec|millisecond|sec|second|min|minute|hr|hour|day)s?|[mhd]) *)+$') &&
                        !self.matches('^([89]|[1-9][0-9]+) *d') &&
                        (!self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') ||
                        duration(self) >= duration('1m') && duration(self) <= duration('168h'))
                      message: expected a duration from 1m to 168h, such as 10m
                hibernated:
                  type: boolean
                  description: >-
                    All pods end, the leader's last, and all volumes stay. With false the same cluster
                    comes back with its data.
                deletionProtection:
                  type: boolean
                  description: >-
                    The API server refuses to delete this resource until this is false; by a
                    ValidatingAdmissionPolicy of the chart, on Kubernetes 1.30 or newer.
                paused:
                  type: boolean
                  description: >-
                    The operator changes nothing of this cluster, and only says how it is; so with
                    the annotation aspen.io/paused=true. Deletion still works.
            status:
              type: object
              description: What the operator found.
              # Without an observedGeneration, kstatus (Helm, Flux) takes a new cluster for ready.
              default: {}
              properties:
                volumeSize:
                  type: string
                  maxLength: 20
                  description: The last storage.size that all volumes reached; 0 before the first.
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  default: 0
                  description: The generation of the specification that the operator saw last.
                conditions:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  description: >-
                    Ready, Available, Progressing, Degraded, Initialized and Paused, each with the
                    reason; Hibernated where it was asked for; Resizing while volumes expand. A
                    hibernated cluster has no condition Ready.
                  items:
                    type: object
                    description: One condition.
                    required: [type, status, reason, lastTransitionTime]
                    properties:
                      type:
                        type: string
                        minLength: 1
                        maxLength: 316
                        description: Which condition.
                      status:
                        type: string
                        enum: ['True', 'False', Unknown]
                        description: Whether it holds.
                      reason:
                        type: string
                        minLength: 1
                        maxLength: 1024
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        description: Why, as one word in CamelCase.
                      message:
                        type: string
                        maxLength: 32768
                        description: Why, for people.
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        description: The generation of the specification that this is said of.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        maxLength: 64
                        description: When the status changed last.
                etcd:
                  type: object
                  description: How far the etcd of spec.bootstrap is taken over.
                  properties:
                    phase:
                      type: string
                      enum: [Pending, Copying, Following, Switching, Switched, Stopped]
                      description: >-
                        Following when both are equal but for moments, Switched when all is here and the etcd refuses writes.
                    revision:
                      type: integer
                      format: int64
                      minimum: 0
                      description: The revision of the etcd when all was here.
                    message:
                      type: string
                      maxLength: 4096
                      description: What went wrong last.
                clusterId:
                  type: string
                  maxLength: 16
                  description: The cluster's id in 16 hexadecimal digits, chosen before anything is made.
                leader:
                  type: string
                  maxLength: 255
                  description: The name of the member that leads; absent while none does.
                term:
                  type: integer
                  format: int64
                  minimum: 0
                  description: The leader's term.
                members:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  description: The members, by ordinal.
                  items:
                    type: object
                    description: One member.
                    required: [name, role, ready]
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 63
                        description: The name of the member and of its pod.
                      nodeId:
                        type: string
                        maxLength: 16
                        description: The member's id in 16 hexadecimal digits, as etcdctl prints it.
                      incarnation:
                        type: string
                        maxLength: 32
                        description: The identity of its data directory in 32 hexadecimal digits.
                      role:
                        type: string
                        enum: [Leader, Voter, Learner, Pending]
                        description: What it does; Pending while it is no member yet.
                      version:
                        type: string
                        maxLength: 64
                        description: The version that it runs.
                      ready:
                        type: boolean
                        description: Whether it serves.
                      message:
                        type: string
                        maxLength: 1024
                        description: Why it is not ready.
                readyMembers:
                  type: string
                  maxLength: 16
                  description: How many members are ready, of how many, such as 3/3.
                replicas:
                  type: integer
                  format: int32
                  minimum: 0
                  description: How many pods there are.
                selector:
                  type: string
                  maxLength: 1024
                  description: The label selector of the pods.
                version:
                  type: string
                  maxLength: 64
                  description: The version that all members run; absent while they differ.
                backup:
                  type: object
                  description: What is known of the backups.
                  properties:
                    scheduledAt:
                      type: string
                      format: date-time
                      maxLength: 64
                      description: When the last one was due.
                    succeededAt:
                      type: string
                      format: date-time
                      maxLength: 64
                      description: When the newest one that is whole was begun.
                    file:
                      type: string
                      maxLength: 4096
                      description: Where that one is.
                    revision:
                      type: integer
                      format: int64
                      minimum: 0
                      description: The cluster's revision in it.
                    restorableFrom:
                      type: string
                      format: date-time
                      maxLength: 64
                      description: The earliest time that can be restored from spec.backup.to.
                    restorableUntil:
                      type: string
                      format: date-time
                      maxLength: 64
                      description: The latest one. With spec.backup.changes it advances between backups.
                    message:
                      type: string
                      maxLength: 4096
                      description: Why backups fail or do not run.
                operation:
                  type: object
                  description: What is under way; absent if nothing is.
                  required: [type, startedAt]
                  properties:
                    type:
                      type: string
                      enum: [Bootstrap, ScaleUp, ScaleDown, Replace, Roll, Hibernate, Resume, Recover]
                      description: What is done.
                    step:
                      type: string
                      maxLength: 64
                      description: How far it is.
                    subject:
                      type: string
                      maxLength: 253
                      description: The member that it is done to.
                    startedAt:
                      type: string
                      format: date-time
                      maxLength: 64
                      description: When it began.
