// Space comes back on a disk that has less free than the store takes.
#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "node/base/bytes.h"
#include "node/base/prng.h"
#include "node/storage/rocksdb/rocksdb_state_store.h"
#include "tests/support/eventually.h"
#include "tests/support/temporary_folder.h"

namespace aspen::storage::rocksdb {
namespace {

// A disk of a given size that holds one folder. It notes when it would have overflowed.
class SizedDisk final : public ::rocksdb::FileSystemWrapper {
 public:
  using Options = ::rocksdb::IOOptions;
  using Debug = ::rocksdb::IODebugContext;
  explicit SizedDisk(std::string folder)
      : FileSystemWrapper(::rocksdb::FileSystem::Default()), folder_(std::move(folder)) {}
  const char* Name() const override { return "SizedDisk"; }

  [[nodiscard]] std::uint64_t used() const {
    std::uint64_t bytes = 0;
    std::error_code gone;
    for (const auto& file : std::filesystem::directory_iterator(folder_, gone)) {
      const std::uint64_t file_bytes = file.file_size(gone);
      if (!gone) bytes += file_bytes;
    }
    return bytes;
  }
  ::rocksdb::IOStatus GetFreeSpace(const std::string&, const Options&, std::uint64_t* bytes,
                                   Debug*) override {
    const std::uint64_t all = size;
    *bytes = all - std::min(all, used());
    return {};
  }
  ::rocksdb::IOStatus DeleteFile(const std::string& name, const Options& options,
                                 Debug* debug) override {
    if (used() > size) overflowed = true;
    if (name.ends_with(".blob")) ++blob_files_deleted;
    return FileSystemWrapper::DeleteFile(name, options, debug);
  }
  ::rocksdb::IOStatus NewWritableFile(const std::string& name,
                                      const ::rocksdb::FileOptions& options,
                                      std::unique_ptr<::rocksdb::FSWritableFile>* file,
                                      Debug* debug) override {
    if (name.ends_with(".sst") && free_after_failure > 0) {
      size = used() + free_after_failure.exchange(0);
      return ::rocksdb::IOStatus::NoSpace();
    }
    return FileSystemWrapper::NewWritableFile(name, options, file, debug);
  }

  std::atomic<std::uint64_t> size{UINT64_MAX};
  std::atomic<std::uint64_t> free_after_failure{0};  // if set, the next table fails with ENOSPC
  std::atomic<bool> overflowed{false};
  std::atomic<int> blob_files_deleted{0};

 private:
  const std::string folder_;
};

class Reclaiming : public ::testing::Test {
 protected:
  static constexpr std::uint64_t mb = 1'000'000;

  const std::shared_ptr<std::atomic<std::uint64_t>> granted_max =
      std::make_shared<std::atomic<std::uint64_t>>(UINT64_MAX);

  void SetUp() override {
    RocksdbOptions options;
    options.directory = folder.path() + "/state";
    options.memory_bytes = 256 * mb;
    options.reserve_bytes = 9 * mb;
    options.budget = [granted = granted_max](std::uint64_t free) {
      const std::uint64_t usable = std::min<std::uint64_t>(free, *granted);
      return CompactionSpace{usable, usable < 9 * mb};
    };
    options.env = env.get();
    store = RocksdbStateStore::open(options).value();
  }
  static std::string key(std::uint64_t row) { return "key" + std::to_string(1'000'000 + row); }
  [[nodiscard]] std::string value(std::uint64_t row) const {
    Prng prng(row);
    Writer out;
    while (out.size() < value_bytes) out.u64(prng.next());
    return out.take();
  }
  // All rows end in the last level.
  void fill(std::uint64_t bytes, std::uint64_t each_bytes) {
    value_bytes = each_bytes;
    rows = bytes / each_bytes;
    for (std::uint64_t half = 0; half < 2; ++half) {
      StateBatch batch;
      for (std::uint64_t i = half; i < rows; i += 2) batch.put(key(i), value(i));
      batch.erase("none");
      ASSERT_TRUE(store->write(batch));
      ASSERT_TRUE(reclaim());
    }
  }
  void erase_a_third() {
    StateBatch batch;
    for (std::uint64_t i = 0; i < rows; i += 3) batch.erase(key(i));
    ASSERT_TRUE(store->write(batch));
  }
  void expect_the_rest() const {
    for (std::uint64_t i = 0; i < rows; ++i) {
      ASSERT_EQ(store->get(key(i)).value().value_or(""), i % 3 == 0 ? "" : value(i)) << i;
    }
  }
  static bool in_time(const std::function<bool()>& condition) {
    return support::eventually(condition, std::chrono::minutes(2));
  }
  Result<void> reclaim() {
    store->reclaim();
    EXPECT_TRUE(in_time([this] { return !store->reclaiming(); }));
    return store->reclaimed();
  }
  // The request makes the store notice it at once.
  void leave_free(std::uint64_t bytes) {
    disk->size = disk->used() + bytes;
    static_cast<void>(reclaim());
  }
  void expect_a_full_disk_is_freed(std::uint64_t each_bytes) {
    fill(18 * mb, each_bytes);
    leave_free(7 * mb);
    erase_a_third();
    EXPECT_TRUE(in_time([this] { return disk->used() < 14 * mb; }));
    EXPECT_FALSE(disk->overflowed);
    expect_the_rest();
  }

