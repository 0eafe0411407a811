// Where backups are kept: a folder, or a prefix in an S3 bucket. Only open_store() looks at the
// text of a location, so that the rest of the library has one code path for both.
//
// Owner: the operation. Thread: one; calls block.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/backup/age/keys.h"
#include "node/backup/failure.h"
#include "node/backup/names.h"
#include "node/port/file_system.h"
#include "node/storage/snapshot/manifest.h"

namespace aspen::backup {

// Streams one snapshot into a store, encrypted if the store has keys. The snapshot gets its name
// only once it is complete and verified, and never replaces another file.
class SnapshotWriter {
 public:
  SnapshotWriter() = default;
  SnapshotWriter(const SnapshotWriter&) = delete;
  SnapshotWriter& operator=(const SnapshotWriter&) = delete;
  // Discards a snapshot that was not published.
  virtual ~SnapshotWriter() = default;

  [[nodiscard]] virtual Result<void> append(std::string_view piece) = 0;
  // After the last piece. An io_error is the store's fault; any other error is the snapshot's.
  [[nodiscard]] virtual Result<snapshot::Manifest> verify() = 0;
  // Gives the snapshot its name, durably. Possible errors: already_exists, and the store's.
  [[nodiscard]] virtual Result<void> publish() = 0;
  // Describes an error of these calls.
  [[nodiscard]] virtual Failure failure(const Error& error) const = 0;
};

struct StoredBackup {
  std::string name;
  std::uint64_t size_bytes = 0;
};

// Files with other names are left out, so retention can never delete them.
struct Listing {
  std::vector<StoredBackup> backups;  // the oldest first
  std::vector<ChangeLog> changes;     // by `after`, then by `last`
};

class BackupStore {
 public:
  BackupStore(const BackupStore&) = delete;
  BackupStore& operator=(const BackupStore&) = delete;
  virtual ~BackupStore() = default;

  // A name is relative to the store. A path is the full name, as the user would type it.
  [[nodiscard]] virtual std::string path_of(const std::string& name) const = 0;
  // Whether the operating system knows these paths, so that files beside them can be used.
  [[nodiscard]] virtual bool is_local() const noexcept = 0;
  [[nodiscard]] const std::optional<age::Keys>& keys() const noexcept { return keys_; }

  // Empty if the location does not exist. Code::permission_denied: listing is not allowed.
  [[nodiscard]] Outcome<Listing> list();
  // Opens the store's files, decrypted, and local files too: a restore needs both at once.
  [[nodiscard]] virtual FileSystem& files() noexcept = 0;
  // Describes an error of files(), with the next step.
  [[nodiscard]] Failure read_failure(const std::string& path, const Error& error) const;

  // Creates the location if it is missing.
  [[nodiscard]] virtual Outcome<void> prepare() = 0;
  // Code::already_exists: the path is taken. A stop request aborts an upload on the requesting
  // thread, because the process may end right after it.
  [[nodiscard]] virtual Outcome<std::unique_ptr<SnapshotWriter>> create_snapshot(
      const std::string& path, const std::stop_token& stop) = 0;

  // These three accept only the names of backups, change logs, the catalog, the primary record and
  // state files.
  // Creates or replaces a small file, atomically and durably. Encrypts it if the store has keys.
  [[nodiscard]] Outcome<void> write(const std::string& name, std::string_view content);
  [[nodiscard]] Outcome<void> write_unencrypted(const std::string& name, std::string_view content);
  // A missing file is no failure.
  [[nodiscard]] Outcome<void> remove(const std::string& name);

 protected:
  explicit BackupStore(std::optional<age::Keys> keys) : keys_(std::move(keys)) {}

 private:
  [[nodiscard]] virtual Outcome<std::vector<StoredBackup>> list_files() = 0;
  [[nodiscard]] virtual Outcome<void> write_file(const std::string& name,
                                                 std::string_view content) = 0;
  [[nodiscard]] virtual Outcome<void> remove_file(const std::string& name) = 0;
  // The server's text for the last error of files(); empty if there is none.
  [[nodiscard]] virtual std::string server_message() const { return {}; }

  const std::optional<age::Keys> keys_;
};

enum class StoreUse : std::uint8_t { any, new_snapshot };

// `location` is a local path or s3://BUCKET/PATH, and names either a folder or a single snapshot;
// for a snapshot, only the calls that take a path apply. Keys and S3 credentials come from the
// environment. Does not access the location yet.
[[nodiscard]] Outcome<std::unique_ptr<BackupStore>> open_store(const std::string& location,
                                                               StoreUse use = StoreUse::any);

}  // namespace aspen::backup
