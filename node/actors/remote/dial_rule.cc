#include "node/actors/remote/dial_rule.h"

#include <algorithm>

#include "node/actors/links/loopback.h"
#include "node/base/assert.h"

namespace aspen::remote {

namespace {

bool beyond_loopback(std::string_view address) noexcept {
  return !address.empty() && !cluster::is_loopback_address(address);
}

}  // namespace

std::optional<DialRefusal> refusal_to_dial(const Dialler& self, std::string_view learned) noexcept {
  using Cause = DialRefusal::Cause;
  const auto pin = std::ranges::find_if(
      self.peers, [](const ListedPeer& peer) { return peer.pinned && !peer.connected; });
  if (pin != self.peers.end() && self.address.empty())
    return DialRefusal{Cause::unidentified_pin, pin->address};
  if (self.encrypts || !beyond_loopback(learned) || beyond_loopback(self.address)) return {};
  if (std::ranges::none_of(self.peers, beyond_loopback, &ListedPeer::address)) {
    return DialRefusal{Cause::only_loopback};
  }
  const auto alias = std::ranges::find(self.peers, false, &ListedPeer::advertised);
  if (alias != self.peers.end()) return DialRefusal{Cause::possible_tunnel, alias->address};
  return {};
}

std::string explain(const DialRefusal& refusal, const std::string& learned) {
  using Cause = DialRefusal::Cause;
  ASPEN_ASSERT(refusal.peer.empty() == (refusal.cause == Cause::only_loopback));
  const std::string peer(refusal.peer);
  std::string why = "the pinned peer " + peer + " is not connected, and may be that node";
  std::string remedy = "start, correct or remove that peer, list KEY@" + learned + " in peers";
  if (refusal.cause != Cause::unidentified_pin) {
    why = "the connection would be plaintext, and ";
    why += peer.empty() ? "this node has no address or peer beyond loopback"
                        : "the peer " + peer + " may be a tunnel (no known node advertises it)";
    remedy = "list " + learned + " in peers, use TLS or QUIC";
  }
  return learned + " is not dialled: " + why + "; " + remedy +
         ", or set discovery = DiscoveryMode::transitive";
}

}  // namespace aspen::remote
