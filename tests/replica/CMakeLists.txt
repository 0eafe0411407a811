file(GLOB replica_tests CONFIGURE_DEPENDS *_test.cc */*_test.cc)
aspen_test(replica_test COMPUTES LABEL unit SOURCES ${replica_tests} sim_cluster.cc
           DEPS aspen_replica aspen_log_contract aspen_state_contract)
# The longest unit test would otherwise run alone at the end.
set_tests_properties(replica_test PROPERTIES COST 2)
