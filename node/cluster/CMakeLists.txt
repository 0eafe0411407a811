aspen_module(cluster MUTANTS DEPS aspen_base aspen_port aspen_wire aspen_actor)
