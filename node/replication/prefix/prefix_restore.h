// Restores one key prefix of a backup into a running cluster. The backup is restored to a temporary
// folder first, so a damaged one changes nothing. Only the differences are written, behind a fence.
//
// Thread: one; blocks. Bounds: a page of each side, one batch of writes, and the ids of the leases.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>

#include "node/backup/backups.h"
#include "node/replication/migration/importer.h"
#include "node/replication/prefix/prefix_fence.h"

namespace aspen::replication {

struct PrefixRestoreOptions {
  std::string prefix;
  std::string location;  // empty: `file` is a snapshot
  std::string file;      // in a location: empty, or the name of a backup
  backup::RestorePoint point{};
  ExistingKeys existing = ExistingKeys::refuse;
  // Added to the revision of another cluster's backup, to give the least revision of this cluster.
  std::optional<std::int64_t> revision_bump{};  // unset: by the clock
  std::stop_token stop{};                       // removes the temporary folder
  Meter meter{};
  bool forces = false;  // replaces keys although the backup's prefix may be incomplete
};
struct RestoredPrefix {
  backup::RestoredBackup backup;
  ImportResult copied{};      // its revision is the backup's
  std::int64_t revision = 0;  // of the cluster
};
[[nodiscard]] Outcome<RestoredPrefix> restore_prefix(client::Client& to,
                                                     const PrefixRestoreOptions& options);

}  // namespace aspen::replication
