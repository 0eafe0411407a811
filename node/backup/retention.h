// Retention: which backups and change logs of a location are deleted after a new backup.
//
// Thread: one; calls block.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/backup/failure.h"
#include "node/backup/location.h"
#include "node/base/time.h"

namespace aspen::backup {

// A backup is deleted only if no given rule keeps it.
struct RetentionPolicy {
  std::uint32_t keep = 0;  // the newest ones, the new one included; 0: not given
  Duration keep_for{};     // those of at most this age; 0: not given

  [[nodiscard]] bool given() const noexcept { return keep > 0 || keep_for > Duration::zero(); }
  [[nodiscard]] bool keeps_older_backups() const noexcept {
    return keep > 1 || keep_for > Duration::zero();
  }
};

struct RetentionResult {
  std::vector<std::string> removed;
  std::uint64_t removed_changes = 0;
  std::vector<std::string> damaged;  // they did not count, and stay until an older one goes
  std::vector<std::string> foreign;  // not shown to be this cluster's: they neither count nor go
};

// Backups with a later name than `made` neither count nor go: a clock that was ahead once would
// otherwise have every new backup deleted. The oldest backup that stays is read before an older one
// goes. Preconditions: the rules are given; `made` was checked and added to the location.
[[nodiscard]] Outcome<RetentionResult> apply_retention(Location& location, const std::string& made,
                                                       const RetentionPolicy& policy);

}  // namespace aspen::backup
