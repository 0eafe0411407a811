// What a node shows of itself when a QUIC connection is made, and how it judges the other side.
// Both ends do the same:
//
//   certificates   X.509 of --peer-tls-*, as in mutual TLS over TCP: the same CAs, the same rules
//   keys           no certificates: an Ed25519 key each (RFC 7250), which names nobody. Who holds
//                  it is a member if it proves the peer secret over the stream's binding.
//
// Owner: shared by the connections that were made with it; a renewal is for new ones. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <variant>

#include "node/base/error.h"
#include "node/net/quic/gnutls.h"
#include "node/net/quic/node_key.h"
#include "node/net/tls/chain_check.h"
#include "node/port/certificates.h"
#include "node/port/transport.h"

namespace aspen::net::quic {

enum class Role : std::uint8_t { dials, accepts };

// What the other side has proved to hold.
using Shown = std::variant<PublicKey, tls::CertificatePtr>;

struct Refused {
  Error error;
  std::uint8_t alert = 0;  // that tells the other side
};

class Credentials {
 public:
  [[nodiscard]] static std::shared_ptr<const Credentials> of_key(const NodeKey& key);
  // Possible errors: invalid_argument (not what tls::check() accepts, or not by GnuTLS).
  [[nodiscard]] static Result<std::shared_ptr<const Credentials>> of_certificates(
      const Certificates& certificates);

  // For ngtcp2 to configure and drive. `this` outlives it.
  [[nodiscard]] SessionPtr make_session(Role role) const;

  struct Expected {
    Role own = Role::dials;
    std::optional<PublicKey> key;  // the other side's, if only one will do
  };
  // The other side's part of a handshake, as far as TLS has read it.
  [[nodiscard]] tl::expected<Shown, Refused> judge(gnutls_session_t session,
                                                   const Expected& expected) const;
  // Whether these refuse the other side of a session that earlier credentials have judged.
  [[nodiscard]] bool revokes(gnutls_session_t session) const;

 private:
  Credentials();

  CertificateCredentialsPtr own_;
  std::unique_ptr<tls::ChainCheck> check_;  // null: keys
};

// Of a stream of a connection whose other side has shown that.
[[nodiscard]] std::unique_ptr<StreamIdentity> make_identity(const Shown& shown,
                                                            std::string binding);

}  // namespace aspen::net::quic
