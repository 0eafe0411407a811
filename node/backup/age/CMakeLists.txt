aspen_module(age WAITS DEPS aspen_base aspen_port aspen_crypto SYSTEM_DEPS OpenSSL::Crypto)
