foreach(folder control adapter/kube plan crd kube fake fleet demo)
  add_subdirectory(${folder})
endforeach()

file(GLOB control_tests CONFIGURE_DEPENDS control/*_test.cc kube_client/*_test.cc)
file(GLOB other_tests CONFIGURE_DEPENDS *_test.cc api/*_test.cc crd/*_test.cc plan/*_test.cc
     adapter/nodes/*_test.cc adapter/x509/*_test.cc adapter/zoneinfo/*_test.cc)
list(FILTER other_tests EXCLUDE REGEX "worlds_test")
set_source_files_properties(${control_tests} PROPERTIES UNITY_GROUP control)
aspen_test(operator_test COMPUTES LABEL unit SOURCES ${control_tests} ${other_tests}
  DEPS aspen_memory_kube aspen_spec_samples aspen_operator_options aspen_operator_nodes
       aspen_operator_x509 aspen_operator_zoneinfo)
target_compile_definitions(operator_test PRIVATE ASPEN_PROJECT_VERSION="${PROJECT_VERSION}"
                           ASPEN_RELEASE_OBJECTS="${CMAKE_CURRENT_SOURCE_DIR}/plan")
# gcc 12 takes the making of a std::stop_source for an uninitialised read.
target_compile_options(operator_test PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)

aspen_python_test(operator_program_test LABEL interop NEEDS aspen-operator SCRIPT program_test.py)
