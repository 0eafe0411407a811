aspen_program(etcd-diff
  SOURCES differential.cc differential_answers.cc differential_history.cc differential_leases.cc
          differential_requests.cc differential_server.cc differential_watches.cc
  DEPS aspen_base aspen_proto CLI11::CLI11 fmt::fmt)
target_compile_options(etcd-diff PRIVATE -Og)  # it waits for the servers most of its time

if(Python3_Interpreter_FOUND)
  set(etcdctl_test ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/etcdctl_test.py)
  aspen_script_test(aspenctl_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aspenctl_test.py)
  aspen_script_test(aspenctl_members_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aspenctl_members_test.py)
  aspen_script_test(aspenctl_backup_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aspenctl_backup_test.py)
  aspen_script_test(aspenctl_recover_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aspenctl_recover_test.py)
  aspen_script_test(aspenctl_bucket_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aspenctl_bucket_test.py)
  aspen_script_test(aspenctl_s3_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aspenctl_s3_test.py)
  aspen_script_test(aspenctl_follow_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aspenctl_follow_test.py)
  aspen_script_test(aspenctl_location_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aspenctl_location_test.py)
  aspen_script_test(aspenctl_key_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aspenctl_key_test.py)
  aspen_script_test(log_volume_test LABEL interop TIMEOUT 120 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/log_volume_test.py)
  aspen_script_test(aspenctl_watch_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aspenctl_watch_test.py)
  aspen_script_test(aspenctl_lock_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aspenctl_lock_test.py)
  aspen_script_test(aspenctl_import_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aspenctl_import_test.py)
  aspen_script_test(etcd_backup_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/etcd_backup_test.py)
  aspen_script_test(actors_page_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/actors_test.py)
  aspen_script_test(refusals_test LABEL interop NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/refusals_test.py)
  aspen_script_test(endpoints_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/endpoints_test.py)
  aspen_script_test(monitoring_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/monitoring_test.py)
  aspen_script_test(other_directory_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/other_directory_test.py)
  aspen_script_test(watch_header_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/watch_header_test.py)
  foreach(part flips repair)
    aspen_script_test(damage_${part}_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/damage_test.py ${part})
  endforeach()
  aspen_script_test(room_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/room_test.py)
  aspen_script_test(watch_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/watch_test.py)
  aspen_script_test(lease_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/lease_test.py)
  aspen_script_test(etcdctl_lock_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/etcdctl_lock_test.py)
  aspen_script_test(mirror_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/mirror_test.py)
  foreach(language go python java node etcd3gw patroni)
    set(client_test ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/clients/clients_test.py
        ${language})
    aspen_script_test(${language}_client_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl
      COMMAND ${client_test})
    aspen_script_test(${language}_client_tls_test LABEL interop TIMEOUT 600
      NEEDS aspen-node aspenctl COMMAND ${client_test} --tls)
    if(TEST ${language}_client_tls_test)
      # One of them fetches the packages for both.
      set_tests_properties(${language}_client_test ${language}_client_tls_test PROPERTIES
                           RESOURCE_LOCK packages_of_${language})
    endif()
  endforeach()
  aspen_script_test(json_gateway_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/json_gateway_test.py)
  aspen_script_test(resty_etcd_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/clients/resty_etcd_test.py)
  aspen_script_test(grpcurl_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/clients/grpcurl_test.py)
  aspen_script_test(go_grpc_cases_test LABEL interop NEEDS aspen-test-service
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/clients/grpc_cases_test.py)
  aspen_script_test(h2spec_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/clients/h2spec_test.py)
  aspen_script_test(differential_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl etcd-diff
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/differential_test.py)
  aspen_script_test(restored_watch_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/restored_watch_test.py)
  aspen_script_test(apiserver_test LABEL kube TIMEOUT 400 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/apiserver_test.py)
  aspen_script_test(apiserver_move_test LABEL kube TIMEOUT 400 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/apiserver_move_test.py)
  # One for each version of etcdctl whose transcript is here, so that a missing one is named.
  foreach(version 3.4 3.7)
    aspen_script_test(etcdctl_${version}_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl
      COMMAND ${etcdctl_test} --version ${version})
    aspen_script_test(etcdctl_members_${version}_test LABEL interop TIMEOUT 300
      NEEDS aspen-node aspenctl
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/etcdctl_members_test.py
              --version ${version})
    aspen_script_test(etcdctl_snapshot_${version}_test LABEL interop TIMEOUT 300
      NEEDS aspen-node aspenctl
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/snapshot_test.py
              --version ${version})
  endforeach()
  # It wants a rate of writes, so nothing runs beside it.
  aspen_script_test(etcdctl_perf_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl
    COMMAND ${etcdctl_test} --perf)
  if(TEST etcdctl_perf_test)
    set_tests_properties(etcdctl_perf_test PROPERTIES RUN_SERIAL ON)
  endif()
endif()
