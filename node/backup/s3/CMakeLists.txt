aspen_module(s3 DEPS aspen_base aspen_port aspen_crypto
             SYSTEM_DEPS CURL::libcurl pugixml::pugixml nlohmann_json::nlohmann_json
                         OpenSSL::Crypto)
