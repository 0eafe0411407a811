aspen_module(http2 DEPS aspen_base aspen_port aspen_pipeline aspen_services aspen_tcp aspen_tls
                        aspen_http aspen_json
             SYSTEM_DEPS PkgConfig::NGHTTP2 nlohmann_json::nlohmann_json ZLIB::ZLIB OpenSSL::SSL
                         OpenSSL::Crypto Threads::Threads)
