# promtool test rules: each alert fires when it should and not before, and none fires in peace.
rule_files: [RULES]
evaluation_interval: 1m

tests:
- name: a cluster in peace
  interval: 1m
  input_series:
  - series: up{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 1x60
  - series: up{aspen_io_cluster="c", namespace="n", pod="c-1"}
    values: 1x60
  - series: up{aspen_io_cluster="c", namespace="n", pod="c-2"}
    values: 1x60
  - series: up{namespace="other", pod="x"}
    values: 0x60
  - series: aspen_raft_has_leader{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 1x60
  - series: aspen_leader_changes_seen_total{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 1x60
  - series: aspen_peer_sent_failures_total{aspen_io_cluster="c", namespace="n", pod="c-0", peer="c-1"}
    values: 0x60
  - series: aspen_proposals_failed_total{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 0+60x60
  - series: aspen_commit_index{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 100+1000x60
  - series: aspen_applied_index{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 100+1000x60
  - series: aspen_applied_index{aspen_io_cluster="c", namespace="n", pod="c-1"}
    values: 0+1000x60
  - series: aspen_raft_is_learner{aspen_io_cluster="c", namespace="n", pod="c-1"}
    values: 1x60
  - series: aspen_grpc_server_handled_total{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Put", grpc_code="OK"}
    values: 0+1000x60
  - series: aspen_grpc_server_handled_total{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Put", grpc_code="Unavailable"}
    values: 0+5x60
  - series: aspen_grpc_server_handled_total{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Put", grpc_code="InvalidArgument"}
    values: 0+500x60
  - series: aspen_corrupt{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 0x60
  - series: aspen_disk_full{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 0x60
  - series: aspen_disk_size_bytes{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 10000000000x60
  - series: aspen_disk_free_bytes{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 8000000000-10000000x60
  - series: aspen_db_size_bytes{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 1000000+1000000x60
  - series: aspen_db_in_use_bytes{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 900000+900000x60
  - series: aspen_operator_leader_election_master_status{pod="o-0"}
    values: 1x60
  - series: aspen_operator_leader_election_master_status{pod="o-1"}
    values: 0x60
  - series: aspen_operator_cluster_ready{namespace="s", exported_namespace="n", name="c"}
    values: 1x60
  - series: aspen_operator_reconcile_total{pod="o-0", result="error"}
    values: 3x60
  - series: aspen_operator_watch_last_event_timestamp_seconds{resource="pods"}
    values: 0+60x60
  promql_expr_test:
  - expr: ALERTS
    eval_time: 45m
    exp_samples: []
  - expr: aspen:members:count
    eval_time: 45m
    exp_samples: [{labels: 'aspen:members:count{aspen_io_cluster="c", namespace="n"}', value: 3}]
  - expr: aspen:replica_lag:entries{pod="c-1"}
    eval_time: 45m
    exp_samples:
    - labels: 'aspen:replica_lag:entries{aspen_io_cluster="c", namespace="n", pod="c-1"}'
      value: 100
  # 5 of 1505; what the caller did wrong is no failure. Sums may differ in their last digit.
  - expr: round(10000 * aspen:grpc_failures:ratio5m)
    eval_time: 45m
    exp_samples:
    - labels: '{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Put"}'
      value: 33

- name: members go down one after the other
  interval: 1m
  input_series:
  - series: up{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 1x60
  - series: up{aspen_io_cluster="c", namespace="n", pod="c-1"}
    values: 1x30 0x30
  - series: up{aspen_io_cluster="c", namespace="n", pod="c-2"}
    values: 0x60
  - series: aspen_raft_has_leader{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 1x30 0x30
  - series: aspen_raft_term{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 1x60
  - series: aspen_raft_is_learner{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 0x60
  - series: aspen_operator_cluster_members{namespace="s", exported_namespace="n", name="c", role="voter"}
    values: 3x60
  - series: aspen_operator_leader_election_master_status{pod="o-0"}
    values: 1x60
  alert_rule_test:
  - {alertname: AspenMembersDown, eval_time: 19m, exp_alerts: []}
  - alertname: AspenMembersDown
    eval_time: 21m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, aspen_io_cluster: c}
      exp_annotations:
        summary: Cluster n/c has members down.
        description: 1 member(s) cannot be reached by Prometheus or by the other members.
        runbook_url: runbooks.md#aspenmembersdown
  - {alertname: AspenQuorumLost, eval_time: 33m, exp_alerts: []}
  - alertname: AspenQuorumLost
    eval_time: 35m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, aspen_io_cluster: c}
      exp_annotations:
        summary: Cluster n/c has lost quorum.
        description: Only 1 voter(s) are up, too few to accept writes.
        runbook_url: runbooks.md#aspenquorumlost
  - {alertname: AspenNoLeader, eval_time: 31m, exp_alerts: []}
  - alertname: AspenNoLeader
    eval_time: 33m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, aspen_io_cluster: c, pod: c-0}
      exp_annotations:
        summary: Member n/c-0 has no leader.
        description: The member cannot serve writes or linearizable reads.
        runbook_url: runbooks.md#aspennoleader

- name: voters are counted, also those whose pods are gone and with no operator that knows the cluster
  interval: 1m
  input_series:
  # Two of three pods are gone.
  - {series: 'up{aspen_io_cluster="gone", namespace="n", pod="0"}', values: '1x60'}
  - {series: 'aspen_raft_term{aspen_io_cluster="gone", namespace="n", pod="0"}', values: '1x60'}
  - {series: 'aspen_raft_is_learner{aspen_io_cluster="gone", namespace="n", pod="0"}', values: '0x60'}
  - {series: 'aspen_operator_cluster_members{namespace="s", exported_namespace="n", name="gone", role="voter"}', values: '3x60'}
  - {series: 'aspen_operator_cluster_members{namespace="s", exported_namespace="n", name="gone", role="learner"}', values: '0x60'}
  # All are.
  - {series: 'up{aspen_io_cluster="all-gone", namespace="n", pod="0"}', values: '1x10 stale'}
  - {series: 'aspen_operator_cluster_members{namespace="s", exported_namespace="n", name="all-gone", role="voter"}', values: '3x60'}
  # This Prometheus has the operator's metrics alone.
  - {series: 'aspen_operator_cluster_members{namespace="s", exported_namespace="n", name="elsewhere", role="voter"}', values: '3x60'}
  # Two are gone, and no operator counts.
  - {series: 'up{aspen_io_cluster="uncounted", namespace="n", pod="0"}', values: '1x60'}
  - {series: 'aspen_raft_term{aspen_io_cluster="uncounted", namespace="n", pod="0"}', values: '1x60'}
  - {series: 'aspen_raft_term{aspen_io_cluster="uncounted", namespace="n", pod="1"}', values: '1x10 stale'}
  - {series: 'aspen_raft_term{aspen_io_cluster="uncounted", namespace="n", pod="2"}', values: '1x10 stale'}
  - {series: 'aspen_raft_is_learner{aspen_io_cluster="uncounted", namespace="n", pod="0"}', values: '0x60'}
  - {series: 'aspen_raft_is_learner{aspen_io_cluster="uncounted", namespace="n", pod="1"}', values: '0x10 stale'}
  - {series: 'aspen_raft_is_learner{aspen_io_cluster="uncounted", namespace="n", pod="2"}', values: '0x10 stale'}
  # The same, but the one that is left follows a leader: it is Prometheus that does not see them.
  - {series: 'up{aspen_io_cluster="unseen", namespace="n", pod="0"}', values: '1x60'}
  - {series: 'aspen_raft_term{aspen_io_cluster="unseen", namespace="n", pod="0"}', values: '1x60'}
  - {series: 'aspen_raft_is_learner{aspen_io_cluster="unseen", namespace="n", pod="0"}', values: '0x60'}
  - {series: 'aspen_raft_has_leader{aspen_io_cluster="unseen", namespace="n", pod="0"}', values: '1x60'}
  - {series: 'aspen_operator_cluster_members{namespace="s", exported_namespace="n", name="unseen", role="voter"}', values: '3x60'}
  # Of a voter and a learner the learner is down.
  - {series: 'up{aspen_io_cluster="pair", namespace="n", pod="0"}', values: '1x60'}
  - {series: 'up{aspen_io_cluster="pair", namespace="n", pod="1"}', values: '0x60'}
  - {series: 'aspen_raft_term{aspen_io_cluster="pair", namespace="n", pod="0"}', values: '1x60'}
  - {series: 'aspen_raft_is_learner{aspen_io_cluster="pair", namespace="n", pod="0"}', values: '0x60'}
  - {series: 'aspen_operator_cluster_members{namespace="s", exported_namespace="n", name="pair", role="voter"}', values: '1x60'}
  - {series: 'aspen_operator_cluster_members{namespace="s", exported_namespace="n", name="pair", role="learner"}', values: '1x60'}
  # Pods that wait for Init.
  - {series: 'up{aspen_io_cluster="new", namespace="n", pod="0"}', values: '1x60'}
  - {series: 'aspen_raft_term{aspen_io_cluster="new", namespace="n", pod="0"}', values: '0x60'}
  - {series: 'aspen_raft_is_learner{aspen_io_cluster="new", namespace="n", pod="0"}', values: '0x60'}
  - {series: 'aspen_raft_has_leader{aspen_io_cluster="new", namespace="n", pod="0"}', values: '0x60'}
  - {series: 'aspen_operator_cluster_members{namespace="s", exported_namespace="n", name="new", role="voter"}', values: '0x60'}
  - {series: 'aspen_operator_leader_election_master_status{pod="o-0"}', values: '1x60'}
  promql_expr_test:
  - expr: count by (alertname, aspen_io_cluster) (ALERTS{alertstate="firing"})
    eval_time: 40m
    exp_samples:
    - {labels: '{alertname="AspenQuorumLost", aspen_io_cluster="gone"}', value: 1}
    - {labels: '{alertname="AspenQuorumLost", aspen_io_cluster="all-gone"}', value: 1}
    - {labels: '{alertname="AspenQuorumLost", aspen_io_cluster="uncounted"}', value: 1}
    - {labels: '{alertname="AspenMembersDown", aspen_io_cluster="gone"}', value: 1}
    - {labels: '{alertname="AspenMembersDown", aspen_io_cluster="all-gone"}', value: 1}
    - {labels: '{alertname="AspenMembersDown", aspen_io_cluster="unseen"}', value: 1}
    - {labels: '{alertname="AspenMembersDown", aspen_io_cluster="pair"}', value: 1}

- name: a member is up, and others do not reach it
  interval: 1m
  input_series:
  - series: aspen_peer_sent_failures_total{aspen_io_cluster="c", namespace="n", pod="c-0", peer="c-1"}
    values: 0+6x60
  - series: aspen_peer_sent_failures_total{aspen_io_cluster="c", namespace="n", pod="c-2", peer="c-1"}
    values: 0+6x60
  - series: aspen_operator_leader_election_master_status{pod="o-0"}
    values: 1x60
  promql_expr_test:
  - expr: count by (alertname, aspen_io_cluster) (ALERTS{alertstate="firing"})
    eval_time: 40m
    exp_samples:
    - {labels: '{alertname="AspenMembersDown", aspen_io_cluster="c"}', value: 1}

- name: an unquiet cluster
  interval: 1m
  input_series:
  - series: aspen_leader_changes_seen_total{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 1+1x60
  - series: aspen_proposals_failed_total{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 0+360x60
  - series: aspen_commit_index{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 100000+1000x60
  - series: aspen_applied_index{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 100000+1000x60
  - series: aspen_applied_index{aspen_io_cluster="c", namespace="n", pod="c-1"}
    values: 0+1000x60
  - series: aspen_raft_is_learner{aspen_io_cluster="c", namespace="n", pod="c-1"}
    values: 0x60
  - series: aspen_applied_index{aspen_io_cluster="c", namespace="n", pod="c-2"}
    values: 0+1000x60
  - series: aspen_raft_is_learner{aspen_io_cluster="c", namespace="n", pod="c-2"}
    values: 1x60
  - series: aspen_operator_leader_election_master_status{pod="o-0"}
    values: 1x60
  promql_expr_test:
  - expr: count by (alertname, pod) (ALERTS{alertstate="firing"})
    eval_time: 25m
    exp_samples:
    - {labels: '{alertname="AspenHighNumberOfLeaderChanges"}', value: 1}
    - {labels: '{alertname="AspenReplicaLag", pod="c-1"}', value: 1}
  - expr: count by (alertname, pod) (ALERTS{alertstate="firing"})
    eval_time: 50m
    exp_samples:
    - {labels: '{alertname="AspenHighNumberOfFailedProposals", pod="c-0"}', value: 1}
    - {labels: '{alertname="AspenHighNumberOfLeaderChanges"}', value: 1}
    - {labels: '{alertname="AspenLearnerStuck", pod="c-2"}', value: 1}
    - {labels: '{alertname="AspenReplicaLag", pod="c-1"}', value: 1}

- name: requests fail and are slow; a stream may last
  interval: 1m
  input_series:
  - series: aspen_grpc_server_handled_total{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Put", grpc_code="OK"}
    values: 0+97x60
  - series: aspen_grpc_server_handled_total{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Put", grpc_code="Unavailable"}
    values: 0+3x60
  - series: aspen_grpc_server_handled_total{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Range", grpc_code="OK"}
    values: 0+90x60
  - series: aspen_grpc_server_handled_total{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Range", grpc_code="DeadlineExceeded"}
    values: 0+10x60
  - series: aspen_grpc_server_handled_total{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Txn", grpc_code="Internal"}
    values: 0x60
  - series: aspen_grpc_server_handling_seconds_bucket{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Put", le="0.1"}
    values: 0+50x60
  - series: aspen_grpc_server_handling_seconds_bucket{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Put", le="0.25"}
    values: 0+100x60
  - series: aspen_grpc_server_handling_seconds_bucket{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Put", le="+Inf"}
    values: 0+100x60
  - series: aspen_grpc_server_handling_seconds_bucket{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Watch", le="5"}
    values: 0x60
  - series: aspen_grpc_server_handling_seconds_bucket{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Watch", le="+Inf"}
    values: 0+10x60
  - series: aspen_operator_leader_election_master_status{pod="o-0"}
    values: 1x60
  promql_expr_test:
  - expr: count by (alertname, severity, grpc_method) (ALERTS{alertstate="firing"})
    eval_time: 30m
    exp_samples:
    - {labels: '{alertname="AspenHighNumberOfFailedGRPCRequests", severity="warning", grpc_method="Put"}', value: 1}
    - {labels: '{alertname="AspenHighNumberOfFailedGRPCRequests", severity="warning", grpc_method="Range"}', value: 1}
    - {labels: '{alertname="AspenHighNumberOfFailedGRPCRequests", severity="critical", grpc_method="Range"}', value: 1}
    - {labels: '{alertname="AspenGRPCRequestsSlow", severity="critical", grpc_method="Put"}', value: 1}

- name: slow disks, a slow network, a full disk, one that fills up
  interval: 1m
  input_series:
  - series: aspen_wal_fsync_seconds_bucket{aspen_io_cluster="c", namespace="n", pod="c-0", le="0.512"}
    values: 0x60
  - series: aspen_wal_fsync_seconds_bucket{aspen_io_cluster="c", namespace="n", pod="c-0", le="1.024"}
    values: 0+10x60
  - series: aspen_wal_fsync_seconds_bucket{aspen_io_cluster="c", namespace="n", pod="c-0", le="+Inf"}
    values: 0+10x60
  - series: aspen_wal_fsync_seconds_bucket{aspen_io_cluster="c", namespace="n", pod="c-1", le="0.512"}
    values: 0+9x60
  - series: aspen_wal_fsync_seconds_bucket{aspen_io_cluster="c", namespace="n", pod="c-1", le="0.7"}
    values: 0+10x60
  - series: aspen_wal_fsync_seconds_bucket{aspen_io_cluster="c", namespace="n", pod="c-1", le="+Inf"}
    values: 0+10x60
  - series: aspen_apply_seconds_bucket{aspen_io_cluster="c", namespace="n", pod="c-0", le="0.25"}
    values: 0x60
  - series: aspen_apply_seconds_bucket{aspen_io_cluster="c", namespace="n", pod="c-0", le="0.5"}
    values: 0+10x60
  - series: aspen_apply_seconds_bucket{aspen_io_cluster="c", namespace="n", pod="c-0", le="+Inf"}
    values: 0+10x60
  - series: aspen_peer_round_trip_seconds_bucket{aspen_io_cluster="c", namespace="n", pod="c-0", peer="c-1", le="0.1024"}
    values: 0x60
  - series: aspen_peer_round_trip_seconds_bucket{aspen_io_cluster="c", namespace="n", pod="c-0", peer="c-1", le="0.2048"}
    values: 0+10x60
  - series: aspen_peer_round_trip_seconds_bucket{aspen_io_cluster="c", namespace="n", pod="c-0", peer="c-1", le="+Inf"}
    values: 0+10x60
  - series: aspen_corrupt{aspen_io_cluster="c", namespace="n", pod="c-1"}
    values: 1x60
  - series: aspen_state_repairs_total{aspen_io_cluster="c", namespace="n", pod="c-1"}
    values: 0x5 1x55
  - series: aspen_disk_full{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 1x60
  - series: aspen_disk_size_bytes{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 10000000000x60
  - series: aspen_disk_free_bytes{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 1400000000x60
  - series: aspen_db_size_bytes{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 2100000000x60
  - series: aspen_db_in_use_bytes{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 1000000000x60
  - series: aspen_disk_size_bytes{aspen_io_cluster="c", namespace="n", pod="c-1"}
    values: 10000000000x60
  - series: aspen_disk_free_bytes{aspen_io_cluster="c", namespace="n", pod="c-1"}
    values: 4000000000-20000000x60
  - series: aspen_operator_leader_election_master_status{pod="o-0"}
    values: 1x60
  promql_expr_test:
  - expr: count by (alertname, severity, pod) (ALERTS{alertstate="firing"})
    eval_time: 40m
    exp_samples:
    - {labels: '{alertname="AspenHighFsyncDurations", severity="warning", pod="c-0"}', value: 1}
    - {labels: '{alertname="AspenHighFsyncDurations", severity="critical", pod="c-0"}', value: 1}
    - {labels: '{alertname="AspenHighFsyncDurations", severity="warning", pod="c-1"}', value: 1}
    - {labels: '{alertname="AspenHighApplyDurations", severity="warning", pod="c-0"}', value: 1}
    - {labels: '{alertname="AspenMemberCommunicationSlow", severity="warning", pod="c-0"}', value: 1}
    - {labels: '{alertname="AspenCorrupt", severity="critical", pod="c-1"}', value: 1}
    - {labels: '{alertname="AspenStateRepaired", severity="warning", pod="c-1"}', value: 1}
    - {labels: '{alertname="AspenDiskFull", severity="critical", pod="c-0"}', value: 1}
    - {labels: '{alertname="AspenDiskFillingUp", severity="warning", pod="c-0"}', value: 1}
    - {labels: '{alertname="AspenDiskFullSoon", severity="critical", pod="c-1"}', value: 1}
    - {labels: '{alertname="AspenDatabaseHighFragmentation", severity="warning", pod="c-0"}', value: 1}

- name: checks that do not finish
  interval: 1m
  input_series:
  - series: aspen_scrub_audit_age_seconds{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 85200+60x60
  - series: aspen_scrub_audit_age_seconds{aspen_io_cluster="c", namespace="n", pod="c-1"}
    values: 85200+60x15 0+60x44
  - series: aspen_scrub_pass_age_seconds{aspen_io_cluster="c", namespace="n", pod="c-0"}
    values: 85200+60x60
  - series: aspen_state_outvoted_kept{aspen_io_cluster="c", namespace="n", pod="c-1"}
    values: 0x20 1x39
  - series: aspen_operator_leader_election_master_status{pod="o-0"}
    values: 1x60
  promql_expr_test:
  - expr: count by (alertname, pod) (ALERTS{alertstate="firing"})
    eval_time: 20m
    exp_samples: []
  - expr: count by (alertname, pod) (ALERTS{alertstate="firing"})
    eval_time: 40m
    exp_samples:
    - {labels: '{alertname="AspenSelfCheckStalled", pod="c-0"}', value: 1}
    - {labels: '{alertname="AspenComparisonStalled"}', value: 1}
    - {labels: '{alertname="AspenOutvotedStateKept", pod="c-1"}', value: 1}

- name: an operator in trouble
  interval: 1m
  input_series:
  - series: aspen_operator_leader_election_master_status{pod="o-0"}
    values: 0x60
  - series: aspen_operator_cluster_ready{namespace="s", exported_namespace="n", name="c"}
    values: 0x60
  - series: aspen_operator_reconcile_total{pod="o-0", result="error"}
    values: 0+3x60
  - series: aspen_operator_watch_last_event_timestamp_seconds{resource="pods"}
    values: 0x60
  promql_expr_test:
  - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
    eval_time: 8m
    exp_samples:
    - {labels: '{alertname="AspenWatchStale", severity="warning"}', value: 1}
  - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
    eval_time: 20m
    exp_samples:
    - {labels: '{alertname="AspenOperatorDown", severity="critical"}', value: 1}
    - {labels: '{alertname="AspenClusterNotReady", severity="critical"}', value: 1}
    - {labels: '{alertname="AspenReconcileErrors", severity="warning"}', value: 1}
    - {labels: '{alertname="AspenWatchStale", severity="warning"}', value: 1}
  alert_rule_test:
  - alertname: AspenClusterNotReady
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: s, exported_namespace: n, name: c}
      exp_annotations:
        summary: Cluster n/c is not ready.
        description: Run kubectl describe aspen c -n n to see why.
        runbook_url: runbooks.md#aspenclusternotready

- name: certificates that end soon, that will be renewed, and none
  interval: 5m
  input_series:
  # Fourteen days and two hours are left, three days and two hours, a month.
  - {series: 'aspen_operator_certificate_expiry_timestamp_seconds{namespace="s", exported_namespace="n", name="c"}', values: '1216800x60'}
  - {series: 'aspen_operator_certificate_expiry_timestamp_seconds{namespace="s", exported_namespace="n", name="last"}', values: '266400x60'}
  - {series: 'aspen_operator_certificate_expiry_timestamp_seconds{namespace="s", exported_namespace="n", name="good"}', values: '2592000x60'}
  - {series: 'aspen_operator_certificate_expiry_timestamp_seconds{namespace="s", exported_namespace="n", name="plain"}', values: '0x60'}
  - {series: 'aspen_operator_leader_election_master_status{namespace="s"}', values: '1x60'}
  promql_expr_test:
  - expr: count by (alertname, severity, name) (ALERTS{alertstate="firing"})
    eval_time: 90m
    exp_samples:
    - {labels: '{alertname="AspenCertificateExpiresSoon", severity="warning", name="last"}', value: 1}
  - expr: count by (alertname, severity, name) (ALERTS{alertstate="firing"})
    eval_time: 4h
    exp_samples:
    - {labels: '{alertname="AspenCertificateExpiresSoon", severity="warning", name="last"}', value: 1}
    - {labels: '{alertname="AspenCertificateExpiresSoon", severity="critical", name="last"}', value: 1}
    - {labels: '{alertname="AspenCertificateExpiresSoon", severity="warning", name="c"}', value: 1}

- name: a cluster that is paused for long, and one that is paused for a while
  interval: 5m
  input_series:
  - {series: 'aspen_operator_cluster_paused{namespace="s", exported_namespace="n", name="c"}', values: '1x320'}
  - {series: 'aspen_operator_cluster_paused{namespace="s", exported_namespace="n", name="d"}', values: '0x100 1x100 0x120'}
  - {series: 'aspen_operator_leader_election_master_status{namespace="s"}', values: '1x320'}
  alert_rule_test:
  - alertname: AspenPausedTooLong
    eval_time: 23h
    exp_alerts: []
  - alertname: AspenPausedTooLong
    eval_time: 25h
    exp_alerts:
    - exp_labels: {severity: warning, namespace: s, exported_namespace: n, name: c}
      exp_annotations:
        summary: Cluster n/c has been paused for 24 hours.
        description: The operator does not replace members, scale, upgrade or renew certificates while a cluster is paused.
        runbook_url: runbooks.md#aspenpausedtoolong

# Due at three hours, made at six.
- name: a backup that is missing
  interval: 1m
  input_series:
  - {series: 'aspen_operator_backup_due_timestamp_seconds{namespace="s", exported_namespace="n", name="c"}', values: '0x180 10800x180 0x60'}
  - {series: 'aspen_operator_leader_election_master_status{namespace="s"}', values: '1x420'}
  alert_rule_test:
  - alertname: AspenBackupMissing
    eval_time: 5h
    exp_alerts: []
  - alertname: AspenBackupMissing
    eval_time: 5h15m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: s, exported_namespace: n, name: c}
      exp_annotations:
        summary: Cluster n/c has no recent backup.
        description: A backup is overdue by 2h 15m 0s.
        runbook_url: runbooks.md#aspenbackupmissing
  - alertname: AspenBackupMissing
    eval_time: 6h30m
    exp_alerts: []

# Its pods ended half an hour ago; the operator counts nobody and calls it as it was asked for.
- name: a cluster that hibernates
  interval: 1m
  input_series:
  - {series: 'up{aspen_io_cluster="c", namespace="n", pod="c-0"}', values: '1x30 stale'}
  - {series: 'up{aspen_io_cluster="c", namespace="n", pod="c-1"}', values: '1x30 stale'}
  - {series: 'up{aspen_io_cluster="c", namespace="n", pod="c-2"}', values: '1x30 stale'}
  - {series: 'aspen_raft_has_leader{aspen_io_cluster="c", namespace="n", pod="c-0"}', values: '1x30 stale'}
  - {series: 'aspen_raft_term{aspen_io_cluster="c", namespace="n", pod="c-0"}', values: '7x30 stale'}
  - {series: 'aspen_raft_is_learner{aspen_io_cluster="c", namespace="n", pod="c-0"}', values: '0x30 stale'}
  - {series: 'aspen_operator_cluster_members{namespace="s", exported_namespace="n", name="c", role="voter"}', values: '3x30 0x60'}
  - {series: 'aspen_operator_cluster_ready{namespace="s", exported_namespace="n", name="c"}', values: '1x30 0x2 1x60'}
  - {series: 'aspen_operator_leader_election_master_status{pod="o-0"}', values: '1x90'}
  promql_expr_test:
  - {expr: ALERTS, eval_time: 80m, exp_samples: []}

- name: no operator at all
  interval: 1m
  input_series: []
  promql_expr_test:
  - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
    eval_time: 20m
    exp_samples:
    - {labels: '{alertname="AspenOperatorDown", severity="critical"}', value: 1}

# Two voters of three are down. Each pod is found by two monitors.
- name: pods that are scraped twice
  interval: 1m
  input_series:
  - {series: 'up{aspen_io_cluster="c", namespace="n", pod="c-0", job="a"}', values: '1x60'}
  - {series: 'up{aspen_io_cluster="c", namespace="n", pod="c-0", job="b"}', values: '1x60'}
  - {series: 'up{aspen_io_cluster="c", namespace="n", pod="c-1", job="a"}', values: '0x60'}
  - {series: 'up{aspen_io_cluster="c", namespace="n", pod="c-1", job="b"}', values: '0x60'}
  - {series: 'up{aspen_io_cluster="c", namespace="n", pod="c-2", job="a"}', values: '0x60'}
  - {series: 'up{aspen_io_cluster="c", namespace="n", pod="c-2", job="b"}', values: '0x60'}
  - {series: 'aspen_raft_is_learner{aspen_io_cluster="c", namespace="n", pod="c-0", job="a"}', values: '0x60'}
  - {series: 'aspen_raft_is_learner{aspen_io_cluster="c", namespace="n", pod="c-0", job="b"}', values: '0x60'}
  - {series: 'aspen_raft_term{aspen_io_cluster="c", namespace="n", pod="c-0", job="a"}', values: '7x60'}
  - {series: 'aspen_raft_term{aspen_io_cluster="c", namespace="n", pod="c-0", job="b"}', values: '7x60'}
  - {series: 'aspen_raft_has_leader{aspen_io_cluster="c", namespace="n", pod="c-0", job="a"}', values: '0x60'}
  - {series: 'aspen_raft_has_leader{aspen_io_cluster="c", namespace="n", pod="c-0", job="b"}', values: '0x60'}
  - {series: 'aspen_disk_full{aspen_io_cluster="c", namespace="n", pod="c-0", job="a"}', values: '1x60'}
  - {series: 'aspen_disk_full{aspen_io_cluster="c", namespace="n", pod="c-0", job="b"}', values: '1x60'}
  - {series: 'aspen_grpc_server_handled_total{aspen_io_cluster="c", namespace="n", pod="c-0", job="a", grpc_service="s", grpc_method="Put", grpc_code="OK"}', values: '0+60x60'}
  - {series: 'aspen_grpc_server_handled_total{aspen_io_cluster="c", namespace="n", pod="c-0", job="b", grpc_service="s", grpc_method="Put", grpc_code="OK"}', values: '0+60x60'}
  - {series: 'aspen_operator_cluster_members{namespace="s", exported_namespace="n", name="c", role="voter"}', values: '3x60'}
  - {series: 'aspen_operator_leader_election_master_status{pod="o-0"}', values: '1x60'}
  promql_expr_test:
  - expr: aspen:members:count - aspen:members_up:count
    eval_time: 30m
    exp_samples: [{labels: '{aspen_io_cluster="c", namespace="n"}', value: 2}]
  - expr: aspen:grpc_requests:rate5m
    eval_time: 30m
    exp_samples:
    - {labels: 'aspen:grpc_requests:rate5m{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Put"}', value: 1}
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 30m
    exp_samples:
    - {labels: '{alertname="AspenMembersDown"}', value: 1}
    - {labels: '{alertname="AspenQuorumLost"}', value: 1}
    - {labels: '{alertname="AspenNoLeader"}', value: 1}
    - {labels: '{alertname="AspenDiskFull"}', value: 1}

# The follower of standby a has died. Of standby b, only one member lags. Cluster d stays demoted.
- name: standby clusters
  interval: 1m
  input_series:
  - {series: 'aspen_standby_lag_seconds{aspen_io_cluster="a", namespace="n", pod="a-0"}', values: '0+60x60'}
  - {series: 'aspen_standby_lag_seconds{aspen_io_cluster="b", namespace="n", pod="b-0"}', values: '0+60x60'}
  - {series: 'aspen_standby_lag_seconds{aspen_io_cluster="b", namespace="n", pod="b-1"}', values: '1x60'}
  - {series: 'aspen_standby_demoted{aspen_io_cluster="d", namespace="n", pod="d-0"}', values: '1x60'}
  - {series: 'aspen_operator_leader_election_master_status{pod="o-0"}', values: '1x60'}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 9m
    exp_samples: []
  - expr: count by (alertname, aspen_io_cluster) (ALERTS{alertstate="firing"})
    eval_time: 31m
    exp_samples:
    - {labels: '{alertname="AspenStandbyLagging", aspen_io_cluster="a"}', value: 1}
    - {labels: '{alertname="AspenDemotedTooLong", aspen_io_cluster="d"}', value: 1}

- name: a tenant at its limit fires nothing
  interval: 1m
  input_series:
  - {series: 'aspen_grpc_server_handled_total{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Put", grpc_code="ResourceExhausted"}', values: '0+60x60'}
  - {series: 'aspen_grpc_server_limited_total{aspen_io_cluster="c", namespace="n", grpc_service="s", grpc_method="Put"}', values: '0+60x60'}
  - {series: 'aspen_operator_leader_election_master_status{pod="o-0"}', values: '1x60'}
  promql_expr_test:
  - {expr: ALERTS, eval_time: 30m, exp_samples: []}

- name: the alerts of a deleted cluster end
  interval: 1m
  input_series:
  - {series: 'up{aspen_io_cluster="c", namespace="n", pod="c-0"}', values: '1x30 stale'}
  - {series: 'aspen_state_repairs_total{aspen_io_cluster="c", namespace="n", pod="c-0"}', values: '0x9 1x20 stale'}
  - {series: 'aspen_operator_cluster_ready{exported_namespace="n", name="c"}', values: '0x30 stale'}
  - {series: 'aspen_operator_cluster_members{exported_namespace="n", name="c", role="voter"}', values: '3x30 stale'}
  - {series: 'aspen_operator_leader_election_master_status{pod="o-0"}', values: '1x60'}
  promql_expr_test:
  - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 4}]}
  - {expr: ALERTS, eval_time: 35m, exp_samples: []}
