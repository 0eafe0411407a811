// Flipped bits in the files of a real database: a read is right or fails, and the file is named.
#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "node/storage/rocksdb/rocksdb_state_store.h"
#include "tests/support/temporary_folder.h"

namespace aspen::storage::rocksdb {
namespace {

namespace fs = std::filesystem;

class RocksdbDamage : public ::testing::Test {
 protected:
  static constexpr int rows_per_table = 200;
  static constexpr int tables = 3;

  static std::string key(int number) { return "key" + std::to_string(10'000 + number); }

  // One level of three tables, which a scan enters one after the other.
  void SetUp() override {
    options.directory = folder.path() + "/state";
    options.memory_bytes = limits::state_store_memory_bytes_min;
    options.on_close = RocksdbOptions::OnClose::abandon;
    options.if_damaged = RocksdbOptions::IfDamaged::await_install;
    open().reset();
    ::rocksdb::Options plain;
    plain.compression = ::rocksdb::kNoCompression;
    ::rocksdb::DB* opened = nullptr;
    ASSERT_TRUE(::rocksdb::DB::Open(plain, options.directory + "/db", &opened).ok());
    const std::unique_ptr<::rocksdb::DB> db(opened);
    for (int i = 0; i < tables * rows_per_table; ++i) {
      ASSERT_TRUE(db->Put({}, key(i), std::string(100, 'x')).ok());
      if ((i + 1) % rows_per_table != 0) continue;
      ASSERT_TRUE(db->Flush({}).ok());
      ASSERT_TRUE(db->CompactRange({}, nullptr, nullptr).ok());
    }
  }
  std::unique_ptr<RocksdbStateStore> open() const {
    return RocksdbStateStore::open(options).value();
  }
  std::vector<fs::path> files(const std::string& part_of_name) const {
    std::vector<fs::path> found;
    for (const auto& file : fs::recursive_directory_iterator(options.directory)) {
      const std::string name = file.path().filename();
      if (name.find(part_of_name) != std::string::npos) found.push_back(file.path());
    }
    std::ranges::sort(found);
    return found;
  }
  static void flip(const fs::path& file, std::streamoff offset) {
    std::fstream bytes(file, std::ios::in | std::ios::out | std::ios::binary);
    const int byte = bytes.seekg(offset).get();
    bytes.seekp(offset).put(static_cast<char>(byte ^ 16));
  }
  // Returns when the row is in a table.
  void write_table(RocksdbStateStore& store, const std::string& key, std::size_t size_bytes) const {
    StateBatch batch;
    batch.put(key, std::string(size_bytes, 'v'));
    ASSERT_TRUE(store.write(batch).has_value());
    ASSERT_TRUE(store.checkpoint(folder.path() + "/" + key).has_value());
  }
  static Result<int> count(const StateView& view, bool forward) {
    const auto rows = view.iterator("", "");
    int found = 0;
    forward ? rows->seek("") : rows->seek_for_prev("z");
    for (; rows->valid(); forward ? rows->next() : rows->prev()) ++found;
    return rows->status().map([found] { return found; });
  }
  static bool names(const StateView& view, const fs::path& file) {
    return view.damage().value_or("").find(file.filename()) != std::string::npos;
  }

  support::TemporaryFolder folder;
  RocksdbOptions options;
};

TEST_F(RocksdbDamage, AScanThatEntersADamagedTableFailsAndNamesIt) {
  ASSERT_EQ(files(".sst").size(), std::size_t{tables});
  const fs::path second = files(".sst")[1];
  // Every block, so that both directions meet damage on entering the table.
  for (std::streamoff offset = 100; offset < 21'000; offset += 1000) flip(second, offset);
  flip(second, 21'900);
  for (const bool forward : {true, false}) {
    const auto store = open();
    ASSERT_FALSE(store->damage().has_value());
    EXPECT_EQ(count(*store, forward).error().code, Code::corrupt);
    EXPECT_TRUE(names(*store, second));
  }
}

TEST_F(RocksdbDamage, AScanUnderARangeDeletionIsRightOrFails) {
  const fs::path second = files(".sst")[1];
  for (std::streamoff offset = 100; offset < 22'000; offset += 4000) {
    flip(second, offset);
    const auto store = open();
    StateBatch batch;
    batch.erase_range(key(50), key(60));
    batch.erase_range(key(150), key(300));
    ASSERT_TRUE(store->write(batch).has_value());
    const Result<int> found = count(*store, true);
    EXPECT_TRUE(found ? *found == tables * rows_per_table - 160 : names(*store, second)) << offset;
    flip(second, offset);
  }
}

TEST_F(RocksdbDamage, AMultiGetFailsAlthoughItsSizeLimitComesBeforeTheDamagedKey) {
  write_table(*open(), "a", 100'000);
  flip(files(".sst")[1], 100);
  const std::vector<std::string> keys{"a", key(0), key(rows_per_table)};
  EXPECT_FALSE(open()->multi_get(keys, 50).has_value());
}

TEST_F(RocksdbDamage, VerifyingReadsTheDiskAndNotTheCache) {
  const auto store = open();
  ASSERT_EQ(count(*store, true), tables * rows_per_table);
  const fs::path last = files(".sst").back();
  flip(last, 5000);
  int sound = 0;
  for (const std::string& name : store->files()) sound += store->verify_file(name) ? 1 : 0;
  EXPECT_EQ(sound, tables - 1);
  EXPECT_EQ(store->verify_file(store->files().back()).error().code, Code::corrupt);
  EXPECT_TRUE(names(*store, last));
}

TEST_F(RocksdbDamage, AStoreThatCannotBeOpenedNamesTheFileAndTakesACheckpoint) {
  for (const char* damaged : {"MANIFEST", "FORMAT", "LIVE", "CURRENT"}) {
    SCOPED_TRACE(damaged);
    const std::string copy = folder.path() + "/copy";
    ASSERT_TRUE(open()->checkpoint(copy).has_value());
    flip(files(damaged).back(), 1);
    auto store = open();
    ASSERT_TRUE(store->damage().has_value());
    EXPECT_NE(store->damage()->find(damaged), std::string::npos) << *store->damage();
    EXPECT_EQ(store->get("a").error().code, Code::corrupt);
    EXPECT_EQ(count(*store->snapshot(), true).error().code, Code::corrupt);
    ASSERT_TRUE(store->install(copy).has_value());
    EXPECT_FALSE(store->damage().has_value());
    store.reset();
    EXPECT_EQ(count(*open(), true), tables * rows_per_table);
    EXPECT_EQ(files("CURRENT").size(), 1U);
  }
}

TEST_F(RocksdbDamage, AMissingPointerIsNamedAndCostsNoTable) {
  const fs::path aside = folder.path() + "/aside";
  for (const char* pointer : {"db/CURRENT", "LIVE", "db-2/CURRENT"}) {
    SCOPED_TRACE(pointer);
    const fs::path path = fs::path(options.directory) / pointer;
    const std::vector<fs::path> before = files(".sst");
    fs::rename(path, aside);
    for (int start = 0; start < 2; ++start) EXPECT_TRUE(names(*open(), path));
    ASSERT_EQ(files(".sst"), before);
    fs::rename(aside, path);
    const auto store = open();
    EXPECT_EQ(count(*store, true), tables * rows_per_table);
    ASSERT_TRUE(store->checkpoint(folder.path() + "/copy").has_value());
    ASSERT_TRUE(store->install(folder.path() + "/copy").has_value());
  }
}

TEST_F(RocksdbDamage, AMissingOrEmptyDataFileIsNamedAtTheStart) {
  write_table(*open(), "a", 100'000);
  const fs::path aside = folder.path() + "/aside";
  for (const char* kind : {".sst", ".blob"}) {
    const fs::path path = files(kind).at(0);
    fs::rename(path, aside);
    EXPECT_TRUE(names(*open(), path)) << path;
    std::ofstream(path).close();
    EXPECT_TRUE(names(*open(), path)) << path;
    fs::rename(aside, path);
    EXPECT_EQ(count(*open(), true), tables * rows_per_table + 1);
  }
}

TEST_F(RocksdbDamage, AManifestThatLostItsEndIsNamedAndCostsNoTable) {
  {
    const auto store = open();
    for (const char* name : {"a", "b"}) write_table(*store, name, 10);
  }
  EXPECT_FALSE(fs::exists(folder.path() + "/b/SYNCED"));
  const fs::path manifest = files("MANIFEST").back();
  const fs::path intact = folder.path() + "/intact";
  fs::copy_file(manifest, intact);
  const std::vector<fs::path> before = files(".sst");
  const std::uintmax_t size_bytes = fs::file_size(intact);
  for (std::uintmax_t lost = 1; lost <= size_bytes; lost += 7) {
    fs::resize_file(manifest, size_bytes - lost);
    ASSERT_TRUE(names(*open(), manifest)) << lost << " bytes are cut off";
    fs::resize_file(manifest, size_bytes);
    ASSERT_TRUE(names(*open(), manifest)) << lost << " bytes are zero";
  }
  ASSERT_EQ(files(".sst"), before);
  fs::copy_file(intact, manifest, fs::copy_options::overwrite_existing);
  EXPECT_EQ(count(*open(), true), tables * rows_per_table + 2);
}

TEST_F(RocksdbDamage, ADamagedOrOutdatedRecordOfTheManifestIsIgnored) {
  write_table(*open(), "a", 10);
  flip(files("SYNCED").at(0), 17);  // in the size
  write_table(*open(), "b", 10);
  for (int start = 0; start < 2; ++start) {
    EXPECT_EQ(count(*open(), true), tables * rows_per_table + 2);
  }
}

// The replaced database is still there after a crash that follows an installation.
TEST_F(RocksdbDamage, WithoutAPointerNoDatabaseIsObsolete) {
  ASSERT_TRUE(open()->checkpoint(options.directory + "/db-1").has_value());
  open().reset();
  EXPECT_EQ(files("CURRENT").size(), 2U);
}

TEST_F(RocksdbDamage, AnInterruptedCreationIsRepeated) {
  for (const fs::path& table : files(".sst")) fs::remove(table);
  fs::remove(files("CURRENT").front());
  for (const fs::path& log : files(".log")) fs::remove(log);
  EXPECT_EQ(count(*open(), true), 0);
}

TEST_F(RocksdbDamage, ADiscardedStateFreesItsSpaceAndStaysDamaged) {
  const auto store = open();
  store->mark_damaged("rows disagree");
  store->discard();
  EXPECT_TRUE(files(".sst").empty());
  EXPECT_NE(store->damage().value().find("rows disagree"), std::string::npos);
  EXPECT_EQ(store->get(key(1)).error().code, Code::corrupt);
}

}  // namespace
}  // namespace aspen::storage::rocksdb
