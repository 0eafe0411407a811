aspen_test(cli_test LABEL unit DEPS aspen_cli aspen_state_contract)
