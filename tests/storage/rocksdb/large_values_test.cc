// Values in blob files: compaction, garbage, snapshots and damage.
#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <set>
#include <thread>

#include "tests/storage/rocksdb/store_fixture.h"
#include "tests/support/eventually.h"
#include "tests/support/temporary_folder.h"

namespace aspen::contract::rocksdb_fixture {
namespace {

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

}  // namespace
}  // namespace aspen::contract::rocksdb_fixture
