# Actors on several nodes as a library for programs outside the checkout, aspen::remote: what
# node/net/tcp_node holds, and the simulated nodes of node/remote, on top of aspen::actor
# (ActorLibrary.cmake, which comes first). It needs OpenSSL, and is left out without it.

find_package(OpenSSL QUIET)
if(NOT OPENSSL_FOUND)
  message(STATUS "aspen::remote is left out: it needs OpenSSL (on Debian, libssl-dev)")
  return()
endif()

foreach(header accept_loop acceptor address admission bound_socket descriptor_stream dialled_names
               event_loop file resolver tcp_listener tcp_stream tcp_transport)
  aspen_old_include(remote adapter/tcp/${header} net/tcp/${header})
endforeach()
aspen_old_include(remote adapter/tcp_node/tcp_node net/tcp_node/tcp_node)
aspen_old_include(remote adapter/posix/entropy platform/posix/entropy)
aspen_old_include(remote adapter/tls/hmac_authenticator net/tls/hmac_authenticator)

# The rest of Aspen, if it is built, has compiled most of it already.
set(sources "")
set(together "")
foreach(module crypto cluster remote net/tcp net/tcp_node)
  get_filename_component(name ${module} NAME)
  if(TARGET aspen_${name})
    list(APPEND sources $<TARGET_OBJECTS:aspen_${name}>)
  else()
    file(GLOB files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/node/${module}/*.cc)
    list(APPEND sources ${files})
    list(APPEND together ${files})
  endif()
endforeach()
foreach(file sim/sim_transport wire/cluster_codec wire/frame platform/posix/entropy
             platform/posix/written_file net/tls/hmac_authenticator
             base/bytes base/ids base/membership base/written_text)
  list(APPEND sources ${PROJECT_SOURCE_DIR}/node/${file}.cc)
  list(APPEND together ${PROJECT_SOURCE_DIR}/node/${file}.cc)
endforeach()
list(FILTER together EXCLUDE REGEX /node/crypto/)  # sets a macro before OpenSSL's headers
set_source_files_properties(${together} PROPERTIES UNITY_GROUP remote)
add_library(aspen_remote_library STATIC ${sources})
add_library(aspen::remote ALIAS aspen_remote_library)
set_target_properties(aspen_remote_library PROPERTIES OUTPUT_NAME aspen-remote EXPORT_NAME remote
                      UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
target_link_libraries(aspen_remote_library PUBLIC aspen_actor_library OpenSSL::Crypto)
target_include_directories(aspen_remote_library PUBLIC
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/node/net/tcp_node/include>
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/node/remote/include>
  $<BUILD_INTERFACE:${ASPEN_OLD_INCLUDES}/remote>)
if(NOT PROJECT_IS_TOP_LEVEL)
  set_target_properties(aspen_remote_library PROPERTIES EXCLUDE_FROM_ALL ON)
  return()
endif()

# ---- what libaspen-actor-dev holds of it

install(TARGETS aspen_remote_library EXPORT aspen-remote COMPONENT actor-dev)
install(EXPORT aspen-remote NAMESPACE aspen:: FILE aspen-remote-targets.cmake
        DESTINATION ${package} COMPONENT actor-dev)
configure_file(${PROJECT_SOURCE_DIR}/cmake/package/aspen-remote.pc.in
               ${PROJECT_BINARY_DIR}/aspen-remote.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/aspen-remote.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig
        COMPONENT actor-dev)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/node/net/tcp_node/include/aspen/
                  ${PROJECT_SOURCE_DIR}/node/remote/include/aspen/
        DESTINATION ${headers} COMPONENT actor-dev)
install(DIRECTORY ${ASPEN_OLD_INCLUDES}/remote/ DESTINATION ${headers} COMPONENT actor-dev)
foreach(folder base port sim cluster remote net/tcp net/tcp_node)
  install(DIRECTORY ${PROJECT_SOURCE_DIR}/node/${folder}/ DESTINATION ${headers}/node/${folder}
          COMPONENT actor-dev FILES_MATCHING PATTERN *.h PATTERN include EXCLUDE)
endforeach()
foreach(header wire/cluster_codec wire/frame platform/posix/entropy net/tls/hmac_authenticator)
  get_filename_component(folder ${header} DIRECTORY)
  install(FILES ${PROJECT_SOURCE_DIR}/node/${header}.h DESTINATION ${headers}/node/${folder}
          COMPONENT actor-dev)
endforeach()
