// What the tests of the RocksDB state store share.
#pragma once

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "node/base/prng.h"
#include "node/storage/rocksdb/rocksdb_state_store.h"

namespace aspen::contract::rocksdb_fixture {

using storage::rocksdb::RocksdbOptions;
using storage::rocksdb::RocksdbStateStore;

inline constexpr std::uint64_t mib = 1024 * 1024;

inline RocksdbOptions options_for(const std::string& directory) {
  RocksdbOptions options;
  options.directory = directory;
  options.memory_bytes = 64 * mib;
  options.on_close = RocksdbOptions::OnClose::abandon;
  return options;
}

inline std::unique_ptr<RocksdbStateStore> must_open(const RocksdbOptions& options) {
  auto store = RocksdbStateStore::open(options);
  EXPECT_TRUE(store.has_value()) << store.error().what;
  return std::move(*store);
}

inline StateBatch one_row(const std::string& key, const std::string& value) {
  StateBatch batch;
  batch.put(key, value);
  return batch;
}

// It cannot be compressed.
inline std::string noise(std::size_t size_bytes, std::uint64_t seed = 1) {
  Prng random(seed);
  std::string text(size_bytes, '\0');
  for (char& byte : text) byte = static_cast<char>(random.next());
  return text;
}

}  // namespace aspen::contract::rocksdb_fixture
