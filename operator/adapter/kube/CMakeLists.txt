aspen_module(operator_kube WAITS
             DEPS aspen_base aspen_port aspen_posix aspen_tls aspen_operator_port
             SYSTEM_DEPS cpprestsdk::cpprest Boost::system OpenSSL::SSL yaml-cpp Threads::Threads)
# Its macro U() breaks other libraries' headers.
target_compile_definitions(aspen_operator_kube PRIVATE _TURN_OFF_PLATFORM_STRING)
# Its json.h destroys a unique_ptr of an incomplete type, which Clang rejects in C++23.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set_target_properties(aspen_operator_kube PROPERTIES CXX_STANDARD 20)
endif()
