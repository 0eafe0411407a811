#include "node/backup/restore_point.h"

#include <algorithm>
#include <limits>
#include <set>

#include "node/auth/codec.h"
#include "node/auth/fences.h"
#include "node/backup/log_chain.h"
#include "node/backup/state_file.h"
#include "node/backup/unpacked_snapshot.h"
#include "node/history/mutants.h"
#include "node/kv/journal.h"
#include "node/kv/pull.h"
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

// The last other one that ends at the revision, and so has its earlier changes of users and roles.
const ChangeLog* spare_for(const ChangeLog& log, std::int64_t revision, const LogChain& chain) {
  const auto found = std::find_if(chain.files.rbegin(), chain.files.rend(), [&](const auto& each) {
    return each.last == revision && &each != &log;
  });
  return found == chain.files.rend() ? nullptr : &*found;
}

// Nothing if the change log cannot be read, or has no journal.
std::optional<std::vector<kv::JournalEntry>> journal_of(BackupStore& store, const ChangeLog& log) {
  const auto file = snapshot::ChangesFile::read(store.files(), store.path_of(log.name));
  if (!file || !file->head().journal.complete) return std::nullopt;
  auto entries = kv::decode_journal(file->head().journal.entries);
  return entries ? std::optional(std::move(*entries)) : std::nullopt;
}

}  // namespace

Outcome<Timelines> timelines_in(BackupStore& store, const std::string& file,
                                const std::stop_token& stop) {
  UnpackedSnapshot unpacked(store, file, stop);
  if (auto read = unpacked.read(store, file); !read) return tl::unexpected(read.error());
  auto batch = kv::pull(unpacked.state().view(),
                        {.after = kv::revision_initial, .self = unpacked.manifest().cluster});
  if (!batch) return tl::unexpected(file_failure(file, batch.error()));
  return std::move(batch->source.timelines);
}

Outcome<bool> RestorePlanner::plan(const StoredBackup& backup, const RestorePoint& point,
                                   data_directory::RestoreRequest& request) {
  request.file = store_.path_of(backup.name);
  warning_.clear();
  request.changes.clear();
  request.last_log.clear();
  request.spare_log.clear();
  request.later_logs.clear();
  request.last_revision = std::numeric_limits<std::int64_t>::max();
  const bool anything_else = point.until || point.revision > 0 || point.timeline > 0 ||
                             !stored_.changes.empty() || !timelines_.empty();
  if (!anything_else) return true;
  if (point.until && backup_time(backup.name) > *point.until) return false;
  const auto manifest = snapshot::read_container_manifest(store_.files(), request.file);
  if (!manifest) return tl::unexpected(store_.read_failure(request.file, manifest.error()));
  const BackupOrigin origin{manifest->cluster, manifest->revision};
  const auto start = timeline_of(request.file, origin, point);
  if (!start) return tl::unexpected(start.error());
  Path path = *start ? path_from(backup, origin, **start, point) : Path();
  if (path.legs.empty()) return false;
  const Leg& last = path.legs.back();
  const bool after_demotion = origin.cluster == last.timeline.cluster &&
                              origin.revision == path.end &&
                              backup_time(backup.name) > last.until_ms / 1000;
  const bool ends_early = point.timeline > 0 && !point.until && path.end != history::open_end &&
                          !path.ends_in_failover && timelines_[point.timeline].nonce != 0 &&
                          !after_demotion && !is_complete(path, point.timeline);
  if (ends_early) extend_by_successor(path, point.timeline);
  const LogChain& chain = path.chain;
  request.successors = {path.successor};
  for (const Leg& leg : path.legs) request.successors.push_back(leg.timeline.cluster);
  request.last_revision = path.end;
  request.lost_after = path.lost_after;
  request.last_timeline = point.timeline < timelines_.size() ? point.timeline : 0;
  request.demoted_ms =
      request.last_timeline > 0 ? std::min(last.until_ms, path.earliest_end_ms) : history::open_end;
  if (point.until) {
    if (const auto aimed = aim_at(*point.until, path, request); !aimed)
      return tl::unexpected(aimed.error());
  } else if (point.revision > 0) {
    request.last_revision = point.revision;
  } else if (chain.next) {
    return tl::unexpected(missing("the newest state", path));
  } else if (point.timeline > std::max<std::size_t>(**start, 1) && !enters(path, point.timeline)) {
    return tl::unexpected(missing("timeline " + std::to_string(point.timeline), path));
  } else if (request.last_timeline > 0) {
    request.last_revision = chain.reaches;  // the last change log may have later users
  } else if (path.end == history::open_end && last.until_ms != history::open_end) {
    warning_ = "the primary was demoted at " + time_text(last.until_ms / 1000) +
               ", and no successor has backups here: this restore lacks any later writes";
  }
  if (ends_early && request.last_revision == chain.reaches && !is_complete(path, point.timeline)) {
    warning_ =
        "this timeline's backups may lack its last changes before the switchover at revision " +
        std::to_string(path.end);
  }
  if (const auto checked = check_end(path, point, request.last_revision); !checked)
    return tl::unexpected(checked.error());
  if (request.last_revision < manifest->revision) return false;
  if (point.revision > chain.reaches) {
    return tl::unexpected(missing("revision " + std::to_string(point.revision), path));
  }
  list_logs(path, origin, point, request);
  return true;
}

