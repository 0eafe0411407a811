aspen_module(durable MUTANTS DEPS aspen_base aspen_port aspen_runtime aspen_remote aspen_store)
