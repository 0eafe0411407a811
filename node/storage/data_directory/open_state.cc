// An object file of its own, so that a simulator can link another state store in its place.
#include <memory>
#include <optional>
#include <string>

#include "node/storage/data_directory/founding.h"
#include "node/storage/data_directory/layout.h"
#include "node/storage/rocksdb/rocksdb_state_store.h"

namespace aspen::data_directory {
namespace {

storage::rocksdb::RocksdbOptions offline_options(const std::string& data_directory) {
  storage::rocksdb::RocksdbOptions options;
  options.directory = data_directory + "/" + state_folder;
  options.memory_bytes = 64ULL * 1024 * 1024;
  return options;
}

}  // namespace

Result<std::unique_ptr<StateStore>> open_state(const std::string& data_directory) {
  return storage::rocksdb::RocksdbStateStore::open(offline_options(data_directory));
}

std::optional<std::string> state_damage(const std::string& data_directory) {
  storage::rocksdb::RocksdbOptions options = offline_options(data_directory);
  options.if_damaged = storage::rocksdb::RocksdbOptions::IfDamaged::await_install;
  const auto state = storage::rocksdb::RocksdbStateStore::open(options);
  return state ? (*state)->damage() : std::nullopt;
}

}  // namespace aspen::data_directory