void RestorePlanner::list_logs(const Path& path, const BackupOrigin& origin,
                               const RestorePoint& point, data_directory::RestoreRequest& request) {
  const LogChain& chain = path.chain;
  for (const ChangeLog& file : chain.files) {
    // A successor does not repeat what its predecessor archived after its last revision.
    const bool hands_over = &file != &chain.files.back() && (&file)[1].cluster != file.cluster &&
                            file.last <= request.last_revision && (path.successor || point.until);
    const bool wanted =
        hands_over || (file.last > origin.revision && file.after < request.last_revision);
    if (wanted) request.changes.push_back(store_.path_of(file.name));
  }
  if (!chain.files.empty() && !point.until) {
    // The end of a timeline comes from the change log that is_complete() has checked.
    const bool at_end = request.last_timeline > 0 && request.last_revision == path.end;
    const ChangeLog& last = at_end ? chain.files.back() : log_with_users(point, chain);
    request.last_log = store_.path_of(last.name);
    if (const ChangeLog* spare = spare_for(last, request.last_revision, chain))
      request.spare_log = store_.path_of(spare->name);
  }
  const auto state =
      read_state_file(store_, path.legs.back().timeline.cluster).value_or(std::nullopt);
  const bool later =
      state && state->source.revision >= std::min(request.last_revision, chain.reaches);
  request.later_fences = !later                       ? ""
                         : state->sync.fences.empty() ? auth::encode(auth::Fences())
                                                      : state->sync.fences;
  if (point.until) request.until_ms = *point.until * 1000;
  for (const ChangeLog& file : path.legs.size() > 1 || path.successor
                                   ? chain.files
                                   : logs_of(origin.cluster, stored_.changes)) {
    if (file.last >= request.last_revision) request.later_logs.push_back(store_.path_of(file.name));
  }
}

bool RestorePlanner::is_complete(const Path& path, std::size_t timeline) {
  if (path.chain.reaches < path.end || path.chain.files.empty()) return false;
  const ChangeLog* log = &path.chain.files.back();
  auto entries = journal_of(store_, *log);
  if (!entries) {
    log = spare_for(*log, path.end, path.chain);
    if (log != nullptr) entries = journal_of(store_, *log);
  }
  if (!entries) return false;
  const Leg& leg = path.legs.back();
  if (is_written_by(leg.timeline.cluster, *log) && log->until > leg.until_ms / 1000) return true;
  return std::ranges::any_of(
      *entries, [timeline](const kv::JournalEntry& each) { return each.completes(timeline); });
}

// The writes that a failover lost may include a switchover, which `timelines_` does not record.
void RestorePlanner::find_end_in_journal(Path& path, std::size_t timeline,
                                         std::int64_t earliest_end) {
  const auto leaves = [timeline](const kv::JournalEntry& each) {
    return each.timeline > timeline || each.completes(timeline);
  };
  std::vector<ChangeLog>& logs = path.chain.files;
  for (auto log = logs.begin(); log != logs.end(); ++log) {
    if (log->last < earliest_end) continue;
    const auto entries = journal_of(store_, *log);
    if (!entries) {
      if (!path.no_journal_from) path.no_journal_from = std::max(earliest_end, log->after);
      continue;
    }
    const auto end = std::ranges::find_if(*entries, leaves);
    if (end == entries->end()) continue;
    path.end = std::max(earliest_end, end->is_whole() ? end->gap_from : end->revision);
    path.earliest_end_ms = end->earliest_ms;
    path.may_end_later = !end->completes(timeline) && path.end < path.chain.reaches;
    logs.erase(log + 1, logs.end());
    std::erase_if(logs, [&path](const ChangeLog& each) { return each.after > path.end; });
    path.chain.next.reset();
    return;
  }
}

