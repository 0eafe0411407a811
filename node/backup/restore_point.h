// Point-in-time restore: finds the backup and the change logs that lead to a revision or a time. A
// gap is a failure that names the last restorable point, never a silent restore of older data.
//
// Thread: one; calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "node/backup/catalog.h"
#include "node/backup/failure.h"
#include "node/backup/log_chain.h"
#include "node/backup/store.h"
#include "node/history/ancestry.h"
#include "node/storage/data_directory/restore.h"

namespace aspen::backup {

// At most one of `revision` and `until`. Neither: the newest state that is there.
struct RestorePoint {
  std::int64_t revision = 0;
  std::optional<UnixSeconds> until{};
  ClusterId cluster{};       // whose backups are used; 0: those of the location's primary cluster
  std::size_t timeline = 0;  // at which the history ends; 0: the newest
  std::stop_token stop{};    // removes the backups that the search for `timeline` has unpacked
};

// Unpacks the backup. Possible codes: as of UnpackedSnapshot.
[[nodiscard]] Outcome<Timelines> timelines_in(BackupStore& store, const std::string& file,
                                              const std::stop_token& stop);

class RestorePlanner {
 public:
  // `store` and `stored` outlive it. `shared`: several clusters write to the location. `timelines`:
  // of its primary.
  RestorePlanner(BackupStore& store, const Listing& stored, bool shared = false,
                 Timelines timelines = {})
      : store_(store), stored_(stored), shared_(shared), timelines_(std::move(timelines)) {}

  // Fills in the files that lead from this backup to the point. False: the backup is newer than
  // the point, or not in its history. Code::corrupt: it is damaged.
  [[nodiscard]] Outcome<bool> plan(const StoredBackup& backup, const RestorePoint& point,
                                   data_directory::RestoreRequest& request);
  // About the last plan; empty if there is none.
  [[nodiscard]] const std::string& warning() const noexcept { return warning_; }
  // The last time for which a primary vouches in the change logs that continue a backup.
  [[nodiscard]] std::optional<UnixSeconds> restorable_until(const StoredBackup& backup,
                                                            const BackupOrigin& origin);

 private:
  // One primary's part of a path.
  struct Leg {
    Timeline timeline;
    std::int64_t until_ms = history::open_end;  // its demotion, or the failover
    const ChangeLog* bump = nullptr;  // spans the revision bump of the failover that began it
  };
  // From a backup through the change logs, across promotions.
  struct Path {
    std::vector<Leg> legs{};  // empty: the backup is not in the chosen history
    LogChain chain{};
    std::int64_t end = history::open_end;  // the chosen history has no later revision of it
    bool ends_in_failover = false;         // which no change log spans
    // Of a timeline that a failover ended.
    std::int64_t earliest_end_ms = history::open_end;
    bool may_end_later = false;
    std::optional<std::int64_t> no_journal_from{};     // later revisions may be of another primary
    std::map<std::string, std::int64_t> lost_after{};  // as in RestoreRequest
    ClusterId successor{};  // promoted at `end`, if its change logs are needed to get there
  };
  // Null if there is none.
  [[nodiscard]] const ChangeLog* bump_of(const Timeline& failover);
  void drop_lost_writes(Path& path, std::vector<ChangeLog>& logs);
  [[nodiscard]] bool enters(const Path& path, std::size_t timeline) const;
  // 0: the backup shares no history with `timelines_`. Nothing: it has diverged from them.
  [[nodiscard]] Outcome<std::optional<std::size_t>> timeline_of(const std::string& file,
                                                                const BackupOrigin& origin,
                                                                const RestorePoint& point);
  [[nodiscard]] Path legs_from(const BackupOrigin& origin, std::size_t start,
                               const RestorePoint& point);
  [[nodiscard]] Path path_from(const StoredBackup& backup, const BackupOrigin& origin,
                               std::size_t start, const RestorePoint& point);
  // Whether the path has all changes of its last timeline, which a switchover ended.
  [[nodiscard]] bool is_complete(const Path& path, std::size_t timeline);
  // For a timeline that a failover ended.
  void find_end_in_journal(Path& path, std::size_t timeline, std::int64_t earliest_end);
  // Refuses a target that may be past the end of its timeline, unless it is a revision.
  [[nodiscard]] Outcome<void> check_end(const Path& path, const RestorePoint& point,
                                        std::int64_t last_revision);
  void extend_by_successor(Path& path, std::size_t timeline);
  void list_logs(const Path& path, const BackupOrigin& origin, const RestorePoint& point,
                 data_directory::RestoreRequest& request);
  [[nodiscard]] std::vector<ChangeLog> own_logs(const StoredBackup& backup,
                                                const BackupOrigin& origin);
  [[nodiscard]] bool is_foreign(const ChangeLog& log, ClusterId cluster);
  // 0: unknown, because the name has no id and such change logs cannot be read.
  [[nodiscard]] ClusterId writer_of(const ChangeLog& log);
  // Also true if the writer is unknown.
  [[nodiscard]] bool is_written_by(ClusterId cluster, const ChangeLog& log);
  // By the cluster's state file, for a demotion that no successor has recorded.
  [[nodiscard]] std::int64_t demotion_ms_of(ClusterId cluster);
  [[nodiscard]] std::optional<UnixSeconds> vouched_until(const Path& path);
  // Sets the revision that the primary of that time had, and the change log with its users.
  [[nodiscard]] Outcome<void> aim_at(UnixSeconds time, const Path& along,
                                     data_directory::RestoreRequest& request);
  [[nodiscard]] Failure missing(const std::string& wanted, const Path& path);

  BackupStore& store_;
  const Listing& stored_;
  const bool shared_;
  const Timelines timelines_;
  std::string warning_;
  std::optional<ClusterId> unnamed_writer_;
  std::map<ClusterId, std::int64_t> demotions_ms_;
  // The revision of each cluster's oldest backup so far that is past the chosen timeline.
  std::map<ClusterId, std::int64_t> later_backups_;
};

}  // namespace aspen::backup
