// Lets so many changes through, and then no more: as if the process had been killed there.
#pragma once

#include <string>

#include "node/backup/file_system_decorator.h"

namespace aspen::data_directory {

class DyingFiles final : public backup::FileSystemDecorator {
 public:
  DyingFiles(FileSystem& files, int changes) : FileSystemDecorator(files), left_(changes) {}
  [[nodiscard]] bool died() const { return left_ < 0; }

  Result<void> rename(const std::string& from, const std::string& to) override {
    return alive() ? FileSystemDecorator::rename(from, to) : killed();
  }
  Result<void> remove(const std::string& path) override {
    return alive() ? FileSystemDecorator::remove(path) : killed();
  }
  Result<void> remove_directory(const std::string& path) override {
    return alive() ? FileSystemDecorator::remove_directory(path) : killed();
  }
  Result<void> sync_directory(const std::string& path) override {
    return alive() ? FileSystemDecorator::sync_directory(path) : killed();
  }

 private:
  static Result<void> killed() { return fail(Code::io_error, "killed"); }
  bool alive() {
    if (left_ >= 0) --left_;
    return !died();
  }

  int left_;
};

}  // namespace aspen::data_directory
