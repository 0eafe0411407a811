// This node's place in its cluster: what its identity says, and what its log does.
//
// Owner: the RaftActor; the pieces of the replica read it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/base/identity.h"
#include "node/base/membership.h"
#include "node/replica/messages/client.h"

namespace aspen::replica {

struct Place {
  Identity identity{};
  std::shared_ptr<const Config> config{};  // in force by the log; null until it is open
  bool leaves = false;  // the newest configuration is on the way without this node
  std::string doubt{};  // why the other members refuse this node's identity; empty: they do not

  std::vector<kv::Alarm> alarms{};  // of the cluster, as far as this node has applied
  bool replaces_state = false;  // it has deleted its outdated state, to make space for a snapshot
  std::optional<Error> waiting{};  // the answer until it has a cluster, if it needs no Init

  // An alarm says that this node's data is not what the others have: it answers no client from it.
  [[nodiscard]] bool corrupt() const noexcept;
  // Why this node's state serves neither clients nor other members; absent if it does.
  [[nodiscard]] std::optional<Error> unusable_state() const noexcept;
  // Gives the configuration before, null if there was none.
  std::shared_ptr<const Config> follow(const Config& now);
  // The log still ends before this node was added.
  [[nodiscard]] bool joins() const noexcept;
  [[nodiscard]] ReplyHeader header(Term term) const noexcept {
    return {identity.cluster, identity.self.id, 0, term};
  }
  // Why this node is no member; absent if it is one.
  [[nodiscard]] std::optional<Error> no_membership() const noexcept;
};

}  // namespace aspen::replica
