# Actors on several nodes as a library for programs outside the checkout, aspen::remote: TCP nodes
# and simulated nodes, on top of aspen::actor (ActorLibrary.cmake, which comes first). It needs
# OpenSSL, and is left out without it.
# aspen::tls, aspen::quic, aspen::ractor, aspen::durable and aspen::store_client are its optional
# components.

find_package(OpenSSL QUIET)
if(NOT OPENSSL_FOUND)
  message(STATUS "aspen::remote is left out: it needs OpenSSL (on Debian, libssl-dev)")
  return()
endif()

# The rest of Aspen, if it is built, has compiled most of it already.
set(sources "")
set(together "")
foreach(module crypto actors/links actors/remote net/tcp actors/tcp_node)
  get_filename_component(name ${module} NAME)
  if(TARGET aspen_${name})
    list(APPEND sources $<TARGET_OBJECTS:aspen_${name}>)
  else()
    file(GLOB files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/node/${module}/*.cc)
    list(APPEND sources ${files})
    list(APPEND together ${files})
  endif()
endforeach()
foreach(file actors/sim/sim_transport actors/wire/cluster_codec actors/wire/frame
             platform/posix/entropy platform/posix/written_file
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

# ---- the optional components of a node

# All targets that must be built before the package can be installed.
list(APPEND ASPEN_LIBRARIES aspen_actor_library aspen_remote_library)

# aspen::NAME, from the FOLDERS of node/ and its single SOURCES. HEADERS are the internal headers
# that its public ones include. REQUIRES is for its pkg-config file.
function(aspen_node_component name)
  cmake_parse_arguments(ARG "" "REQUIRES" "FOLDERS;SOURCES;HEADERS;LINKS" ${ARGN})
  set(requires ${ARG_REQUIRES})
  set(target aspen_${name}_library)
  list(TRANSFORM ARG_SOURCES PREPEND ${PROJECT_SOURCE_DIR}/node/ OUTPUT_VARIABLE sources)
  foreach(folder ${ARG_FOLDERS})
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
  aspen_install_headers(${ARG_HEADERS})
endfunction()

aspen_node_component(tls FOLDERS net/tls actors/tls_node HEADERS actors/tls_node
                     REQUIRES "aspen-remote libssl" LINKS aspen_remote_library OpenSSL::SSL)
if(NOT DEFINED ASPEN_QUIC OR ASPEN_QUIC)
  include(${PROJECT_SOURCE_DIR}/cmake/package/aspen-quic-dependencies.cmake)
  if(ASPEN_QUIC_LIBRARIES_FOUND)
    aspen_node_component(quic FOLDERS net/quic actors/quic_node HEADERS actors/quic_node
                         REQUIRES "aspen-tls libngtcp2_crypto_gnutls libngtcp2 gnutls"
                         LINKS aspen_tls_library PkgConfig::ASPEN_QUIC_LIBRARIES)
  else()
    message(STATUS "aspen::quic is left out: it needs ${aspen_quic_needs}")
  endif()
endif()

aspen_node_component(durable FOLDERS actors/store actors/durable actors/embedded
                     SOURCES platform/posix/file_system.cc
                     HEADERS actors/store actors/durable actors/embedded/embedded_store
                     REQUIRES aspen-remote LINKS aspen_remote_library)
find_path(ASPEN_PROTOZERO protozero/buffer_fixed.hpp)
if(ASPEN_PROTOZERO)
  aspen_node_component(ractor FOLDERS actors/ractor actors/ractor_node SOURCES base/protobuf.cc
                       HEADERS actors/ractor_node REQUIRES aspen-remote LINKS aspen_remote_library)
else()
  message(STATUS "aspen::ractor and aspen::store_client are left out: they are built with "
                 "protozero (on Debian, libprotozero-dev)")
endif()
find_package(PkgConfig QUIET)
if(PKG_CONFIG_FOUND)
  pkg_check_modules(ASPEN_NGHTTP2 QUIET IMPORTED_TARGET libnghttp2)
endif()
if(ASPEN_NGHTTP2_FOUND AND ASPEN_PROTOZERO)
  aspen_node_component(store_client FOLDERS actors/store_client SOURCES base/protobuf.cc
                       HEADERS actors/store_client/store_client
                       REQUIRES "aspen-durable aspen-tls libnghttp2"
                       LINKS aspen_durable_library aspen_tls_library PkgConfig::ASPEN_NGHTTP2)
elseif(ASPEN_PROTOZERO)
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
install(FILES ${PROJECT_SOURCE_DIR}/cmake/package/aspen-quic-dependencies.cmake
        DESTINATION ${package} COMPONENT actor-dev)
aspen_install_headers(actors/sim actors/wire actors/links actors/remote actors/ractor
                      actors/tcp_node net/tcp net/tls/hmac_authenticator crypto
                      platform/posix/entropy)
