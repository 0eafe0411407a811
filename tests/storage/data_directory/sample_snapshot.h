// A snapshot file of a real state with 200 keys. Its checksums are right even if its state is
// damaged, as in a backup that an older release took from a damaged member.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>

#include "node/kv/layout.h"
#include "node/platform/posix/file_system.h"
#include "node/storage/data_directory/founding.h"
#include "node/storage/snapshot/container.h"
#include "tests/kv/machine.h"
#include "tests/storage/snapshot/container_files.h"
#include "tests/support/temporary_folder.h"

namespace aspen::data_directory {

enum class Flaw : std::uint8_t { none, flipped_bit, missing_row };

inline constexpr std::int64_t sample_revision = 201;

// Flips one bit in the middle of a file.
inline void flip_bit(const std::filesystem::path& path) {
  const auto middle = static_cast<std::streamoff>(std::filesystem::file_size(path) / 2);
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  const int byte = file.seekg(middle).get();
  file.seekp(middle).put(static_cast<char>(byte ^ 16));
}

inline void save_sample(const std::string& path, ClusterId cluster, Flaw flaw = Flaw::none) {
  const support::TemporaryFolder folder;
  const auto state = open_state(folder.path()).value();
  kv::Machine machine(*state);
  for (int i = 0; i < 200; ++i) {
    machine.run(kv::put("key" + std::to_string(i), std::string(500, 'v'))).value();
  }
  if (flaw == Flaw::missing_row) {
    StateBatch batch;
    batch.erase(kv::layout::version_row("key7", 9));
    ASSERT_TRUE(state->write(batch).has_value());
  }
  const std::string checkpoint = folder.path() + "/checkpoint";
  ASSERT_TRUE(state->checkpoint(checkpoint).has_value());
  for (const auto& entry : std::filesystem::directory_iterator(checkpoint)) {
    if (flaw == Flaw::flipped_bit && entry.path().extension() == ".sst") flip_bit(entry.path());
  }
  snapshot::Manifest head;
  head.cluster = cluster;
  head.id = machine.store().applied();
  head.revision = machine.store().revision();
  platform::posix::PosixFileSystem files;
  const auto manifest = snapshot::describe(files, checkpoint, head).value();
  ASSERT_TRUE(snapshot::save_container(files, checkpoint, manifest, path).has_value());
}

}  // namespace aspen::data_directory
