configure_file(version.h.in ${CMAKE_BINARY_DIR}/generated/node/version.h @ONLY)
add_library(aspen_version INTERFACE)
target_include_directories(aspen_version INTERFACE ${CMAKE_BINARY_DIR}/generated)

add_library(aspen_node_peers STATIC cluster_peers.cc bootstrap_plan.cc)
target_compile_options(aspen_node_peers PRIVATE ${ASPEN_WARNINGS})
target_link_libraries(aspen_node_peers PUBLIC aspen_links aspen_crypto aspen_replica)

add_library(aspen_node_health STATIC health_board.cc disk_gauge.cc link_board.cc)
target_compile_options(aspen_node_health PRIVATE ${ASPEN_WARNINGS})
target_link_libraries(aspen_node_health PUBLIC aspen_base aspen_port)

# A whole node, also for programs that have actors of their own on it (examples/replicated).
add_library(aspen_assembly STATIC assembly.cc assembly_bootstrap.cc assembly_network.cc
            assembly_storage.cc actors_json.cc bootstrap.cc diagnostics_parts.cc lifecycle.cc
            memory_trimmer.cc permission_migration.cc security_parts.cc token_secrets.cc)
target_compile_options(aspen_assembly PRIVATE ${ASPEN_WARNINGS})
target_link_libraries(aspen_assembly PUBLIC
  aspen_data_directory aspen_node_health aspen_node_peers aspen_pipeline aspen_replica
  aspen_links aspen_client_port aspen_http aspen_prometheus aspen_log aspen_posix aspen_wal
  aspen_rocksdb aspen_tcp aspen_tls aspen_quic aspen_security aspen_etcd_files aspen_config
  aspen_json_text)

aspen_program(aspen-node SOURCES main.cc DEPS aspen_assembly)
