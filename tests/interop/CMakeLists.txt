aspen_program(etcd-diff
  SOURCES differential.cc differential_answers.cc differential_history.cc differential_leases.cc
          differential_requests.cc differential_server.cc differential_watches.cc
  DEPS aspen_base aspen_stubs CLI11::CLI11 fmt::fmt)
target_compile_options(etcd-diff PRIVATE -Og)  # it waits for the servers most of its time

aspen_python_test(aspenctl_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_daily_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_members_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_backup_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_log_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_recover_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_bucket_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_s3_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_follow_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_drill_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_location_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_key_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(log_volume_test LABEL interop EXTENDED TIMEOUT 120 NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_watch_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_lock_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_shell_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(paused_lock_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_import_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(auth_interop_test LABEL interop NEEDS aspen-node aspenctl SCRIPT auth_test.py)
aspen_python_test(auth_oidc_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(auth_issuer_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(auth_rate_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(auth_audit_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(auth_backup_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(auth_unknown_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(auth_catch_up_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(auth_lifetime_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(auth_token_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(auth_token_roll_test LABEL interop EXTENDED NEEDS aspen-node aspenctl
  SCRIPT auth_token_test.py roll)
aspen_python_test(auth_restore_test LABEL interop EXTENDED NEEDS aspen-node aspen-etcd aspenctl)
aspen_python_test(auth_differential_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(etcd_backup_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(actors_page_test LABEL interop EXTENDED NEEDS aspen-node aspenctl
  SCRIPT actors_test.py)
aspen_python_test(usage_test LABEL interop NEEDS aspen-node aspenctl aspen-bench)
aspen_python_test(diagnose_test LABEL interop NEEDS aspen-node aspenctl aspen-bench aspen_slow_sync)
aspen_python_test(incidents_test LABEL interop EXTENDED TIMEOUT 600
  NEEDS aspen-node aspenctl aspen_slow_sync)
aspen_python_test(diagnose_report_test LABEL interop EXTENDED NEEDS aspen-node aspenctl
  SCRIPT diagnose_test.py report)
aspen_python_test(tracing_test LABEL clients EXTENDED TIMEOUT 1800 NEEDS aspen-node aspenctl
  SCRIPT clients/tracing_test.py)
aspen_python_test(refusals_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(endpoints_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(monitoring_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(other_directory_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(watch_header_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(damage_repair_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl
  SCRIPT damage_test.py repair)
aspen_python_test(damage_flips_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl
  SCRIPT damage_test.py flips)
aspen_python_test(divergence_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl)
aspen_python_test(status_revision_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(room_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(disk_space_test LABEL interop EXTENDED TIMEOUT 900 NEEDS aspen-node aspenctl)
aspen_python_test(memory_limit_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl)
aspen_python_test(client_memory_test LABEL interop EXTENDED TIMEOUT 3600 NEEDS aspen-node aspenctl)
aspen_python_test(large_revoke_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(watch_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(lease_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(etcdctl_lock_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(mirror_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
foreach(language go python java node etcd3gw patroni)
  # Libraries that can log in do so here, and not in the test with TLS.
  set(login)
  if(language MATCHES "^(go|java|patroni)$")
    set(login --user)
  endif()
  aspen_python_test(${language}_client_test LABEL clients EXTENDED TIMEOUT 1800
    NEEDS aspen-node aspenctl SCRIPT clients/clients_test.py ${language} ${login})
  aspen_python_test(${language}_client_tls_test LABEL clients EXTENDED TIMEOUT 1800
    NEEDS aspen-node aspenctl SCRIPT clients/clients_test.py ${language} --tls)
  if(TEST ${language}_client_tls_test)
    # One of them fetches the packages for both.
    set_tests_properties(${language}_client_test ${language}_client_tls_test PROPERTIES
                         RESOURCE_LOCK packages_of_${language})
  endif()
endforeach()
aspen_python_test(json_gateway_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(resty_etcd_test LABEL clients EXTENDED NEEDS aspen-node aspenctl
  SCRIPT clients/resty_etcd_test.py)
aspen_python_test(apiserver_storage_test LABEL clients EXTENDED TIMEOUT 3600 NEEDS aspen-etcd
  SCRIPT clients/apiserver_storage_test.py)
aspen_python_test(grpcurl_test LABEL clients EXTENDED TIMEOUT 1800 NEEDS aspen-node aspenctl
  SCRIPT clients/grpcurl_test.py)
aspen_python_test(go_grpc_cases_test LABEL clients EXTENDED TIMEOUT 1800 NEEDS aspen-test-service
  SCRIPT clients/grpc_cases_test.py)
aspen_python_test(h2spec_test LABEL clients EXTENDED TIMEOUT 1800 NEEDS aspen-node aspenctl
  SCRIPT clients/h2spec_test.py)
aspen_python_test(differential_test LABEL interop EXTENDED TIMEOUT 600
  NEEDS aspen-node aspenctl etcd-diff)
aspen_python_test(restored_watch_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(aspenctl_prefix_test LABEL interop TIMEOUT 400 NEEDS aspen-node aspenctl)
aspen_python_test(standby_test LABEL interop EXTENDED TIMEOUT 900 NEEDS aspen-node aspenctl)
aspen_python_test(backup_journal_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl)
aspen_python_test(switchover_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl)
aspen_python_test(standby_location_test LABEL interop TIMEOUT 400 NEEDS aspen-node aspenctl)
aspen_python_test(apiserver_standby_test LABEL kube TIMEOUT 400 NEEDS aspen-node aspenctl)
aspen_python_test(hosting_test LABEL kube TIMEOUT 400 NEEDS aspen-node aspenctl)
aspen_python_test(apiserver_test LABEL kube TIMEOUT 400 NEEDS aspen-node aspenctl)
aspen_python_test(apiserver_move_test LABEL kube TIMEOUT 400 NEEDS aspen-node aspenctl)
# Each runs with every version of etcdctl that it finds.
aspen_python_test(etcdctl_test LABEL interop TIMEOUT 900 NEEDS aspen-node aspenctl)
aspen_python_test(etcdctl_members_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl)
aspen_python_test(etcdctl_snapshot_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl
  SCRIPT snapshot_test.py)
# It wants a rate of writes, so nothing runs beside it.
aspen_python_test(etcdctl_perf_test LABEL bench TIMEOUT 600 NEEDS aspen-node aspenctl
  SCRIPT etcdctl_test.py --perf)
if(TEST etcdctl_perf_test)
  set_tests_properties(etcdctl_perf_test PROPERTIES RUN_SERIAL ON)
endif()
