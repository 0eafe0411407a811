#include "node/backup/retention.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <set>

#include "node/backup/log_chain.h"
#include "node/base/assert.h"
#include "node/storage/snapshot/changes_file.h"

namespace aspen::backup {
namespace {

// Whether files that name no cluster count as this cluster's. A copy puts its id into the names of
// its change logs.
bool owns_unnamed_files(Location& location, ClusterId cluster) {
  return location.primary().cluster == cluster ||
         std::ranges::none_of(location.stored().backups, [&](const StoredBackup& backup) {
           const auto origin = location.origin_of(backup.name);
           return origin && origin->cluster != cluster && location.is_owner(origin->cluster);
         });
}

bool is_written_by(ClusterId cluster, const ChangeLog& log, BackupStore& store) {
  const auto file = snapshot::ChangesFile::read(store.files(), store.path_of(log.name));
  return file && file->head().cluster == cluster;
}

// The backups up to the new one, each list the newest first.
struct Candidates {
  std::vector<std::string> own;
  std::vector<std::string> broken;  // the manifest is damaged
  std::vector<std::string> foreign;
};

Candidates candidates_of(Location& location, ClusterId cluster, const std::string& made) {
  const bool unnamed = owns_unnamed_files(location, cluster);
  Candidates found;
  for (const StoredBackup& backup : location.newest_first()) {
    if (backup.name > made) continue;
    const auto origin = location.origin_of(backup.name);
    if (location.belongs_to(cluster, backup.name)) {
      found.own.push_back(backup.name);
    } else if (unnamed && !origin && origin.error().code == Code::corrupt) {
      found.broken.push_back(backup.name);
    } else {
      found.foreign.push_back(backup.name);
    }
  }
  return found;
}

std::size_t count_kept(const std::vector<std::string>& own, const RetentionPolicy& policy) {
  const UnixSeconds now = backup_time(own.front());
  const auto age_max = std::chrono::floor<std::chrono::seconds>(policy.keep_for).count();
  std::size_t kept = std::clamp<std::size_t>(policy.keep, 1, own.size());
  while (kept < own.size() && now - backup_time(own[kept]) <= age_max) ++kept;
  return kept;
}

// The cluster's change logs that no remaining backup needs.
std::vector<std::string> obsolete_log_names(Location& location, ClusterId cluster) {
  const Listing& stored = location.stored();
  std::int64_t lowest = std::numeric_limits<std::int64_t>::max();
  UnixSeconds oldest = std::numeric_limits<UnixSeconds>::max();
  std::set<std::string> foreign;
  for (const StoredBackup& backup : stored.backups) {
    const auto origin = location.origin_of(backup.name);
    if (!origin && origin.error().code == Code::corrupt) continue;
    if (!origin) return {};  // it may need any of them
    if (location.belongs_to(cluster, backup.name)) {
      lowest = std::min(lowest, origin->revision);
      oldest = std::min(oldest, backup_time(backup.name));
      continue;
    }
    const LogChain chain = chain_from(origin->revision, logs_of(origin->cluster, stored.changes));
    for (const ChangeLog& file : chain.files) foreign.insert(file.name);
  }
  std::map<ClusterId, std::vector<ChangeLog>> chains;
  for (const ChangeLog& file : stored.changes) chains[file.cluster].push_back(file);
  std::vector<std::string> names;
  const Primary& primary = location.primary();
  const bool unnamed = owns_unnamed_files(location, cluster);
  for (const auto& [writer, logs] : chains) {
    const bool inherited = primary.cluster == cluster && primary.ancestors.contains(writer);
    if (writer && writer != cluster && !inherited) continue;
    for (const ChangeLog& file : obsolete_logs(lowest, logs)) {
      // A restore to a time after the backup needs its samples.
      if (foreign.contains(file.name) || (file.last == lowest && file.until > oldest)) continue;
      const bool own = writer || unnamed || is_written_by(cluster, file, location.store());
      if (own) names.push_back(file.name);
    }
  }
  return names;
}

}  // namespace

Outcome<RetentionResult> apply_retention(Location& location, const std::string& made,
                                         const RetentionPolicy& policy) {
  ASPEN_ASSERT(policy.given());
  if (!location.listed()) return tl::unexpected(location.listed().error());
  const ClusterId cluster = location.origin_of(made)->cluster;
  Candidates found = candidates_of(location, cluster, made);
  const std::vector<std::string>& own = found.own;
  ASPEN_ASSERT(!own.empty() && own.front() == made);
  RetentionResult pruned;
  pruned.foreign = std::move(found.foreign);
  // The restorable window begins at the oldest backup that stays, so that one must be sound.
  std::size_t kept = count_kept(own, policy);
  for (; kept > 1 && kept < own.size(); ++kept) {
    const auto sound = location.is_sound(own[kept - 1]);
    if (!sound) return tl::unexpected(sound.error());
    if (*sound) break;
    pruned.damaged.push_back(own[kept - 1]);
  }
  pruned.removed.assign(own.begin() + static_cast<std::ptrdiff_t>(kept), own.end());
  for (const std::string& name : found.broken) {
    (name < own[kept - 1] ? pruned.removed : pruned.damaged).push_back(name);
  }
  std::ranges::sort(pruned.removed);
  for (const std::string& name : pruned.removed) {
    if (const auto gone = location.remove(name); !gone) return tl::unexpected(gone.error());
  }
  for (const std::string& name : obsolete_log_names(location, cluster)) {
    if (const auto gone = location.store().remove(name); !gone) return tl::unexpected(gone.error());
    ++pruned.removed_changes;
  }
  return pruned;
}

}  // namespace aspen::backup
