// How the actors of a replica report damage of the state: the store keeps the finding, and the
// RaftActor looks there (repair.h). Any thread.
#pragma once

#include "node/base/error.h"
#include "node/port/state_store.h"

namespace aspen::replica {

// What a state is marked with that is intact, but that its log cannot continue.
inline constexpr const char* outdated_damage =
    "the data directory is older than its log in --wal-dir";

// Marks the state if the error of reading or writing it means damage, and returns whether it does.
inline bool report_if_damage(const StateStore& state, const Error& error) {
  if (error.code != Code::corrupt) return false;
  state.mark_damaged(error.what);
  return true;
}

}  // namespace aspen::replica
