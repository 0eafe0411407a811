aspen_module(security WAITS DEPS aspen_base aspen_port aspen_crypto aspen_pipeline aspen_posix
                  aspen_json_text
             SYSTEM_DEPS PkgConfig::XCRYPT CURL::libcurl OpenSSL::Crypto)
