// Log chains: the change logs that continue from a revision without a gap. Chains are computed from
// names alone, so that listing and retention download no change log. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/backup/names.h"
#include "node/storage/snapshot/changes_file.h"

namespace aspen::backup {

struct LogChain {
  std::vector<ChangeLog> files;  // they may overlap, as when two processes archived at once
  std::int64_t reaches = 0;
  // The first file behind a gap: the changes between `reaches` and its `after` are missing.
  std::optional<ChangeLog> next;
};
// `changes` as BackupStore::list() gives them.
[[nodiscard]] LogChain chain_from(std::int64_t revision, const std::vector<ChangeLog>& changes);

// The files that may be this cluster's: those with its id, and those without any id that end
// before they begin.
[[nodiscard]] std::vector<ChangeLog> logs_of(ClusterId cluster,
                                             const std::vector<ChangeLog>& changes);

// The file that leads furthest. Precondition: there is one.
[[nodiscard]] const ChangeLog& newest(const std::vector<ChangeLog>& changes);
// The revision at which the last chain starts. Precondition: as newest().
[[nodiscard]] std::int64_t last_chain_start(const std::vector<ChangeLog>& changes);

// The change logs that no restore from `revision` or later needs. The newest one always stays,
// because continuous backup resumes from it.
[[nodiscard]] std::vector<ChangeLog> obsolete_logs(std::int64_t revision,
                                                   const std::vector<ChangeLog>& changes);

// The newest revision that has nothing from after a time.
struct AsOf {
  std::int64_t revision = 0;
  UnixSeconds seen = 0;  // when it was the cluster's: what came later may be missing
  // The time is over `gap_max` into a sampling gap with writes, whose times are unknown.
  bool ambiguous = false;
};
// By the sightings of the first file that is complete until `time`. Nothing: they begin later.
[[nodiscard]] std::optional<AsOf> as_of(UnixSeconds time,
                                        const std::vector<snapshot::Sighting>& sightings,
                                        UnixSeconds gap_max = 60);

}  // namespace aspen::backup
