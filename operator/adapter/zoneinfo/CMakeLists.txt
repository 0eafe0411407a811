aspen_module(operator_zoneinfo DEPS aspen_operator_port SYSTEM_DEPS absl::time)
