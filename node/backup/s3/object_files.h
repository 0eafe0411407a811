// Files of this machine, and beside them the objects of S3 buckets under paths such as
// s3://BUCKET/NAME, to be read only. So whatever reads a file reads an object.
//
// Owner: the caller. Thread: one; calls block.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "node/backup/file_system_decorator.h"
#include "node/backup/s3/bucket.h"

namespace aspen::backup::s3 {

class ObjectFiles final : public FileSystemDecorator {
 public:
  // `local` outlives it.
  ObjectFiles(FileSystem& local, Access access)
      : FileSystemDecorator(local), access_(std::move(access)) {}

  // Of the last error of an object, for people; empty: there was none.
  [[nodiscard]] std::string words() const;

  // An object: existing alone. Possible errors, besides those of the port: permission_denied,
  // unavailable, unsupported.
  [[nodiscard]] Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;

 private:
  const Access access_;
  std::map<std::string, std::shared_ptr<Bucket>> buckets_;  // by name
};

}  // namespace aspen::backup::s3
