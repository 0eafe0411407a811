file(GLOB sources CONFIGURE_DEPENDS */*_test.cc)
aspen_test(replication_test LABEL unit SOURCES ${sources} DEPS aspen_replication)
