aspen_module(tls DEPS aspen_base aspen_port aspen_crypto aspen_posix
             SYSTEM_DEPS OpenSSL::SSL OpenSSL::Crypto Threads::Threads)
