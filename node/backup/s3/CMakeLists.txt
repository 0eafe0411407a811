aspen_module(s3 WAITS DEPS aspen_base aspen_port aspen_crypto aspen_json_text
             SYSTEM_DEPS CURL::libcurl pugixml::pugixml
                         OpenSSL::Crypto)
