file(GLOB sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
aspen_sim_library(aspen_sim_core SOURCES ${sources} DEPS aspen_sim aspen_raft aspen_wire)

aspen_test(sim_test COMPUTES LABEL sim SHORT TIMEOUT 900 DEPS aspen_sim_core)
