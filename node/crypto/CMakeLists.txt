aspen_module(crypto DEPS aspen_base SYSTEM_DEPS OpenSSL::Crypto)
