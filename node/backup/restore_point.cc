#include "node/backup/restore_point.h"

#include <algorithm>
#include <limits>
#include <set>

#include "node/backup/log_chain.h"
#include "node/backup/state_file.h"
#include "node/storage/snapshot/container.h"

namespace aspen::backup {
namespace {

// The one that has the users and roles of that point. For a revision, they are those of the moment
// before the next write. Precondition: the chain reaches the point, and is not empty.
const ChangeLog& log_with_users(const RestorePoint& point, const LogChain& chain) {
  const auto next = std::ranges::find_if(
      chain.files, [&point](const ChangeLog& file) { return file.last > point.revision; });
  return point.revision > 0 && next != chain.files.end() ? *next : chain.files.back();
}

}  // namespace

Outcome<bool> RestorePlanner::plan(const StoredBackup& backup, const RestorePoint& point,
                                   data_directory::RestoreRequest& request) {
  request.file = store_.path_of(backup.name);
  request.changes.clear();
  request.last_log.clear();
  request.later_logs.clear();
  request.last_revision = std::numeric_limits<std::int64_t>::max();
  const bool anything_else =
      point.until || point.revision > 0 || !stored_.changes.empty() || !timelines_.empty();
  if (!anything_else) return true;
  if (point.until && backup_time(backup.name) > *point.until) return false;
  const auto manifest = snapshot::read_container_manifest(store_.files(), request.file);
  if (!manifest) return tl::unexpected(store_.read_failure(request.file, manifest.error()));
  const Path path = path_from(backup, {manifest->cluster, manifest->revision}, point);
  if (path.legs.empty()) return false;
  const LogChain& chain = path.chain;
  request.successors.clear();
  for (const Leg& leg : path.legs) request.successors.push_back(leg.timeline.cluster);
  request.last_revision = path.end;
  if (point.until) {
    if (const auto aimed = aim_at(*point.until, path, request); !aimed)
      return tl::unexpected(aimed.error());
  } else if (point.revision > 0) {
    request.last_revision = point.revision;
  } else if (chain.next) {
    return tl::unexpected(missing("the newest state", path));
  }
  if (request.last_revision < manifest->revision) return false;
  if (point.revision > chain.reaches) {
    return tl::unexpected(missing("revision " + std::to_string(point.revision), path));
  }
  for (const ChangeLog& file : chain.files) {
    const bool wanted = file.last > manifest->revision && file.after < request.last_revision;
    if (wanted) request.changes.push_back(store_.path_of(file.name));
  }
  if (!chain.files.empty() && !point.until)
    request.last_log = store_.path_of(log_with_users(point, chain).name);
  if (point.until) request.until_ms = *point.until * 1000;
  for (const ChangeLog& file :
       path.legs.size() > 1 ? chain.files : logs_of(manifest->cluster, stored_.changes)) {
    if (file.last >= request.last_revision) request.later_logs.push_back(store_.path_of(file.name));
  }
  return true;
}

RestorePlanner::Path RestorePlanner::legs_from(const BackupOrigin& origin,
                                               const RestorePoint& point) {
  const history::Position start = history::position_of(timelines_, origin.cluster, origin.revision);
  if (start.timeline == 0) return {{{{origin.cluster}, demotion_ms_of(origin.cluster)}}};
  std::size_t chosen = point.timeline;
  if (chosen == 0)
    chosen = history::position_of(timelines_, point.cluster, history::open_end).timeline;
  if (chosen == 0) chosen = timelines_.size();
  const history::Span span = history::span_of(timelines_, start.timeline);
  const std::size_t last = std::min(span.last, chosen);
  Path path;
  // A revision names its position by itself, also that of a lost write.
  path.ends_in_failover = last < chosen && point.revision == 0;
  if (last < span.last || path.ends_in_failover)
    path.end = history::last_revision(timelines_, last);
  if (origin.revision > path.end) return {};
  for (std::size_t timeline = span.first; timeline <= last; ++timeline) {
    const Timeline& each = timelines_[timeline - 1];
    path.legs.push_back({each, timeline < timelines_.size()
                                   ? history::demotion_ms(timelines_[timeline].nonce)
                                   : demotion_ms_of(each.cluster)});
  }
  return path;
}

RestorePlanner::Path RestorePlanner::path_from(const StoredBackup& backup,
                                               const BackupOrigin& origin,
                                               const RestorePoint& point) {
  Path path = legs_from(origin, point);
  std::set<std::string> own;
  for (const ChangeLog& log : own_logs(backup, origin)) own.insert(log.name);
  std::vector<ChangeLog> logs = stored_.changes;
  std::erase_if(logs, [&](const ChangeLog& log) {
    // A demoted cluster that was promoted by force goes on in another history.
    const auto wrote = [&](const Leg& leg) {
      const bool ended = &leg != &path.legs.back() && log.after > (&leg)[1].timeline.after;
      return leg.timeline.cluster != origin.cluster && !ended &&
             is_written_by(leg.timeline.cluster, log);
    };
    return log.after > path.end ||
           !(own.contains(log.name) || std::ranges::any_of(path.legs, wrote));
  });
  LogChain& chain = path.chain = chain_from(origin.revision, logs);
  chain.reaches = std::min(chain.reaches, path.end);
  // Release 0.3.0 put no id into the names of a copy's change logs.
  if (shared_ && path.legs.size() == 1 && chain.next && is_foreign(*chain.next, origin.cluster))
    chain.next.reset();
  return path;
}

bool RestorePlanner::is_foreign(const ChangeLog& log, ClusterId cluster) {
  if (log.cluster) return false;
  const auto file = snapshot::ChangesFile::read(store_.files(), store_.path_of(log.name));
  return file && file->head().cluster != cluster;
}

// Only a location's first cluster leaves its id out of the names.
bool RestorePlanner::is_written_by(ClusterId cluster, const ChangeLog& log) {
  if (log.cluster) return log.cluster == cluster;
  const auto [at, first] = writes_unnamed_.try_emplace(cluster);
  if (first)
    at->second = !is_foreign(*std::ranges::find(stored_.changes.rbegin(), stored_.changes.rend(),
                                                ClusterId(), &ChangeLog::cluster),
                             cluster);
  return at->second;
}

std::int64_t RestorePlanner::demotion_ms_of(ClusterId cluster) {
  const auto [at, first] = demotions_ms_.try_emplace(cluster, history::open_end);
  const auto state = first ? read_state_file(store_, cluster).value_or(std::nullopt) : std::nullopt;
  if (state && state->source.timelines.size() >= timelines_.size())
    at->second = history::demotion_ms(state->source.nonce);
  return at->second;
}

std::optional<UnixSeconds> RestorePlanner::restorable_until(const StoredBackup& backup,
                                                            const BackupOrigin& origin) {
  return vouched_until(path_from(backup, origin, {}));
}

std::optional<UnixSeconds> RestorePlanner::vouched_until(const Path& path) {
  std::optional<UnixSeconds> until;
  for (const Leg& leg : path.legs) {
    for (const ChangeLog& log : path.chain.files) {
      if (path.ends_in_failover && log.last >= path.end) continue;
      if (path.legs.size() > 1 && !is_written_by(leg.timeline.cluster, log)) continue;
      until = std::max(until.value_or(0), std::min(log.until, leg.until_ms / 1000));
    }
  }
  return until;
}

std::vector<ChangeLog> RestorePlanner::own_logs(const StoredBackup& backup,
                                                const BackupOrigin& origin) {
  std::vector<ChangeLog> changes = logs_of(origin.cluster, stored_.changes);
  // A file that is older than the backup and has later revisions is left from a cluster whose
  // history a restore has abandoned, unless a clock was wrong. Its head tells which. In a shared
  // location, a newer file may be of the cluster that this one was copied from.
  const auto later = std::ranges::find_if(
      changes, [&origin](const ChangeLog& file) { return file.last > origin.revision; });
  const bool suspect = later != changes.end() && (later->until <= backup_time(backup.name) ||
                                                  (shared_ && later->after <= origin.revision));
  if (suspect && is_foreign(*later, origin.cluster)) {
    std::erase_if(changes, [](const ChangeLog& each) { return !each.cluster; });
  }
  return changes;
}

Outcome<void> RestorePlanner::aim_at(UnixSeconds time, const Path& along,
                                     data_directory::RestoreRequest& request) {
  constexpr UnixSeconds promotion_gap_max = 2;
  const auto leg = std::ranges::find_if(
      along.legs, [time](const Leg& each) { return time * 1000 <= each.until_ms; });
  if (leg == along.legs.end()) return tl::unexpected(missing(time_text(time), along));
  const auto file = std::ranges::find_if(along.chain.files, [&](const ChangeLog& log) {
    return log.until >= time &&
           (along.legs.size() == 1 || is_written_by(leg->timeline.cluster, log));
  });
  if (file == along.chain.files.end()) return tl::unexpected(missing(time_text(time), along));
  const std::string path = store_.path_of(file->name);
  const auto changes = snapshot::ChangesFile::read(store_.files(), path);
  if (!changes) {
    Failure failure = store_.read_failure(path, changes.error());
    failure.message += ". This change log is needed to find the revision at " + time_text(time) +
                       ". Without it, a restore is possible up to --revision " +
                       std::to_string(file->after);
    failure.code = Code::failed_precondition;  // the backup is sound
    return tl::unexpected(std::move(failure));
  }
  auto found = as_of(time, changes->head().sightings);
  // A sample of the primary before says nothing about this one's writes.
  if (found && leg->timeline.nonce != 0 &&
      found->seen * 1000 <= history::demotion_ms(leg->timeline.nonce))
    found = as_of(time, changes->head().sightings, promotion_gap_max);
  if (!found) {
    return tl::unexpected(refusal(path + ": no revision was recorded for " + time_text(time) +
                                  ": use --revision, or a later time"));
  }
  if (found->ambiguous) {
    return tl::unexpected(refusal("continuous backup has a gap between " + time_text(found->seen) +
                                  " (revision " + std::to_string(found->revision) + ") and " +
                                  time_text(time) +
                                  ", and the writes in the gap have no timestamps: use --revision, "
                                  "or a time outside the gap"));
  }
  if (along.ends_in_failover && found->revision >= along.end) {
    return tl::unexpected(refusal("a standby was promoted by failover after revision " +
                                  std::to_string(along.end) + ", perhaps before " +
                                  time_text(time) +
                                  ": use --revision, a time after the new primary's first backup, "
                                  "or --timeline for the old primary's history"));
  }
  request.last_revision = std::max(found->revision, leg->timeline.after);
  request.last_log = path;
  return {};
}

Failure RestorePlanner::missing(const std::string& wanted, const Path& path) {
  const LogChain& chain = path.chain;
  std::string text = store_.path_of("") + ": " + wanted + " cannot be restored: ";
  if (chain.next) {
    text += "the changes from revision " + std::to_string(chain.reaches + 1) + " to " +
            std::to_string(chain.next->after) + " are missing";
  } else {
    text += "the change logs end earlier";
  }
  text += ". A restore is possible up to --revision " + std::to_string(chain.reaches);
  if (const auto until = vouched_until(path)) text += " or --until " + time_text(*until);
  return refusal(text);
}

}  // namespace aspen::backup
