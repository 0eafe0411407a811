#include "node/backup/backups.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <thread>
#include <utility>

#include "node/backup/location.h"
#include "node/backup/log_chain.h"
#include "node/backup/state_file.h"
#include "node/base/assert.h"
#include "node/kv/journal.h"
#include "node/platform/posix/clock.h"

namespace aspen::backup {
namespace {

// Until when the change logs continue a backup; nothing if there are none.
std::optional<UnixSeconds> changes_until(Location& location, RestorePlanner& planner,
                                         const StoredBackup& backup) {
  if (location.stored().changes.empty()) return std::nullopt;
  const auto origin = location.origin_of(backup.name);
  if (!origin) return std::nullopt;
  return planner.restorable_until(backup, *origin);
}

// Backups of other clusters and those with a damaged manifest do not count. Cluster 0: all owners.
std::optional<RestoreWindow> window_of(Location& location, ClusterId cluster,
                                       const std::vector<StoredBackup>& backups) {
  const auto counts = [&location, cluster](const StoredBackup& backup) {
    const auto origin = location.origin_of(backup.name);
    if (!origin) return origin.error().code != Code::corrupt;
    return cluster ? location.belongs_to(cluster, backup.name)
                   : !location.is_foreign(origin->cluster);
  };
  const auto oldest = std::ranges::find_if(backups, counts);
  if (oldest == backups.end()) return std::nullopt;
  const StoredBackup& latest = *std::find_if(backups.rbegin(), backups.rend(), counts);
  RestorePlanner planner(location.store(), location.stored(), false, location.primary().timelines);
  const UnixSeconds until =
      std::max(backup_time(latest.name), changes_until(location, planner, latest).value_or(0));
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

std::optional<std::string> takeover_warning(Location& location, ClusterId cluster,
                                            ClusterId asked) {
  const std::string id = to_hex(cluster.value);
  const Primary& primary = location.primary();
  if (asked && asked != cluster) return "--take-over is ignored: this cluster's id is " + id;
  if (primary.ancestors.contains(cluster)) {
    return "cluster " + to_hex(primary.cluster.value) +
           " has taken over this location from this cluster. To undo that, stop its backups and "
           "delete " +
           location.store().path_of(primary_name);
  }
  if (primary.cluster == cluster || !location.is_shared()) return std::nullopt;
  if (location.writers().value_or(Location::Writers()).clusters.size() <= 1) return std::nullopt;
  return "this cluster shares the location, and has not taken it over. "
         "If it is the cluster in production, add --take-over " +
         id;
}

// What follows the new backup `name`: the catalog, then retention.
Outcome<CreatedBackup> finish_backup(Location& location, const std::string& name,
                                     const SavedSnapshot& saved, const BackupOptions& options) {
  const RetentionPolicy& policy = options.retention;
  CreatedBackup created{saved};
  location.add(name, {saved.manifest.cluster, saved.manifest.revision, true});
  // Retention saves time when the catalog says which backups were checked.
  if (!location.needs_no_catalog() || policy.keeps_older_backups()) {
    const auto written = location.write_catalog();
    if (!written) created.catalog_error = written.error().message;
  }
  if (policy.given()) {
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
  created.window = window_of(location, saved.manifest.cluster, backups);
  created.warning = takeover_warning(location, saved.manifest.cluster, options.take_over);
  return created;
}

// The time in a backup's name stands for that backup, where no change log leads to that time.
Outcome<bool> plan_restore(RestorePlanner& planner, const StoredBackup& backup,
                           const RestorePoint& point, data_directory::RestoreRequest& request) {
  request.successors.clear();  // they stay empty for a backup outside the chosen history
  auto leads = planner.plan(backup, point, request);
  const bool none = leads ? !*leads && (point.timeline == 0 || !request.successors.empty())
                          : leads.error().code == Code::invalid_argument;
  if (!none || !point.until || *point.until != backup_time(backup.name)) return leads;
  request.changes.clear();
  request.last_log.clear();
  return true;
}

// Whether the journal tells on which side of the target time each change lies.
bool is_dated(BackupStore& store, const data_directory::RestoreRequest& request) {
  const auto entries =
      snapshot::ChangesFile::read(store.files(), request.last_log).and_then([](const auto& file) {
        return kv::decode_journal(file.head().journal.entries);
      });
  return entries && std::ranges::none_of(*entries, [&request](const kv::JournalEntry& each) {
           return each.unix_ms > request.until_ms &&
                  each.earliest_ms < request.until_ms - kv::Journal::precision_ms;
         });
}

// A backup with the target time in its name may have changes from later in that second. If change
// logs lead there from an older backup, it moves to the front, and so is tried last.
void prefer_earlier_backup(BackupStore& store, RestorePlanner& planner,
                           std::vector<StoredBackup>& backups, const RestorePoint& point) {
  const auto same = std::ranges::find_if(backups, [&point](const StoredBackup& each) {
    return backup_time(each.name) == point.until;
  });
  if (same == backups.end()) return;
  data_directory::RestoreRequest request;
  for (auto older = std::make_reverse_iterator(same); older != backups.rend(); ++older) {
    const auto leads = planner.plan(*older, point, request);
    if (leads && !*leads) continue;
    if (leads && planner.warning().empty() && is_dated(store, request))
      std::rotate(backups.begin(), same, same + 1);
    return;
  }
}

// Keeps the backups of `wanted`. Without one, keeps those of the primary, and any newer ones, which
// make the choice ambiguous. Unreadable backups stay, so that the restore reports them.
void drop_other_clusters(Location& location, ClusterId wanted, std::vector<StoredBackup>& backups) {
  const ClusterId cluster = wanted ? wanted : location.primary().cluster;
  if (!cluster) return;
  std::string latest;
  for (const StoredBackup& backup : backups) {
    if (location.belongs_to(cluster, backup.name)) latest = backup.name;
  }
  std::erase_if(backups, [&](const StoredBackup& backup) {
    const auto origin = location.origin_of(backup.name);
    if (!origin || location.belongs_to(cluster, backup.name)) return false;
    const Timelines& fenced = location.primary().timelines;
    return wanted || backup.name < latest ||
           std::ranges::count(fenced, origin->cluster, &Timeline::cluster) > 0;
  });
}

// Whether another cluster wrote to the location after the first backup of `cluster`. Clusters that
// were restored from it later do not count, unless it went on writing beside them.
bool ran_beside_another(Location& location, ClusterId cluster) {
  const Primary& primary = location.primary();
  if (primary.ancestors.contains(cluster)) return true;
  std::optional<UnixSeconds> first;
  bool interrupted = false;
  for (const StoredBackup& backup : location.stored().backups) {
    const auto origin = location.origin_of(backup.name);
    if (!origin) continue;
    if (origin->cluster == cluster) {
      if (interrupted) return true;
      first = first.value_or(backup_time(backup.name));
    } else if (first) {
      if (origin->cluster == primary.cluster) return true;
      interrupted = true;
    }
  }
  if (!first || !primary.cluster) return false;
  return std::ranges::any_of(logs_of(primary.cluster, location.stored().changes),
                             [&first](const ChangeLog& log) { return log.until > *first; });
}

// A cluster that has not taken over is a drill or the new production. If it ran alone, it counts as
// the new production, and the result is a warning. If it ran beside another, the user must choose.
Outcome<std::string> check_choice(Location& location, const std::string& name, ClusterId wanted) {
  const auto origin = location.origin_of(name);
  if (!origin && origin.error().code != Code::corrupt) {
    return tl::unexpected(
        location.store().read_failure(location.store().path_of(name), origin.error()));
  }
  if (!origin || wanted || location.primary().has(name, origin->cluster)) return {};
  const auto writers = location.writers();
  if (!writers) return tl::unexpected(writers.error());
  if (writers->clusters.size() <= 1) return {};
  std::string text = location.store().path_of(name) + " is a backup of cluster " +
                     to_hex(origin->cluster.value) +
                     ", which has not taken over this location and may be a test copy. Set "
                     "--cluster-id to the cluster to restore:";
  for (const ClusterId id : writers->clusters) {
    text.append(" ").append(to_hex(id.value));
    if (id == location.primary().cluster) text.append(" (primary)");
  }
  if (ran_beside_another(location, origin->cluster)) return tl::unexpected(refusal(text));
  return text;
}

// The change logs of an earlier primary end with its timeline, or go on into writes that a failover
// has discarded. Empty if neither matters.
std::string promotion_warning(const Timelines& timelines, const data_directory::Restored& restored,
                              const RestorePoint& point) {
  for (std::size_t next = timelines.size(); next-- > 1;) {
    const bool reached =
        restored.source_revision >= std::min(timelines[next].after, timelines[next - 1].after + 1);
    if (timelines[next].cluster == restored.source_cluster && reached) break;
    if (timelines[next - 1].cluster != restored.source_cluster) continue;
    const std::string promoted = "cluster " + to_hex(timelines[next].cluster.value) +
                                 " was promoted after revision " +
                                 std::to_string(timelines[next].after);
    if (restored.source_revision > timelines[next].after && timelines[next].nonce == 0)
      return promoted +
             ": this restore has later writes of the old primary, and none of the new one";
    if (!point.until && point.revision == 0)
      return promoted + ", and has no backup here: this restore lacks its writes" +
             (timelines[next].nonce == 0
                  ? ". --timeline " + std::to_string(next) + " adds those that the failover lost"
                  : "");
    break;
  }
  return "";
}

// A standby's own location records no promotion of another cluster, but its state file and its
// backups do.
Outcome<Timelines> known_timelines(Location& location, const Listing& stored,
                                   const RestorePoint& point) {
  Timelines known = location.primary().timelines;
  if (point.timeline == 0) return known;
  BackupStore& store = location.store();
  for (auto each = stored.backups.rbegin(); each != stored.backups.rend(); ++each) {
    const auto origin = location.origin_of(each->name);
    if (!origin) continue;
    const auto state = read_state_file(store, origin->cluster).value_or(std::nullopt);
    if (state && starts_with(state->source.timelines, known)) known = state->source.timelines;
    if (point.timeline < known.size()) break;
    const auto own = timelines_in(store, store.path_of(each->name), point.stop);
    if (!own && own.error().code == Code::corrupt) continue;
    if (!own) return tl::unexpected(own.error());
    if (own->size() > 1 && starts_with(*own, known)) known = *own;
    break;
  }
  return known;
}

// 0 outside its writer's timeline: it has lost writes, or is a standby's.
std::size_t listed_timeline(const Timelines& timelines, const StoredBackup& backup,
                            const BackupOrigin& origin) {
  const history::Position at = history::position_of(timelines, origin.cluster, origin.revision);
  if (at.timeline == 0 || at.revision > history::last_revision(timelines, at.timeline)) return 0;
  const Timeline& own = timelines[at.timeline - 1];
  const bool early =
      at.revision == own.after && backup_time(backup.name) < history::demotion_ms(own.nonce) / 1000;
  return early ? 0 : at.timeline;
}

// A prefix move or restore skips revisions, which another primary may have issued after a failover.
std::string skipped_warning(const data_directory::Restored& restored, const RestorePoint& point) {
  if (restored.source_revision >= point.revision) return "";
  return "these backups have no write at revision " + std::to_string(point.revision) +
         ", so this restore ends at revision " + std::to_string(restored.source_revision) +
         ": if another cluster issued that revision after a failover, restore from its backups";
}

std::string gap_warning(const data_directory::Restored& restored, const RestorePoint& point) {
  if (restored.lacks_fences) {
    return "change logs from before 0.5.0 may have missed changes of leases and users, and a "
           "prefix that was being restored or moved in at this point is incomplete but open";
  }
  const std::string changes = " changes of leases, users and prefix fences";
  const std::string check = ": check `aspenctl user list` and `aspenctl prefix list`";
  if (restored.in_journal_gap)
    return "continuous backup may have missed" + changes + " at this point" + check;
  if (restored.in_outage) {
    return "continuous backup was interrupted around the target time, so this restore may lack the "
           "last" +
           changes + check;
  }
  if (restored.on_standby && (point.until || point.revision > 0 || point.timeline > 0)) {
    return "a standby archived this point, so its leases and users may differ from the primary's: "
           "check `aspenctl user list`, or use the primary's backups";
  }
  return "";
}

Outcome<CreatedBackup> try_backup(const client::Options& cluster, const BackupOptions& options) {
  auto location = Location::at(options.location, options.stop);
  if (!location) return tl::unexpected(location.error());
  if (const auto ready = location->store().prepare(); !ready) return tl::unexpected(ready.error());
  if (const auto read = location->read(); !read) return tl::unexpected(read.error());
  const std::string name = free_name(location->stored().backups);
  std::optional<SourceCluster> writer;
  const auto admit = [&](const SourceCluster& source) {
    auto admitted = location->admit(writer.emplace(source));
    // A promoted standby fences the old primary before its upload, which may take long.
    if (admitted && source.history.timelines.size() > 1)
      admitted = location->admit_again(source).map([](bool) {});
    if (!admitted || source.cluster != options.take_over) return admitted;
    return location->take_over(source, name);
  };
  const auto saved = save_snapshot(cluster, {.file = location->store().path_of(name),
                                             .stop = options.stop,
                                             .admit = admit,
                                             .meter = options.meter});
  if (!saved) return tl::unexpected(saved.error());
  // A standby may have taken over during the upload. Another failure leaves the backup valid.
  const auto still = writer ? location->admit_again(*writer) : false;
  if (!still && still.error().code == Code::wrong_cluster) {
    ASPEN_MAYBE(location->store().remove(name).has_value());
    return tl::unexpected(still.error());
  }
  return finish_backup(*location, name, *saved, options);
}

}  // namespace

// A copy has the schedule of its original, so both may choose the same name.
Outcome<CreatedBackup> create_backup(const client::Options& cluster, const BackupOptions& options) {
  constexpr int attempts_max = 4;
  for (int attempt = 1;; ++attempt) {
    auto created = try_backup(cluster, options);
    const bool taken = !created && created.error().code == Code::already_exists;
    if (!taken || attempt == attempts_max) return created;
  }
}

Outcome<BackupList> list_backups(const std::string& where) {
  auto location = Location::at(where);
  if (!location) return tl::unexpected(location.error());
  if (const auto read = location->read(); !read) return tl::unexpected(read.error());
  if (!location->listed()) return tl::unexpected(location->listed().error());
  BackupList list{window_of(*location, location->primary().cluster, location->stored().backups)};
  if (!list.window) list.window = window_of(*location, {}, location->stored().backups);
  const Timelines& timelines = location->primary().timelines;
  RestorePlanner planner(location->store(), location->stored(), false, timelines);
  for (const StoredBackup& backup : location->stored().backups) {
    const auto until = changes_until(*location, planner, backup);
    const auto origin = location->origin_of(backup.name);
    list.backups.push_back({backup, until, origin ? std::optional(origin->cluster) : std::nullopt});
    if (origin) list.backups.back().timeline = listed_timeline(timelines, backup, *origin);
  }
  return list;
}

Outcome<RestoredBackup> restore_backup(const std::string& where,
                                       data_directory::RestoreRequest request,
                                       const RestorePoint& point, const Meter& meter) {
  const auto restore = [&meter](const auto& each) { return restore_snapshot(each, meter); };
  return restore_backup_by(restore, where, std::move(request), point);
}

Outcome<RestoredBackup> restore_backup_by(const Restorer& restore, const std::string& where,
                                          data_directory::RestoreRequest request,
                                          const RestorePoint& point) {
  auto location = Location::at(where);
  if (!location) return tl::unexpected(location.error());
  const bool named = !request.file.empty();
  if (const auto read = named ? Outcome<void>() : location->read(); !read)
    return tl::unexpected(read.error());
  if (!location->listed()) return tl::unexpected(location->listed().error());
  Listing stored = location->stored();
  if (named) stored.backups.push_back({request.file});
  if (stored.backups.empty()) return tl::unexpected(refusal(where + ": no backup found"));
  const auto known = known_timelines(*location, stored, point);
  if (!known) return tl::unexpected(known.error());
  const Timelines& timelines = *known;
  if (const std::size_t newest = std::max<std::size_t>(timelines.size(), 1);
      point.timeline > newest) {
    return tl::unexpected(
        refusal(where + ": --timeline must be from 1 to " + std::to_string(newest)));
  }
  if (!named) drop_other_clusters(*location, point.cluster, stored.backups);
  if (stored.backups.empty()) {
    return tl::unexpected(refusal(where + ": no backup of cluster " + to_hex(point.cluster.value) +
                                  " found: `aspenctl backup list` shows the ids"));
  }
  RestorePlanner planner(location->store(), stored, location->is_shared(), timelines);
  std::vector<std::string> damaged;
  Failure last = refusal(where + ": no backup precedes the recovery target: the oldest backup is " +
                         stored.backups.front().name);
  if (timelines.size() > 1)
    last.message += ". For writes that a failover lost, give the --timeline that wrote them";
  if (point.until) prefer_earlier_backup(location->store(), planner, stored.backups, point);
  for (auto each = stored.backups.rbegin(); each != stored.backups.rend(); ++each) {
    const auto leads = plan_restore(planner, *each, point, request);
    if (leads && !*leads) continue;
    const auto chosen =
        named ? Outcome<std::string>() : check_choice(*location, each->name, point.cluster);
    if (!chosen) return tl::unexpected(chosen.error());
    const auto restored = leads ? restore(request) : tl::unexpected(leads.error());
    if (restored) {
      std::string warning = chosen->empty() && point.timeline == 0
                                ? promotion_warning(timelines, restored->state, point)
                                : *chosen;
      const bool same_second =
          point.until && !stored.changes.empty() && backup_time(each->name) == *point.until;
      const std::string late =
          same_second ? "this backup began in the target's second, and may have later changes" : "";
      for (const std::string& more : {late, skipped_warning(restored->state, point),
                                      planner.warning(), gap_warning(restored->state, point)})
        warning += (warning.empty() || more.empty() ? "" : "; ") + more;
      return RestoredBackup{*restored, request.file, std::move(damaged), warning};
    }
    last = restored.error();
    if (last.code != Code::corrupt) break;
    damaged.push_back(each->name);
  }
  if (last.code != Code::corrupt && !damaged.empty())
    last.message += ". The newer backup " + damaged.back() + " is damaged";
  if (!std::ranges::is_sorted(stored.backups, {}, &StoredBackup::name))
    last.message +=
        ". --name " + stored.backups.front().name + " restores the backup of that second";
  return tl::unexpected(last);
}

}  // namespace aspen::backup
