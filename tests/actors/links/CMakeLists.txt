aspen_test(cluster_test LABEL unit
           SOURCES bulk_test.cc handshake_identity_test.cc handshake_test.cc hostile_peer_test.cc
                   node_server_test.cc removed_member_test.cc requests_test.cc
           DEPS aspen_links aspen_sim_transport)
aspen_test(cluster_tcp_test LABEL contract SOURCES node_server_tcp_test.cc
           DEPS aspen_links aspen_tcp aspen_tls aspen_posix)
aspen_test(cluster_bench LABEL bench SOURCES remote_cast_bench.cc
           DEPS aspen_links aspen_tcp aspen_tls aspen_quic aspen_posix aspen_test_certificates)
