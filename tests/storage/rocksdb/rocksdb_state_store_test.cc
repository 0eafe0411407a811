// RocksDB passes the contract of a state store; what is its own: format, memory, restart.
#include "node/storage/rocksdb/rocksdb_state_store.h"

#include <gtest/gtest.h>
#include <pthread.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <latch>
#include <thread>

#include "node/base/prng.h"
#include "tests/contract/state_store_contract.h"
#include "tests/storage/rocksdb/store_fixture.h"
#include "tests/support/eventually.h"
#include "tests/support/temporary_folder.h"

namespace aspen::contract::rocksdb_fixture {
namespace {

class RocksdbSubject final : public StateStoreSubject {
 public:
  RocksdbSubject() { crash(); }
  StateStore& store() override { return *store_; }
  void crash() override {
    store_.reset();
    store_ = must_open(options_for(directory_.path() + "/state"));
  }
  std::string place(const std::string& name) override { return directory_.path() + "/" + name; }
  void damage(const std::string& directory) override {
    std::filesystem::remove(directory + "/CURRENT");
  }
  void pause() override { std::this_thread::sleep_for(std::chrono::milliseconds(1)); }

 private:
  support::TemporaryFolder directory_;
  std::unique_ptr<RocksdbStateStore> store_;
};

INSTANTIATE_TEST_SUITE_P(Rocksdb, StateStoreContract,
                         testing::Values(StateStoreFactory{
                             "Rocksdb", [] { return std::make_unique<RocksdbSubject>(); }}),
                         state_store_name);

// ---- RocksDB alone

TEST(RocksdbStateStore, ACleanStopLosesNothing) {
  const support::TemporaryFolder directory;
  RocksdbOptions options = options_for(directory.path());
  options.on_close = RocksdbOptions::OnClose::flush;
  ASSERT_TRUE(must_open(options)->write(one_row("a", "1")).has_value());
  EXPECT_EQ(**must_open(options)->get("a"), "1");
}

TEST(RocksdbStateStore, OtherUsersCannotEnterItsDirectory) {
  using std::filesystem::perms;
  const support::TemporaryFolder folder;
  const std::string directory = folder.path() + "/state";
  must_open(options_for(directory)).reset();
  EXPECT_EQ(std::filesystem::status(directory).permissions(), perms::owner_all);
  // Of an earlier release, on a volume that Kubernetes shares by group.
  std::filesystem::permissions(directory, perms::all | perms::set_gid);
  must_open(options_for(directory)).reset();
  EXPECT_EQ(std::filesystem::status(directory).permissions(), perms::owner_all | perms::set_gid);
}

TEST(RocksdbStateStore, AScanReadsColdFilesWholeAndLeavesTheirValuesOutOfTheCache) {
  constexpr std::uint64_t rows = 1'000;
  constexpr std::size_t value_bytes = 8'000;
  const support::TemporaryFolder directory;
  RocksdbOptions options = options_for(directory.path());
  options.on_close = RocksdbOptions::OnClose::flush;
  StateBatch batch;
  for (std::uint64_t i = 0; i < rows; ++i) batch.put(std::to_string(i), noise(value_bytes, i));
  ASSERT_TRUE(must_open(options)->write(batch).has_value());
  const auto store = must_open(options);
  const auto cached_by = [&store](const StateView& view) {
    const std::uint64_t before = store->sizes().memory_bytes;
    const auto at = view.iterator("", "");
    std::size_t bytes = 0;
    for (at->seek(""); at->valid(); at->next()) bytes += at->value().size();
    EXPECT_TRUE(at->status().has_value());
    EXPECT_EQ(bytes, rows * value_bytes);
    return store->sizes().memory_bytes - before;
  };
  EXPECT_LT(cached_by(*store->scan_snapshot()), rows * value_bytes / 10);
  EXPECT_LT(cached_by(*store->snapshot()), rows * value_bytes / 10);
}

class StalledDisk final : public ::rocksdb::FileSystemWrapper {
 public:
  StalledDisk() : FileSystemWrapper(::rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "StalledDisk"; }
  ::rocksdb::IOStatus NewWritableFile(const std::string& name,
                                      const ::rocksdb::FileOptions& options,
                                      std::unique_ptr<::rocksdb::FSWritableFile>* file,
                                      ::rocksdb::IODebugContext* debug) override {
    if (name.ends_with(".sst")) resumed.wait();
    return FileSystemWrapper::NewWritableFile(name, options, file, debug);
  }
  std::latch resumed{1};
};

TEST(RocksdbStateStore, AFlushDuringAWriteStallIsNoError) {
  const support::TemporaryFolder directory;
  const auto disk = std::make_shared<StalledDisk>();
  const auto env = ::rocksdb::NewCompositeEnv(disk);
  RocksdbOptions options = options_for(directory.path());
  options.env = env.get();
  const auto store = must_open(options);
  for (const char* const key : {"a", "b"}) {
    EXPECT_TRUE(store->write(one_row(key, "1")));
    EXPECT_TRUE(store->flush());
  }
  EXPECT_TRUE(store->flush());
  disk->resumed.count_down();
  EXPECT_TRUE(support::eventually([&] { return store->get_durable("b").value() == "1"; }));
}

TEST(RocksdbStateStore, ASnapshotAndAnIteratorOutliveTheStore) {
  const support::TemporaryFolder directory;
  auto store = must_open(options_for(directory.path()));
  ASSERT_TRUE(store->write(one_row("a", "1")).has_value());
  const auto snapshot = store->snapshot();
  const auto rows = store->iterator("", "");
  store.reset();
  EXPECT_EQ(**snapshot->get("a"), "1");
  rows->seek("");
  EXPECT_TRUE(rows->valid());
}

TEST(RocksdbStateStore, ANewerFormatIsRefusedByName) {
  const support::TemporaryFolder directory;
  must_open(options_for(directory.path())).reset();
  std::ofstream(directory.path() + "/FORMAT") << "aspen-state 2\n";
  const auto store = RocksdbStateStore::open(options_for(directory.path()));
  ASSERT_FALSE(store.has_value());
  EXPECT_EQ(store.error().code, Code::unsupported);
  EXPECT_EQ(store.error().detail, 2U);
}

TEST(RocksdbStateStore, AForeignOrMissingFormatIsRefused) {
  const support::TemporaryFolder directory;
  must_open(options_for(directory.path())).reset();
  for (const char* text : {"", "aspen-state", "aspen-state 1", "aspen-state x\n", "etcd 1\n"}) {
    std::ofstream(directory.path() + "/FORMAT") << text;
    EXPECT_EQ(RocksdbStateStore::open(options_for(directory.path())).error().code, Code::corrupt)
        << text;
  }
  std::filesystem::remove(directory.path() + "/FORMAT");
  EXPECT_EQ(RocksdbStateStore::open(options_for(directory.path())).error().code, Code::corrupt);
}

TEST(RocksdbStateStore, ADirectoryIsOpenedOnce) {
  const support::TemporaryFolder directory;
  const auto store = must_open(options_for(directory.path()));
  EXPECT_FALSE(RocksdbStateStore::open(options_for(directory.path())).has_value());
}

TEST(RocksdbStateStore, TooLittleMemoryIsRefused) {
  const support::TemporaryFolder directory;
  RocksdbOptions options = options_for(directory.path());
  options.memory_bytes = mib;
  EXPECT_EQ(RocksdbStateStore::open(options).error().code, Code::invalid_argument);
}

TEST(RocksdbStateStore, ALookupInTheSmallestCacheReadsAFewBlocks) {
  constexpr int keys = 800'000;
  constexpr int lookups = 500;
  const auto key = [](int number) { return "key" + std::to_string(1'000'000 + number); };
  const support::TemporaryFolder directory;
  RocksdbOptions options = options_for(directory.path());
  options.memory_bytes = limits::state_store_memory_bytes_min;
  const auto store = must_open(options);
  for (int first = 0; first < keys; first += 1000) {
    StateBatch batch;
    for (int i = first; i < first + 1000; ++i) batch.put(key(i * 7 % keys), "v");
    ASSERT_TRUE(store->write(batch).has_value());
  }
  ASSERT_TRUE(store->checkpoint(directory.path() + "/flushed").has_value());
  ::rocksdb::SetPerfLevel(::rocksdb::kEnableCount);
  ::rocksdb::get_perf_context()->Reset();
  for (int i = 0; i < lookups; ++i) ASSERT_TRUE(store->get(key(i * 1597 % keys)).value());
  EXPECT_LT(::rocksdb::get_perf_context()->block_read_byte / lookups, 32 * 1024U);
}

TEST(RocksdbStateStore, DamageIsNoticedAndNamed) {
  const support::TemporaryFolder directory;
  RocksdbOptions options = options_for(directory.path());
  options.on_close = RocksdbOptions::OnClose::flush;
  {
    const auto store = must_open(options);
    for (int i = 0; i < 1000; ++i) {
      ASSERT_TRUE(
          store->write(one_row("key" + std::to_string(i), std::string(100, 'x'))).has_value());
    }
  }
  for (const auto& file : std::filesystem::directory_iterator(directory.path() + "/db")) {
    if (file.path().extension() != ".sst") continue;
    std::fstream bytes(file.path(), std::ios::in | std::ios::out | std::ios::binary);
    bytes.seekp(500);
    bytes.write("damage", 6);
  }
  const auto store = RocksdbStateStore::open(options);
  if (!store) {
    EXPECT_EQ(store.error().code, Code::corrupt);
    return;
  }
  const auto rows = (*store)->iterator("", "");
  for (rows->seek(""); rows->valid(); rows->next()) {
  }
  ASSERT_FALSE(rows->status().has_value());
  EXPECT_EQ(rows->status().error().code, Code::corrupt);
}

// Goal: over the quota a few erased rows among many are enough. Method: they are all the bytes.
TEST(RocksdbStateStore, OverItsQuotaItGivesBackWhateverWasErased) {
  const support::TemporaryFolder directory;
  RocksdbOptions options = options_for(directory.path());
  options.quota_bytes = 8 * mib;
  const auto store = must_open(options);
  StateBatch small;
  for (int i = 0; i < 20'000; ++i) small.put("small" + std::to_string(i), "1");
  ASSERT_TRUE(store->write(small).has_value());
  StateBatch erased;
  for (int i = 0; i < 200; ++i) {
    const std::string key = "large" + std::to_string(i);
    ASSERT_TRUE(store->write(one_row(key, noise(100'000))).has_value());
    erased.erase(key);
  }
  ASSERT_GT(store->sizes().in_use_bytes, options.quota_bytes);
  ASSERT_TRUE(store->write(erased).has_value());
  ASSERT_TRUE(store->flush().has_value());
  EXPECT_TRUE(
      support::eventually([&] { return store->sizes().in_use_bytes < options.quota_bytes / 2; }));
  EXPECT_EQ(**store->get("small1"), "1");
}

// Too few rows are erased for the store to reclaim them by itself.
TEST(RocksdbStateStore, ReclaimGivesBackAllThatWasErased) {
  const support::TemporaryFolder directory;
  const auto store = must_open(options_for(directory.path()));
  StateBatch rows;
  for (int i = 0; i < 1000; ++i) rows.put("small" + std::to_string(i), "1");
  rows.put("large", noise(2 * mib));
  ASSERT_TRUE(store->write(rows).has_value());
  ASSERT_TRUE(store->checkpoint(directory.path() + "/flushed").has_value());
  StateBatch erased;
  erased.erase("large");
  ASSERT_TRUE(store->write(erased).has_value());
  ASSERT_GT(store->sizes().in_use_bytes, mib);
  store->reclaim();
  ASSERT_TRUE(support::eventually([&] { return !store->reclaiming(); }));
  EXPECT_LT(store->sizes().in_use_bytes, mib / 4);
  EXPECT_EQ(**store->get("small1"), "1");
}

// The write buffer has 4 MiB.
TEST(RocksdbStateStore, AFlushDoesNotFillTheCache) {
  const auto cached_after = [](std::size_t values_between_flushes) {
    const support::TemporaryFolder folder;
    const auto store = must_open(options_for(folder.path() + "/state"));
    constexpr std::size_t values = 1536;
    for (std::size_t i = 1; i <= values; ++i) {
      StateBatch batch;
      const std::string key = "v" + std::to_string(i);
      batch.put(key, std::string(16 * 1024, 'x'));
      EXPECT_TRUE(store->write(batch).has_value());
      if (i % values_between_flushes != 0) continue;
      EXPECT_TRUE(store->checkpoint(folder.path() + "/" + key).has_value());
    }
    return store->sizes().memory_bytes;
  };
  EXPECT_LT(cached_after(128), 12 * mib);
  EXPECT_LT(cached_after(1536), 12 * mib);
}

TEST(RocksdbStateStore, AScanOfSmallValuesDoesNotGrowTheCacheToTheMemoryLimit) {
  const support::TemporaryFolder folder;
  RocksdbOptions options = options_for(folder.path());
  options.memory_bytes = 4096 * mib;
  options.reserve_bytes = 24 * mib;  // for small write buffers
  const auto store = must_open(options);
  constexpr std::size_t rows = 200'000;
  for (std::size_t i = 0; i < rows; ++i)
    ASSERT_TRUE(store->write(one_row(std::to_string(rows + i), std::string(1000, 'x'))));
  const auto at = store->iterator("", "");
  std::size_t found = 0;
  for (at->seek(""); at->valid(); at->next()) ++found;
  EXPECT_EQ(found, rows);
  EXPECT_LT(store->sizes().memory_bytes, 128 * mib);
}

TEST(RocksdbStateStore, RowHeadsAgreeWithAnIterator) {
  const support::TemporaryFolder folder;
  const auto store = must_open(options_for(folder.path() + "/state"));
  Prng prng(1);
  const auto some_key = [&prng] { return "v" + std::to_string(100'000 + prng.below(20'000)); };
  for (int round = 0; round < 4; ++round) {
    StateBatch batch;
    for (int i = 0; i < 4000; ++i) {
      std::string value(prng.below(i % 500 == 0 ? 300'000 : 2000), 'a');
      const std::uint64_t letters = i % 2 == 0 ? 256 : 2;
      for (char& c : value) c = static_cast<char>(prng.below(letters));
      prng.chance(1, 10) ? batch.erase(some_key()) : batch.put(some_key(), value);
    }
    const std::string lower = some_key();
    batch.erase_range(lower.substr(0, 4), lower);
    ASSERT_TRUE(store->write(batch).has_value());
    if (round < 3) {
      ASSERT_TRUE(store->checkpoint(folder.path() + "/" + std::to_string(round)).has_value());
    }
  }
  const auto rows = store->iterator("v101", "v119");
  rows->seek("v101");
  for (std::string from = "v101";;) {
    const auto heads = store->row_heads()(from, "v119");
    ASSERT_TRUE(heads.has_value());
    if (heads->empty()) break;
    for (const RowHead& head : *heads) {
      ASSERT_TRUE(rows->valid());
      ASSERT_EQ(head.key, rows->key());
      ASSERT_EQ(head.value_bytes, rows->value().size());
      ASSERT_EQ(head.head, rows->value().substr(0, RowHead::head_bytes));
      rows->next();
    }
    from = heads->back().key + '\0';
  }
  EXPECT_FALSE(rows->valid());
}

TEST(RocksdbStateStore, RowHeadsOfLongKeysComeInSmallParts) {
  const support::TemporaryFolder folder;
  const auto store = must_open(options_for(folder.path() + "/state"));
  StateBatch batch;
  for (int i = 100; i < 300; ++i) {
    batch.put("v" + std::to_string(i) + std::string(i < 150 ? 0 : 100'000, 'k'), "value");
  }
  ASSERT_TRUE(store->write(batch).has_value());
  std::size_t count = 0;
  for (std::string from = "v";;) {
    const auto heads = store->row_heads()(from, "w").value();
    if (heads.empty()) break;
    EXPECT_LT(heads.size(), 110U);
    count += heads.size();
    from = heads.back().key + '\0';
  }
  EXPECT_EQ(count, 200U);
}

}  // namespace
}  // namespace aspen::contract::rocksdb_fixture
