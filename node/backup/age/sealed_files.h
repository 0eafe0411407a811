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
#include "node/port/file_system.h"

namespace aspen::backup::age {

class SealedFiles final : public FileSystem {
 public:
  // `files` outlives it. `known`: of a file that is read by whoever wrote it.
  SealedFiles(FileSystem& files, std::vector<Key> secret, std::optional<FileKey> known = {})
      : files_(files), secret_(std::move(secret)), known_(known) {}

  // Possible errors, besides those of the port: unauthenticated (encrypted, and none of the keys
  // opens it), corrupt. Reading gives `corrupt` where the file was changed.
  [[nodiscard]] Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;

  [[nodiscard]] Result<void> rename(const std::string& from, const std::string& to) override {
    return files_.rename(from, to);
  }
  [[nodiscard]] Result<void> remove(const std::string& path) override {
    return files_.remove(path);
  }
  [[nodiscard]] Result<void> create_directory(const std::string& path) override {
    return files_.create_directory(path);
  }
  [[nodiscard]] Result<std::vector<std::string>> list(const std::string& path) override {
    return files_.list(path);
  }
  [[nodiscard]] Result<std::vector<std::string>> list_directories(
      const std::string& path) override {
    return files_.list_directories(path);
  }
  [[nodiscard]] Result<void> remove_directory(const std::string& path) override {
    return files_.remove_directory(path);
  }
  [[nodiscard]] Result<void> sync_directory(const std::string& path) override {
    return files_.sync_directory(path);
  }
  [[nodiscard]] Result<std::uint64_t> free_bytes(const std::string& path) override {
    return files_.free_bytes(path);
  }
  [[nodiscard]] Result<std::unique_ptr<FileLock>> lock(const std::string& path) override {
    return files_.lock(path);
  }

 private:
  FileSystem& files_;
  const std::vector<Key> secret_;
  const std::optional<FileKey> known_;
};

}  // namespace aspen::backup::age
