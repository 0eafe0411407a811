file(GLOB raft_test_sources CONFIGURE_DEPENDS *.cc)
list(FILTER raft_test_sources EXCLUDE REGEX "mutants_test")
aspen_test(raft_test COMPUTES LABEL unit SOURCES ${raft_test_sources} DEPS aspen_raft)
aspen_test(raft_mutants_test COMPUTES LABEL mutations EXTENDED
           SOURCES mutants_test.cc random_run.cc cluster.cc
           DEPS aspen_raft_mutants)
