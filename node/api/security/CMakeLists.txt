aspen_module(security WAITS DEPS aspen_base aspen_port aspen_crypto aspen_pipeline aspen_posix
             SYSTEM_DEPS PkgConfig::XCRYPT CURL::libcurl OpenSSL::Crypto
                         nlohmann_json::nlohmann_json)
