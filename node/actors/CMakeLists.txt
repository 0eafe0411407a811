foreach(folder runtime sim wire links remote ractor store durable embedded store_client tcp_node
               tls_node quic_node ractor_node)
  add_subdirectory(${folder})
endforeach()
