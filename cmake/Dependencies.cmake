# The libraries that Aspen is built with, and the oldest version of each: that of Debian 12.
#   aspen_need(KIND NAME VERSION DEBIAN_PACKAGE [argument...])
#       KIND is CONFIG or MODULE (find_package, with the arguments) or PKG (pkg-config, giving the
#       target PkgConfig::NAME for the module that the argument names). Newer major versions are
#       accepted, which find_package(NAME VERSION CONFIG) would refuse for some.
# All that is missing is reported at once, each with the option that avoids it.

option(ASPEN_QUIC "build the QUIC peer transport (needs ngtcp2 and GnuTLS)" ON)
option(ASPEN_OPERATOR "build aspen-operator (needs cpprestsdk and Abseil)" ON)

set(aspen_missing "")
macro(aspen_need kind name version debian)
  if("${kind}" STREQUAL "PKG")
    pkg_check_modules(${name} QUIET IMPORTED_TARGET ${ARGN}>=${version})
    set(aspen_library ${ARGN})
  elseif("${kind}" STREQUAL "MODULE")
    find_package(${name} ${version} MODULE QUIET ${ARGN})
    set(aspen_library ${name})
  else()
    find_package(${name} CONFIG QUIET ${ARGN})
    set(aspen_library ${name})
  endif()
  set(aspen_found "")
  if(${name}_VERSION AND ${name}_VERSION VERSION_LESS ${version})
    set(aspen_found ", not ${${name}_VERSION}")
  endif()
  if(aspen_found OR NOT ${name}_FOUND)
    string(APPEND aspen_missing "  ${aspen_library} ${version} or newer${aspen_found} "
                                "(Debian: ${debian})${aspen_avoid}\n")
  endif()
endmacro()

find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)

set(aspen_avoid "")
aspen_need(MODULE Protobuf 3.21 "libprotobuf-dev, protobuf-compiler")
aspen_need(CONFIG gRPC 1.51 "libgrpc++-dev, protobuf-compiler-grpc")
aspen_need(CONFIG absl 20220623 libabsl-dev)
aspen_need(CONFIG RocksDB 7.8 librocksdb-dev)
if(RocksDB_VERSION VERSION_GREATER_EQUAL 9.4 AND RocksDB_VERSION VERSION_LESS 9.8.1
   AND NOT RocksDB_VERSION MATCHES "^9\\.(6\\.2|7\\.4)$")
  string(APPEND aspen_missing "  RocksDB before 9.4 or from 9.8.1 on: ${RocksDB_VERSION} keeps "
                              "deleted blob files open, so their space is never freed\n")
endif()
aspen_need(CONFIG prometheus-cpp 1.0 prometheus-cpp-dev)
aspen_need(MODULE OpenSSL 3.0 libssl-dev)
aspen_need(MODULE CURL 7.88 libcurl4-openssl-dev)
aspen_need(MODULE ZLIB 1.2.13 zlib1g-dev)
aspen_need(CONFIG Boost 1.74 libboost-dev)
aspen_need(CONFIG nlohmann_json 3.11 nlohmann-json3-dev)
aspen_need(CONFIG CLI11 2.1 libcli11-dev)
aspen_need(CONFIG yaml-cpp 0.7 libyaml-cpp-dev)
aspen_need(CONFIG spdlog 1.10 libspdlog-dev)
aspen_need(CONFIG fmt 9.1 libfmt-dev)
aspen_need(CONFIG pugixml 1.13 libpugixml-dev)
aspen_need(CONFIG tomlplusplus 3.3 libtomlplusplus-dev)
aspen_need(CONFIG tl-expected 1.0 libexpected-dev)
aspen_need(PKG XCRYPT 4.4 libcrypt-dev libxcrypt)
aspen_need(PKG JEMALLOC 5.3 libjemalloc-dev jemalloc)
aspen_need(PKG XXHASH 0.8.1 libxxhash-dev libxxhash)
aspen_need(PKG NGHTTP2 1.52 libnghttp2-dev libnghttp2)
find_path(ASPEN_PROTOZERO protozero/buffer_fixed.hpp)
if(NOT ASPEN_PROTOZERO)
  string(APPEND aspen_missing "  protozero 1.7 or newer (Debian: libprotozero-dev)\n")
endif()

if(ASPEN_QUIC)
  set(aspen_avoid "; -DASPEN_QUIC=OFF builds without it")
  aspen_need(PKG NGTCP2 0.12 libngtcp2-dev libngtcp2)
  aspen_need(PKG NGTCP2_GNUTLS 0.12 libngtcp2-crypto-gnutls-dev libngtcp2_crypto_gnutls)
  aspen_need(PKG GNUTLS 3.7 libgnutls28-dev gnutls)
  # Each release between the two has an interface of its own.
  if(NGTCP2_VERSION VERSION_GREATER_EQUAL 0.13 AND NGTCP2_VERSION VERSION_LESS 1.0)
    string(APPEND aspen_missing "  libngtcp2 0.12 or 1.x, not ${NGTCP2_VERSION}${aspen_avoid}\n")
  endif()
endif()

if(ASPEN_OPERATOR)
  set(aspen_avoid "; -DASPEN_OPERATOR=OFF builds without it")
  aspen_need(CONFIG cpprestsdk 2.10.18 libcpprest-dev)
  aspen_need(CONFIG Boost 1.74 libboost-system-dev COMPONENTS system)
endif()

if(aspen_missing)
  message(FATAL_ERROR "These dependencies are missing or too old:\n${aspen_missing}"
          "On Debian, run docker/install-packages build. "
          "-DASPEN_ACTORS_ONLY=ON builds only the actor library, which needs few of them.")
endif()
