aspen_module(observability DEPS aspen_base aspen_port aspen_kv aspen_posix aspen_proto
             SYSTEM_DEPS CURL::libcurl)
