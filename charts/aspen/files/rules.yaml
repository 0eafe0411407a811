# Rules over the pods of clusters and the operator. The labels namespace, pod and aspen_io_cluster are
# what the chart's PodMonitor gives, and a Prometheus that follows prometheus.io/* annotations too. A pod
# may be scraped in both ways, or by monitors of yours: it counts once, hence `max by (..., pod)`.
# Checked by promtool; tests/charts has unit tests for them.
groups:
- name: aspen.records
  rules:
  - record: aspen:members:count
    expr: >-
      count by (namespace, aspen_io_cluster) (max by (namespace, aspen_io_cluster, pod) (up{aspen_io_cluster!=""}))
  - record: aspen:members_up:count
    expr: >-
      sum by (namespace, aspen_io_cluster) (max by (namespace, aspen_io_cluster, pod) (up{aspen_io_cluster!=""}))
  - record: aspen:operator_members:count
    # As the operator knows them, also while their pods are gone; by the labels that pods have. Only
    # where pods were scraped within a day: otherwise nobody looks at them here.
    expr: >-
      max by (namespace, aspen_io_cluster, role) (
        label_replace(
          label_replace(aspen_operator_cluster_members, "namespace", "$1", "exported_namespace", "(.+)"),
          "aspen_io_cluster", "$1", "name", "(.+)"))
      and on (namespace, aspen_io_cluster)
      max_over_time(aspen:members:count[1d])
  - record: aspen:voters_up:count
    expr: >-
      count by (namespace, aspen_io_cluster) (
        max by (namespace, aspen_io_cluster, pod) (aspen_raft_is_learner == 0 and aspen_raft_term > 0))
  - record: aspen:voters:count
    # Where no operator counts them: the most of the last day, as long as there are pods.
    expr: >-
      sum without (role) (aspen:operator_members:count{role="voter"} > 0)
      or
      (max_over_time(aspen:voters_up:count[1d]) and aspen:members:count)
  - record: aspen:commit_index:max
    expr: max by (namespace, aspen_io_cluster) (aspen_commit_index)
  - record: aspen:replica_lag:entries
    expr: >-
      clamp_min(
        aspen:commit_index:max
        - on (namespace, aspen_io_cluster) group_right ()
        max by (namespace, aspen_io_cluster, pod) (aspen_applied_index),
        0)
  - record: aspen:grpc_requests:rate5m
    expr: >-
      sum by (namespace, aspen_io_cluster, grpc_service, grpc_method) (
        max by (namespace, aspen_io_cluster, pod, grpc_service, grpc_method, grpc_code) (
          rate(aspen_grpc_server_handled_total[5m])))
  - record: aspen:grpc_failures:ratio5m
    expr: >-
      sum by (namespace, aspen_io_cluster, grpc_service, grpc_method) (
        max by (namespace, aspen_io_cluster, pod, grpc_service, grpc_method, grpc_code) (
          rate(aspen_grpc_server_handled_total{grpc_code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss"}[5m])))
      / (aspen:grpc_requests:rate5m > 0)
  - record: aspen:grpc_unary_seconds:p99_5m
    expr: >-
      histogram_quantile(0.99, sum by (namespace, aspen_io_cluster, grpc_service, grpc_method, le)
      (rate(aspen_grpc_server_handling_seconds_bucket{grpc_method!~"Watch|WatchNodes|LeaseKeepAlive|Snapshot|Lock|Campaign|Observe|Defragment"}[5m])))
  - record: aspen:peer_round_trip_seconds:p99_5m
    expr: >-
      histogram_quantile(0.99, sum by (namespace, aspen_io_cluster, pod, peer, le)
      (rate(aspen_peer_round_trip_seconds_bucket[5m])))
  - record: aspen:wal_fsync_seconds:p99_5m
    expr: >-
      histogram_quantile(0.99, sum by (namespace, aspen_io_cluster, pod, le)
      (rate(aspen_wal_fsync_seconds_bucket[5m])))
  - record: aspen:apply_seconds:p99_5m
    expr: >-
      histogram_quantile(0.99, sum by (namespace, aspen_io_cluster, pod, le)
      (rate(aspen_apply_seconds_bucket[5m])))

- name: aspen.cluster
  rules:
  - alert: AspenMembersDown
    expr: >-
      aspen:members:count - aspen:members_up:count > 0
      or
      sum without (role) (aspen:operator_members:count)
      - (aspen:members_up:count or 0 * sum without (role) (aspen:operator_members:count)) > 0
      or
      count by (namespace, aspen_io_cluster) (
        sum by (namespace, aspen_io_cluster, peer) (
          max by (namespace, aspen_io_cluster, pod, peer) (rate(aspen_peer_sent_failures_total[5m]))) > 0.01
      ) > 0
    for: 20m
    labels:
      severity: warning
    annotations:
      summary: Members of {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} are down.
      description: '{{ $value }} members do not answer Prometheus or the other members.'
      runbook_url: runbooks.md#aspenmembersdown
  - alert: AspenQuorumLost
    # Whoever knows a leader is in touch with a majority, whatever Prometheus sees of it.
    expr: >-
      (aspen:voters_up:count or 0 * aspen:voters:count) <= aspen:voters:count / 2
      unless
      max by (namespace, aspen_io_cluster) (aspen_raft_has_leader) == 1
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: Too many members of {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} are down.
      description: Only {{ $value }} voters are up, too few to accept writes.
      runbook_url: runbooks.md#aspenquorumlost
  - alert: AspenNoLeader
    # Before Init there is no term.
    expr: max by (namespace, aspen_io_cluster, pod) (aspen_raft_has_leader) == 0 and max by (namespace, aspen_io_cluster, pod) (aspen_raft_term) > 0
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: '{{ $labels.namespace }}/{{ $labels.pod }} knows no leader.'
      description: It serves neither writes nor linearizable reads.
      runbook_url: runbooks.md#aspennoleader
  - alert: AspenHighNumberOfLeaderChanges
    expr: >-
      max by (namespace, aspen_io_cluster) (increase(aspen_leader_changes_seen_total[15m])) >= 4
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The leader of {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} changes often.
      description: '{{ $value | humanize }} changes in 15 minutes. Look at the disks and the network.'
      runbook_url: runbooks.md#aspenhighnumberofleaderchanges
  - alert: AspenMemberCommunicationSlow
    expr: aspen:peer_round_trip_seconds:p99_5m > 0.15
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: '{{ $labels.namespace }}/{{ $labels.pod }} reaches {{ $labels.peer }} slowly.'
      description: The 99th percentile of the round trip is {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspenmembercommunicationslow
  - alert: AspenHighNumberOfFailedProposals
    expr: max by (namespace, aspen_io_cluster, pod) (rate(aspen_proposals_failed_total[15m])) > 5
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: '{{ $labels.namespace }}/{{ $labels.pod }} fails proposals.'
      description: '{{ $value | humanize }} proposals a second fail.'
      runbook_url: runbooks.md#aspenhighnumberoffailedproposals
  - alert: AspenReplicaLag
    expr: aspen:replica_lag:entries > 10000 unless max by (namespace, aspen_io_cluster, pod) (aspen_raft_is_learner) == 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: '{{ $labels.namespace }}/{{ $labels.pod }} lags behind its cluster.'
      description: It has {{ $value | humanize }} entries to apply and does not catch up.
      runbook_url: runbooks.md#aspenreplicalag
  - alert: AspenLearnerStuck
    # An even number of members has a learner for good; only one that lags is stuck.
    expr: aspen:replica_lag:entries > 1000 and max by (namespace, aspen_io_cluster, pod) (aspen_raft_is_learner) == 1
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: The learner {{ $labels.namespace }}/{{ $labels.pod }} does not catch up.
      description: It lacks {{ $value | humanize }} entries after half an hour, and cannot be promoted.
      runbook_url: runbooks.md#aspenlearnerstuck

- name: aspen.requests
  rules:
  - alert: AspenHighNumberOfFailedGRPCRequests
    expr: 100 * aspen:grpc_failures:ratio5m > 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Calls to {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} fail.
      description: '{{ $value | humanize }} % of {{ $labels.grpc_service }}/{{ $labels.grpc_method }} fail.'
      runbook_url: runbooks.md#aspenhighnumberoffailedgrpcrequests
  - alert: AspenHighNumberOfFailedGRPCRequests
    expr: 100 * aspen:grpc_failures:ratio5m > 5
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: Many calls to {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} fail.
      description: '{{ $value | humanize }} % of {{ $labels.grpc_service }}/{{ $labels.grpc_method }} fail.'
      runbook_url: runbooks.md#aspenhighnumberoffailedgrpcrequests
  - alert: AspenGRPCRequestsSlow
    expr: aspen:grpc_unary_seconds:p99_5m > 0.15
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: Calls to {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} are slow.
      description: >-
        The 99th percentile of {{ $labels.grpc_service }}/{{ $labels.grpc_method }} is
        {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspengrpcrequestsslow

- name: aspen.storage
  rules:
  - alert: AspenHighFsyncDurations
    expr: aspen:wal_fsync_seconds:p99_5m > 0.5
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The disk of {{ $labels.namespace }}/{{ $labels.pod }} is slow.
      description: The 99th percentile of fsync is {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspenhighfsyncdurations
  - alert: AspenHighFsyncDurations
    expr: aspen:wal_fsync_seconds:p99_5m > 1
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: The disk of {{ $labels.namespace }}/{{ $labels.pod }} is too slow for its elections.
      description: The 99th percentile of fsync is {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspenhighfsyncdurations
  - alert: AspenHighApplyDurations
    expr: aspen:apply_seconds:p99_5m > 0.25
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: '{{ $labels.namespace }}/{{ $labels.pod }} applies entries slowly.'
      description: The 99th percentile of a batch is {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspenhighapplydurations
  - alert: AspenCorrupt
    expr: max by (namespace, aspen_io_cluster, pod) (aspen_corrupt) == 1
    labels:
      severity: critical
    annotations:
      summary: The data of {{ $labels.namespace }}/{{ $labels.pod }} is damaged or differs from the other members'.
      description: It answers no client until it has repaired itself. The others go on.
      runbook_url: runbooks.md#aspencorrupt
  - alert: AspenStateRepaired
    # A member that repairs itself as it starts is first scraped with a count of 1.
    expr: |
      max by (namespace, aspen_io_cluster, pod) (
        increase(aspen_state_repairs_total[1h]) > 0
        or (aspen_state_repairs_total > 0 unless aspen_state_repairs_total offset 1h))
    labels:
      severity: warning
    annotations:
      summary: '{{ $labels.namespace }}/{{ $labels.pod }} repaired damaged data.'
      description: Its disk returned what was not written. Check the disk.
      runbook_url: runbooks.md#aspenstaterepaired
  - alert: AspenDiskFull
    expr: max by (namespace, aspen_io_cluster, pod) (aspen_disk_full) == 1
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: The disk of {{ $labels.namespace }}/{{ $labels.pod }} is full.
      description: It votes and serves reads, and accepts deletes and compactions alone until there is room.
      runbook_url: runbooks.md#aspendiskfull
  - alert: AspenDiskFillingUp
    expr: max by (namespace, aspen_io_cluster, pod) (aspen_disk_free_bytes / aspen_disk_size_bytes) < 0.15
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The disk of {{ $labels.namespace }}/{{ $labels.pod }} is nearly full.
      description: '{{ $value | humanizePercentage }} are free. Writes are refused when it is full.'
      runbook_url: runbooks.md#aspendiskfillingup
  - alert: AspenDiskFullSoon
    expr: >-
      max by (namespace, aspen_io_cluster, pod) (predict_linear(aspen_disk_free_bytes[1h], 4 * 3600)) < 0
      and max by (namespace, aspen_io_cluster, pod) (aspen_disk_free_bytes / aspen_disk_size_bytes) < 0.4
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: The disk of {{ $labels.namespace }}/{{ $labels.pod }} will be full within four hours.
      description: At this pace writes are refused by then.
      runbook_url: runbooks.md#aspendiskfullsoon
  - alert: AspenDatabaseHighFragmentation
    expr: >-
      max by (namespace, aspen_io_cluster, pod) (
        aspen_db_in_use_bytes / (aspen_db_size_bytes > 100 * 1024 * 1024)) < 0.5
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Half of what {{ $labels.namespace }}/{{ $labels.pod }} has on disk is garbage.
      description: Only {{ $value | humanizePercentage }} is live; the store frees the rest in time.
      runbook_url: runbooks.md#aspendatabasehighfragmentation

- name: aspen.operator
  rules:
  - alert: AspenOperatorDown
    expr: >-
      absent(aspen_operator_leader_election_master_status)
      or max(aspen_operator_leader_election_master_status) < 1
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: No operator of Aspen is at work.
      description: Clusters run on, but nothing heals, scales or renews certificates.
      runbook_url: runbooks.md#aspenoperatordown
  - alert: AspenClusterNotReady
    expr: max by (namespace, exported_namespace, name) (aspen_operator_cluster_ready) == 0
    for: 15m
    labels:
      severity: critical
    annotations:
      # The label namespace is that of the operator's own pod.
      summary: The cluster {{ $labels.exported_namespace }}/{{ $labels.name }} is not ready.
      description: kubectl describe aspen {{ $labels.name }} -n {{ $labels.exported_namespace }} says why.
      runbook_url: runbooks.md#aspenclusternotready
  - alert: AspenCertificateExpiresSoon
    # The operator renews a certificate when a third of its 90 days is left.
    expr: >-
      max by (namespace, exported_namespace, name) (
        aspen_operator_certificate_expiry_timestamp_seconds > 0) - time() < 14 * 86400
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: A certificate of {{ $labels.exported_namespace }}/{{ $labels.name }} ends soon.
      description: It has {{ $value | humanizeDuration }} left, and the operator could not renew it.
      runbook_url: runbooks.md#aspencertificateexpiressoon
  - alert: AspenCertificateExpiresSoon
    expr: >-
      max by (namespace, exported_namespace, name) (
        aspen_operator_certificate_expiry_timestamp_seconds > 0) - time() < 3 * 86400
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: A certificate of {{ $labels.exported_namespace }}/{{ $labels.name }} ends within days.
      description: >-
        It has {{ $value | humanizeDuration }} left. After that neither nodes nor clients reach the
        cluster.
      runbook_url: runbooks.md#aspencertificateexpiressoon
  - alert: AspenBackupMissing
    expr: >-
      time() - max by (namespace, exported_namespace, name) (
        aspen_operator_backup_due_timestamp_seconds > 0) > 7200
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The cluster {{ $labels.exported_namespace }}/{{ $labels.name }} has no recent backup.
      description: One has been due for {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspenbackupmissing
  - alert: AspenPausedTooLong
    expr: max by (namespace, exported_namespace, name) (aspen_operator_cluster_paused) == 1
    for: 24h
    labels:
      severity: warning
    annotations:
      summary: The cluster {{ $labels.exported_namespace }}/{{ $labels.name }} has been paused for a day.
      description: Nothing heals, scales, rolls or renews certificates until it is not.
      runbook_url: runbooks.md#aspenpausedtoolong
  - alert: AspenReconcileErrors
    expr: >-
      sum(max by (namespace, pod) (rate(aspen_operator_reconcile_total{result="error"}[5m]))) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: Passes of the operator fail.
      description: '{{ $value | humanize }} a second, for a quarter of an hour.'
      runbook_url: runbooks.md#aspenreconcileerrors
  - alert: AspenWatchStale
    # Where nothing happens there is a bookmark about each minute, or the watch is renewed.
    expr: >-
      time() - max by (namespace, pod, resource, exported_namespace) (
        aspen_operator_watch_last_event_timestamp_seconds) > 300
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: The operator sees no news of {{ $labels.resource }}.
      description: Nothing came for {{ $value | humanizeDuration }}, not even a bookmark.
      runbook_url: runbooks.md#aspenwatchstale
