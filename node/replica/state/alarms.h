// The alarms that a node shows: those that are part of the state, which is the same on all members,
// and those for lack of space, which begin and end by themselves.
//
// Thread: pure functions.
#pragma once

#include <algorithm>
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

// `full`: members without space. Each alarm is there once.
[[nodiscard]] inline std::vector<kv::Alarm> with_own(std::vector<kv::Alarm> stored,
                                                     const std::vector<NodeId>& full) {
  for (const NodeId member : full) {
    if (raised(stored, member, kv::AlarmKind::no_space)) continue;
    stored.push_back({member, kv::AlarmKind::no_space, true});
  }
  return stored;
}

}  // namespace aspen::replica
