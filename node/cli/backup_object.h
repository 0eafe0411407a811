// A backup as an object of a bucket. What is sent is checked on the way, and read back once the
// object is there. When `Access::stop` is requested, the requesting thread aborts the upload.
#pragma once

#include <functional>
#include <optional>
#include <stop_token>
#include <string>

#include "node/backup/age/sealer.h"
#include "node/backup/s3/bucket.h"
#include "node/cli/backup_target.h"
#include "node/port/file_system.h"
#include "node/storage/snapshot/container.h"

namespace aspen::cli {

class BackupObject final : public BackupTarget {
 public:
  // Precondition: `path` names an object, s3://BUCKET/NAME. `machine` outlives it. With keys the
  // object is encrypted.
  BackupObject(Machine& machine, backup::s3::Access access, std::string path,
               const std::optional<backup::age::Keys>& keys);
  ~BackupObject() override;

  [[nodiscard]] Result<void> open() override;
  [[nodiscard]] Result<void> append(std::string_view piece) override;
  [[nodiscard]] Result<snapshot::Manifest> verify() override;
  [[nodiscard]] Result<void> publish() override;
  [[nodiscard]] client::Failure failure(const Error& error) const override;

 private:
  [[nodiscard]] Result<void> must_be_free();
  // Sends parts while at least `bytes_min` are buffered.
  [[nodiscard]] Result<void> send_parts(std::size_t bytes_min);
  [[nodiscard]] Result<void> read_back();
  void abort_stale_uploads() const;

  FileSystem& local_;
  std::optional<backup::age::Sealer> sealer_;
  const backup::s3::Access access_;
  const std::string path_;
  const backup::s3::Place place_;
  backup::s3::Bucket bucket_;
  std::optional<backup::s3::Bucket::Upload> upload_;
  std::optional<std::stop_callback<std::function<void()>>> abort_on_stop_;
  bool may_exist_ = false;    // the store refused to say whether the name is free
  std::string read_failure_;  // why the stored object could not be read back
  std::string part_;
  snapshot::ContainerSink sink_;
  Result<void> sound_;  // what was sent so far
};

}  // namespace aspen::cli
