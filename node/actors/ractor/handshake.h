// How two nodes of a ractor cluster prove to each other that they know the cookie. A pure state
// machine for both ends; what has to be random is handed to it.
//
//   dialler                               acceptor
//     | -- name ----------------------------> |   who dials, with a number for this connection
//     | <-- status, challenge --------------- |   whether it may go on: its owner decides
//     | -- digest, challenge ---------------> |
//     | <-- digest -------------------------- |
//
// A digest is the SHA-256 of the other side's challenge and the cookie. That is weak: who records
// one digest can try cookies at leisure, and who is dialled can have any challenge answered. The
// owner answers none that this node has set itself (`challenge()`), so that nobody gets in by
// showing a node its own messages; against the rest there are long cookies and TLS.
//
// Neither side says why it refuses: it closes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "node/actors/ractor/wire.h"
#include "node/base/error.h"

namespace aspen::ractor {

enum class Role : std::uint8_t { dialler, acceptor };

struct NodeName {
  std::string name;     // node@host
  std::string address;  // host:port, for others to dial
};

struct HandshakeSetup {
  Role role = Role::acceptor;
  NodeName self;
  std::string cookie;
  std::uint32_t challenge = 0;   // random
  std::uint64_t connection = 0;  // random and not 0; of a dialler
};

class Handshake {
 public:
  // What it waits for, or how it ended.
  //   acceptor: name -> verdict -> reply -\                                                     .
  //   dialler:  status -> challenge -> ack --> proven
  enum class Phase : std::uint8_t {
    name,
    verdict,  // the owner's, by admit()
    reply,
    status,
    challenge,
    ack,
    proven,
    refused,
  };

  explicit Handshake(HandshakeSetup setup);

  // Dialler: its first message. All append frames to `out`.
  void start(std::string& out) const;
  // Precondition: neither over nor waiting for a verdict.
  void on_message(const wire::Message& message, std::string& out);
  // Precondition: it waits for a verdict. Any other status than ok and ok_simultaneous refuses.
  void admit(wire::Status status, std::string& out);

  [[nodiscard]] Phase phase() const noexcept { return phase_; }
  [[nodiscard]] Role role() const noexcept { return setup_.role; }
  // The other side, once it has named itself: true only when proven.
  [[nodiscard]] const NodeName& peer() const noexcept { return peer_; }
  // The number that the dialler gave this connection, 0 if it gave none.
  [[nodiscard]] std::uint64_t connection() const noexcept { return setup_.connection; }
  [[nodiscard]] std::uint32_t challenge() const noexcept { return setup_.challenge; }
  // Why it was refused: unauthenticated (another cookie), cancelled (another session with the peer
  // stays), permission_denied, invalid_argument (nonsense, or this node itself).
  [[nodiscard]] const Error& error() const noexcept { return error_; }

 private:
  void refuse(Code code, const char* what) noexcept;
  // False if that is this node itself, or nobody; refused then.
  [[nodiscard]] bool meet(std::string_view name, std::string_view address);
  void on_status(std::uint32_t status, std::string& out);

  HandshakeSetup setup_;
  Phase phase_;
  NodeName peer_;
  Error error_;
};

}  // namespace aspen::ractor
