file(GLOB sources CONFIGURE_DEPENDS *_test.cc)
aspen_test(gateway_test LABEL unit SOURCES ${sources} DEPS aspen_pipeline)
