if(NOT ASPEN_QUIC)
  # Its users see the macro and leave their QUIC parts out.
  add_library(aspen_quic INTERFACE)
  target_compile_definitions(aspen_quic INTERFACE ASPEN_WITHOUT_QUIC)
  return()
endif()
aspen_module(quic DEPS aspen_base aspen_port aspen_tcp aspen_tls
             SYSTEM_DEPS PkgConfig::NGTCP2 PkgConfig::NGTCP2_GNUTLS PkgConfig::GNUTLS)
