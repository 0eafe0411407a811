// A new file that gets its name when it is whole: until then it is written under a name of its own
// beside it, so that two that write at once never share a file. It never replaces one.
//
// Thread: one; calls block on the disk.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "node/backup/age/sealer.h"
#include "node/base/error.h"
#include "node/cli/backup_target.h"
#include "node/port/entropy.h"
#include "node/port/file_system.h"
#include "node/storage/snapshot/manifest.h"

namespace aspen::cli {

class BackupFile final : public BackupTarget {
 public:
  // `files` outlives it. With keys the file is encrypted.
  BackupFile(FileSystem& files, Entropy& entropy, std::string path,
             const std::optional<backup::age::Keys>& keys = {});
  ~BackupFile() override;

  // invalid_argument: the path is a folder's.
  [[nodiscard]] Result<void> open() override;
  [[nodiscard]] Result<void> append(std::string_view piece) override;
  // Makes what was written durable and reads it back.
  [[nodiscard]] Result<snapshot::Manifest> verify() override;
  [[nodiscard]] Result<void> publish() override;
  [[nodiscard]] client::Failure failure(const Error& error) const override;

 private:
  [[nodiscard]] Result<void> write(std::string_view piece);
  [[nodiscard]] Result<void> take_name();

  FileSystem& files_;
  const std::string path_;
  const std::string part_;
  std::unique_ptr<File> file_;
  std::optional<backup::age::Sealer> sealer_;
  std::uint64_t size_bytes_ = 0;
};

// Makes what was named in a folder durable, as far as the folder lets anybody.
[[nodiscard]] Result<void> sync_names(FileSystem& files, const std::string& folder);

}  // namespace aspen::cli
