aspen_module(store_client DEPS aspen_base aspen_port aspen_runtime aspen_remote aspen_store
             aspen_posix aspen_tcp aspen_tls SYSTEM_DEPS PkgConfig::NGHTTP2 OpenSSL::SSL)
