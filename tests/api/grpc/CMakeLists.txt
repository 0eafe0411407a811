file(GLOB sources CONFIGURE_DEPENDS *_test.cc)
list(FILTER sources EXCLUDE REGEX client_tls_test)
aspen_test(grpc_test LABEL contract SOURCES ${sources} DEPS aspen_client_port aspen_test_stubs)
aspen_test(grpc_tls_test LABEL contract SOURCES client_tls_test.cc
           DEPS aspen_client_port aspen_test_stubs aspen_test_certificates)
