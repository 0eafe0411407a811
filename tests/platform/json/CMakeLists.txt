aspen_test(json_text_test LABEL unit DEPS aspen_json_text)