Outcome<void> RestorePlanner::check_end(const Path& path, const RestorePoint& point,
                                        std::int64_t last_revision) {
  const std::int64_t from = path.no_journal_from.value_or(path.end);
  const bool unproven = path.no_journal_from && last_revision >= from;
  if (!unproven && !(path.may_end_later && last_revision >= path.end)) return {};
  std::string text =
      "the change logs from revision " + std::to_string(from) +
      " on do not show where this timeline ended, so this restore may lack its last changes";
  if (unproven) text += " or have those of a later primary";
  if (unproven && point.revision == 0) {
    text += ". They are damaged, or from release 0.4.0 or older. Give --revision " +
            std::to_string(from) + ", the last that is known to be on this timeline";
    if (last_revision > from) text += ", or one up to the target, " + std::to_string(last_revision);
    return tl::unexpected(
        refusal(store_.path_of("") + ": " + text + ". Then check the keys and users"));
  }
  warning_ += (warning_.empty() ? "" : "; ") + text + ": check its keys and users";
  return {};
}

// The next primary's continuous backup begins where that of its predecessor ended.
void RestorePlanner::extend_by_successor(Path& path, std::size_t timeline) {
  const ClusterId successor = timelines_[timeline].cluster;
  LogChain& chain = path.chain;
  std::vector<ChangeLog> logs = stored_.changes;
  std::erase_if(logs, [&](const ChangeLog& log) {
    // It may have been a primary that did not know of a failover.
    const bool deposed = history::next_failover(timelines_, 0) < log.last &&
                         log.until < path.legs.back().until_ms / 1000;
    return deposed || log.after > path.end || !is_written_by(successor, log);
  });
  const LogChain more = chain_from(chain.reaches, logs);
  if (more.files.empty()) return;
  if (more.reaches >= path.end) chain.next.reset();
  path.successor = successor;
  chain.files.insert(chain.files.end(), more.files.begin(), more.files.end());
  chain.reaches = std::min(more.reaches, path.end);
}

bool RestorePlanner::enters(const Path& path, std::size_t timeline) const {
  const Timeline& wanted = timelines_[timeline - 1];
  const LogChain& chain = path.chain;
  if (path.ends_in_failover || chain.reaches < wanted.after) return false;
  return chain.reaches > wanted.after ||
         (!chain.files.empty() &&
          newest(chain.files).until >= history::demotion_ms(wanted.nonce) / 1000);
}

// A standby's backup is on the timeline of another cluster, which only its content tells.
Outcome<std::optional<std::size_t>> RestorePlanner::timeline_of(const std::string& file,
                                                                const BackupOrigin& origin,
                                                                const RestorePoint& point) {
  std::optional timeline =
      history::position_of(timelines_, origin.cluster, origin.revision).timeline;
  if (point.timeline == 0) return timeline;
  if (timeline <= point.timeline || origin.revision == timelines_[*timeline - 1].after) {
    const auto own = timelines_in(store_, file, point.stop);
    if (!own) return tl::unexpected(own.error());
    if (timelines_.empty() ? own->size() == 1 : own->front() != timelines_.front())
      return std::size_t{0};
    timeline = starts_with(timelines_, *own) ? std::optional(own->size()) : std::nullopt;
  }
  if (!timeline || timeline > point.timeline) later_backups_[origin.cluster] = origin.revision;
  return timeline;
}

