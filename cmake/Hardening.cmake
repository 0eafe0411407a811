# Exploit mitigations, after the OpenSSF's Compiler Options Hardening Guide for C and C++.

option(ASPEN_HARDENING "fortify, stack protector, full RELRO, PIE and libstdc++ assertions" ON)
if(NOT ASPEN_HARDENING)
  return()
endif()

add_compile_definitions(_GLIBCXX_ASSERTIONS)
# The sanitizers do not see into the fortified functions, and check the stack themselves.
if(NOT ASPEN_SANITIZE)
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3 -fstack-protector-strong
                      -fstack-clash-protection)
endif()
# A target with POSITION_INDEPENDENT_CODE keeps its -fPIC.
add_compile_options($<$<NOT:$<BOOL:$<TARGET_PROPERTY:POSITION_INDEPENDENT_CODE>>>:-fPIE>)
add_link_options(LINKER:-z,relro,-z,now,-z,noexecstack
                 $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-pie>)
