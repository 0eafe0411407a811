aspen_module(history MUTANTS DEPS aspen_base)
