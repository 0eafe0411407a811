aspen_module(operator_kube WAITS
             DEPS aspen_base aspen_port aspen_posix aspen_tls aspen_operator_port
             SYSTEM_DEPS cpprestsdk::cpprest Boost::system OpenSSL::SSL yaml-cpp Threads::Threads)
# Its macro U() breaks other libraries' headers.
target_compile_definitions(aspen_operator_kube PRIVATE _TURN_OFF_PLATFORM_STRING)
