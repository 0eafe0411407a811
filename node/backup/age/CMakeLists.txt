aspen_module(age DEPS aspen_base aspen_port aspen_crypto SYSTEM_DEPS OpenSSL::Crypto)
