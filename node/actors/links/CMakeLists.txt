aspen_module(links MUTANTS DEPS aspen_base aspen_port aspen_link_wire aspen_runtime)
