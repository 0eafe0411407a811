add_library(aspen_etcd_flags STATIC flags.cc settings.cc urls.cc)
target_compile_options(aspen_etcd_flags PRIVATE ${ASPEN_WARNINGS} ${ASPEN_SMALL})
target_link_libraries(aspen_etcd_flags PUBLIC aspen_config aspen_posix aspen_tls PRIVATE yaml-cpp)

aspen_program(aspen-etcd SOURCES main.cc adoption.cc check.cc fence.cc generations.cc
                                 legacy_layout.cc live_copy.cc survey.cc
              DEPS aspen_assembly aspen_etcd_flags aspen_etcd_files)
