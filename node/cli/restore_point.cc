#include "node/cli/restore_point.h"

#include <algorithm>
#include <limits>

#include "node/cli/trail.h"
#include "node/storage/snapshot/container.h"

namespace aspen::cli {

client::Outcome<bool> RestoreFiles::lead(const StoredBackup& backup, const RestorePoint& point,
                                         data_directory::RestoreRequest& request) {
  request.file = place_.path_of(backup.name);
  request.changes.clear();
  request.last_revision = std::numeric_limits<std::int64_t>::max();
  const bool anything_else = point.until || point.revision > 0 || !stored_.changes.empty();
  if (!anything_else) return true;
  if (point.until && backup_time(backup.name) > *point.until) return false;
  const auto manifest = snapshot::read_container_manifest(files_.files(), request.file);
  if (!manifest) return tl::unexpected(files_.failure(request.file, manifest.error()));
  const Trail trail = trail_behind(backup, {manifest->cluster, manifest->revision});
  if (point.until) {
    const auto revision = revision_at(*point.until, trail);
    if (!revision) return tl::unexpected(revision.error());
    request.last_revision = *revision;
  } else if (point.revision > 0) {
    request.last_revision = point.revision;
  } else if (trail.next) {
    return tl::unexpected(missing("the newest state", trail));
  }
  if (request.last_revision < manifest->revision) return false;
  if (point.revision > trail.reaches) {
    return tl::unexpected(missing("revision " + std::to_string(point.revision), trail));
  }
  for (const StoredChanges& file : trail.files) {
    const bool wanted = file.last > manifest->revision && file.after < request.last_revision;
    if (wanted) request.changes.push_back(place_.path_of(file.name));
  }
  return true;
}

Trail RestoreFiles::trail_behind(const StoredBackup& backup, const BackupOrigin& origin) {
  std::vector<StoredChanges> changes = changes_of(origin.cluster, stored_.changes);
  // A file that is older than the backup and has later revisions is left from a cluster whose
  // history a restore has abandoned, unless a clock was wrong. Its head tells which.
  const auto later = std::ranges::find_if(
      changes, [&origin](const StoredChanges& file) { return file.last > origin.revision; });
  if (later != changes.end() && !later->cluster && later->until <= backup_time(backup.name)) {
    const auto file = snapshot::ChangesFile::read(files_.files(), place_.path_of(later->name));
    if (file && file->head().cluster != origin.cluster) {
      std::erase_if(changes, [](const StoredChanges& each) { return !each.cluster; });
    }
  }
  return trail_from(origin.revision, changes);
}

client::Outcome<std::int64_t> RestoreFiles::revision_at(UnixSeconds time, const Trail& trail) {
  const auto covers = [time](const StoredChanges& file) { return file.until >= time; };
  const auto file = std::ranges::find_if(trail.files, covers);
  if (file == trail.files.end()) return tl::unexpected(missing(time_text(time), trail));
  const std::string path = place_.path_of(file->name);
  const auto changes = snapshot::ChangesFile::read(files_.files(), path);
  if (!changes) {
    client::Failure failure = files_.failure(path, changes.error());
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
  if (found->vague) {
    return tl::unexpected(refusal("continuous backup has a gap between " + time_text(found->seen) +
                                  " (revision " + std::to_string(found->revision) + ") and " +
                                  time_text(time) +
                                  ", and the writes in the gap have no timestamps: use --revision, "
                                  "or a time outside the gap"));
  }
  return found->revision;
}

client::Failure RestoreFiles::missing(const std::string& wanted, const Trail& trail) const {
  std::string text = place_.path_of("") + ": " + wanted + " cannot be restored: ";
  if (trail.next) {
    text += "the changes from revision " + std::to_string(trail.reaches + 1) + " to " +
            std::to_string(trail.next->after) + " are missing";
  } else {
    text += "the change logs end earlier";
  }
  text += ". A restore is possible up to --revision " + std::to_string(trail.reaches);
  if (!trail.files.empty()) text += " or --until " + time_text(trail.files.back().until);
  return refusal(text);
}

}  // namespace aspen::cli
