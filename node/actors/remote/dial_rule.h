// Whether a node in automatic discovery dials an address that gossip has brought. Pure.
//
// Invariant: a learned address is never dialled with less protection than the program's own
// configuration already accepts. So both must hold:
//
//   1. No pinned peer could be that node: each is connected. One that is not may be back with
//      another key and address. A node with an address is exempt: any node can dial it unpinned.
//   2. The connection is no downgrade: the transport encrypts, the address is on loopback, or the
//      program has asked for plaintext beyond loopback. It has if it advertises such an address, or
//      if it lists one and none of its peers can be a tunnel.
//
// A refusal closes no connection, and `advertised` never becomes false again.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace aspen::remote {

struct ListedPeer {
  std::string_view address;
  bool pinned = false;
  bool connected = false;   // by this address
  bool advertised = false;  // by a node that is or was known, so it is no tunnel or other alias
};

struct Dialler {
  std::string_view address = {};       // that it advertises; empty: none
  bool encrypts = false;               // its transport, on every connection
  std::vector<ListedPeer> peers = {};  // without itself
};

struct DialRefusal {
  enum class Cause : std::uint8_t { unidentified_pin, possible_tunnel, only_loopback };
  Cause cause = Cause::only_loopback;
  std::string_view peer = {};  // the listed address that has the pin, or may be a tunnel
  friend bool operator==(const DialRefusal&, const DialRefusal&) = default;
};

// Nothing: the address may be dialled.
[[nodiscard]] std::optional<DialRefusal> refusal_to_dial(const Dialler& self,
                                                         std::string_view learned) noexcept;

// Names the address, the cause, and what would work.
[[nodiscard]] std::string explain(const DialRefusal& refusal, const std::string& learned);

}  // namespace aspen::remote
