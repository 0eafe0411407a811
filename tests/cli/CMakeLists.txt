file(GLOB_RECURSE sources CONFIGURE_DEPENDS *_test.cc)
aspen_test(cli_test LABEL unit SOURCES ${sources} DEPS aspen_cli aspen_state_contract)
