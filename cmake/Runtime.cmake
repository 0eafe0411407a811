# GCC's runtime libraries go wherever the programs go, in lib/aspen beside bin, because the
# distribution's may be older. They are shared, not static: gRPC and the other C++ libraries of the
# distribution must use the same copy as the program.

set(ASPEN_RUNTIME ${CMAKE_BINARY_DIR}/lib/aspen)

function(aspen_find_gcc_file name result)
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS}")
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${flags} -print-file-name=${name}
                  OUTPUT_VARIABLE path OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH ${path} path)
  set(${result} ${path} PARENT_SCOPE)
endfunction()

file(MAKE_DIRECTORY ${ASPEN_RUNTIME})
foreach(library libstdc++.so.6 libgcc_s.so.1)
  aspen_find_gcc_file(${library} original)
  # Running programs have the previous file mapped, so it is replaced, not overwritten.
  execute_process(COMMAND ${CMAKE_STRIP} -o ${ASPEN_RUNTIME}.new ${original}
                  COMMAND_ERROR_IS_FATAL ANY)
  file(RENAME ${ASPEN_RUNTIME}.new ${ASPEN_RUNTIME}/${library})
endforeach()

# For docker/sbom. GCC keeps this file in a folder that is named after its version.
aspen_find_gcc_file(libgcc.a original)
cmake_path(GET original PARENT_PATH gcc_folder)
cmake_path(GET gcc_folder FILENAME gcc_version)
set(ASPEN_RUNTIME_VERSION ${gcc_version} CACHE INTERNAL "version of GCC's runtime libraries")
# It recognizes a stripped program by its build ID, which not every compiler adds unasked.
add_link_options(LINKER:--build-id=sha1)

# Not CMAKE_BUILD_RPATH, which pads the path with an empty entry: the working directory. The
# second entry serves a chroot without /proc, where the loader cannot resolve $ORIGIN.
add_link_options("LINKER:-rpath,$ORIGIN/../lib/aspen:${CMAKE_INSTALL_PREFIX}/lib/aspen")
install(DIRECTORY ${ASPEN_RUNTIME} DESTINATION lib COMPONENT aspen-runtime)
