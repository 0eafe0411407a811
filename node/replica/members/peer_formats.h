// The format that each peer announced when it linked with this node. A member stops at a command
// that it cannot decode, so the leader checks here before it proposes one.
//
// Owner: the RaftActor, which may start again while the links stay. Bound: twice members_max.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "node/actors/wire/frame.h"
#include "node/base/ids.h"
#include "node/base/limits.h"
#include "node/base/membership.h"
#include "node/kv/request.h"
#include "node/wire/digest_codec.h"

namespace aspen::replica {

// From this format on, members sign login tokens with secrets that no backup contains.
inline constexpr std::uint8_t token_secrets_format = 10;

// What a node with a replica announces. A new message or command takes a number above it.
inline constexpr std::uint8_t announced_format =
    std::max({wire::understood_format, wire::provenance_format, kv::newest_command_format,
              token_secrets_format});
static_assert(kv::newest_command_format != wire::understood_format,
              "one numbering: a peer that announces the number for messages may lack the command");

class PeerFormats {
 public:
  void linked(NodeId member, std::uint8_t format) { formats_[member] = format; }
  // A node may have linked before this one's log knows that it is a member.
  void follow(const Config& members) {
    if (formats_.size() <= 2 * limits::members_max) return;
    std::erase_if(formats_, [&](const auto& each) { return members.find(each.first) == nullptr; });
  }
  [[nodiscard]] bool understands(NodeId member, std::uint8_t format) const {
    const auto found = formats_.find(member);
    return found != formats_.end() && found->second >= format;
  }
  // `unknown`: a member has not linked yet, and may be of an old release.
  enum class Support : std::uint8_t { all, unknown, missing };
  [[nodiscard]] Support support(const Config& members, NodeId self, std::uint8_t format) const {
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
