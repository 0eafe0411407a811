# The libraries of aspen::quic as PkgConfig::ASPEN_QUIC_LIBRARIES, for its build and for
# find_package(aspen). Sets ASPEN_QUIC_LIBRARIES_FOUND.
string(CONCAT aspen_quic_needs "pkg-config, GnuTLS and ngtcp2 0.12 or 1.x (on Debian, pkgconf, "
       "libgnutls28-dev, libngtcp2-dev and libngtcp2-crypto-gnutls-dev)")
find_package(PkgConfig QUIET)
if(PKG_CONFIG_FOUND)
  pkg_check_modules(ASPEN_QUIC_LIBRARIES QUIET IMPORTED_TARGET
                    libngtcp2_crypto_gnutls libngtcp2>=0.12 gnutls>=3.7)
endif()
if(ASPEN_QUIC_LIBRARIES_libngtcp2_VERSION VERSION_GREATER_EQUAL 0.13
   AND ASPEN_QUIC_LIBRARIES_libngtcp2_VERSION VERSION_LESS 1.0)
  set(ASPEN_QUIC_LIBRARIES_FOUND FALSE)
endif()
