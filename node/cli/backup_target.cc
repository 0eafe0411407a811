#include "node/cli/backup_target.h"

#include "node/cli/backup_file.h"
#include "node/cli/backup_key.h"
#include "node/cli/backup_object.h"
#include "node/cli/snapshot_files.h"

namespace aspen::cli {

client::Outcome<std::unique_ptr<BackupTarget>> backup_target(Machine& machine,
                                                             const std::string& path) {
  const auto keys = backup_keys();
  if (!keys) return tl::unexpected(keys.error());
  if (!backup::s3::is_place(path)) {
    return std::make_unique<BackupFile>(machine.files, machine.entropy, path, *keys);
  }
  const auto place = backup::s3::parse_place(path);
  if (!place) return tl::unexpected(refusal(place.error()));
  if (place->key.empty() || place->key.ends_with('/')) {
    return tl::unexpected(
        refusal(path + ": specify an object name, such as s3://BUCKET/backup.db"));
  }
  auto access = bucket_access();
  if (!access) return tl::unexpected(access.error());
  access->stop = machine.stop;
  return std::make_unique<BackupObject>(machine, *std::move(access), path, *keys);
}

}  // namespace aspen::cli
