// What the file `identity` of a data directory holds: to which cluster it belongs, as which member,
// and the incarnation it was born with. A directory is born with an incarnation and no cluster;
// Init gives it a place once and for ever (rule P14: without its incarnation file it never answers
// as the old node).
#pragma once

#include <string>
#include <string_view>

#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/base/membership.h"

namespace aspen {

struct Identity {
  ClusterId cluster;  // 0 before Init
  PeerId self;        // node id 0 before Init; the incarnation is never empty
  std::string name;
  // The members that Init listed: the first entry of every founder's log. For a node that joined:
  // whom to expect until its log says more. Empty before that. Later memberships stand in the log.
  Config bootstrap;
  // Its log was begun, and must be there from now on.
  bool started = false;
  // It was added to a cluster that existed: its log begins empty.
  bool joined = false;
  // The cluster removed this member: sealed for good, it takes part no more. The next start of its
  // node sets the directory aside.
  bool removed = false;
  // Of a founder: the cluster begins as a standby.
  bool standby = false;
  friend bool operator==(const Identity&, const Identity&) = default;

  [[nodiscard]] bool initialised() const noexcept { return cluster.value != 0; }
};

// Format, identity, checksum. In the oldest format that can say it.
[[nodiscard]] std::string encode(const Identity& identity);
// Possible errors: corrupt (malformed, checksum), unsupported (newer format; detail: the format).
[[nodiscard]] Result<Identity> decode_identity(std::string_view bytes);

}  // namespace aspen
