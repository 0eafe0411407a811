// The identity and the plan of an Init as two small files of the data directory.
#pragma once

#include <string>
#include <utility>

#include "node/port/file_system.h"
#include "node/port/identity_store.h"

namespace aspen::data_directory {

class FileIdentityStore final : public IdentityStore {
 public:
  FileIdentityStore(FileSystem& files, std::string data_directory)
      : files_(files), path_(std::move(data_directory)) {}

  [[nodiscard]] Result<Identity> load() override;
  [[nodiscard]] Result<void> save(const Identity& identity) override;
  [[nodiscard]] Result<Identity> load_plan() override;
  [[nodiscard]] Result<void> save_plan(const Identity& plan) override;

 private:
  [[nodiscard]] Result<Identity> load_file(const char* name);

  FileSystem& files_;
  const std::string path_;
};

}  // namespace aspen::data_directory
