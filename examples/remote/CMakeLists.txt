# Examples with remote actors. They also need OpenSSL (libssl-dev on Debian).
foreach(example two-nodes child-node partition)
  string(REPLACE - _ source ${example})
  add_executable(${example} ${source}.cc)
  target_link_libraries(${example} PRIVATE aspen::remote)
endforeach()

# Aspen's own build leaves these to the tests of the package.
if(NOT PROJECT_NAME STREQUAL "aspen")
  add_executable(ractor-nodes ractor_nodes.cc)
  target_link_libraries(ractor-nodes PRIVATE aspen::ractor)
  if(TARGET aspen::quic)
    add_executable(secure-nodes secure_nodes.cc)
    target_link_libraries(secure-nodes PRIVATE aspen::tls aspen::quic)
  endif()
endif()
