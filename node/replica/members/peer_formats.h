// The format that each peer announced when it linked with this node. A member stops at a command
// that it cannot decode, so the leader checks here before it proposes one.
//
// Owner: the RaftActor, which may start again while the links stay. Bound: twice members_max.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "node/base/ids.h"
#include "node/base/limits.h"
#include "node/base/membership.h"
#include "node/kv/request.h"

namespace aspen::replica {

// What release 0.5.0 announces. The links refuse a peer that announces less, so every member
// understands the commands and messages up to this format.
inline constexpr std::uint8_t oldest_peer_format = 9;
inline constexpr const char* outdated_peer_advice =
    "runs a release older than 0.5.0. Roll to 0.5.0 first, or stop all members and upgrade them "
    "together";

// From this format on, members sign login tokens with secrets that no backup contains.
inline constexpr std::uint8_t token_secrets_format = 10;

// What a node with a replica announces. A new message or command takes a number above it.
inline constexpr std::uint8_t announced_format =
    std::max(kv::newest_command_format, token_secrets_format);

class PeerFormats {
 public:
  void linked(NodeId member, std::uint8_t format) { formats_[member] = format; }
  // A node may have linked before this one's log knows that it is a member.
  void follow(const Config& members) {
    if (formats_.size() <= 2 * limits::members_max) return;
    std::erase_if(formats_, [&](const auto& each) { return members.find(each.first) == nullptr; });
  }
  [[nodiscard]] bool has_linked(NodeId member) const { return formats_.contains(member); }
  // `unknown`: a member has not linked yet, and may be of an older release.
  enum class Support : std::uint8_t { all, unknown, missing };
  [[nodiscard]] Support support(const Config& members, NodeId self, std::uint8_t format) const {
    if (format <= oldest_peer_format) return Support::all;
    Support result = Support::all;
    for (const Member& member : members.members) {
      const auto found = formats_.find(member.peer.id);
      if (member.peer.id == self) continue;
      if (found == formats_.end()) {
        result = Support::unknown;
      } else if (found->second < format) {
        return Support::missing;
      }
    }
    return result;
  }

 private:
  std::map<NodeId, std::uint8_t> formats_;
};

}  // namespace aspen::replica
