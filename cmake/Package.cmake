# Debian packages, by cpack in the build folder: aspen-node with its service, aspenctl,
# aspen-operator, and libaspen-actor-dev. Of what is not built there is no package.

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME aspen)
set(CPACK_PACKAGE_CONTACT "Aspen <aspen@localhost>")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_GROUPING ONE_PER_GROUP)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_COMPONENTS_ALL actor-dev)

set(CPACK_DEBIAN_ACTOR-DEV_PACKAGE_NAME libaspen-actor-dev)
set(CPACK_DEBIAN_ACTOR-DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_ACTOR-DEV_PACKAGE_DEPENDS libexpected-dev)
set(CPACK_DEBIAN_ACTOR-DEV_PACKAGE_RECOMMENDS libssl-dev)
set(CPACK_COMPONENT_ACTOR-DEV_DESCRIPTION "actors for C++20 programs
Isolated actors with typed messages, supervision with restarts, timers, pools of
workers and process groups, on threads or in a simulator that replays from a seed.
They reach those of other nodes over TCP, and over streams that a program brings.")

set(about_aspen-node "strongly consistent key-value store with etcd's API
A member of a cluster that keeps what it has acknowledged as long as a majority
of its members lives.")
set(about_aspenctl "command line of Aspen clusters
Starts, shows, changes, backs up and restores them, and holds locks for scripts.")
set(about_aspen-operator "Kubernetes operator of Aspen clusters
Runs them as the resources of kind AspenCluster say.")
foreach(program ${ASPEN_INSTALLED})
  if(TARGET ${program})
    string(TOUPPER ${program} component)
    list(APPEND CPACK_COMPONENTS_ALL ${program})
    set(CPACK_DEBIAN_${component}_PACKAGE_NAME ${program})
    set(CPACK_DEBIAN_${component}_PACKAGE_SECTION database)
    set(CPACK_DEBIAN_${component}_PACKAGE_SHLIBDEPS ON)
    set(CPACK_COMPONENT_${component}_DESCRIPTION "${about_${program}}")
  endif()
endforeach()

if(TARGET aspen-node)
  set(folder ${CMAKE_CURRENT_LIST_DIR}/package)
  install(FILES ${folder}/aspen-node.service DESTINATION lib/systemd/system COMPONENT aspen-node)
  install(FILES ${folder}/node.toml DESTINATION ${CMAKE_INSTALL_DATADIR}/aspen
          COMPONENT aspen-node)
  set(CPACK_DEBIAN_ASPEN-NODE_PACKAGE_DEPENDS "adduser, init-system-helpers")
  set(CPACK_DEBIAN_ASPEN-NODE_PACKAGE_RECOMMENDS aspenctl)
  set(CPACK_DEBIAN_ASPEN-NODE_PACKAGE_CONTROL_EXTRA
      "${folder}/postinst;${folder}/prerm;${folder}/postrm")
endif()

set(CPACK_DEBIAN_ASPEN-OPERATOR_PACKAGE_RECOMMENDS tzdata)
include(CPack)
