// RocksDB passes the contract of a state store; what is its own: format, full disk, restart.
#include "node/storage/rocksdb/rocksdb_state_store.h"

#include <gtest/gtest.h>
#include <pthread.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <latch>
#include <set>
#include <thread>

#include "node/base/prng.h"
#include "tests/contract/state_store_contract.h"
#include "tests/support/eventually.h"
#include "tests/support/temporary_folder.h"

namespace aspen::contract {
namespace {

using storage::rocksdb::RocksdbOptions;
using storage::rocksdb::RocksdbStateStore;

constexpr std::uint64_t mib = 1024 * 1024;

RocksdbOptions options_for(const std::string& directory) {
  RocksdbOptions options;
  options.directory = directory;
  options.memory_bytes = 64 * mib;
  options.on_close = RocksdbOptions::OnClose::abandon;
  return options;
}

std::unique_ptr<RocksdbStateStore> must_open(const RocksdbOptions& options) {
  auto store = RocksdbStateStore::open(options);
  EXPECT_TRUE(store.has_value()) << store.error().what;
  return std::move(*store);
}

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

StateBatch one_row(const std::string& key, const std::string& value) {
  StateBatch batch;
  batch.put(key, value);
  return batch;
}

// It cannot be compressed.
std::string noise(std::size_t size_bytes, std::uint64_t seed = 1) {
  Prng random(seed);
  std::string text(size_bytes, '\0');
  for (char& byte : text) byte = static_cast<char>(random.next());
  return text;
}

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

// ---- large values

class LargeValues : public testing::Test {
 protected:
  static constexpr std::uint64_t rows = 1000;
  static constexpr std::size_t value_bytes = 4096;

  static std::string key(std::uint64_t number) { return "key" + std::to_string(number); }
  void flush() { ASSERT_TRUE(store->checkpoint(folder.path() + "/" + key(++flushes)).has_value()); }
  // Each of the four files has a quarter of every run of keys.
  void SetUp() override {
    for (std::uint64_t file = 0; file < 4; ++file) {
      for (std::uint64_t i = file; i < rows; i += 4) {
        ASSERT_TRUE(store->write(one_row(key(i), noise(value_bytes, i))).has_value());
      }
      flush();
    }
  }
  void erase_below(std::uint64_t end) {
    StateBatch batch;
    for (std::uint64_t i = 0; i < end; ++i) batch.erase(key(i));
    ASSERT_TRUE(store->write(batch).has_value());
    flush();
  }
  void expect_from(std::uint64_t first) const {
    for (std::uint64_t i = first; i < rows; ++i) {
      ASSERT_EQ(store->get(key(i)).value(), noise(value_bytes, i)) << i;
    }
  }
  void reclaim() {
    store->reclaim();
    ASSERT_TRUE(support::eventually([&] { return !store->reclaiming(); }));
  }
  [[nodiscard]] std::set<std::filesystem::path> blob_files() const {
    std::set<std::filesystem::path> found;
    for (const auto& file : std::filesystem::directory_iterator(folder.path() + "/state/db")) {
      if (file.path().extension() == ".blob") found.insert(file.path());
    }
    return found;
  }

