# Examples with remote actors. They also need OpenSSL (libssl-dev on Debian).
foreach(example two-nodes child-node partition)
  string(REPLACE - _ source ${example})
  add_executable(${example} ${source}.cc)
  target_link_libraries(${example} PRIVATE aspen::remote)
endforeach()
