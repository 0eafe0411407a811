aspen_test(pipeline_test LABEL unit DEPS aspen_pipeline)
