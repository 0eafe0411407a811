// Files of changes (node/storage/snapshot/changes_file.h) by their names, such as
// aspen-0000000000000002000-0000000000000003000-20310401T123000Z.changes: from which revision to
// which one they lead, and until when they are complete. So the names alone, in their order, show
// whether one is missing. A cluster that was restored to an earlier point repeats revisions that
// the location already has; its files carry its id behind the time. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/ids.h"
#include "node/cli/written_time.h"

namespace aspen::cli {

struct StoredChanges {
  std::string name;
  std::int64_t after = 0;
  std::int64_t last = 0;
  UnixSeconds until = 0;  // when the cluster was seen last at a revision up to `last`
  ClusterId cluster{};    // 0: the name has none
};

// Without its name.
[[nodiscard]] std::string changes_name(const StoredChanges& changes);
// Nothing: the name is somebody else's.
[[nodiscard]] std::optional<StoredChanges> parse_changes_name(std::string_view name);

}  // namespace aspen::cli
