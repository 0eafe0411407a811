#include "node/backup/restore_point.h"

#include <algorithm>
#include <limits>

#include "node/backup/log_chain.h"
#include "node/storage/snapshot/container.h"

namespace aspen::backup {
namespace {

// The first that is complete until `time`.
auto log_at(UnixSeconds time, const LogChain& chain) {
  return std::ranges::find_if(chain.files,
                              [time](const ChangeLog& file) { return file.until >= time; });
}

// The one that has the users and roles of that point. For a revision, they are those of the moment
// before the next write. Precondition: the chain reaches the point, and is not empty.
const ChangeLog& log_with_users(const RestorePoint& point, const LogChain& chain) {
  if (point.until) return *log_at(*point.until, chain);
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
  const bool anything_else = point.until || point.revision > 0 || !stored_.changes.empty();
  if (!anything_else) return true;
  if (point.until && backup_time(backup.name) > *point.until) return false;
  const auto manifest = snapshot::read_container_manifest(store_.files(), request.file);
  if (!manifest) return tl::unexpected(store_.read_failure(request.file, manifest.error()));
  const LogChain chain = chain_after(backup, {manifest->cluster, manifest->revision});
  if (point.until) {
    const auto revision = revision_at(*point.until, chain);
    if (!revision) return tl::unexpected(revision.error());
    request.last_revision = *revision;
  } else if (point.revision > 0) {
    request.last_revision = point.revision;
  } else if (chain.next) {
    return tl::unexpected(missing("the newest state", chain));
  }
  if (request.last_revision < manifest->revision) return false;
  if (point.revision > chain.reaches) {
    return tl::unexpected(missing("revision " + std::to_string(point.revision), chain));
  }
  for (const ChangeLog& file : chain.files) {
    const bool wanted = file.last > manifest->revision && file.after < request.last_revision;
    if (wanted) request.changes.push_back(store_.path_of(file.name));
  }
  if (!chain.files.empty()) request.last_log = store_.path_of(log_with_users(point, chain).name);
  if (point.until) request.until_ms = *point.until * 1000;
  for (const ChangeLog& file : logs_of(manifest->cluster, stored_.changes)) {
    if (file.last >= request.last_revision) request.later_logs.push_back(store_.path_of(file.name));
  }
  return true;
}

LogChain RestorePlanner::chain_after(const StoredBackup& backup, const BackupOrigin& origin) {
  std::vector<ChangeLog> changes = logs_of(origin.cluster, stored_.changes);
  const auto is_foreign = [&](const ChangeLog& log) {
    if (log.cluster) return false;
    const auto file = snapshot::ChangesFile::read(store_.files(), store_.path_of(log.name));
    return file && file->head().cluster != origin.cluster;
  };
  // A file that is older than the backup and has later revisions is left from a cluster whose
  // history a restore has abandoned, unless a clock was wrong. Its head tells which. In a shared
  // location, a newer file may be of the cluster that this one was copied from.
  const auto later = std::ranges::find_if(
      changes, [&origin](const ChangeLog& file) { return file.last > origin.revision; });
  const bool suspect = later != changes.end() && (later->until <= backup_time(backup.name) ||
                                                  (shared_ && later->after <= origin.revision));
  if (suspect && is_foreign(*later)) {
    std::erase_if(changes, [](const ChangeLog& each) { return !each.cluster; });
  }
  LogChain chain = chain_from(origin.revision, changes);
  // Release 0.3.0 put no id into the names of a copy's change logs.
  if (shared_ && chain.next && is_foreign(*chain.next)) chain.next.reset();
  return chain;
}

Outcome<std::int64_t> RestorePlanner::revision_at(UnixSeconds time, const LogChain& chain) {
  const auto file = log_at(time, chain);
  if (file == chain.files.end()) return tl::unexpected(missing(time_text(time), chain));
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
  const auto found = as_of(time, changes->head().sightings);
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
  return found->revision;
}

Failure RestorePlanner::missing(const std::string& wanted, const LogChain& chain) const {
  std::string text = store_.path_of("") + ": " + wanted + " cannot be restored: ";
  if (chain.next) {
    text += "the changes from revision " + std::to_string(chain.reaches + 1) + " to " +
            std::to_string(chain.next->after) + " are missing";
  } else {
    text += "the change logs end earlier";
  }
  text += ". A restore is possible up to --revision " + std::to_string(chain.reaches);
  if (!chain.files.empty()) text += " or --until " + time_text(chain.files.back().until);
  return refusal(text);
}

}  // namespace aspen::backup
