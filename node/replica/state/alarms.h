// The alarms that a node shows: those that are part of the state, which is the same on all members,
// and its own for want of room, which it raises and ends by itself.
//
// Thread: pure functions.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "node/kv/types.h"

namespace aspen::replica {

[[nodiscard]] inline bool raised(const std::vector<kv::Alarm>& alarms, NodeId member,
                                 kv::AlarmKind kind) noexcept {
  return std::ranges::any_of(alarms, [member, kind](const kv::Alarm& each) {
    return each.member == member && each.kind == kind;
  });
}

[[nodiscard]] inline bool any_raised(const std::vector<kv::Alarm>& alarms,
                                     kv::AlarmKind kind) noexcept {
  return std::ranges::find(alarms, kind, &kv::Alarm::kind) != alarms.end();
}

// `full`: this node, if it has no room. Each alarm is there once.
[[nodiscard]] inline std::vector<kv::Alarm> with_own(std::vector<kv::Alarm> stored,
                                                     std::optional<NodeId> full) {
  if (full && !raised(stored, *full, kv::AlarmKind::no_space)) {
    stored.push_back({*full, kv::AlarmKind::no_space, true});
  }
  return stored;
}

}  // namespace aspen::replica
