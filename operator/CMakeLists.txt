# What main.cc is made of and tests can link.
add_library(aspen_operator_options STATIC options.cc selfcheck.cc)
target_include_directories(aspen_operator_options PUBLIC ${CMAKE_SOURCE_DIR})
target_compile_options(aspen_operator_options PRIVATE ${ASPEN_WARNINGS} ${ASPEN_SMALL})
target_link_libraries(aspen_operator_options
  PUBLIC aspen_base aspen_version aspen_operator_port
  PRIVATE aspen_flags aspen_json_text)

aspen_program(aspen-operator
  SOURCES main.cc assembly.cc
  DEPS aspen_operator_options aspen_operator_control aspen_operator_kube aspen_operator_nodes
       aspen_operator_x509 aspen_operator_zoneinfo aspen_http aspen_prometheus aspen_log
       aspen_posix)
target_compile_options(aspen-operator PRIVATE ${ASPEN_SMALL})
