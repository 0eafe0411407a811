aspen_module(remote DEPS aspen_base aspen_port aspen_link_wire aspen_runtime aspen_links
             aspen_sim_transport)
