aspen_test(rpc_test LABEL unit DEPS aspen_client_port)
