aspen_test(ractor_test LABEL unit SOURCES handshake_test.cc node_test.cc wire_test.cc
           DEPS aspen_ractor aspen_sim_transport aspen_tls aspen_test_certificates
                aspen_test_checkout)

aspen_program(ractor-echo SOURCES echo_node.cc DEPS aspen_ractor aspen_tcp aspen_posix)
aspen_python_test(ractor_peer_test LABEL clients EXTENDED TIMEOUT 600 NEEDS ractor-echo
  SCRIPT rust_peer_test.py)
