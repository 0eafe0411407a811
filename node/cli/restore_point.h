// Where a restore is to end, and which files of a place lead there: a snapshot, then the changes
// behind it. A file that is missing is an error that says up to where a restore is possible.
//
// Thread: one; calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/cli/backup_place.h"
#include "node/cli/catalog.h"
#include "node/cli/snapshot_files.h"
#include "node/cli/trail.h"
#include "node/client/client.h"
#include "node/storage/data_directory/restore.h"

namespace aspen::cli {

// At most one of them. Neither: the newest state that is there.
struct RestorePoint {
  std::int64_t revision = 0;
  std::optional<UnixSeconds> until{};
};

class RestoreFiles {
 public:
  // All three outlive it.
  RestoreFiles(BackupPlace& place, SnapshotFiles& files, const Stored& stored)
      : place_(place), files_(files), stored_(stored) {}

  // Fills in the files of the way from this backup to the point. False: the backup is newer than
  // the point. Code::corrupt: it is damaged.
  [[nodiscard]] client::Outcome<bool> lead(const StoredBackup& backup, const RestorePoint& point,
                                           data_directory::RestoreRequest& request);
  // The change logs that continue a backup.
  [[nodiscard]] Trail trail_behind(const StoredBackup& backup, const BackupOrigin& origin);

 private:
  // The revision that the cluster had at that time.
  [[nodiscard]] client::Outcome<std::int64_t> revision_at(UnixSeconds time, const Trail& trail);
  [[nodiscard]] client::Failure missing(const std::string& wanted, const Trail& trail) const;

  BackupPlace& place_;
  SnapshotFiles& files_;
  const Stored& stored_;
};

}  // namespace aspen::cli
