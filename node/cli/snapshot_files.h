// What snapshots are read from: files of this machine and, under names such as s3://BUCKET/NAME,
// objects of buckets, whose access the environment gives. Encrypted ones are read by the keys of
// backup_key.h.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/backup/age/sealed_files.h"
#include "node/backup/s3/object_files.h"
#include "node/client/client.h"
#include "node/platform/posix/file_system.h"

namespace aspen::cli {

[[nodiscard]] client::Failure refusal(std::string message);

// By the variables that the tools of AWS know: node/backup/s3/access.h.
[[nodiscard]] client::Outcome<backup::s3::Access> bucket_access();

// Owner: the command. Thread: one.
class SnapshotFiles {
 public:
  // For what stands at `path`.
  [[nodiscard]] static client::Outcome<std::unique_ptr<SnapshotFiles>> at(const std::string& path);
  explicit SnapshotFiles(std::optional<backup::s3::Access> access,
                         std::vector<backup::age::Key> secret);
  SnapshotFiles(const SnapshotFiles&) = delete;
  SnapshotFiles& operator=(const SnapshotFiles&) = delete;
  ~SnapshotFiles() = default;

  [[nodiscard]] FileSystem& files() noexcept { return sealed_; }
  // What went wrong with the file, with what to do about it.
  [[nodiscard]] client::Failure failure(const std::string& file, const Error& error) const;

 private:
  platform::posix::PosixFileSystem local_{platform::posix::Access::read_only};
  std::optional<backup::s3::ObjectFiles> objects_;
  backup::age::SealedFiles sealed_;  // over the two
};

}  // namespace aspen::cli
