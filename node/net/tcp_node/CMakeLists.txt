aspen_module(tcp_node DEPS aspen_base aspen_port aspen_actor aspen_cluster aspen_remote aspen_posix
             aspen_tcp aspen_tls)
