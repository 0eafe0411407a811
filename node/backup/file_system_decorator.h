// A FileSystem that forwards every call to another one, which must outlive it. Decryption and S3
// override only open(), so that code that reads local files reads their files unchanged.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "node/port/file_system.h"

namespace aspen::backup {

class FileSystemDecorator : public FileSystem {
 public:
  explicit FileSystemDecorator(FileSystem& files) : files_(files) {}

  [[nodiscard]] Result<std::unique_ptr<File>> open(const std::string& path,
                                                   OpenMode mode) override {
    return files_.open(path, mode);
  }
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
};

}  // namespace aspen::backup
