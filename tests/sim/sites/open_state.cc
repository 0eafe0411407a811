// Takes the place of node/storage/data_directory/open_state.cc, because simulated members write
// the snapshots of a MemoryStateStore.
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "node/base/assert.h"
#include "node/platform/posix/file_system.h"
#include "node/storage/data_directory/founding.h"
#include "tests/contract/memory_state_store.h"

namespace aspen::data_directory {
namespace {

class ReopenedStore final : public contract::MemoryStateStore {
 public:
  ReopenedStore(FileSystem& files, Rows& kept) : MemoryStateStore(files), kept_(kept) {
    StateBatch batch;
    for (const auto& [key, value] : kept) batch.put(key, value);
    const bool written = batch.empty() || write(batch).has_value();
    ASPEN_ASSERT(written);
  }
  ~ReopenedStore() override { kept_ = rows(); }

 private:
  Rows& kept_;
};

}  // namespace

Result<std::unique_ptr<StateStore>> open_state(const std::string& data_directory) {
  static platform::posix::PosixFileSystem files;
  static std::map<std::string, contract::MemoryStateStore::Rows> closed;
  return std::make_unique<ReopenedStore>(files, closed[data_directory]);
}

std::optional<std::string> state_damage(const std::string& /*data_directory*/) {
  return std::nullopt;
}

}  // namespace aspen::data_directory
