// The names of the files in a backup location. Times are in UTC. Pure.
//
//   aspen-20310401T030000Z.db                                               a backup
//   aspen-0000000000000002000-0000000000000003000-20310401T123000Z.changes  a change log
//
// A change log's name has its range of revisions and the time up to which it is complete, so that a
// listing shows gaps without a download. A cluster that was restored to an earlier point repeats
// revisions that the location already has, so its change logs carry its id after the time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/ids.h"
#include "node/base/time.h"
#include "node/base/timestamp.h"

namespace aspen::backup {

[[nodiscard]] std::string time_in_name(UnixSeconds time);  // parse_time() reads it back

[[nodiscard]] std::string backup_name(WallTime time);
[[nodiscard]] bool is_backup_name(std::string_view name) noexcept;
// When the backup began. Precondition: is_backup_name(name).
[[nodiscard]] UnixSeconds backup_time(std::string_view name);

// Followed by a cluster's id: its state file (state_file.h).
inline constexpr std::string_view state_file_prefix = ".aspen-state-";

// What the name says of a change log. Its content: node/storage/snapshot/changes_file.h.
struct ChangeLog {
  std::string name;
  std::int64_t after = 0;
  std::int64_t last = 0;
  UnixSeconds until = 0;  // when the cluster was seen last at a revision up to `last`
  ClusterId cluster{};    // 0: the name has none
};

// Ignores `changes.name`.
[[nodiscard]] std::string change_log_name(const ChangeLog& changes);
// Nothing: this is not the name of a change log.
[[nodiscard]] std::optional<ChangeLog> parse_change_log_name(std::string_view name);

}  // namespace aspen::backup