RestorePlanner::Path RestorePlanner::legs_from(const BackupOrigin& origin, std::size_t start,
                                               const RestorePoint& point) {
  if (point.timeline > 0 && start > point.timeline) return {};
  if (point.until && mutant_active(history::Mutant::demoted_vouches)) return {{{{origin.cluster}}}};
  if (start == 0) return {{{{origin.cluster}, demotion_ms_of(origin.cluster)}}};
  std::size_t chosen = point.timeline;
  if (chosen == 0)
    chosen = history::position_of(timelines_, point.cluster, history::open_end).timeline;
  if (chosen == 0) chosen = timelines_.size();
  const history::Span span = history::span_of(timelines_, start);
  Path path;
  for (std::size_t timeline = span.first; timeline <= chosen; ++timeline) {
    Leg leg{timelines_[timeline - 1]};
    const bool failover = timeline > span.first && leg.timeline.nonce == 0;
    if (failover) leg.bump = bump_of(leg.timeline);
    // A revision names its position by itself, also that of a lost write.
    if (failover && point.revision > 0 &&
        (leg.bump == nullptr || point.revision < leg.bump->last)) {
      if (point.timeline != 0 && point.revision > leg.timeline.after) return {};
      break;
    }
    if (failover && origin.revision > leg.timeline.after) return {};
    if (failover && leg.bump == nullptr) {
      path.ends_in_failover = true;
      path.end = leg.timeline.after;
      break;
    }
    if (failover) path.legs.back().until_ms = leg.bump->until * 1000;
    const bool newest = timeline == timelines_.size();
    leg.until_ms = newest ? demotion_ms_of(leg.timeline.cluster)
                          : history::demotion_ms(timelines_[timeline].nonce);
    if (timeline == chosen && !newest && timelines_[timeline].nonce != 0)
      path.end = history::last_revision(timelines_, timeline);
    path.legs.push_back(leg);
  }
  return origin.revision > path.end ? Path() : path;
}

const ChangeLog* RestorePlanner::bump_of(const Timeline& failover) {
  const auto found = std::ranges::find_if(stored_.changes, [&](const ChangeLog& log) {
    return log.after == failover.after && log.last > log.after &&
           writer_of(log) == failover.cluster;
  });
  return found == stored_.changes.end() ? nullptr : &*found;
}

void RestorePlanner::drop_lost_writes(Path& path, std::vector<ChangeLog>& logs) {
  // A cluster of the path may also have written a later timeline.
  for (auto later = std::ranges::find(timelines_, path.legs.back().timeline);
       later != timelines_.end() && ++later != timelines_.end();) {
    if (const ChangeLog* bump = later->nonce == 0 ? bump_of(*later) : nullptr) {
      std::erase_if(logs, [&](const ChangeLog& log) {
        return log.last >= bump->last && is_written_by(later->cluster, log);
      });
    }
  }
  for (auto leg = path.legs.begin(); leg != path.legs.end(); ++leg) {
    if (leg->bump == nullptr) continue;
    const std::int64_t fork = leg->timeline.after;
    std::erase_if(logs, [&](const ChangeLog& log) {
      const auto wrote = [&](const Leg& later) {
        return is_written_by(later.timeline.cluster, log);
      };
      return log.after > fork &&
             (log.after < leg->bump->last || std::none_of(leg, path.legs.end(), wrote));
    });
    for (ChangeLog& log : logs) {
      if (log.after <= fork && log.last >= fork && log.name != leg->bump->name)
        path.lost_after[store_.path_of(log.name)] = log.last = fork;
    }
  }
  std::ranges::stable_sort(logs, {},
                           [](const ChangeLog& log) { return std::pair(log.after, log.last); });
}

RestorePlanner::Path RestorePlanner::path_from(const StoredBackup& backup,
                                               const BackupOrigin& origin, std::size_t start,
                                               const RestorePoint& point) {
  Path path = legs_from(origin, start, point);
  std::set<std::string> own;
  for (const ChangeLog& log : own_logs(backup, origin)) own.insert(log.name);
  std::vector<ChangeLog> logs = stored_.changes;
  std::erase_if(logs, [&](const ChangeLog& log) {
    // A demoted cluster that was promoted by force goes on in another history.
    const auto wrote = [&](const Leg& leg) {
      const bool ended = &leg != &path.legs.back() && log.after >= (&leg)[1].timeline.after &&
                         log.last > (&leg)[1].timeline.after;
      // Before its promotion, it may have been a primary that did not know of a failover.
      const bool deposed =
          log.last < leg.timeline.after && history::next_failover(timelines_, 0) < log.last;
      return leg.timeline.cluster != origin.cluster && !ended && !deposed &&
             is_written_by(leg.timeline.cluster, log);
    };
    return log.after > path.end ||
           !(own.contains(log.name) || std::ranges::any_of(path.legs, wrote));
  });
  if (path.legs.empty()) return path;
  drop_lost_writes(path, logs);
  LogChain& chain = path.chain = chain_from(origin.revision, logs);
  const bool is_earlier = point.timeline > 0 && point.timeline < timelines_.size();
  if (is_earlier && start > 0 && path.end == history::open_end) {
    const std::int64_t fork = history::last_revision(timelines_, point.timeline);
    find_end_in_journal(path, point.timeline, std::max(fork, origin.revision));
  }
  chain.reaches = std::min(chain.reaches, path.end);
  // Release 0.3.0 put no id into the names of a copy's change logs.
  if (shared_ && path.legs.size() == 1 && chain.next && is_foreign(*chain.next, origin.cluster))
    chain.next.reset();
  // A gap before a later timeline is the base copy with which an old primary rejoined.
  const auto later = later_backups_.find(origin.cluster);
  if (chain.next && later != later_backups_.end() && path.end == history::open_end &&
      chain_from(chain.next->after, logs).reaches >= later->second &&
      chain.reaches >= history::next_failover(timelines_, path.legs.back().timeline.after))
    chain.next.reset();
  return path;
}

