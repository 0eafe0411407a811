// Files as what is in them: those that age has encrypted are opened by their keys, all others are
// as they are. So whatever reads a file reads an encrypted one. Encrypted files are read only.
//
// Owner: the caller. Thread: one; calls block. Each open file holds a piece of 64 KiB.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/backup/age/header.h"
#include "node/backup/age/keys.h"
#include "node/backup/file_system_decorator.h"

namespace aspen::backup::age {

class SealedFiles final : public FileSystemDecorator {
 public:
  // `files` outlives it. `known` is the file key, with which a writer verifies its own file.
  SealedFiles(FileSystem& files, std::vector<Key> secret, std::optional<FileKey> known = {})
      : FileSystemDecorator(files), secret_(std::move(secret)), known_(known) {}

  // Possible errors, besides those of the port: unauthenticated (encrypted, and none of the keys
  // opens it), corrupt. Reading gives `corrupt` where the file was changed.
  [[nodiscard]] Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;

 private:
  const std::vector<Key> secret_;
  const std::optional<FileKey> known_;
};

}  // namespace aspen::backup::age
