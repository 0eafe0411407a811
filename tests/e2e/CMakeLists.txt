if(TARGET aspen-node)
  aspen_program(aspen-chaos
    SOURCES chaos.cc chaos_checks.cc chaos_clients.cc chaos_members.cc actor_client.cc
    DEPS aspen_base aspen_test_cluster aspen_wgl fmt::fmt CLI11::CLI11)
  target_compile_options(aspen-chaos PRIVATE -O0)  # what computes is in aspen_wgl

  # A small share; the full count is run by hand, with other seeds.
  aspen_script_test(chaos_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspen-chaos
    COMMAND $<TARGET_FILE:aspen-chaos> --node $<TARGET_FILE:aspen-node> --seed 1
            --cycles 6)
  aspen_script_test(chaos_members_test LABEL interop EXTENDED NEEDS aspen-node aspen-chaos
    COMMAND $<TARGET_FILE:aspen-chaos> --node $<TARGET_FILE:aspen-node> --seed 1
            --clients 16 members)
  aspen_script_test(chaos_all_at_once_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspen-chaos
    COMMAND $<TARGET_FILE:aspen-chaos> --node $<TARGET_FILE:aspen-node> --seed 1
            --cycles 3 --all-at-once)

  # It goes on until every kind of actor has been killed.
  aspen_script_test(chaos_actors_test LABEL interop EXTENDED NEEDS aspen-node aspen-chaos
    COMMAND $<TARGET_FILE:aspen-chaos> --node $<TARGET_FILE:aspen-node> --seed 1
            --cycles 1 --actors)

  aspen_python_test(failover_test LABEL interop SHORT NEEDS aspen-node aspenctl)
  aspen_python_test(quickstart_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
  if(ASPEN_QUIC)
    aspen_python_test(peer_encryption_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
  endif()
  aspen_python_test(tutorial_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
  aspen_python_test(install_test LABEL interop EXTENDED
    NEEDS aspen-node aspen-etcd aspenctl aspen-operator
    SCRIPT install_test.py ${CMAKE_BINARY_DIR})

  # They run the programs beside them, and need most of the same headers.
  file(GLOB e2e_sources CONFIGURE_DEPENDS *_test.cc)
  set(parts tls_processes_test=Tls* transport_processes_test=PeerTransport*:*/PeerTransport*
            alarm_processes_test=AlarmProcesses* lock_processes_test=Locks*)
  set(operator_libraries "")
  if(TARGET aspen_operator_nodes AND TARGET aspen_operator_x509)
    list(APPEND parts operator_processes_test=NodeControl*)
    list(APPEND operator_libraries aspen_operator_nodes aspen_operator_x509)
  else()
    list(FILTER e2e_sources EXCLUDE REGEX "/node_control_test")
  endif()
  aspen_test(processes_test LABEL interop EXTENDED TIMEOUT 600 PARTS ${parts}
    SOURCES ${e2e_sources} test_cluster.cc tls_cluster.cc peer_network.cc dialler.cc
            actor_client.cc
    DEPS aspen_base aspen_test_cluster aspen_test_certificates aspen_tls aspen_rocksdb
         aspen_test_stubs ${operator_libraries} fmt::fmt)
  add_library(aspen_slow_sync SHARED slow_sync.cc)
  target_compile_options(aspen_slow_sync PRIVATE ${ASPEN_WARNINGS})
  target_link_libraries(aspen_slow_sync PRIVATE ${CMAKE_DL_LIBS})
  set_target_properties(aspen_slow_sync PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
  if(TARGET processes_test)
    add_dependencies(processes_test aspen-node aspenctl aspen_slow_sync)
    if(NOT ASPEN_QUIC)
      target_link_libraries(processes_test PRIVATE aspen_quic)  # for its macro
    endif()
  endif()
endif()
