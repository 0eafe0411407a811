aspen_test(json_test LABEL unit DEPS aspen_json aspen_proto)
