#include "node/backup/store.h"

#include <algorithm>

#include "node/backup/age/sealer.h"
#include "node/backup/catalog.h"
#include "node/backup/folder_store.h"
#include "node/backup/keys.h"
#include "node/backup/primary.h"
#include "node/backup/s3/place.h"
#include "node/backup/s3_store.h"
#include "node/base/assert.h"
#include "node/platform/posix/entropy.h"

namespace aspen::backup {
namespace {

bool is_ours(const std::string& name) {
  return is_backup_name(name) || parse_change_log_name(name).has_value() || name == catalog_name ||
         name == primary_name || name.starts_with(state_file_prefix);
}

}  // namespace

Outcome<std::unique_ptr<BackupStore>> open_store(const std::string& location, StoreUse use) {
  const auto keys = load_keys();
  if (!keys) return tl::unexpected(keys.error());
  if (s3::is_place(location)) return open_s3_store(location, *keys, use);
  return open_folder_store(location, *keys);
}

Outcome<Listing> BackupStore::list() {
  auto all = list_files();
  if (!all) return tl::unexpected(all.error());
  std::ranges::sort(*all, {}, &StoredBackup::name);
  Listing listing;
  for (StoredBackup& file : *all) {
    if (auto log = parse_change_log_name(file.name)) {
      listing.changes.push_back(*std::move(log));
    } else if (is_backup_name(file.name)) {
      listing.backups.push_back(std::move(file));
    }
  }
  return listing;
}

Failure BackupStore::read_failure(const std::string& path, const Error& error) const {
  Failure failure = file_failure(path, error);
  if (error.code == Code::corrupt && error.detail == 0) {
    failure.message += ": use another file, or save or copy this one again";
  } else if (error.code == Code::corrupt) {
    failure.message += " (near byte " + std::to_string(error.detail) +
                       "): the file is damaged; save or copy it again";
  } else if (error.code == Code::unauthenticated) {
    failure.message +=
        std::string(": set ") + backup_key_variable + " to the file with the matching secret key";
  } else if (error.code == Code::not_found) {
    failure.message = path + ": no such file";
  } else if (const std::string message = server_message(); !message.empty()) {
    failure.message = path + ": " + message;
  }
  return failure;
}

Outcome<void> BackupStore::write(const std::string& name, std::string_view content) {
  if (!keys_) return write_unencrypted(name, content);
  platform::posix::PosixEntropy entropy;
  return write_unencrypted(name, age::seal_whole(*keys_, entropy, content));
}

Outcome<void> BackupStore::write_unencrypted(const std::string& name, std::string_view content) {
  ASPEN_ASSERT(is_ours(name));
  return write_file(name, content);
}

Outcome<void> BackupStore::remove(const std::string& name) {
  ASPEN_ASSERT(is_ours(name));
  return remove_file(name);
}

}  // namespace aspen::backup
