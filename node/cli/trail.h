// Which of the files of changes in a place lead on from a revision, and where they lead. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/cli/changes_name.h"
#include "node/storage/snapshot/changes_file.h"

namespace aspen::cli {

struct Trail {
  std::vector<StoredChanges> files;  // each goes on where the ones before end, or earlier
  std::int64_t reaches = 0;
  // The first file behind a gap: the changes between `reaches` and its `after` are missing.
  std::optional<StoredChanges> next;
};
// `changes` as BackupPlace::list() gives them.
[[nodiscard]] Trail trail_from(std::int64_t revision, const std::vector<StoredChanges>& changes);

// The files that may be this cluster's: those with its id, and those without any id that end
// before they begin.
[[nodiscard]] std::vector<StoredChanges> changes_of(ClusterId cluster,
                                                    const std::vector<StoredChanges>& changes);

// The file that leads furthest. Precondition: there is one.
[[nodiscard]] const StoredChanges& newest(const std::vector<StoredChanges>& changes);
// From which revision on there is a trail to its end. Precondition: as newest().
[[nodiscard]] std::int64_t last_trail_begin(const std::vector<StoredChanges>& changes);

// Those that no restore needs that begins at `revision` or later. The newest one stays in any case:
// whoever writes them goes on where it ends.
[[nodiscard]] std::vector<StoredChanges> needless(std::int64_t revision,
                                                  const std::vector<StoredChanges>& changes);

// The newest revision that has nothing from after a time.
struct AsOf {
  std::int64_t revision = 0;
  UnixSeconds seen = 0;  // when it was the cluster's: what came later may be missing
  // For more than a minute before the time nobody looked, and something changed there: how much of
  // it belongs to the time before is not known.
  bool vague = false;
};
// By the sightings of the first file that is complete until `time`. Nothing: they begin later.
[[nodiscard]] std::optional<AsOf> as_of(UnixSeconds time,
                                        const std::vector<snapshot::Sighting>& sightings);

}  // namespace aspen::cli
