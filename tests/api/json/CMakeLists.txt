aspen_test(json_test LABEL unit DEPS aspen_json aspen_pipeline aspen_proto)