bool RestorePlanner::is_foreign(const ChangeLog& log, ClusterId cluster) {
  if (log.cluster) return false;
  const auto file = snapshot::ChangesFile::read(store_.files(), store_.path_of(log.name));
  return file && file->head().cluster != cluster;
}

// Only a location's first cluster leaves its id out of the names.
ClusterId RestorePlanner::writer_of(const ChangeLog& log) {
  if (log.cluster) return log.cluster;
  if (unnamed_writer_) return *unnamed_writer_;
  // Without the secret key, no file is readable.
  constexpr int attempts_max = 8;
  ClusterId& writer = unnamed_writer_.emplace();
  int attempts = 0;
  for (auto each = stored_.changes.rbegin(); each != stored_.changes.rend() && !writer; ++each) {
    if (each->cluster) continue;
    if (++attempts > attempts_max) break;
    if (const auto file = snapshot::ChangesFile::read(store_.files(), store_.path_of(each->name)))
      writer = file->head().cluster;
  }
  return writer;
}

bool RestorePlanner::is_written_by(ClusterId cluster, const ChangeLog& log) {
  const ClusterId writer = writer_of(log);
  return !writer || writer == cluster;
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
  const history::Position start = history::position_of(timelines_, origin.cluster, origin.revision);
  return vouched_until(path_from(backup, origin, start.timeline, {}));
}

std::optional<UnixSeconds> RestorePlanner::vouched_until(const Path& path) {
  std::optional<UnixSeconds> until;
  for (const Leg& leg : path.legs) {
    for (const ChangeLog& log : path.chain.files) {
      if (path.ends_in_failover && log.last >= path.end) continue;
      if ((path.legs.size() > 1 || path.successor) && !is_written_by(leg.timeline.cluster, log))
        continue;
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
  constexpr UnixSeconds usual_gap_max = 3;
  const auto leg = std::ranges::find_if(
      along.legs, [time](const Leg& each) { return time * 1000 <= each.until_ms; });
  if (leg == along.legs.end()) return tl::unexpected(missing(time_text(time), along));
  const auto file = std::ranges::find_if(along.chain.files, [&](const ChangeLog& log) {
    return log.until >= time &&
           (along.legs.size() == 1 || is_written_by(leg->timeline.cluster, log));
  });
  if (file == along.chain.files.end()) {
    Failure failure = missing(time_text(time), along);
    if (vouched_until(along) > time)
      failure.message +=
          ", except for this gap before a promotion. Before a failover, give the old primary's "
          "--timeline";
    return tl::unexpected(std::move(failure));
  }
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
  const std::int64_t begun_ms =
      leg->bump != nullptr ? leg->bump->until * 1000 : history::demotion_ms(leg->timeline.nonce);
  if (found && begun_ms != history::open_end && found->seen * 1000 <= begun_ms)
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
  request.last_revision =
      std::max(std::min({found->revision, file->last, along.end}), leg->timeline.after);
  // A change log begins with the last sample of the one before, which may be of an earlier
  // revision.
  const bool beyond = file->after > request.last_revision;
  request.last_log =
      beyond ? store_.path_of(log_with_users({request.last_revision}, along.chain).name) : path;
  if (as_of(time, changes->head().sightings, usual_gap_max)->ambiguous) {
    warning_ = "continuous backup took no sample between " + time_text(found->seen) +
               " and the target, so this restore lacks the writes of that time";
  }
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
