# Programs written for an earlier release include headers by the paths that they had there.
#   aspen_forward_headers(DIRECTORY LINE...)
#       generates forwarding headers below DIRECTORY, for lines like those of
#       node/actors/compat/headers.txt. The headers of that list are in ASPEN_FORWARDING_HEADERS.

function(aspen_forward_headers directory)
  foreach(line IN LISTS ARGN)
    string(REPLACE " " ";" headers "${line}")
    list(POP_FRONT headers old new)
    set(namespaces "")
    if(old MATCHES "^adapter/")
      set(namespaces "#include \"node/actors/compat/old_namespaces.h\"\n")
    endif()
    foreach(header IN LISTS headers)
      file(CONFIGURE OUTPUT ${directory}/node/${old}/${header}.h
           CONTENT "#pragma once\n#include \"node/${new}/${header}.h\"\n${namespaces}")
    endforeach()
  endforeach()
endfunction()

set(ASPEN_FORWARDING_HEADERS ${PROJECT_BINARY_DIR}/forwarding-headers)
set(forwarded ${PROJECT_SOURCE_DIR}/node/actors/compat/headers.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${forwarded})
file(STRINGS ${forwarded} forwarded REGEX "^[a-z]")
aspen_forward_headers(${ASPEN_FORWARDING_HEADERS} ${forwarded})
