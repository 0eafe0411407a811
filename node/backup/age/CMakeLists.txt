aspen_module(age DEPS aspen_base aspen_port aspen_json SYSTEM_DEPS OpenSSL::Crypto)
