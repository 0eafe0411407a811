#include "node/storage/rocksdb/bulk_read.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "node/base/prng.h"
#include "node/storage/rocksdb/database.h"
#include "node/storage/rocksdb/open_blob_files.h"
#include "tests/support/eventually.h"
#include "tests/support/first_seed.h"
#include "tests/support/temporary_folder.h"

namespace aspen::storage::rocksdb {
namespace {

class BulkReadTest : public ::testing::Test {
 protected:
  void SetUp() override {
    RocksdbOptions options;
    options.memory_bytes = std::size_t{64} * 1024 * 1024;
    settings = make_settings(options);
    settings.options.create_if_missing = true;
    ASSERT_TRUE(::rocksdb::DB::Open(settings.options, folder.path(), &db).ok());
    settings.hints->use(false);
    database =
        std::make_shared<Database>(std::unique_ptr<::rocksdb::DB>(db), folder.path(), settings);
    for (int i = 1000; i < 1200; ++i) keys.push_back(std::to_string(i));
  }

  void put(const std::string& key, std::size_t size_bytes) {
    std::string value = std::to_string(random.next());
    value.resize(size_bytes, 'v');
    ASSERT_TRUE(db->Put({}, key, value).ok());
  }
  void put_all_and_flush(std::size_t size_bytes) {
    for (const std::string& key : keys) put(key, size_bytes);
    ASSERT_TRUE(db->Flush({}).ok());
  }
  ::rocksdb::Status change_something() {
    const std::size_t at = random.below(keys.size() - 10);
    for (int i = 0; i < 20; ++i) put(keys[random.below(keys.size())], random.below(3000));
    const std::uint64_t kind = random.below(20);
    if (kind < 3) return db->Flush({});
    if (kind < 10) return db->DeleteRange({}, db->DefaultColumnFamily(), keys[at], keys[at + kind]);
    if (kind > 10) return db->Delete({}, keys[at]);
    ::rocksdb::CompactRangeOptions moves_blobs;
    moves_blobs.blob_garbage_collection_policy = ::rocksdb::BlobGarbageCollectionPolicy::kForce;
    moves_blobs.blob_garbage_collection_age_cutoff = 1;
    return db->CompactRange(moves_blobs, nullptr, nullptr);
  }
  std::ptrdiff_t count_read(std::size_t bytes_max = SIZE_MAX) const {
    ::rocksdb::ManagedSnapshot now(db);
    return std::ranges::count_if(bulk_read({*db, *now.snapshot()}, keys, bytes_max),
                                 [](const auto& value) { return value.has_value(); });
  }
  std::filesystem::path blob_file() const {
    for (const auto& file : std::filesystem::directory_iterator(folder.path())) {
      if (file.path().extension() == ".blob") return file.path();
    }
    return {};
  }

  support::TemporaryFolder folder;
  RocksdbSettings settings;
  ::rocksdb::DB* db = nullptr;
  std::shared_ptr<Database> database;
  std::vector<std::string> keys;
  Prng random{support::first_seed()};
};

TEST_F(BulkReadTest, ReadsBlobsTablesAndTheMemtableWithoutLookups) {
  put_all_and_flush(2000);
  put(keys[3], 10);
  put(keys[4], 5000);
  ASSERT_TRUE(db->Flush({}).ok());
  put(keys[5], 5000);
  EXPECT_EQ(count_read(), 200);
}

TEST_F(BulkReadTest, SharesAnOpenBlobFileUntilItIsDeleted) {
  put_all_and_flush(2000);
  const std::uint64_t number = std::stoull(blob_file().stem());
  std::string value;
  ASSERT_TRUE(db->Get({}, keys[0], &value).ok());
  const std::weak_ptr file = open_blob_file(*db, number);
  EXPECT_FALSE(file.expired());
  EXPECT_EQ(open_blob_file(*db, number), file.lock());
  EXPECT_EQ(count_read(), 200);
  put_all_and_flush(2000);
  ASSERT_TRUE(db->CompactRange({}, nullptr, nullptr).ok());
  EXPECT_TRUE(support::eventually([&] { return open_blob_file(*db, number) == nullptr; }));
  EXPECT_TRUE(support::eventually([&] { return file.expired(); }));
}

TEST_F(BulkReadTest, ItsLimitCountsDecompressedBytes) {
  put_all_and_flush(10'000);
  EXPECT_EQ(count_read(105'000), 10);
}

TEST_F(BulkReadTest, AMultiGetAgreesWithGetsInEverySnapshot) {
  std::vector<std::unique_ptr<DatabaseView>> views(4);
  for (int step = 0; step < 400; ++step) {
    ASSERT_TRUE(change_something().ok());
    auto& view = views[random.below(views.size())];
    if (view == nullptr || random.below(3) == 0)
      view = std::make_unique<DatabaseView>(database, DatabaseView::Of::snapshot);
    std::vector<std::string> asked = keys;
    std::erase_if(asked, [this](const auto&) { return random.below(4) == 0; });
    if (random.below(10) == 0) asked[10] = asked[random.below(20)];
    const std::size_t bytes_max = random.below(400'000);
    ASSERT_TRUE(view->multi_get(asked, bytes_max).value() ==
                view->StateView::multi_get(asked, bytes_max).value())
        << "step " << step;
  }
}

TEST_F(BulkReadTest, EveryFlippedByteOfARecordFailsTheRead) {
  put_all_and_flush(2000);
  const DatabaseView view(database, DatabaseView::Of::snapshot);
  const auto flip = [this](std::streamoff offset) {
    std::fstream bytes(blob_file(), std::ios::in | std::ios::out | std::ios::binary);
    const int byte = bytes.seekg(offset).get();
    bytes.seekp(offset).put(static_cast<char>(byte ^ 1));
  };
  for (std::streamoff offset = 1000; offset < 1200; ++offset) {
    flip(offset);
    const auto values = view.multi_get(keys, SIZE_MAX);
    ASSERT_FALSE(values.has_value()) << offset;
    EXPECT_EQ(values.error().code, Code::corrupt);
    flip(offset);
  }
}

TEST_F(BulkReadTest, ARepeatedListIsCachedButAScanReadsTheFiles) {
  put_all_and_flush(2000);
  keys.resize(10);
  const DatabaseView view(database, DatabaseView::Of::snapshot);
  const auto values = view.multi_get(keys, SIZE_MAX).value();
  ASSERT_EQ(view.multi_get(keys, SIZE_MAX).value(), values);
  EXPECT_EQ(view.multi_get(keys, 7000).value().size(), 3U);
  std::filesystem::resize_file(blob_file(), 50);
  const auto cached = view.multi_get(keys, SIZE_MAX);
  ASSERT_TRUE(cached.has_value());
  EXPECT_EQ(*cached, values);
  const DatabaseView scan(database, DatabaseView::Of::snapshot, DatabaseView::Cache::bypass);
  EXPECT_FALSE(scan.multi_get(keys, SIZE_MAX).has_value());
}

TEST_F(BulkReadTest, ATruncatedOrMissingBlobFileFailsTheRead) {
  put_all_and_flush(2000);
  const DatabaseView view(database, DatabaseView::Of::snapshot);
  std::filesystem::resize_file(blob_file(), 5000);
  EXPECT_FALSE(view.multi_get(keys, SIZE_MAX).has_value());
  std::filesystem::remove(blob_file());
  EXPECT_FALSE(view.multi_get(keys, SIZE_MAX).has_value());
}

}  // namespace
}  // namespace aspen::storage::rocksdb
