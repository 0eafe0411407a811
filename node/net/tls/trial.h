// A handshake in memory with certificates that are about to come into use, as server and as client:
// what OpenSSL refuses later, such as a weak key, a weak signature or a curve that TLS lacks, is
// found before anybody else meets it.
//
// Any thread; nothing blocks. It takes about a millisecond.
#pragma once

#include <string>

#include "node/base/time.h"
#include "node/port/certificates.h"

namespace aspen::net::tls {

// Two nodes that both have these certificates, as links use them. Empty if it succeeds, otherwise
// why not and what is accepted.
[[nodiscard]] std::string try_as_nodes(const Certificates& certificates, WallTime now);

// Without a handshake: whether OpenSSL takes the own certificate and its key, as of a client.
[[nodiscard]] std::string try_to_load(const Certificates& certificates);

// A server with them and a client that trusts the last of the chain.
[[nodiscard]] std::string try_as_server(const Certificates& certificates, WallTime now);

}  // namespace aspen::net::tls
