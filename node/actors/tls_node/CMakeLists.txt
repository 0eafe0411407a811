aspen_module(tls_node DEPS aspen_base aspen_port aspen_runtime aspen_remote aspen_tcp_node
                  aspen_tls)
