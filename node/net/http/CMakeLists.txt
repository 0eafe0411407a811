# Of Boost only headers: the parser of requests.
aspen_module(http DEPS aspen_base aspen_port aspen_posix aspen_tcp aspen_tls aspen_json_text
             SYSTEM_DEPS PkgConfig::NGHTTP2 OpenSSL::SSL
                         OpenSSL::Crypto Threads::Threads)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS actors_page.html)
file(READ actors_page.html ASPEN_ACTORS_PAGE)
configure_file(actors_page.cc.in ${CMAKE_CURRENT_BINARY_DIR}/actors_page.cc @ONLY)
target_sources(aspen_http PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/actors_page.cc)
