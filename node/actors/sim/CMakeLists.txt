aspen_module(sim_transport DEPS aspen_base aspen_port)
