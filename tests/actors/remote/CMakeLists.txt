aspen_test(remote_test LABEL unit
           SOURCES acquaintances_test.cc codec_test.cc delivery_test.cc dial_rule_test.cc
                   evolution_test.cc membership_test.cc node_test.cc outbox_test.cc
                   permission_test.cc sim_nodes_test.cc
           DEPS aspen_remote)
aspen_test(remote_world_test COMPUTES LABEL sim SOURCES world_test.cc DEPS aspen_remote)
aspen_test(remote_many_nodes_test LABEL sim EXTENDED SOURCES many_nodes_test.cc DEPS aspen_remote)
aspen_test(remote_tcp_test LABEL contract
           SOURCES components_test.cc tcp_test.cc
           DEPS aspen_tls_node aspen_quic aspen_quic_node aspen_ractor_node aspen_test_support
                aspen_test_certificates)
aspen_python_test(remote_example_test LABEL contract EXTENDED NEEDS two-nodes child-node partition
  SCRIPT example_test.py)
