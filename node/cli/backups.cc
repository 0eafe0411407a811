#include "node/cli/backups.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "node/cli/location.h"
#include "node/cli/trail.h"
#include "node/platform/posix/clock.h"

namespace aspen::cli {
namespace {

// Until when the change logs continue a backup; nothing if there are none.
std::optional<UnixSeconds> changes_until(Location& location, const StoredBackup& backup) {
  if (location.stored().changes.empty()) return std::nullopt;
  const auto origin = location.origin_of(backup.name);
  if (!origin) return std::nullopt;
  RestoreFiles way(location.place(), location.files(), location.stored());
  const Trail trail = way.trail_behind(backup, *origin);
  return trail.files.empty() ? std::nullopt : std::optional(trail.files.back().until);
}

// The restorable window: from the oldest of these backups to the end of the newest one's change
// logs. Backups of other clusters and those with a damaged manifest do not count.
void add_window(Location& location, const std::vector<StoredBackup>& backups, Facts& facts) {
  const auto counts = [&location](const StoredBackup& backup) {
    const auto origin = location.origin_of(backup.name);
    return origin ? !location.is_foreign(origin->cluster) : origin.error().code != Code::corrupt;
  };
  const auto oldest = std::ranges::find_if(backups, counts);
  if (oldest == backups.end()) return;
  const StoredBackup& latest = *std::find_if(backups.rbegin(), backups.rend(), counts);
  const UnixSeconds until =
      std::max(backup_time(latest.name), changes_until(location, latest).value_or(0));
  facts.emplace_back("restorable_from", time_text(backup_time(oldest->name)));
  facts.emplace_back("restorable_until", time_text(until));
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

void add_note(const std::string& text, Report& report) {
  report.note += (report.note.empty() ? "" : "\n") + text;
}

// The lists come last: --report drops facts from the end when they do not fit.
void add_pruned(Pruned pruned, Report& report) {
  report.facts.emplace_back("removed_changes", pruned.removed_changes);
  if (!pruned.damaged.empty()) report.facts.emplace_back("damaged", std::move(pruned.damaged));
  if (!pruned.foreign.empty()) {
    add_note(
        "Retention skips the foreign backups: another cluster wrote them, or this key cannot "
        "decrypt them. Delete them manually when you no longer need them",
        report);
    report.facts.emplace_back("foreign", std::move(pruned.foreign));
  }
  report.facts.emplace_back("removed", std::move(pruned.removed));
}

// What follows the new backup `name`: the catalog, retention and the rest of the report.
client::Outcome<Report> finish_backup(Location& location, const std::string& name, Saved saved,
                                      const Retention& rules) {
  Report& report = saved.report;
  location.add(name, {saved.cluster, saved.revision, saved.checked});
  // Retention saves time when the catalog says which backups were checked.
  if (!location.needs_no_catalog() || rules.keeps_older_backups()) {
    const auto written = location.write_catalog();
    if (!written) report.facts.emplace_back("catalog_error", written.error().message);
  }
  const bool prunes = rules.given() && saved.checked;
  auto pruned = prunes ? prune(location, name, rules) : Pruned();
  if (!pruned) {
    pruned.error().message = name + " is saved, but retention failed: " + pruned.error().message;
    return tl::unexpected(pruned.error());
  }
  std::vector<StoredBackup> backups = location.stored().backups;
  if (const std::string last = backups.back().name; last > name) {
    report.facts.emplace_back("named_later", last);
    add_note(last +
                 " has a later timestamp than this backup, so a restore would treat it as the "
                 "newest: correct the wrong clock, or delete that backup",
             report);
  }
  std::erase_if(backups, [&](const StoredBackup& each) {
    return each.name > name || std::ranges::count(pruned->damaged, each.name) > 0;
  });
  add_window(location, backups, report.facts);
  if (prunes) add_pruned(*std::move(pruned), report);
  if (rules.given() && !prunes)
    add_note("Retention deleted nothing, because the new backup could not be verified", report);
  return std::move(report);
}

// The time in a backup's name stands for that backup, where no change log leads to that time.
client::Outcome<bool> lead_or_take(RestoreFiles& way, const StoredBackup& backup,
                                   const RestorePoint& point,
                                   data_directory::RestoreRequest& request) {
  auto leads = way.lead(backup, point, request);
  const bool none = leads ? !*leads : leads.error().code == Code::invalid_argument;
  if (!none || !point.until || *point.until != backup_time(backup.name)) return leads;
  request.changes.clear();
  return true;
}

}  // namespace

client::Outcome<Report> backup_create(const client::Options& options,
                                      const BackupArguments& arguments) {
  auto location = Location::at(arguments.place, arguments.stop);
  if (!location) return tl::unexpected(location.error());
  if (const auto ready = location->place().prepare(); !ready) return tl::unexpected(ready.error());
  if (const auto read = location->read(); !read) return tl::unexpected(read.error());
  const std::string name = free_name(location->stored().backups);
  const auto admit = [&location](const Applicant& cluster) { return location->admit(cluster); };
  auto saved = save_snapshot(
      options, {location->place().path_of(name), Backup::current, arguments.stop, admit});
  if (!saved) return tl::unexpected(saved.error());
  return finish_backup(*location, name, *std::move(saved), arguments.retention);
}

client::Outcome<Report> backup_list(const std::string& place) {
  auto location = Location::at(place);
  if (!location) return tl::unexpected(location.error());
  if (const auto read = location->read(); !read) return tl::unexpected(read.error());
  if (!location->listed()) return tl::unexpected(location->listed().error());
  Report report;
  add_window(*location, location->stored().backups, report.facts);
  report.list = "backups";
  report.columns = {"name", "size_bytes", "restorable_until", "cluster_id"};
  for (const StoredBackup& backup : location->stored().backups) {
    const auto until = changes_until(*location, backup);
    const auto origin = location->origin_of(backup.name);
    report.rows.push_back({backup.name, backup.size_bytes,
                           until ? Cell(time_text(*until)) : Cell(Absent{}),
                           origin ? Cell(to_hex(origin->cluster.value)) : Cell(Absent{})});
  }
  return report;
}

client::Outcome<Report> backup_restore(const std::string& place,
                                       data_directory::RestoreRequest request,
                                       const RestorePoint& point) {
  const auto opened = BackupPlace::at(place);
  if (!opened) return tl::unexpected(opened.error());
  Stored stored;
  if (!request.file.empty()) {
    stored.backups.push_back({request.file});
  } else {
    auto listed = (*opened)->list();
    if (!listed) return tl::unexpected(listed.error());
    stored = *std::move(listed);
  }
  if (stored.backups.empty()) return tl::unexpected(refusal(place + ": no backup found"));
  const auto files = SnapshotFiles::at((*opened)->path_of(""));
  if (!files) return tl::unexpected(files.error());
  RestoreFiles way(**opened, **files, stored);
  std::vector<std::string> damaged;
  client::Failure last =
      refusal(place + ": no backup precedes the recovery target: the oldest backup is " +
              stored.backups.front().name);
  for (auto each = stored.backups.rbegin(); each != stored.backups.rend(); ++each) {
    const auto leads = lead_or_take(way, *each, point, request);
    if (leads && !*leads) continue;
    auto report = leads ? snapshot_restore(request) : tl::unexpected(leads.error());
    if (report) {
      report->facts.emplace_back("file", request.file);
      report->facts.emplace_back("damaged", std::move(damaged));
      return report;
    }
    last = report.error();
    if (last.code != Code::corrupt) break;
    damaged.push_back(each->name);
  }
  return tl::unexpected(last);
}

}  // namespace aspen::cli
