// Restores from the backup location, and compares the result with the model.
#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "node/backup/backups.h"
#include "node/backup/location.h"
#include "node/history/ancestry.h"
#include "node/storage/data_directory/founding.h"
#include "tests/sim/sites/world.h"

namespace aspen::sim::sites {
namespace {

constexpr const char* equals_model = "a restore equals the model";

UnixSeconds start_of(const World& world) {
  return (world.clock.wall().ns - world.clock.now().ns) / 1'000'000'000;
}

// Whether the write after the revision is archived.
bool is_passed(backup::Location& location, kv::Revision revision) {
  backup::BackupStore& store = location.store();
  return std::ranges::any_of(location.stored().changes, [&](const backup::ChangeLog& log) {
    if (log.after > revision || log.last <= revision) return false;
    const auto file = snapshot::ChangesFile::read(store.files(), store.path_of(log.name));
    const auto stop = [](const auto&) -> Result<void> { return fail(Code::cancelled, "a change"); };
    return file && !file->walk(stop);
  });
}

Time slack_of(const World& world) {
  return 4 * second + world.delay_max;
}

// It has no later write, and lacks only those of the last seconds.
void check_time(World& world, const Version& restored, Time target, const Timelines& chosen) {
  world.count(Site::restore_to_time);
  if (restored.at > target)
    world.violate(equals_model, fmt::format("it has a write of {} ms", restored.at / millisecond));
  const auto& versions = world.model.versions(0);
  const auto next = versions.upper_bound(restored.revision);
  if (next == versions.end() || next->second.parent != &restored) return;
  const Version& missed = next->second;
  // A primary cannot know of a failover before the location does.
  const std::size_t timeline = missed.timelines.size();
  if (timeline > chosen.size() ? history::span_of(missed.timelines, timeline).first >
                                     std::max<std::size_t>(chosen.size(), 1)
                               : missed.revision > history::last_revision(chosen, timeline))
    return;
  if (!starts_with(chosen, missed.timelines) && !starts_with(missed.timelines, chosen)) return;
  if (missed.at + slack_of(world) < target)
    world.violate("only a primary vouches for a time",
                  fmt::format("revision {} is missing", missed.revision));
}

const Version* check_restore(World& world, const backup::RestorePoint& point) {
  const std::string where = world.location;
  auto location = backup::Location::at(where).value();
  if (!location.read()) return nullptr;
  data_directory::RestoreRequest request{
      "", fmt::format("{}/{}", world.folder, world.dice.next()), {}, 0};
  request.member.name = "restored";
  request.member.client_addresses = {request.member.peer_address = "restored:2380"};
  const auto restored = backup::restore_backup(where, request, point);
  const UnixSeconds until = point.until.value_or(start_of(world)) - start_of(world);
  world.tell(0, fmt::format("restore to revision {}, second {}, timeline {}: {}", point.revision,
                            until, point.timeline,
                            restored ? fmt::format("{} from {} {}",
                                                   restored->snapshot.state.source_revision,
                                                   restored->file, restored->warning)
                                     : restored.error().message));
  if (!restored) return nullptr;
  const data_directory::Restored& state = restored->snapshot.state;
  const Version* version = world.model.version_of(state.source_revision);
  // The archiving cluster may have skipped a revision that another primary issued.
  const bool skipped = version != nullptr && state.source_revision < point.revision &&
                       world.model.skips(*version, point.revision) &&
                       restored->warning.find("no write at revision") != std::string::npos;
  const bool exact = point.revision == 0 || point.revision == state.source_revision;
  if (version == nullptr || !(exact || skipped)) {
    world.violate(equals_model, "it ends at another revision");
    return nullptr;
  }
  if (point.timeline > 0 && version->timelines.size() > point.timeline)
    world.violate(equals_model, "it ends on a later timeline");
  const auto store = data_directory::open_state(request.data_directory).value();
  world.model.check_keys(equals_model, *store, *version);
  world.count(state.in_journal_gap ? Site::restore_in_journal_gap : Site::restore);
  if (skipped) return version;

  const std::string name = restored->file.substr(where.size() + 1);
  // Warnings about leases and users come last, and excuse no missing key.
  const std::string& warning = restored->warning;
  const bool excused = !warning.empty() && !warning.starts_with("a standby archived") &&
                       !warning.starts_with("continuous backup was interrupted");
  if (point.until && point.timeline == 0 && !excused && *point.until != backup::backup_time(name))
    check_time(world, *version, static_cast<Time>(until) * second + millisecond,
               location.primary().timelines);
  // The model has the leases and users before the next write, which may be on the next timeline.
  const auto next = world.model.versions(0).upper_bound(point.revision);
  const bool cut = point.timeline > 0 && (next == world.model.versions(0).end() ||
                                          next->second.timelines.size() > point.timeline);
  // After a failover and before the next write, `version` has those of the old primary.
  const bool settled = version->revision == state.source_revision && point.until &&
                       point.timeline == 0 && warning.empty() &&
                       *point.until != backup::backup_time(name) &&
                       version->rest_since + slack_of(world) < static_cast<Time>(until) * second;
  if ((point.revision > 0 || settled) && !cut && !version->rest.empty() && !state.in_journal_gap &&
      !state.on_standby && is_passed(location, state.source_revision)) {
    world.count(Site::restore_of_leases_and_users);
    const std::string rest = observation_of(*store, {}).rest;
    if (rest != version->rest) world.violate(equals_model, rest + " instead of " + version->rest);
  }
  const auto base = location.origin_of(name);
  for (const Timeline& each : version->timelines) {
    if (base && each.after > base->revision)
      world.count(each.nonce == 0 ? Site::restore_across_failover
                                  : Site::restore_across_switchover);
  }
  return version;
}

}  // namespace

const Version* check_newest_restore(World& world) {
  return check_restore(world, {});
}

void check_random_restore(World& world) {
  const auto& versions = world.model.versions(0);
  backup::RestorePoint point;
  if (world.dice.percent(15)) point.timeline = world.dice.between(1, 3);
  if (world.dice.percent(45) && !versions.empty()) {
    point.revision =
        std::next(versions.begin(), static_cast<std::ptrdiff_t>(world.dice.below(versions.size())))
            ->first;
  } else if (world.dice.percent(80)) {
    point.until =
        start_of(world) + static_cast<UnixSeconds>(world.dice.below(world.now() / second + 1));
  }
  check_restore(world, point);
}

}  // namespace aspen::sim::sites
