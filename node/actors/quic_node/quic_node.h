// QUIC for the links of a TcpNode, on the UDP port of its address.
//
// A node identifies itself with an Ed25519 key (a raw public key in TLS 1.3, as in iroh) and proves
// the secret over that connection. A peer written as "<64 hex digits>@host:port" pins the key:
// every connection that this node opens to that address must end at the holder of that key.
// With certificates instead, the rules of actors/tls_node apply, and the secret is optional.
#pragma once

#include <string>

#include "node/actors/tls_node/tls_node.h"
#include "node/base/error.h"

namespace aspen::net {

struct QuicIdentity {
  // As `openssl genpkey -algorithm ed25519` writes it. Empty: a new key at each start.
  std::string key_file = {};
  TlsFiles tls = {};  // instead of a key
  // For a rolling change of transport: also accept TCP, and dial it if QUIC gets no answer within a
  // second. It is plaintext without `tls`. A pinned peer is dialled by QUIC alone.
  bool tcp_fallback = false;
};

[[nodiscard]] TransportOption quic_transport(QuicIdentity identity = {});

// The 64 hex digits with which other nodes pin this key. Possible errors: not_found,
// permission_denied, invalid_argument (not an Ed25519 private key).
[[nodiscard]] Result<std::string> quic_public_key(const std::string& key_file);

}  // namespace aspen::net
