aspen_module(snapshot DEPS aspen_base aspen_port SYSTEM_DEPS OpenSSL::Crypto)