  support::TemporaryFolder folder;
  std::unique_ptr<RocksdbStateStore> store = must_open(options_for(folder.path() + "/state"));
  std::uint64_t flushes = 0;
};

TEST_F(LargeValues, ACompactionOfTheTablesDoesNotRewriteThem) {
  const auto before = blob_files();
  ASSERT_EQ(before.size(), 4U);
  StateBatch small;
  small.erase("small");
  ASSERT_TRUE(store->write(small).has_value());
  reclaim();
  EXPECT_EQ(blob_files(), before);
  EXPECT_GE(store->sizes().in_use_bytes, rows * value_bytes);
  EXPECT_GE(store->sizes().on_disk_bytes, rows * value_bytes);
  expect_from(0);
}

TEST_F(LargeValues, TheyAreCompressed) {
  const std::uint64_t before = store->sizes().on_disk_bytes;
  ASSERT_TRUE(store->write(one_row("plain", std::string(mib, 'x'))).has_value());
  flush();
  EXPECT_LT(store->sizes().on_disk_bytes, before + mib / 10);
}

TEST_F(LargeValues, FilesThatAreMostlyGarbageAreRewrittenUnasked) {
  erase_below(800);
  EXPECT_TRUE(support::eventually([&] { return store->sizes().in_use_bytes < 250 * value_bytes; }));
  expect_from(800);
}

TEST_F(LargeValues, ReclaimGivesBackAnyGarbage) {
  erase_below(100);
  reclaim();
  EXPECT_LT(store->sizes().in_use_bytes, 950 * value_bytes);
  expect_from(100);
}

TEST_F(LargeValues, ASnapshotKeepsWhatItReads) {
  const auto view = store->snapshot();
  erase_below(800);
  reclaim();
  EXPECT_EQ(view->get(key(7)).value(), noise(value_bytes, 7));
}

void flip_bit(const std::filesystem::path& path, std::uintmax_t offset) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  const int byte = file.seekg(static_cast<std::streamoff>(offset)).get();
  file.seekp(static_cast<std::streamoff>(offset)).put(static_cast<char>(byte ^ 16));
}

TEST_F(LargeValues, VerifyingFindsAFlippedBitInAnyFieldAndNamesTheFile) {
  const auto verify = [this] {
    for (const std::string& name : store->files()) {
      if (!store->verify_file(name)) return false;
    }
    return true;
  };
  ASSERT_TRUE(verify());
  const std::filesystem::path file = *blob_files().begin();
  const std::uintmax_t size = std::filesystem::file_size(file);
  for (std::uintmax_t i = 0; i < 100; ++i) {
    const std::uintmax_t offset = i < 70 ? i : size - (100 - i);
    flip_bit(file, offset);
    EXPECT_FALSE(verify()) << offset;
    flip_bit(file, offset);
  }
  EXPECT_NE(store->damage().value().find(file.filename()), std::string::npos);
  std::filesystem::resize_file(file, size - 32);
  EXPECT_FALSE(verify());
}

TEST_F(LargeValues, AReadOfAFlippedBitFails) {
  store.reset();
  flip_bit(*blob_files().begin(), 1000);
  store = must_open(options_for(folder.path() + "/state"));
  const std::array keys{key(0), key(1)};
  EXPECT_EQ(store->get(key(0)).error().code, Code::corrupt);
  EXPECT_EQ(store->multi_get(keys, mib).error().code, Code::corrupt);
  const auto scan = store->iterator("", "");
  scan->seek("");
  ASSERT_FALSE(scan->valid());
  EXPECT_EQ(scan->status().error().code, Code::corrupt);
  EXPECT_TRUE(store->damage().has_value());
}

TEST_F(LargeValues, AMissingFileIsDamage) {
  const std::filesystem::path first = *blob_files().begin();
  store.reset();
  std::filesystem::remove(first);
  const auto read = RocksdbStateStore::open(options_for(folder.path() + "/state"))
                        .and_then([](const auto& opened) { return opened->get(key(0)); });
  ASSERT_FALSE(read.has_value());
  EXPECT_EQ(read.error().code, Code::corrupt);
}

// ---- a full disk

// What the system says of a disk without room, and of a quota that is used up.
const rocksdb::IOStatus no_space = rocksdb::IOStatus::NoSpace("full");
const rocksdb::IOStatus no_quota = rocksdb::IOStatus::IOError("x.sst", std::strerror(EDQUOT));

// A file system without room: writing to a table file fails as long as `full` is set, and only that
// of merged tables with `full_for_merges`.
class SmallDisk : public rocksdb::FileSystemWrapper {
 public:
  SmallDisk(const std::shared_ptr<rocksdb::FileSystem>& base, const rocksdb::IOStatus& answer)
      : rocksdb::FileSystemWrapper(base), answer_(answer) {}
  const char* Name() const override { return "SmallDisk"; }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* context) override {
    auto status = rocksdb::FileSystemWrapper::NewWritableFile(name, options, result, context);
    if (status.ok() && name.ends_with(".sst")) {
      result->reset(new File(std::move(*result), *this));
    }
    return status;
  }
  rocksdb::IOStatus GetFreeSpace(const std::string& path, const rocksdb::IOOptions& options,
                                 std::uint64_t* free_bytes,
                                 rocksdb::IODebugContext* context) override {
    // Whatever a quota leaves, the disk looks free.
    if (!full || !answer_.IsNoSpace())
      return rocksdb::FileSystemWrapper::GetFreeSpace(path, options, free_bytes, context);
    *free_bytes = 0;
    return rocksdb::IOStatus::OK();
  }

  std::atomic<bool> full = false;
  std::atomic<bool> full_for_merges = false;

