aspen_module(durable MUTANTS DEPS aspen_base aspen_port aspen_actor aspen_remote aspen_store)
