aspen_module(cli WAITS
             ROOMS core actors auth backup cluster coordination diagnosis kubectl kv log recover
                   replication
             DEPS aspen_base aspen_auth aspen_client aspen_proto aspen_version aspen_posix
                  aspen_tls aspen_backup aspen_data_directory aspen_kv aspen_wal aspen_diagnosis
                  aspen_json_text aspen_replication
             SYSTEM_DEPS CLI11::CLI11)
get_target_property(cli_sources aspen_cli SOURCES)
list(FILTER cli_sources EXCLUDE REGEX "main\\.cc$")
set_target_properties(aspen_cli PROPERTIES SOURCES "${cli_sources}")
# CLI11 takes seconds to compile, so the sources that include it are one translation unit.
file(GLOB_RECURSE parsers *grammar.cc)
set_source_files_properties(${parsers} command_line.cc completion.cc empty_values.cc manual.cc
                            usage_error.cc kubectl/kubectl_plugin.cc PROPERTIES UNITY_GROUP cli11)

aspen_program(aspenctl SOURCES main.cc DEPS aspen_cli)
# Under this name it is a plugin of kubectl.
file(MAKE_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
file(CREATE_LINK aspenctl ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/kubectl-aspen SYMBOLIC)
install(FILES ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/kubectl-aspen DESTINATION ${CMAKE_INSTALL_BINDIR}
        COMPONENT aspenctl)
