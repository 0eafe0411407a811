# Debian packages, by cpack in the build folder: aspen-node with its service, aspen-etcd, aspenctl,
# aspen-operator, aspen-runtime and libaspen-actor-dev. Of what is not built there is no package.

set(CPACK_GENERATOR DEB)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_PACKAGE_NAME aspen)
set(CPACK_PACKAGE_CONTACT Aspen)
if(NOT "$ENV{ASPEN_MAINTAINER}" STREQUAL "")
  set(CPACK_PACKAGE_CONTACT "$ENV{ASPEN_MAINTAINER}")
endif()
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_GROUPING ONE_PER_GROUP)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_COMPONENTS_ALL actor-dev)

set(CPACK_DEBIAN_ACTOR-DEV_PACKAGE_NAME libaspen-actor-dev)
set(CPACK_DEBIAN_ACTOR-DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_ACTOR-DEV_PACKAGE_DEPENDS libexpected-dev)
set(CPACK_DEBIAN_ACTOR-DEV_PACKAGE_RECOMMENDS
    "libssl-dev, pkgconf, libgnutls28-dev, libngtcp2-dev, libngtcp2-crypto-gnutls-dev, \
libnghttp2-dev")
set(CPACK_COMPONENT_ACTOR-DEV_DESCRIPTION "actors for C++23 programs
Isolated actors with typed messages, supervision with restarts, timers, pools of
workers and process groups, on threads or in a simulator that replays from a seed.
Actors on different nodes communicate over TCP, mutual TLS, QUIC or a custom
transport, and with Rust actors over ractor's protocol. Durable actors keep their
state in an Aspen cluster or an embedded store, and outlive their node.")

set(about_aspen-node "strongly consistent key-value store with etcd's API
The server. A cluster stays available and keeps every acknowledged write as long
as a majority of its members is up.")
set(about_aspen-etcd "Aspen server that takes etcd's configuration
The same server as aspen-node, started with etcd's flags, variables or YAML file.
It is also installed as /usr/libexec/aspen/etcd, and does not replace etcd.")
set(about_aspenctl "command-line client for Aspen clusters
Reads and writes keys, manages members, takes and restores backups, and runs
commands under a distributed lock.")
set(about_aspen-operator "Kubernetes operator for Aspen clusters
Deploys and manages the clusters that AspenCluster resources describe.")
foreach(program ${ASPEN_INSTALLED})
  if(TARGET ${program})
    string(TOUPPER ${program} component)
    list(APPEND CPACK_COMPONENTS_ALL ${program})
    set(CPACK_DEBIAN_${component}_PACKAGE_NAME ${program})
    set(CPACK_DEBIAN_${component}_PACKAGE_SECTION database)
    set(CPACK_DEBIAN_${component}_PACKAGE_SHLIBDEPS ON)
    set(CPACK_DEBIAN_${component}_PACKAGE_DEPENDS "aspen-runtime (>= ${PROJECT_VERSION})")
    set(CPACK_COMPONENT_${component}_DESCRIPTION "${about_${program}}")
  endif()
endforeach()

if(ASPEN_RUNTIME)
  list(APPEND CPACK_COMPONENTS_ALL aspen-runtime)
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS ${ASPEN_RUNTIME})
  set(CPACK_DEBIAN_ASPEN-RUNTIME_PACKAGE_NAME aspen-runtime)
  set(CPACK_DEBIAN_ASPEN-RUNTIME_PACKAGE_SECTION libs)
  set(CPACK_DEBIAN_ASPEN-RUNTIME_PACKAGE_DEPENDS libc6)
  set(CPACK_COMPONENT_ASPEN-RUNTIME_DESCRIPTION "C++ runtime libraries for Aspen's programs
GCC's libstdc++ and libgcc_s, in a directory that no other program searches.")
endif()

if(TARGET aspen-node)
  set(folder ${CMAKE_CURRENT_LIST_DIR}/package)
  install(FILES ${folder}/aspen-node.service DESTINATION lib/systemd/system COMPONENT aspen-node)
  install(FILES ${folder}/node.toml DESTINATION ${CMAKE_INSTALL_DATADIR}/aspen
          COMPONENT aspen-node)
  string(APPEND CPACK_DEBIAN_ASPEN-NODE_PACKAGE_DEPENDS ", adduser, init-system-helpers")
  set(CPACK_DEBIAN_ASPEN-NODE_PACKAGE_RECOMMENDS aspenctl)
  set(CPACK_DEBIAN_ASPEN-NODE_PACKAGE_CONTROL_EXTRA
      "${folder}/postinst;${folder}/prerm;${folder}/postrm")
endif()

# The name `etcd` stays out of bin, where Debian's etcd-server has it.
if(TARGET aspen-etcd)
  file(RELATIVE_PATH etcd_target ${CMAKE_INSTALL_FULL_LIBEXECDIR}/aspen
       ${CMAKE_INSTALL_FULL_BINDIR}/aspen-etcd)
  file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/libexec/aspen)
  file(CREATE_LINK ${etcd_target} ${PROJECT_BINARY_DIR}/libexec/aspen/etcd SYMBOLIC)
  install(FILES ${PROJECT_BINARY_DIR}/libexec/aspen/etcd
          DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/aspen COMPONENT aspen-etcd)
  set(CPACK_DEBIAN_ASPEN-ETCD_PACKAGE_RECOMMENDS aspenctl)
endif()

set(CPACK_DEBIAN_ASPEN-OPERATOR_PACKAGE_RECOMMENDS tzdata)

foreach(component IN LISTS CPACK_COMPONENTS_ALL)
  string(TOUPPER ${component} upper)
  install(FILES ${PROJECT_SOURCE_DIR}/LICENSE ${PROJECT_SOURCE_DIR}/NOTICE COMPONENT ${component}
          DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/${CPACK_DEBIAN_${upper}_PACKAGE_NAME})
endforeach()
include(CPack)
