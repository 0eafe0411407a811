// Files of this machine, and beside them the objects of S3 buckets under paths such as
// s3://BUCKET/NAME, to be read only. So whatever reads a file reads an object.
//
// Owner: the caller. Thread: one; calls block.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "node/backup/s3/bucket.h"
#include "node/port/file_system.h"

namespace aspen::backup::s3 {

class ObjectFiles final : public FileSystem {
 public:
  // `local` outlives it.
  ObjectFiles(FileSystem& local, Access access) : local_(local), access_(std::move(access)) {}

  // Of the last error of an object, for people; empty: there was none.
  [[nodiscard]] std::string words() const;

  // An object: existing alone. Possible errors, besides those of the port: permission_denied,
  // unavailable, unsupported.
  [[nodiscard]] Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
  [[nodiscard]] Result<void> rename(const std::string& from, const std::string& to) override;
  [[nodiscard]] Result<void> remove(const std::string& path) override;
  [[nodiscard]] Result<void> create_directory(const std::string& path) override;
  [[nodiscard]] Result<std::vector<std::string>> list(const std::string& path) override;
  [[nodiscard]] Result<std::vector<std::string>> list_directories(const std::string& path) override;
  [[nodiscard]] Result<void> remove_directory(const std::string& path) override;
  [[nodiscard]] Result<void> sync_directory(const std::string& path) override;
  [[nodiscard]] Result<std::uint64_t> free_bytes(const std::string& path) override;
  [[nodiscard]] Result<std::unique_ptr<FileLock>> lock(const std::string& path) override;

 private:
  FileSystem& local_;
  const Access access_;
  std::map<std::string, std::shared_ptr<Bucket>> buckets_;  // by name
};

}  // namespace aspen::backup::s3