  support::TemporaryFolder folder;
  std::shared_ptr<SizedDisk> disk = std::make_shared<SizedDisk>(folder.path() + "/state/db");
  std::unique_ptr<::rocksdb::Env> env = ::rocksdb::NewCompositeEnv(disk);
  std::unique_ptr<RocksdbStateStore> store;
  std::uint64_t rows = 0;
  std::uint64_t value_bytes = 0;
};

TEST_F(Reclaiming, FreesADiskFullOfTables) {
  expect_a_full_disk_is_freed(1000);
}

TEST_F(Reclaiming, FreesADiskFullOfBlobs) {
  expect_a_full_disk_is_freed(20'000);
}

TEST_F(Reclaiming, FreesADiskThatACompactionHasFilled) {
  fill(18 * mb, 1000);
  leave_free(mb);
  erase_a_third();
  ASSERT_TRUE(store->flush());
  ASSERT_TRUE(in_time([this] { return !store->get_durable(key(0)).value(); }));
  disk->free_after_failure = 7 * mb;
  leave_free(1000 * mb);
  ASSERT_EQ(disk->free_after_failure, 0U);
  EXPECT_TRUE(in_time([this] { return disk->used() < 14 * mb; }));
  EXPECT_FALSE(disk->overflowed);
  expect_the_rest();
}

TEST_F(Reclaiming, FailsWithoutRoomAndSucceedsWithIt) {
  fill(3 * mb, 1000);
  leave_free(mb);
  erase_a_third();
  const Result<void> refused = reclaim();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::no_space);
  disk->size = UINT64_MAX;
  EXPECT_TRUE(reclaim());
  expect_the_rest();
}

// Too few values are dead for their files to be rewritten unasked.
TEST_F(Reclaiming, DeadValuesAreNotLiveData) {
  fill(3 * mb, 20'000);
  erase_a_third();
  ASSERT_TRUE(store->flush());
  EXPECT_TRUE(in_time([this] { return store->sizes().live_bytes() < 2 * mb + mb / 4; }));
  EXPECT_GE(store->sizes().on_disk_bytes, 3 * mb);
}

// Each further move would make a file and delete it again.
TEST_F(Reclaiming, MovesLiveValuesOnceUnderWrites) {
  fill(3 * mb, 20'000);
  erase_a_third();
  store->reclaim();
  StateBatch other;
  other.put(key(1) + "+", "");
  EXPECT_TRUE(in_time([&] { return store->write(other) && !store->reclaiming(); }));
  expect_the_rest();
  store.reset();
  EXPECT_EQ(disk->blob_files_deleted, 2);
}

TEST_F(Reclaiming, TheManifestKeepsTheTypeOfABlobReference) {
  fill(mb, 20'000);
  store.reset();
  std::stringstream manifest;
  for (const auto& file : std::filesystem::directory_iterator(folder.path() + "/state/db")) {
    if (file.path().filename().string().starts_with("MANIFEST"))
      manifest << std::ifstream(file.path()).rdbuf();
  }
  EXPECT_NE(manifest.str().find(key(0) + '\x11'), std::string::npos);
  EXPECT_EQ(manifest.str().find(key(0) + '\x0f'), std::string::npos);
}

TEST_F(Reclaiming, UsesOnlyTheSpaceThatTheBudgetGrants) {
  fill(6 * mb, 4000);
  *granted_max = 0;
  erase_a_third();
  const Result<void> refused = reclaim();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::no_space);
  *granted_max = UINT64_MAX;
  EXPECT_TRUE(reclaim());
  expect_the_rest();
}

}  // namespace
}  // namespace aspen::storage::rocksdb
