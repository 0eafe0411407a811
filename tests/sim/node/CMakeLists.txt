# The product as it is, over simulated ports.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
aspen_sim_library(aspen_sim_node SOURCES ${sources}
                  DEPS aspen_sim aspen_data_directory aspen_node_peers aspen_pipeline aspen_replica
                       aspen_links aspen_wal aspen_posix aspen_log_contract aspen_state_contract
                       aspen_sim_transport)

aspen_test(sim_node_test COMPUTES LABEL sim DEPS aspen_sim_node)
