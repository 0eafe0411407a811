# Recording and alerting rules for Aspen clusters and the operator. They expect the labels namespace, pod and
# aspen_io_cluster, which both the chart's PodMonitor and the scrape job in prometheus.yaml add. Several jobs may
# scrape the same pod, so the rules deduplicate with `max by (..., pod)`.
# tests/charts checks and unit-tests the rules with promtool.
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
    # The operator's member count, which includes members whose pod is gone, relabelled to match the pods.
    # Limited to clusters that this Prometheus scraped within the last day.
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
    # Without an operator, use the highest voter count of the last day, for as long as the cluster has pods.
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
  - record: aspen:grpc_limited:rate5m
    # Members before 0.5.0 lack the counter.
    expr: >-
      sum by (namespace, aspen_io_cluster, grpc_service, grpc_method) (
        max by (namespace, aspen_io_cluster, pod, grpc_service, grpc_method) (
          rate(aspen_grpc_server_limited_total[5m])))
      or 0 * aspen:grpc_requests:rate5m
  - record: aspen:grpc_failures:ratio5m
    # A refusal by a role's limit is no failure.
    expr: >-
      clamp_min(
        sum by (namespace, aspen_io_cluster, grpc_service, grpc_method) (
          max by (namespace, aspen_io_cluster, pod, grpc_service, grpc_method, grpc_code) (
            rate(aspen_grpc_server_handled_total{grpc_code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss"}[5m])))
        - aspen:grpc_limited:rate5m, 0)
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
      summary: Cluster {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} has members down.
      description: '{{ $value }} member(s) cannot be reached by Prometheus or by the other members.'
      runbook_url: runbooks.md#aspenmembersdown
  - alert: AspenQuorumLost
    # If any member has a leader, the cluster has quorum, even if Prometheus cannot scrape the others.
    expr: >-
      (aspen:voters_up:count or 0 * aspen:voters:count) <= aspen:voters:count / 2
      unless
      max by (namespace, aspen_io_cluster) (aspen_raft_has_leader) == 1
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: Cluster {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} has lost quorum.
      description: Only {{ $value }} voter(s) are up, too few to accept writes.
      runbook_url: runbooks.md#aspenquorumlost
  - alert: AspenNoLeader
    # The term is 0 until the cluster is initialized.
    expr: max by (namespace, aspen_io_cluster, pod) (aspen_raft_has_leader) == 0 and max by (namespace, aspen_io_cluster, pod) (aspen_raft_term) > 0
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: Member {{ $labels.namespace }}/{{ $labels.pod }} has no leader.
      description: The member cannot serve writes or linearizable reads.
      runbook_url: runbooks.md#aspennoleader
  - alert: AspenStandbyLagging
    # A member that is cut off lags by itself, so the best one counts.
    expr: min by (namespace, aspen_io_cluster) (aspen_standby_lag_seconds) > 300
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: Standby {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} lags behind its primary.
      description: A failover would lose the writes of the last {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspenstandbylagging
  - alert: AspenDemotedTooLong
    expr: min by (namespace, aspen_io_cluster) (aspen_standby_demoted) == 1
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: Cluster {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} is demoted and has no primary to follow.
      description: The cluster has been read-only for 30 minutes, and receives no changes.
      runbook_url: runbooks.md#aspendemotedtoolong
  - alert: AspenHighNumberOfLeaderChanges
    expr: >-
      max by (namespace, aspen_io_cluster) (increase(aspen_leader_changes_seen_total[15m])) >= 4
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: Cluster {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} has frequent leader changes.
      description: '{{ $value | humanize }} leader changes in the last 15 minutes. Check disk and network latency.'
      runbook_url: runbooks.md#aspenhighnumberofleaderchanges
  - alert: AspenMemberCommunicationSlow
    expr: aspen:peer_round_trip_seconds:p99_5m > 0.15
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Member {{ $labels.namespace }}/{{ $labels.pod }} has high latency to {{ $labels.peer }}.
      description: The 99th percentile round-trip time is {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspenmembercommunicationslow
  - alert: AspenHighNumberOfFailedProposals
    expr: max by (namespace, aspen_io_cluster, pod) (rate(aspen_proposals_failed_total[15m])) > 5
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: Member {{ $labels.namespace }}/{{ $labels.pod }} has a high rate of failed proposals.
      description: '{{ $value | humanize }} proposals per second are failing.'
      runbook_url: runbooks.md#aspenhighnumberoffailedproposals
  - alert: AspenReplicaLag
    expr: aspen:replica_lag:entries > 10000 unless max by (namespace, aspen_io_cluster, pod) (aspen_raft_is_learner) == 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Member {{ $labels.namespace }}/{{ $labels.pod }} is lagging behind the leader.
      description: The member has {{ $value | humanize }} committed entries left to apply.
      runbook_url: runbooks.md#aspenreplicalag
  - alert: AspenLearnerStuck
    # With an even member count, one member is a permanent learner. Alert only if a learner lags.
    expr: aspen:replica_lag:entries > 1000 and max by (namespace, aspen_io_cluster, pod) (aspen_raft_is_learner) == 1
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: Learner {{ $labels.namespace }}/{{ $labels.pod }} is not catching up.
      description: The learner is still {{ $value | humanize }} entries behind after 30 minutes and cannot be promoted.
      runbook_url: runbooks.md#aspenlearnerstuck

- name: aspen.requests
  rules:
  - alert: AspenHighNumberOfFailedGRPCRequests
    expr: 100 * aspen:grpc_failures:ratio5m > 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: gRPC requests to cluster {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} are failing.
      description: >-
        {{ $value | humanize }}% of {{ $labels.grpc_service }}/{{ $labels.grpc_method }} requests are failing.
      runbook_url: runbooks.md#aspenhighnumberoffailedgrpcrequests
  - alert: AspenHighNumberOfFailedGRPCRequests
    expr: 100 * aspen:grpc_failures:ratio5m > 5
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: Many gRPC requests to cluster {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} are failing.
      description: >-
        {{ $value | humanize }}% of {{ $labels.grpc_service }}/{{ $labels.grpc_method }} requests are failing.
      runbook_url: runbooks.md#aspenhighnumberoffailedgrpcrequests
  - alert: AspenGRPCRequestsSlow
    expr: aspen:grpc_unary_seconds:p99_5m > 0.15
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: gRPC requests to cluster {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} are slow.
      description: >-
        The 99th percentile latency of {{ $labels.grpc_service }}/{{ $labels.grpc_method }} is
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
      summary: Member {{ $labels.namespace }}/{{ $labels.pod }} has high fsync latency.
      description: The 99th percentile fsync duration is {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspenhighfsyncdurations
  - alert: AspenHighFsyncDurations
    expr: aspen:wal_fsync_seconds:p99_5m > 1
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: Member {{ $labels.namespace }}/{{ $labels.pod }} has fsync latency high enough to disrupt elections.
      description: The 99th percentile fsync duration is {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspenhighfsyncdurations
  - alert: AspenHighApplyDurations
    expr: aspen:apply_seconds:p99_5m > 0.25
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Member {{ $labels.namespace }}/{{ $labels.pod }} is slow to apply entries.
      description: The 99th percentile time to apply a batch is {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspenhighapplydurations
  - alert: AspenCorrupt
    expr: max by (namespace, aspen_io_cluster, pod) (aspen_corrupt) == 1
    labels:
      severity: critical
    annotations:
      summary: Member {{ $labels.namespace }}/{{ $labels.pod }} has corrupt or inconsistent data.
      description: The member rejects client requests until it has repaired its data. Other members keep serving.
      runbook_url: runbooks.md#aspencorrupt
  - alert: AspenStateRepaired
    # A member that repairs itself as it starts is first scraped with a count of 1.
    expr: |
      max by (namespace, aspen_io_cluster, pod) (
        (increase(aspen_state_repairs_total[1h]) > 0 and on (namespace, aspen_io_cluster) aspen_state_repairs_total)
        or (aspen_state_repairs_total > 0 unless aspen_state_repairs_total offset 1h))
    labels:
      severity: warning
    annotations:
      summary: Member {{ $labels.namespace }}/{{ $labels.pod }} repaired corrupt data.
      description: The member replaced its data with a snapshot from another member. Check its disk.
      runbook_url: runbooks.md#aspenstaterepaired
  - alert: AspenOutvotedStateKept
    expr: max by (namespace, aspen_io_cluster, pod) (aspen_state_outvoted_kept) == 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Member {{ $labels.namespace }}/{{ $labels.pod }} keeps a state that a repair replaced.
      description: The state takes disk space until you delete it.
      runbook_url: runbooks.md#aspenoutvotedstatekept
  - alert: AspenSelfCheckStalled
    expr: max by (namespace, aspen_io_cluster, pod) (aspen_scrub_audit_age_seconds) > 86400
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Member {{ $labels.namespace }}/{{ $labels.pod }} does not finish its self-check.
      description: No pass has completed for {{ $value | humanizeDuration }}. Damaged files may go unnoticed.
      runbook_url: runbooks.md#aspenselfcheckstalled
  - alert: AspenComparisonStalled
    expr: max by (namespace, aspen_io_cluster) (aspen_scrub_pass_age_seconds) > 86400
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Cluster {{ $labels.namespace }}/{{ $labels.aspen_io_cluster }} does not finish comparing its members.
      description: No pass has completed for {{ $value | humanizeDuration }}. Diverged data may go unnoticed.
      runbook_url: runbooks.md#aspencomparisonstalled
  - alert: AspenDiskFull
    expr: max by (namespace, aspen_io_cluster, pod) (aspen_disk_full) == 1
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: The disk of member {{ $labels.namespace }}/{{ $labels.pod }} is full.
      description: The member falls behind if writes go on. The cluster rejects writes when a majority is full.
      runbook_url: runbooks.md#aspendiskfull
  - alert: AspenDiskFillingUp
    expr: max by (namespace, aspen_io_cluster, pod) (aspen_disk_free_bytes / aspen_disk_size_bytes) < 0.15
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The disk of member {{ $labels.namespace }}/{{ $labels.pod }} is nearly full.
      description: >-
        {{ $value | humanizePercentage }} of the disk is free. The member rejects writes when the disk is full.
      runbook_url: runbooks.md#aspendiskfillingup
  - alert: AspenDiskFullSoon
    expr: >-
      max by (namespace, aspen_io_cluster, pod) (predict_linear(aspen_disk_free_bytes[1h], 4 * 3600)) < 0
      and max by (namespace, aspen_io_cluster, pod) (aspen_disk_free_bytes / aspen_disk_size_bytes) < 0.4
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: The disk of member {{ $labels.namespace }}/{{ $labels.pod }} will be full within four hours.
      description: At the growth rate of the last hour, the member will start rejecting writes within four hours.
      runbook_url: runbooks.md#aspendiskfullsoon
  - alert: AspenDatabaseHighFragmentation
    expr: >-
      max by (namespace, aspen_io_cluster, pod) (
        aspen_db_in_use_bytes / (aspen_db_size_bytes > 100 * 1024 * 1024)) < 0.5
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The database of member {{ $labels.namespace }}/{{ $labels.pod }} is fragmented.
      description: >-
        Only {{ $value | humanizePercentage }} of the database is in use. Background compaction reclaims the
        rest.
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
      summary: The Aspen operator is down.
      description: Clusters keep serving, but member replacement, scaling and certificate renewal have stopped.
      runbook_url: runbooks.md#aspenoperatordown
  - alert: AspenClusterNotReady
    expr: max by (namespace, exported_namespace, name) (aspen_operator_cluster_ready) == 0
    for: 15m
    labels:
      severity: critical
    annotations:
      # The label namespace is the operator's; exported_namespace is the cluster's.
      summary: Cluster {{ $labels.exported_namespace }}/{{ $labels.name }} is not ready.
      description: Run kubectl describe aspen {{ $labels.name }} -n {{ $labels.exported_namespace }} to see why.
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
      summary: A certificate of cluster {{ $labels.exported_namespace }}/{{ $labels.name }} expires soon.
      description: The certificate expires in {{ $value | humanizeDuration }}, and the operator could not renew it.
      runbook_url: runbooks.md#aspencertificateexpiressoon
  - alert: AspenCertificateExpiresSoon
    expr: >-
      max by (namespace, exported_namespace, name) (
        aspen_operator_certificate_expiry_timestamp_seconds > 0) - time() < 3 * 86400
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: >-
        A certificate of cluster {{ $labels.exported_namespace }}/{{ $labels.name }} expires within three days.
      description: >-
        The certificate expires in {{ $value | humanizeDuration }}. After that, peer and client connections fail.
      runbook_url: runbooks.md#aspencertificateexpiressoon
  - alert: AspenBackupMissing
    expr: >-
      time() - max by (namespace, exported_namespace, name) (
        aspen_operator_backup_due_timestamp_seconds > 0) > 7200
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Cluster {{ $labels.exported_namespace }}/{{ $labels.name }} has no recent backup.
      description: A backup is overdue by {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspenbackupmissing
  - alert: AspenPausedTooLong
    expr: max by (namespace, exported_namespace, name) (aspen_operator_cluster_paused) == 1
    for: 24h
    labels:
      severity: warning
    annotations:
      summary: Cluster {{ $labels.exported_namespace }}/{{ $labels.name }} has been paused for 24 hours.
      description: >-
        The operator does not replace members, scale, upgrade or renew certificates while a cluster is paused.
      runbook_url: runbooks.md#aspenpausedtoolong
  - alert: AspenReconcileErrors
    expr: >-
      sum(max by (namespace, pod) (rate(aspen_operator_reconcile_total{result="error"}[5m]))) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: The Aspen operator has reconcile errors.
      description: Reconciles have been failing for 15 minutes, currently {{ $value | humanize }} per second.
      runbook_url: runbooks.md#aspenreconcileerrors
  - alert: AspenWatchStale
    # An idle watch receives a bookmark about once a minute, or is restarted.
    expr: >-
      time() - max by (namespace, pod, resource, exported_namespace) (
        aspen_operator_watch_last_event_timestamp_seconds) > 300
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: The operator's watch on {{ $labels.resource }} is stale.
      description: The operator has received no event or bookmark for {{ $value | humanizeDuration }}.
      runbook_url: runbooks.md#aspenwatchstale
