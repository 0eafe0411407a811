aspen_module(tcp_node DEPS aspen_base aspen_port aspen_runtime aspen_links aspen_remote aspen_posix
             aspen_tcp aspen_tls)
