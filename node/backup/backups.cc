#include "node/backup/backups.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "node/backup/location.h"
#include "node/backup/log_chain.h"
#include "node/platform/posix/clock.h"

namespace aspen::backup {
namespace {

// Until when the change logs continue a backup; nothing if there are none.
std::optional<UnixSeconds> changes_until(Location& location, const StoredBackup& backup) {
  if (location.stored().changes.empty()) return std::nullopt;
  const auto origin = location.origin_of(backup.name);
  if (!origin) return std::nullopt;
  RestorePlanner planner(location.store(), location.stored());
  const LogChain chain = planner.chain_after(backup, *origin);
  return chain.files.empty() ? std::nullopt : std::optional(chain.files.back().until);
}

// Backups of other clusters and those with a damaged manifest do not count.
std::optional<RestoreWindow> window_of(Location& location,
                                       const std::vector<StoredBackup>& backups) {
  const auto counts = [&location](const StoredBackup& backup) {
    const auto origin = location.origin_of(backup.name);
    return origin ? !location.is_foreign(origin->cluster) : origin.error().code != Code::corrupt;
  };
  const auto oldest = std::ranges::find_if(backups, counts);
  if (oldest == backups.end()) return std::nullopt;
  const StoredBackup& latest = *std::find_if(backups.rbegin(), backups.rend(), counts);
  const UnixSeconds until =
      std::max(backup_time(latest.name), changes_until(location, latest).value_or(0));
  return RestoreWindow{backup_time(oldest->name), until};
}

// Names go by the second: where this one is taken, the next is waited for.
std::string free_name(const std::vector<StoredBackup>& present) {
  const platform::posix::PosixClock clock;
  const WallTime now = clock.wall();
  std::string name = backup_name(now);
  if (std::ranges::count(present, name, &StoredBackup::name) == 0) return name;
  constexpr std::chrono::nanoseconds second = std::chrono::seconds(1);
  std::this_thread::sleep_for(second - std::chrono::nanoseconds(now.ns) % second);
  return backup_name(clock.wall());
}

// What follows the new backup `name`: the catalog, then retention.
Outcome<CreatedBackup> finish_backup(Location& location, const std::string& name,
                                     const SavedSnapshot& saved, const RetentionPolicy& policy) {
  CreatedBackup created{saved};
  location.add(name, {saved.manifest.cluster, saved.manifest.revision, !saved.unchecked});
  // Retention saves time when the catalog says which backups were checked.
  if (!location.needs_no_catalog() || policy.keeps_older_backups()) {
    const auto written = location.write_catalog();
    if (!written) created.catalog_error = written.error().message;
  }
  if (policy.given() && !saved.unchecked) {
    auto applied = apply_retention(location, name, policy);
    if (!applied) {
      applied.error().message.insert(0, name + " is saved, but retention failed: ");
      return tl::unexpected(applied.error());
    }
    created.retention = *std::move(applied);
  }
  std::vector<StoredBackup> backups = location.stored().backups;
  if (backups.back().name > name) created.named_later = backups.back().name;
  std::erase_if(backups, [&](const StoredBackup& each) {
    return each.name > name ||
           (created.retention && std::ranges::count(created.retention->damaged, each.name) > 0);
  });
  created.window = window_of(location, backups);
  return created;
}

// The time in a backup's name stands for that backup, where no change log leads to that time.
Outcome<bool> plan_restore(RestorePlanner& planner, const StoredBackup& backup,
                           const RestorePoint& point, data_directory::RestoreRequest& request) {
  auto leads = planner.plan(backup, point, request);
  const bool none = leads ? !*leads : leads.error().code == Code::invalid_argument;
  if (!none || !point.until || *point.until != backup_time(backup.name)) return leads;
  request.changes.clear();
  return true;
}

}  // namespace

Outcome<CreatedBackup> create_backup(const client::Options& cluster, const BackupOptions& options) {
  auto location = Location::at(options.location, options.stop);
  if (!location) return tl::unexpected(location.error());
  if (const auto ready = location->store().prepare(); !ready) return tl::unexpected(ready.error());
  if (const auto read = location->read(); !read) return tl::unexpected(read.error());
  const std::string name = free_name(location->stored().backups);
  const auto admit = [&location](const SourceCluster& source) { return location->admit(source); };
  const auto saved = save_snapshot(cluster, {.file = location->store().path_of(name),
                                             .stop = options.stop,
                                             .admit = admit,
                                             .meter = options.meter});
  if (!saved) return tl::unexpected(saved.error());
  return finish_backup(*location, name, *saved, options.retention);
}

Outcome<BackupList> list_backups(const std::string& where) {
  auto location = Location::at(where);
  if (!location) return tl::unexpected(location.error());
  if (const auto read = location->read(); !read) return tl::unexpected(read.error());
  if (!location->listed()) return tl::unexpected(location->listed().error());
  BackupList list{window_of(*location, location->stored().backups)};
  for (const StoredBackup& backup : location->stored().backups) {
    const auto until = changes_until(*location, backup);
    const auto origin = location->origin_of(backup.name);
    list.backups.push_back({backup, until, origin ? std::optional(origin->cluster) : std::nullopt});
  }
  return list;
}

Outcome<RestoredBackup> restore_backup(const std::string& where,
                                       data_directory::RestoreRequest request,
                                       const RestorePoint& point, const Meter& meter) {
  const auto opened = open_store(where);
  if (!opened) return tl::unexpected(opened.error());
  Listing stored;
  if (!request.file.empty()) {
    stored.backups.push_back({request.file});
  } else {
    auto listed = (*opened)->list();
    if (!listed) return tl::unexpected(listed.error());
    stored = *std::move(listed);
  }
  if (stored.backups.empty()) return tl::unexpected(refusal(where + ": no backup found"));
  RestorePlanner planner(**opened, stored);
  std::vector<std::string> damaged;
  Failure last = refusal(where + ": no backup precedes the recovery target: the oldest backup is " +
                         stored.backups.front().name);
  for (auto each = stored.backups.rbegin(); each != stored.backups.rend(); ++each) {
    const auto leads = plan_restore(planner, *each, point, request);
    if (leads && !*leads) continue;
    const auto restored = leads ? restore_snapshot(request, meter) : tl::unexpected(leads.error());
    if (restored) return RestoredBackup{*restored, request.file, std::move(damaged)};
    last = restored.error();
    if (last.code != Code::corrupt) break;
    damaged.push_back(each->name);
  }
  return tl::unexpected(last);
}

}  // namespace aspen::backup
