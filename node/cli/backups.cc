#include "node/cli/backups.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "node/adapter/posix/clock.h"
#include "node/base/assert.h"
#include "node/cli/backup_place.h"
#include "node/cli/snapshot_files.h"
#include "node/cli/trail.h"
#include "node/snapshot/container.h"

namespace aspen::cli {
namespace {

// The backups that stay begin with `oldest`. Gives the number of files of changes that have gone.
client::Outcome<std::uint64_t> remove_needless(BackupPlace& place, const StoredBackup& oldest,
                                               const std::vector<StoredChanges>& changes) {
  if (changes.empty()) return 0;
  const std::string path = place.path_of(oldest.name);
  const auto files = SnapshotFiles::at(path);
  if (!files) return tl::unexpected(files.error());
  const auto manifest = snapshot::read_container_manifest((*files)->files(), path);
  // One before it may count, or somebody else has the key.
  const bool unreadable = !manifest && (manifest.error().code == Code::corrupt ||
                                        manifest.error().code == Code::unauthenticated);
  if (unreadable) return 0;
  if (!manifest) return tl::unexpected((*files)->failure(path, manifest.error()));
  const std::vector<StoredChanges> old = needless(manifest->revision, changes);
  for (const StoredChanges& file : old) {
    if (const auto gone = place.remove(file.name); !gone) return tl::unexpected(gone.error());
  }
  return std::uint64_t{old.size()};
}

// Until when a restore from this backup may go on by the changes; nothing if there are none.
Cell restorable_until(SnapshotFiles& files, const std::string& path,
                      const std::vector<StoredChanges>& changes) {
  if (changes.empty()) return Absent{};
  const auto manifest = snapshot::read_container_manifest(files.files(), path);
  if (!manifest) return Absent{};
  const Trail trail = trail_from(manifest->revision, changes);
  return trail.files.empty() ? Cell(Absent{}) : Cell(time_text(trail.files.back().until));
}

// Names go by the second: where this one is taken, the next is waited for.
std::string free_name(const std::vector<StoredBackup>& present) {
  const adapter::posix::PosixClock clock;
  const WallTime now = clock.wall();
  std::string name = backup_name(now);
  if (std::ranges::count(present, name, &StoredBackup::name) == 0) return name;
  constexpr std::chrono::nanoseconds second = std::chrono::seconds(1);
  std::this_thread::sleep_for(second - std::chrono::nanoseconds(now.ns) % second);
  return backup_name(clock.wall());
}

// Of the backups up to `made`, the newest `kept` stay. Those with a later name are not counted, or
// a clock that was ahead once would have every new backup removed. Precondition: kept > 0.
client::Outcome<void> remove_oldest(BackupPlace& place, const std::string& made, std::size_t kept,
                                    Facts& facts) {
  auto stored = place.list();
  if (!stored) return tl::unexpected(stored.error());
  std::vector<StoredBackup>& backups = stored->backups;
  std::erase_if(backups, [&made](const StoredBackup& each) { return each.name > made; });
  std::vector<std::string> removed;
  std::size_t first = 0;
  for (; first + kept < backups.size(); ++first) {
    const std::string& old = backups[first].name;
    ASPEN_ASSERT(old < made);
    if (const auto gone = place.remove(old); !gone) return tl::unexpected(gone.error());
    removed.push_back(old);
  }
  if (first < backups.size()) {
    const auto changes = remove_needless(place, backups[first], stored->changes);
    if (!changes) return tl::unexpected(changes.error());
    facts.emplace_back("removed_changes", *changes);
  }
  facts.emplace_back("removed", std::move(removed));
  return {};
}

}  // namespace

client::Outcome<Report> backup_create(const client::Options& options,
                                      const BackupArguments& arguments) {
  const auto place = BackupPlace::at(arguments.place);
  if (!place) return tl::unexpected(place.error());
  if (const auto ready = (*place)->prepare(); !ready) return tl::unexpected(ready.error());
  // The right to write a backup is enough for making one.
  const std::vector<StoredBackup> present = (*place)->list().value_or(Stored()).backups;
  const std::string name = free_name(present);
  auto report = snapshot_save(options, {(*place)->path_of(name), Backup::current, arguments.stop});
  if (!report) return report;
  if (!present.empty() && present.back().name > name) {
    report->facts.emplace_back("named_later", present.back().name);
    report->note = present.back().name +
                   " is named after a later time than this backup, and a restore would take it "
                   "for the newest: correct the clock that is wrong, or remove that backup";
  }
  if (arguments.keep == 0) return report;
  const auto removed = remove_oldest(**place, name, arguments.keep, report->facts);
  if (!removed) return tl::unexpected(removed.error());
  return report;
}

client::Outcome<Report> backup_list(const std::string& place) {
  const auto opened = BackupPlace::at(place);
  if (!opened) return tl::unexpected(opened.error());
  const auto stored = (*opened)->list();
  if (!stored) return tl::unexpected(stored.error());
  const auto files = SnapshotFiles::at((*opened)->path_of(""));
  if (!files) return tl::unexpected(files.error());
  Report report;
  report.list = "backups";
  report.columns = {"name", "size_bytes", "restorable_until"};
  for (const StoredBackup& backup : stored->backups) {
    const std::string path = (*opened)->path_of(backup.name);
    report.rows.push_back(
        {backup.name, backup.size_bytes, restorable_until(**files, path, stored->changes)});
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
  if (stored.backups.empty()) return tl::unexpected(refusal(place + ": there is no backup"));
  const auto files = SnapshotFiles::at((*opened)->path_of(""));
  if (!files) return tl::unexpected(files.error());
  RestoreFiles way(**opened, **files, stored);
  std::vector<std::string> damaged;
  client::Failure last = refusal(place + ": there is none from before that: the oldest backup is " +
                                 stored.backups.front().name);
  for (auto each = stored.backups.rbegin(); each != stored.backups.rend(); ++each) {
    const auto leads = way.lead(*each, point, request);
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
