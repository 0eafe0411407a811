// What gRPC's check of a server certificate lacks: one rule of Go, and the reason of a refusal.
//
// Any thread. Blocks for a name lookup, and for two seconds at most after it.
#pragma once

#include <string>

namespace aspen::net::tls {

// Without the certificates that OpenSSL takes for a CA and Go does not. Empty if none is left.
[[nodiscard]] std::string without_invalid_cas(const std::string& ca_pem);

// Begins a handshake with HOST:PORT. An empty `ca_pem` trusts the machine's roots. Returns an empty
// text if the server cannot be reached or is trusted.
[[nodiscard]] std::string why_untrusted(const std::string& address, const std::string& ca_pem);

}  // namespace aspen::net::tls
