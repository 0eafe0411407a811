// The host's file system. Any thread; one descriptor per open file or lock.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "node/port/file_system.h"

namespace aspen::platform::posix {

// How existing files are opened: reading alone is all that some of them allow.
enum class Access : std::uint8_t { read_write, read_only };

class PosixFileSystem final : public FileSystem {
 public:
  explicit PosixFileSystem(Access to_existing = Access::read_write) : to_existing_(to_existing) {}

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
  const Access to_existing_;
};

}  // namespace aspen::platform::posix
