# Actors on several nodes as a library for programs outside the checkout, aspen::remote: what
# node/net/tcp_node holds, and the simulated nodes of node/remote, on top of aspen::actor
# (ActorLibrary.cmake, which comes first). It needs OpenSSL, and is left out without it.
# aspen::tls, aspen::quic, aspen::ractor, aspen::durable and aspen::store_client are its optional
# components.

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
             platform/posix/written_file base/base64
             base/bytes base/ids base/membership base/written_text)
  list(APPEND sources ${PROJECT_SOURCE_DIR}/node/${file}.cc)
  list(APPEND together ${PROJECT_SOURCE_DIR}/node/${file}.cc)
endforeach()
# An object of its own, because aspen::tls may contain it too.
list(APPEND sources ${PROJECT_SOURCE_DIR}/node/net/tls/hmac_authenticator.cc)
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

# ---- the optional components of a node

# All targets that must be built before the package can be installed.
list(APPEND ASPEN_LIBRARIES aspen_actor_library aspen_remote_library)

# aspen::NAME, from the FOLDERS of node/, whose include/ folders hold its public headers. HEADERS
# are those that these include in turn. REQUIRES is for its pkg-config file.
function(aspen_node_component name)
  cmake_parse_arguments(ARG "" "REQUIRES" "FOLDERS;HEADERS;LINKS" ${ARGN})
  set(requires ${ARG_REQUIRES})
  set(target aspen_${name}_library)
  set(sources "")
  set(public "")
  foreach(folder ${ARG_FOLDERS})
    if(EXISTS ${PROJECT_SOURCE_DIR}/node/${folder}/include)
      list(APPEND public ${PROJECT_SOURCE_DIR}/node/${folder}/include)
    endif()
    get_filename_component(part ${folder} NAME)
    if(TARGET aspen_${part})
      list(APPEND sources $<TARGET_OBJECTS:aspen_${part}>)
    else()
      file(GLOB files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/node/${folder}/*.cc)
      list(FILTER files EXCLUDE REGEX /hmac_authenticator.cc$)
      set_source_files_properties(${files} PROPERTIES UNITY_GROUP ${part})
      list(APPEND sources ${files})
    endif()
  endforeach()
  add_library(${target} STATIC ${sources})
  add_library(aspen::${name} ALIAS ${target})
  set(ASPEN_LIBRARIES ${ASPEN_LIBRARIES} ${target} PARENT_SCOPE)
  set_target_properties(${target} PROPERTIES OUTPUT_NAME aspen-${name} EXPORT_NAME ${name}
                        UNITY_BUILD ON UNITY_BUILD_MODE GROUP LINKER_LANGUAGE CXX)
  target_link_libraries(${target} PUBLIC ${ARG_LINKS})
  target_include_directories(${target} PUBLIC "$<BUILD_INTERFACE:${public}>")
  if(NOT PROJECT_IS_TOP_LEVEL)
    set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
    return()
  endif()
  install(TARGETS ${target} EXPORT aspen-${name} COMPONENT actor-dev)
  install(EXPORT aspen-${name} NAMESPACE aspen:: FILE aspen-${name}-targets.cmake
          DESTINATION ${package} COMPONENT actor-dev)
  configure_file(${PROJECT_SOURCE_DIR}/cmake/package/aspen-component.pc.in
                 ${PROJECT_BINARY_DIR}/aspen-${name}.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/aspen-${name}.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig
          COMPONENT actor-dev)
  foreach(folder ${public})
    install(DIRECTORY ${folder}/aspen/ DESTINATION ${headers} COMPONENT actor-dev)
  endforeach()
  foreach(header ${ARG_HEADERS})
    get_filename_component(folder ${header} DIRECTORY)
    install(FILES ${PROJECT_SOURCE_DIR}/node/${header}.h DESTINATION ${headers}/node/${folder}
            COMPONENT actor-dev)
  endforeach()
endfunction()

aspen_node_component(tls FOLDERS net/tls net/tls_node HEADERS net/tls_node/tls_node
                     REQUIRES "aspen-remote libssl" LINKS aspen_remote_library OpenSSL::SSL)
aspen_node_component(ractor FOLDERS ractor net/ractor_node HEADERS net/ractor_node/ractor_node
                     REQUIRES aspen-remote LINKS aspen_remote_library)
if(NOT DEFINED ASPEN_QUIC OR ASPEN_QUIC)
  include(${PROJECT_SOURCE_DIR}/cmake/package/aspen-quic-dependencies.cmake)
  if(ASPEN_QUIC_LIBRARIES_FOUND)
    aspen_node_component(quic FOLDERS net/quic net/quic_node HEADERS net/quic_node/quic_node
                         REQUIRES "aspen-tls libngtcp2_crypto_gnutls libngtcp2 gnutls"
                         LINKS aspen_tls_library PkgConfig::ASPEN_QUIC_LIBRARIES)
  else()
    message(STATUS "aspen::quic is left out: it needs ${aspen_quic_needs}")
  endif()
endif()

aspen_node_component(durable FOLDERS store durable storage/embedded
  HEADERS store/store store/backend store/memory_store store/sim_store durable/durable
          durable/handlers durable/options durable/runtime durable/sim durable/state_codec
          durable/admin durable/effect durable/message durable/reflection durable/schema
          storage/embedded/embedded_store
  REQUIRES aspen-remote LINKS aspen_remote_library)
target_sources(aspen_durable_library PRIVATE
               ${PROJECT_SOURCE_DIR}/node/platform/posix/file_system.cc)
find_package(PkgConfig QUIET)
if(PKG_CONFIG_FOUND)
  pkg_check_modules(ASPEN_NGHTTP2 QUIET IMPORTED_TARGET libnghttp2)
endif()
if(ASPEN_NGHTTP2_FOUND)
  aspen_node_component(store_client FOLDERS net/store_client HEADERS net/store_client/store_client
                       REQUIRES "aspen-durable aspen-tls libnghttp2"
                       LINKS aspen_durable_library aspen_tls_library PkgConfig::ASPEN_NGHTTP2)
else()
  message(STATUS "aspen::store_client is left out: it needs pkg-config and nghttp2 (on Debian, "
                 "pkgconf and libnghttp2-dev)")
endif()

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
install(FILES ${PROJECT_SOURCE_DIR}/cmake/package/aspen-quic-dependencies.cmake
        DESTINATION ${package} COMPONENT actor-dev)
foreach(folder base port sim cluster remote ractor net/tcp net/tcp_node)
  install(DIRECTORY ${PROJECT_SOURCE_DIR}/node/${folder}/ DESTINATION ${headers}/node/${folder}
          COMPONENT actor-dev FILES_MATCHING PATTERN *.h PATTERN include EXCLUDE)
endforeach()
foreach(header crypto/sha256 wire/cluster_codec wire/frame platform/posix/entropy
               net/tls/hmac_authenticator)
  get_filename_component(folder ${header} DIRECTORY)
  install(FILES ${PROJECT_SOURCE_DIR}/node/${header}.h DESTINATION ${headers}/node/${folder}
          COMPONENT actor-dev)
endforeach()
