file(GLOB sources CONFIGURE_DEPENDS *.cc)
aspen_test(raft_test COMPUTES LABEL unit SOURCES ${sources} DEPS aspen_raft)
