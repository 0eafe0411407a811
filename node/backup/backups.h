// Creates, lists and restores the backups of a location: a folder, or s3://BUCKET/PATH.
//
// Thread: one; calls block.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "node/backup/failure.h"
#include "node/backup/restore_point.h"
#include "node/backup/retention.h"
#include "node/backup/snapshot.h"

namespace aspen::backup {

// From the oldest backup to the end of the newest backup's change logs.
struct RestoreWindow {
  UnixSeconds from = 0;
  UnixSeconds until = 0;
};

struct BackupOptions {
  std::string location;
  RetentionPolicy retention{};
  std::stop_token stop{};  // as in SaveOptions
  Meter meter{};
  // If the cluster has this id, it takes over the location. An id, so that a command line or a
  // manifest that is copied for a restore drill has no effect.
  ClusterId take_over{};
};
struct CreatedBackup {
  SavedSnapshot snapshot;
  std::optional<std::string> catalog_error{};  // the backup is valid without its catalog entry
  std::optional<std::string> named_later{};    // a backup that a restore would prefer to this one
  std::optional<RestoreWindow> window{};
  std::optional<RetentionResult> retention{};  // nothing: no policy
  std::optional<std::string> warning{};  // why the cluster is not the primary, or did not take over
};
// Refuses a location that belongs to another cluster. Retention runs only after the new backup was
// checked by content, so a damaged backup never displaces a sound one.
[[nodiscard]] Outcome<CreatedBackup> create_backup(const client::Options& cluster,
                                                   const BackupOptions& options);

struct ListedBackup {
  StoredBackup file;
  std::optional<UnixSeconds> restorable_until;  // nothing: no change log continues it
  std::optional<ClusterId> cluster;             // nothing: its manifest is unreadable
  std::size_t timeline = 0;                     // 0: the location records none for it
};
struct BackupList {
  std::optional<RestoreWindow> window;
  std::vector<ListedBackup> backups{};  // the oldest first
};
[[nodiscard]] Outcome<BackupList> list_backups(const std::string& where);

struct RestoredBackup {
  RestoredSnapshot snapshot;
  std::string file;
  std::vector<std::string> damaged;  // newer backups that were skipped
  std::string warning{};             // if the backup is of a copy, or of an earlier primary
};
// Restores the backup that `request.file` names. If that is empty, restores the newest intact
// backup that precedes the point, and replays change logs up to the point.
// Refuses to choose a backup of a cluster that is not the primary and ran beside another one.
[[nodiscard]] Outcome<RestoredBackup> restore_backup(const std::string& where,
                                                     data_directory::RestoreRequest request,
                                                     const RestorePoint& point,
                                                     const Meter& meter = {});
// The same, but `restore` restores each backup that is tried.
using Restorer = std::function<Outcome<RestoredSnapshot>(const data_directory::RestoreRequest&)>;
[[nodiscard]] Outcome<RestoredBackup> restore_backup_by(const Restorer& restore,
                                                        const std::string& where,
                                                        data_directory::RestoreRequest request,
                                                        const RestorePoint& point);

}  // namespace aspen::backup
