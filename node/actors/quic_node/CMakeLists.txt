if(NOT ASPEN_QUIC)
  add_library(aspen_quic_node INTERFACE)
  return()
endif()
aspen_module(quic_node DEPS aspen_base aspen_port aspen_remote aspen_posix aspen_tcp_node
             aspen_tls_node aspen_quic)
