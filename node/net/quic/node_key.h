// A node's own Ed25519 key: what it shows where no certificates are configured, and where secrets
// come from that outlive its restarts. Its public half is an identity as iroh's endpoints have it.
//
// The key proves who holds it and names nobody: whether its holder is a member, the cluster's
// handshake finds out.
//
// Owner: the assembly. Any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "node/base/error.h"
#include "node/port/authenticator.h"

namespace aspen::net::quic {

inline constexpr std::size_t key_bytes = 32;
using PublicKey = std::array<std::uint8_t, key_bytes>;

class NodeKey {
 public:
  using Seed = std::array<std::byte, key_bytes>;

  explicit NodeKey(const Seed& seed);
  ~NodeKey();
  NodeKey(const NodeKey&) = default;
  NodeKey& operator=(const NodeKey&) = default;

  // As `openssl genpkey -algorithm ed25519` writes it. Possible errors: invalid_argument.
  [[nodiscard]] static Result<NodeKey> parse(std::string_view pem);
  [[nodiscard]] std::string pem() const;

  [[nodiscard]] const PublicKey& public_key() const noexcept { return public_key_; }
  // In DER, as TLS wants them: PKCS #8 and SubjectPublicKeyInfo.
  [[nodiscard]] std::string private_der() const;
  [[nodiscard]] std::string public_der() const;
  // A secret for one use, the same after each start.
  [[nodiscard]] Digest derive(std::string_view use) const;

 private:
  Seed seed_;
  PublicKey public_key_{};
};

// 64 hex digits.
[[nodiscard]] std::string to_hex(const PublicKey& key);
// Possible errors: invalid_argument.
[[nodiscard]] Result<PublicKey> parse_public_key(std::string_view hex);
// Possible errors: invalid_argument (not an Ed25519 key).
[[nodiscard]] Result<PublicKey> public_key_of_der(std::string_view der);

}  // namespace aspen::net::quic
