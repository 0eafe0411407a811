// Where a backup is written to: a file of this machine, or an object of a bucket. It is there,
// under its name, when it is whole; it never replaces another one.
//
// Owner: the caller. Thread: one; calls block.
#pragma once

#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "node/base/error.h"
#include "node/client/client.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/file_system.h"
#include "node/storage/snapshot/manifest.h"

namespace aspen::cli {

class BackupTarget {
 public:
  BackupTarget() = default;
  BackupTarget(const BackupTarget&) = delete;
  BackupTarget& operator=(const BackupTarget&) = delete;
  // What has not got its name is removed.
  virtual ~BackupTarget() = default;

  // Possible errors: already_exists, invalid_argument, and those of the place.
  [[nodiscard]] virtual Result<void> open() = 0;
  [[nodiscard]] virtual Result<void> append(std::string_view piece) = 0;
  // After the last piece. Possible errors: those of snapshot::verify_container(); io_error alone is
  // the place's.
  [[nodiscard]] virtual Result<snapshot::Manifest> verify() = 0;
  // Gives it its name, durably. Possible errors: already_exists, and those of the place.
  [[nodiscard]] virtual Result<void> publish() = 0;

  // One of these errors in words for people, with the name.
  [[nodiscard]] virtual client::Failure failure(const Error& error) const = 0;
};

struct Machine {
  platform::posix::PosixFileSystem files{};
  platform::posix::PosixEntropy entropy{};
  std::stop_token stop{};  // aborts an upload
};

// `path`: a file's, or s3://BUCKET/NAME. `machine` outlives it. Nothing is written yet.
[[nodiscard]] client::Outcome<std::unique_ptr<BackupTarget>> backup_target(Machine& machine,
                                                                           const std::string& path);

}  // namespace aspen::cli
