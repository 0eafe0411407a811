#include "node/backup/ancestry.h"

#include <string>

#include "node/backup/failure.h"
#include "node/history/revision_bump.h"

namespace aspen::backup {
namespace {

using data_directory::Descent;

// A damaged backup is no evidence.
Outcome<Descent> descent_from_file(const UnpackedSnapshot& ours, Location& location,
                                   const std::string& path) {
  constexpr std::size_t piece_bytes = 1024 * 1024;
  BackupStore& store = location.store();
  const auto file = store.files().open(path, OpenMode::existing);
  if (!file) return tl::unexpected(store.read_failure(path, file.error()));
  UnpackedSnapshot older(store, path, location.stop());
  std::string space(piece_bytes, '\0');
  for (std::uint64_t at = 0;; at += piece_bytes) {
    const auto got = (*file)->read(at, space);
    if (!got && got.error().code == Code::corrupt) return Descent::no_evidence;
    if (!got) return tl::unexpected(store.read_failure(path, got.error()));
    if (!older.accept(std::string_view(space).substr(0, *got)) || *got < piece_bytes) break;
  }
  const auto checked = older.check();
  if (location.stop().stop_requested()) return tl::unexpected(refusal("interrupted"));
  if (!checked && checked.error().code == Code::corrupt) return Descent::no_evidence;
  if (!checked) return tl::unexpected(checked.error());
  const auto descent = ours.state().descent_from(older.state());
  if (!descent) return tl::unexpected(file_failure(path, descent.error()));
  return *descent;
}

}  // namespace

Outcome<Ancestry> ancestry_by_content(const UnpackedSnapshot& ours, ClusterId ancestor,
                                      Location& location) {
  const snapshot::Manifest& now = ours.manifest();
  bool is_newest = true;
  bool restored = false;
  bool contradicted = false;
  for (const StoredBackup& backup : location.newest_first()) {
    const auto origin = location.origin_of(backup.name);
    if (!origin || origin->cluster != ancestor) continue;
    const std::string path = location.store().path_of(backup.name);
    const auto then = snapshot::read_container_manifest(location.store().files(), path);
    if (!then && then.error().code == Code::unavailable) {
      return tl::unexpected(location.store().read_failure(path, then.error()));
    }
    if (!then) continue;
    // A restore puts the new membership at the backup's last entry, and never lowers the revision.
    // Init puts it at the start of the log, so a re-created cluster fails here without a download.
    const bool later = now.config_id.index >= then->id.index &&
                       now.config_id.term >= then->id.term && now.revision >= then->revision;
    const bool bumped = now.revision - then->revision >= history::constant_bump;
    // An early backup has few keys, which a re-created cluster may well have too.
    const bool candidate = later && (bumped || is_newest || now.config_id == then->id);
    is_newest = false;
    if (!candidate) continue;
    const auto descent = descent_from_file(ours, location, path);
    if (!descent) return tl::unexpected(descent.error());
    if (*descent == Descent::confirmed) return Ancestry::proven;
    contradicted = contradicted || *descent == Descent::contradicted;
    restored = restored || bumped;
  }
  return restored && !contradicted ? Ancestry::possible : Ancestry::none;
}

}  // namespace aspen::backup
