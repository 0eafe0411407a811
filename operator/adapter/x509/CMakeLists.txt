aspen_module(operator_x509 WAITS
  DEPS aspen_base aspen_crypto aspen_operator_port aspen_tls
  SYSTEM_DEPS OpenSSL::Crypto)
