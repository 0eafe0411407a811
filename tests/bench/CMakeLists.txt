aspen_program(raft_core_bench SOURCES raft_core_bench.cc DEPS aspen_raft)
add_library(aspen_fsync_baseline STATIC fsync_baseline.cc)
target_include_directories(aspen_fsync_baseline PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(aspen_fsync_baseline PUBLIC aspen_base aspen_port PRIVATE fmt::fmt)
target_compile_options(aspen_fsync_baseline PRIVATE ${ASPEN_WARNINGS})
aspen_program(log_bench SOURCES log_bench.cc
              DEPS aspen_fsync_baseline aspen_wal aspen_posix fmt::fmt)
aspen_program(kv_bench SOURCES kv_bench.cc DEPS aspen_kv aspen_rocksdb)
aspen_program(aspen-bench
              SOURCES aspen_bench.cc aspen_bench_load.cc aspen_bench_connection.cc
                      aspen_bench_compare.cc aspen_bench_kubernetes.cc
                      aspen_bench_kubernetes_table.cc aspen_bench_leases.cc
                      aspen_bench_watches.cc process_use.cc
              DEPS aspen_base aspen_client aspen_fsync_baseline aspen_posix aspen_prometheus
                   aspen_proto aspen_test_cluster aspen_version PkgConfig::NGHTTP2
                   CLI11::CLI11 fmt::fmt)
aspen_python_test(kubernetes_bench_test LABEL interop EXTENDED NEEDS aspen-bench aspen-node)
aspen_program(delay-syncs SOURCES delay_syncs.cc)
add_library(aspen_copy_counter SHARED copy_counter.cc)
# The default TLS model may call malloc, which the library replaces.
target_compile_options(aspen_copy_counter PRIVATE ${ASPEN_WARNINGS} -ftls-model=initial-exec)
target_link_libraries(aspen_copy_counter PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(aspen_copy_counter PROPERTIES
                      LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
aspen_python_test(copies_test SCRIPT copies.py LABEL interop
                  NEEDS aspen-bench aspen-node aspen_copy_counter)
aspen_python_test(join_test LABEL interop NEEDS aspen-bench aspen-node aspenctl
                  SCRIPT join_time.py --mib 100 --snapshot-rate 16MiB --move-leader-every 2
                         --limit 60)
aspen_program(actor_bench
              SOURCES actor_bench.cc actor_contenders.cc actor_workloads.cc ref_workloads.cc
                      remote_workloads.cc
              DEPS aspen_runtime aspen_links aspen_posix aspen_tcp aspen_tcp_node
                   aspen_test_support aspen_tls
                   CLI11::CLI11 fmt::fmt)
# Who wants to see CAF beside Aspen installs Debian's libcaf-dev.
find_path(CAF_INCLUDE caf/all.hpp)
find_library(CAF_CORE caf_core)
find_library(CAF_IO caf_io)
if(CAF_INCLUDE AND CAF_CORE AND CAF_IO)
  aspen_program(caf_bench SOURCES caf_bench.cc DEPS aspen_test_support ${CAF_IO} ${CAF_CORE})
  # CAF 0.17 dereferences a null pointer to an empty tuple.
  target_compile_options(caf_bench PRIVATE -U_GLIBCXX_ASSERTIONS)
  set_source_files_properties(caf_bench.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
endif()
# clang mangles a function of Debian's libfmt differently from gcc, which built it.
target_compile_definitions(aspen-bench PRIVATE $<$<CXX_COMPILER_ID:Clang>:FMT_HEADER_ONLY>)
