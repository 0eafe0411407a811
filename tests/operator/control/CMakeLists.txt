add_library(aspen_memory_kube STATIC memory_kube.cc)
target_link_libraries(aspen_memory_kube PUBLIC aspen_operator_control)
target_compile_options(aspen_memory_kube PRIVATE ${ASPEN_WARNINGS})
if(NOT ASPEN_SANITIZE)
  target_compile_options(aspen_memory_kube PRIVATE ${ASPEN_SMALL})
endif()

aspen_test(operator_control_test GIVES_WAY LABEL unit DEPS aspen_memory_kube)
