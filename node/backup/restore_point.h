// Point-in-time restore: finds the backup and the change logs that lead to a revision or a time. A
// gap is a failure that names the last restorable point, never a silent restore of older data.
//
// Thread: one; calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/backup/catalog.h"
#include "node/backup/failure.h"
#include "node/backup/log_chain.h"
#include "node/backup/store.h"
#include "node/storage/data_directory/restore.h"

namespace aspen::backup {

// At most one of `revision` and `until`. Neither: the newest state that is there.
struct RestorePoint {
  std::int64_t revision = 0;
  std::optional<UnixSeconds> until{};
  ClusterId cluster{};  // whose backups are used; 0: those of the location's primary cluster
};

class RestorePlanner {
 public:
  // `store` and `stored` outlive it. `shared`: several clusters write to the location.
  RestorePlanner(BackupStore& store, const Listing& stored, bool shared = false)
      : store_(store), stored_(stored), shared_(shared) {}

  // Fills in the files that lead from this backup to the point. False: the backup is newer than
  // the point. Code::corrupt: it is damaged.
  [[nodiscard]] Outcome<bool> plan(const StoredBackup& backup, const RestorePoint& point,
                                   data_directory::RestoreRequest& request);
  // The change logs that continue a backup.
  [[nodiscard]] LogChain chain_after(const StoredBackup& backup, const BackupOrigin& origin);

 private:
  // The revision that the cluster had at that time.
  [[nodiscard]] Outcome<std::int64_t> revision_at(UnixSeconds time, const LogChain& chain);
  [[nodiscard]] Failure missing(const std::string& wanted, const LogChain& chain) const;

  BackupStore& store_;
  const Listing& stored_;
  const bool shared_;
};

}  // namespace aspen::backup
