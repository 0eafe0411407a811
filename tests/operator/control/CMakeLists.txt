add_library(aspen_memory_kube STATIC memory_kube.cc)
target_link_libraries(aspen_memory_kube PUBLIC aspen_operator_control)
target_compile_options(aspen_memory_kube PRIVATE ${ASPEN_WARNINGS})
if(NOT ASPEN_SANITIZE)
  target_compile_options(aspen_memory_kube PRIVATE ${ASPEN_SMALL})
endif()

aspen_test(operator_control_test COMPUTES LABEL unit DEPS aspen_memory_kube)
# gcc 12 takes the making of a std::stop_source for an uninitialised read.
target_compile_options(operator_control_test
                       PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
