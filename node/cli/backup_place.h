// A place with many backups: a folder, or the part of a bucket below s3://BUCKET/PATH. Each is
// named after the time when it was begun, in UTC, such as aspen-20310131T030000Z.db. Beside them
// lie the changes between them: changes_name.h. What has another name is somebody else's.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/backup/age/keys.h"
#include "node/base/time.h"
#include "node/cli/changes_name.h"
#include "node/client/client.h"

namespace aspen::cli {

[[nodiscard]] std::string backup_name(WallTime time);
[[nodiscard]] bool is_backup_name(std::string_view name) noexcept;
// When it was begun. Precondition: is_backup_name(name).
[[nodiscard]] UnixSeconds backup_time(std::string_view name);

struct StoredBackup {
  std::string name;
  std::uint64_t size_bytes = 0;
};

struct Stored {
  std::vector<StoredBackup> backups;   // the oldest first
  std::vector<StoredChanges> changes;  // by `after`, then by `last`
};

// Owner: the command. Thread: one; calls block.
class BackupPlace {
 public:
  // Nothing is looked at yet.
  [[nodiscard]] static client::Outcome<std::unique_ptr<BackupPlace>> at(const std::string& where);
  virtual ~BackupPlace() = default;

  [[nodiscard]] virtual std::string path_of(const std::string& name) const = 0;
  // So that a backup can be written: a folder that is missing is made.
  [[nodiscard]] virtual client::Outcome<void> prepare() = 0;
  // Nothing where there is no such place. Code::permission_denied: listing is not allowed.
  [[nodiscard]] virtual client::Outcome<Stored> list() = 0;
  // Makes a file of changes: it is there when it is whole, durably. One of its name is replaced.
  [[nodiscard]] client::Outcome<void> store(const std::string& name, std::string_view content);
  [[nodiscard]] virtual client::Outcome<void> remove(const std::string& name) = 0;
  // As store(), but never encrypted.
  [[nodiscard]] virtual client::Outcome<void> put(const std::string& name,
                                                  std::string_view content) = 0;

 private:
  std::optional<backup::age::Keys> keys_;  // nothing: files are written as they are
};

}  // namespace aspen::cli
