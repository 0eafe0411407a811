# Compiles for arm64 on another machine, against the libraries that docker/cross has unpacked in
# ASPEN_SYSROOT; see there.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_TRY_COMPILE_PLATFORM_VARIABLES ASPEN_SYSROOT)
set(CMAKE_C_COMPILER clang-22)
set(CMAKE_CXX_COMPILER clang++-22)
set(CMAKE_STRIP aarch64-linux-gnu-strip CACHE FILEPATH "")
set(CMAKE_SYSROOT ${ASPEN_SYSROOT})
file(GLOB gcc_folder ${ASPEN_SYSROOT}/opt/gcc/lib/gcc/*/*)
set(CMAKE_C_FLAGS_INIT "--target=aarch64-linux-gnu --gcc-install-dir=${gcc_folder}")
set(CMAKE_CXX_FLAGS_INIT ${CMAKE_C_FLAGS_INIT})
set(CMAKE_EXE_LINKER_FLAGS_INIT "-fuse-ld=mold -L${ASPEN_SYSROOT}/opt/gcc/lib")  # libatomic

# Programs that the build runs are this machine's; all else is found in the sysroot alone.
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${ASPEN_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR}
    ${ASPEN_SYSROOT}/usr/lib/aarch64-linux-gnu/pkgconfig:${ASPEN_SYSROOT}/usr/share/pkgconfig)

set(CPACK_DEBIAN_PACKAGE_ARCHITECTURE arm64)