 private:
  class File : public rocksdb::FSWritableFileOwnerWrapper {
   public:
    File(std::unique_ptr<rocksdb::FSWritableFile> base, const SmallDisk& disk)
        : rocksdb::FSWritableFileOwnerWrapper(std::move(base)), disk_(disk) {}
    rocksdb::IOStatus Append(const rocksdb::Slice& text, const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* context) override {
      if (has_no_room()) return disk_.answer_;
      return rocksdb::FSWritableFileOwnerWrapper::Append(text, options, context);
    }
    rocksdb::IOStatus Append(const rocksdb::Slice& text, const rocksdb::IOOptions& options,
                             const rocksdb::DataVerificationInfo& verification,
                             rocksdb::IODebugContext* context) override {
      if (has_no_room()) return disk_.answer_;
      return rocksdb::FSWritableFileOwnerWrapper::Append(text, options, verification, context);
    }

   private:
    [[nodiscard]] bool has_no_room() const {
      return disk_.full || (disk_.full_for_merges && on_merging_thread());
    }
    static bool on_merging_thread() {
      std::array<char, 16> name{};
      ::pthread_getname_np(::pthread_self(), name.data(), name.size());
      return std::string_view(name.data()).starts_with("rocksdb:low");
    }

    const SmallDisk& disk_;
  };

  const rocksdb::IOStatus answer_;
};

// Goal: with a full disk writes are refused with no_space and reads go on; when there is room,
// writes succeed again without a restart, and nothing is lost, not even by a crash then.
class FullDisk : public testing::TestWithParam<rocksdb::IOStatus> {};

INSTANTIATE_TEST_SUITE_P(RocksdbStateStore, FullDisk, testing::Values(no_space, no_quota),
                         [](const auto& given) {
                           return std::string(given.param.IsNoSpace() ? "NoSpace" : "NoQuota");
                         });

TEST_P(FullDisk, RefusesWritesUntilThereIsRoom) {
  const support::TemporaryFolder directory;
  const auto disk = std::make_shared<SmallDisk>(rocksdb::FileSystem::Default(), GetParam());
  const auto env = rocksdb::NewCompositeEnv(disk);
  RocksdbOptions options = options_for(directory.path());
  options.env = env.get();
  auto store = must_open(options);
  disk->full = true;
  const std::string value(100'000, 'x');
  std::size_t written = 0;
  Result<void> refused;
  constexpr std::size_t tries_max = 100'000;
  while (refused && written < tries_max) {
    refused = store->write(one_row("key" + std::to_string(written), value));
    if (refused) ++written;
  }
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Code::no_space);
  EXPECT_EQ(store->write(one_row("x", "1")).error().code, Code::no_space);
  EXPECT_EQ(**store->get("key0"), value);
  EXPECT_TRUE(store->get("key" + std::to_string(written - 1))->has_value());

  disk->full = false;
  constexpr int polls_max = 3000;
  for (int i = 0; i < polls_max && !refused; ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    refused = store->write(one_row("x", "1"));
  }
  ASSERT_TRUE(refused.has_value()) << refused.error().what;
  ASSERT_TRUE(store->flush().has_value());
  for (int i = 0; i < polls_max && !store->get_durable("x")->has_value(); ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  ASSERT_TRUE(store->get_durable("x")->has_value());
  store.reset();
  store = must_open(options);
  EXPECT_EQ(**store->get("x"), "1");
  for (std::size_t i = 0; i < written; ++i) {
    EXPECT_TRUE(store->get("key" + std::to_string(i))->has_value()) << i;
  }
}

// Tables that cannot be merged for lack of room do not fail a write at once: they pile up until
// RocksDB holds writes back, and gives the reason as a mere text.
TEST_P(FullDisk, RefusesWritesThatWaitForRoomToMergeTables) {
  const support::TemporaryFolder directory;
  const auto disk = std::make_shared<SmallDisk>(rocksdb::FileSystem::Default(), GetParam());
  const auto env = rocksdb::NewCompositeEnv(disk);
  RocksdbOptions options = options_for(directory.path());
  options.env = env.get();
  const auto store = must_open(options);
  disk->full_for_merges = true;
  Result<void> written;
  constexpr int tries_max = 10'000;
  for (int i = 0; i < tries_max && written; ++i) {
    written = store->write(one_row("key", std::to_string(i)));
    if (written) written = store->flush();
  }
  ASSERT_FALSE(written.has_value());
  EXPECT_EQ(written.error().code, Code::no_space);
  disk->full_for_merges = false;
  EXPECT_TRUE(support::eventually([&] { return store->write(one_row("key", "after")).has_value(); },
                                  std::chrono::seconds(30)));
  EXPECT_EQ(**store->get("key"), "after");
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
}  // namespace aspen::contract
