// What a newer RocksDB writes into its MANIFEST about range deletions stays readable for 7.8.
#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/sst_partitioner.h>
#include <rocksdb/version.h>

#include <algorithm>

#include "node/base/limits.h"
#include "node/storage/rocksdb/settings.h"
#include "tests/support/checkout.h"
#include "tests/support/temporary_folder.h"

namespace aspen::storage::rocksdb {
namespace {

class PortableManifest : public ::testing::Test {
 protected:
  // So long that the record of two tables spans blocks.
  static std::string key(const char* start) { return start + std::string(9'000, '.'); }

  static std::string read(const std::string& path) {
    std::string text;
    EXPECT_TRUE(::rocksdb::ReadFileToString(::rocksdb::Env::Default(), path, &text).ok()) << path;
    return text;
  }
  // The end of key b2: the type that RocksDB 9.10 calls kTypeMaxValid, and the sequence number.
  static constexpr std::string_view new_type{".\x1a\x07\0\0\0\0\0\0", 9};
  static bool has_new_type(const std::string& manifest) {
    return manifest.find(new_type) != std::string::npos;
  }
  // The file that results if RocksDB appends `manifest` in pieces.
  std::string written(std::string_view manifest, std::size_t piece_bytes) {
    const std::string path = folder.path() + "/MANIFEST-000005";
    std::unique_ptr<::rocksdb::WritableFile> file;
    EXPECT_TRUE(settings.env->NewWritableFile(path, &file, {}).ok());
    for (std::size_t at = 0; at < manifest.size(); at += piece_bytes) {
      EXPECT_TRUE(file->Append(manifest.substr(at, piece_bytes)).ok());
    }
    EXPECT_TRUE(file->Close().ok());
    return read(path);
  }
  bool parses(const std::string& manifest) {
    ::rocksdb::Env* env = ::rocksdb::Env::Default();
    EXPECT_TRUE(WriteStringToFile(env, manifest, folder.path() + "/MANIFEST-000001").ok());
    EXPECT_TRUE(WriteStringToFile(env, "MANIFEST-000001\n", folder.path() + "/CURRENT").ok());
    std::vector<std::string> families;
    return ::rocksdb::DB::ListColumnFamilies({}, folder.path(), &families).ok();
  }
  // Merges the new rows and all above the bottom into one level.
  static void compact(::rocksdb::DB& db, int level) {
    ASSERT_TRUE(db.Flush({}).ok());
    std::vector<::rocksdb::LiveFileMetaData> tables;
    db.GetLiveFilesMetaData(&tables);
    std::vector<std::string> names;
    for (const auto& table : tables) {
      if (table.level <= level) names.push_back(table.name);
    }
    ::rocksdb::CompactionOptions options;
    options.compression = ::rocksdb::kNoCompression;
    ASSERT_TRUE(db.CompactFiles(options, names, level).ok());
  }

  support::TemporaryFolder folder;
  RocksdbSettings settings = [] {
    RocksdbOptions options;
    options.memory_bytes = limits::state_store_memory_bytes_min;
    return make_settings(options);
  }();
  // Of the database of the last test, written by RocksDB 9.10 on the default file system.
  const std::string sample = read(in_checkout("tests/storage/rocksdb/rocksdb-9.10.manifest"));
};

TEST_F(PortableManifest, ReplacesTheKeyTypeHoweverTheRecordsAreCut) {
  ASSERT_TRUE(has_new_type(sample));
  if (ROCKSDB_MAJOR < 8) {
    EXPECT_FALSE(parses(sample));
  }
  const std::string whole = written(sample, sample.size());
  EXPECT_FALSE(has_new_type(whole));
  EXPECT_EQ(whole.size(), sample.size());
  EXPECT_TRUE(parses(whole));
  for (const std::size_t piece_bytes : {1U, 7U, 4096U, 40'000U}) {
    EXPECT_TRUE(written(sample, piece_bytes) == whole) << piece_bytes;
  }
  EXPECT_TRUE(written(whole, 4096) == whole);
}

TEST_F(PortableManifest, CopiesADamagedOrTruncatedRecordAsItIs) {
  const std::size_t type_at = sample.find(new_type) + 1;
  std::string damaged = sample;
  damaged[type_at - 1] ^= 1;
  EXPECT_TRUE(written(damaged, 4096) == damaged);
  const std::string truncated = sample.substr(0, type_at + 20);
  EXPECT_TRUE(written(truncated, 4096) == truncated);
}

// Method: a range deletion spans two tables above the bottom level, and a second compaction cuts
// its output at the start of the second table, under a newer range deletion.
TEST_F(PortableManifest, ATableThatStartsInsideARangeDeletionKeepsItsRows) {
  ::rocksdb::Options options = settings.options;
  options.create_if_missing = true;
  options.disable_auto_compactions = true;
  options.sst_partitioner_factory = ::rocksdb::NewSstPartitionerFixedPrefixFactory(1);
  settings.hints->use(false);
  ::rocksdb::DB* opened = nullptr;
  ASSERT_TRUE(::rocksdb::DB::Open(options, folder.path(), &opened).ok());
  std::unique_ptr<::rocksdb::DB> db(opened);
  for (const char* old : {"a1", "b1", "b3", "c1"}) ASSERT_TRUE(db->Put({}, key(old), "").ok());
  compact(*db, 6);
  ASSERT_TRUE(db->DeleteRange({}, db->DefaultColumnFamily(), key("a"), key("c")).ok());
  for (const char* later : {"a2", "b2"}) ASSERT_TRUE(db->Put({}, key(later), "").ok());
  compact(*db, 5);
  ASSERT_TRUE(db->DeleteRange({}, db->DefaultColumnFamily(), key("a3"), key("b3")).ok());
  for (const char* last : {"a3", "b4"}) ASSERT_TRUE(db->Put({}, key(last), "").ok());
  compact(*db, 5);
  db.reset();

  std::string name = read(folder.path() + "/CURRENT");
  name.pop_back();
  EXPECT_FALSE(has_new_type(read(folder.path() + "/" + name)));
  ASSERT_TRUE(::rocksdb::DB::Open(options, folder.path(), &opened).ok());
  db.reset(opened);
  const std::unique_ptr<::rocksdb::Iterator> rows(db->NewIterator({}));
  std::string found;
  for (rows->SeekToFirst(); rows->Valid(); rows->Next()) found.append(rows->key().data(), 2);
  EXPECT_EQ(found, "a2a3b4c1");
}

}  // namespace
}  // namespace aspen::storage::rocksdb
