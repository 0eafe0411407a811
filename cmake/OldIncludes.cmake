# Programs written for release 0.2 include headers by the paths that they had there.
#   aspen_old_include(GROUP OLD NEW)
#       generates ${ASPEN_OLD_INCLUDES}/GROUP/node/OLD.h, which includes node/NEW.h

set(ASPEN_OLD_INCLUDES ${PROJECT_BINARY_DIR}/old-includes)

function(aspen_old_include group old new)
  file(CONFIGURE OUTPUT ${ASPEN_OLD_INCLUDES}/${group}/node/${old}.h CONTENT
       "#pragma once\n#include \"node/${new}.h\"\n#include \"node/base/old_namespaces.h\"\n")
endfunction()
