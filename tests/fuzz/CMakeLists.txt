# In the fuzz preset each target is a program that libFuzzer drives. Elsewhere the program fuzz
# holds all of them, and each has two tests: one replays its corpus, one adds so many mutations.
set(tests
    frame 20000 handshake 20000 link_message 20000 raft_message 20000 control_message 20000
    snapshot_message 20000 remote_message 20000 ractor_message 20000 etcd_request 20000
    command 20000 applied_command 4000 replication_batch 4000 client_call 1000
    snapshot_manifest 20000 snapshot_container 1000 changes_file 20000 age_file 2000
    etcd_backup 2000 etcd_wal 4000 login 4000 durable_value 20000
    identity 2000 log_record 20000 blob_record 20000
    log_recovery 1000 state_row 20000 http2_session 10000 http1_session 10000
    json_request 20000 probe_request 10000
    cluster_resource 10000 kube_object 10000 operator_pass 100 kubeconfig 2000
    member_survey 2000 observed_request 4000 aspen_bucket 4000
    config_text 4000 written_value 20000 pem 200)
set(targets ${tests})
list(FILTER targets EXCLUDE REGEX "^[0-9]+$")

# Both builds link the same, so that the ordinary one shows when something is missing. Of the client
# and of node/backup only what reads text: the rest takes minutes to compile with sanitizers.
set(readers node/backup/names.cc node/client/endpoint.cc)
list(TRANSFORM readers PREPEND ${CMAKE_SOURCE_DIR}/)
set(helpers json_edit.cc operator_scenes.cc played_call.cc sim_node.cc ${readers})
set(modules
    aspen_age aspen_config aspen_data_directory aspen_etcd_codec aspen_http aspen_rpc aspen_json
    aspen_log_contract aspen_memory_kube aspen_node_health aspen_node_peers aspen_operator_kube
    aspen_quic aspen_ractor aspen_remote aspen_s3 aspen_services aspen_sim_transport
    aspen_security aspen_state_contract aspen_tls aspen_etcd_files aspen_durable
    aspen_store_client aspen_diagnosis aspen_rocksdb)

if(ASPEN_FUZZ)
  # After each input libFuzzer goes through the counters of all the code in its program, which takes
  # longer than most decoders do: so each program has only what its target calls.
  add_library(aspen_fuzz_helpers STATIC ${helpers})
  add_library(aspen_fuzz_driver OBJECT libfuzzer.cc target.cc memory_bound.cc)
  set_target_properties(aspen_fuzz_helpers PROPERTIES UNITY_BUILD OFF)
  target_link_libraries(aspen_fuzz_helpers PUBLIC ${modules})
  target_link_libraries(aspen_fuzz_driver PUBLIC aspen_fuzz_helpers)
  add_custom_target(fuzz)
  foreach(target IN LISTS targets)
    add_executable(fuzz_${target} ${target}.cc)
    target_compile_options(fuzz_${target} PRIVATE -O1)
    target_link_libraries(fuzz_${target} PRIVATE aspen_fuzz_driver)
    target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer LINKER:--gc-sections,--as-needed)
    add_dependencies(fuzz fuzz_${target})
  endforeach()
  return()
endif()

list(TRANSFORM targets APPEND .cc OUTPUT_VARIABLE sources)
add_executable(fuzz ${sources} ${helpers} replay_main.cc mutation.cc target.cc memory_bound.cc)
set(level -O0)
if(ASPEN_SANITIZE)
  set(level -Og)
endif()
target_compile_options(fuzz PRIVATE ${ASPEN_WARNINGS} ${level})
target_link_libraries(fuzz PRIVATE ${modules})

while(tests)
  list(POP_FRONT tests target mutations)
  set(replay nice $<TARGET_FILE:fuzz> ${target} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${target}.hex)
  aspen_script_test(fuzz_${target} LABEL contract NEEDS fuzz COMMAND ${replay})
  aspen_script_test(fuzz_${target}_mutations LABEL mutations EXTENDED NEEDS fuzz
                    COMMAND ${replay} --mutations ${mutations})
endwhile()
# The only slow ones.
aspen_tests_give_way(fuzz_operator_pass fuzz_client_call)
