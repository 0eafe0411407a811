// The contract of BackupStore, and the library's typed results on top of it. The cases run in a
// temporary folder, or in the bucket that s3_store_test.py names in ASPEN_TEST_BUCKET.
#include "node/backup/store.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <variant>

#include "node/backup/backups.h"
#include "node/backup/keys.h"
#include "node/storage/snapshot/container.h"
#include "tests/storage/data_directory/sample_snapshot.h"

namespace aspen::backup {
namespace {

constexpr const char* first_backup = "aspen-20310401T000000Z.db";
constexpr const char* second_backup = "aspen-20310402T000000Z.db";
constexpr ClusterId sample_cluster(5);

// The parameter says whether the store has a key.
class StoreContract : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    const char* const bucket = std::getenv("ASPEN_TEST_BUCKET");
    location_ = (bucket == nullptr ? "" : bucket) + folder_.path() + "/backups";
    if (GetParam()) {
      const std::string key_file = folder_.path() + "/key";
      ASSERT_TRUE(generate_key(key_file).value().starts_with("age1"));
      ::setenv(backup_key_variable, key_file.c_str(), 1);
    }
    store_ = open_store(location_).value();
    ASSERT_EQ(store_->is_local(), bucket == nullptr);
    ASSERT_TRUE(store_->prepare().has_value());
  }
  void TearDown() override { ::unsetenv(backup_key_variable); }

  // A verified snapshot that is not published yet.
  std::unique_ptr<SnapshotWriter> upload(const std::string& name, ClusterId id = sample_cluster) {
    const support::TemporaryFolder samples;
    data_directory::save_sample(samples.path() + "/sample", id);
    std::ifstream file(samples.path() + "/sample", std::ios::binary);
    auto writer = store_->create_snapshot(store_->path_of(name), {}).value();
    EXPECT_TRUE(writer->append(std::string(std::istreambuf_iterator<char>(file), {})).has_value());
    EXPECT_EQ(writer->verify().value().cluster, id);
    return writer;
  }
  std::string read(const std::string& name) {
    const auto file = store_->files().open(store_->path_of(name), OpenMode::existing).value();
    std::string content(file->size_bytes().value(), '\0');
    EXPECT_EQ(file->read(0, content).value(), content.size());
    return content;
  }

  support::TemporaryFolder folder_;
  std::string location_;
  std::unique_ptr<BackupStore> store_;
};

TEST_P(StoreContract, AMissingLocationIsEmpty) {
  const auto store = open_store(location_ + "/missing").value();
  EXPECT_TRUE(store->list().value().backups.empty());
  const std::string path = store->path_of(first_backup);
  const Failure failure =
      store->read_failure(path, store->files().open(path, OpenMode::existing).error());
  EXPECT_EQ(failure.code, Code::not_found);
  EXPECT_EQ(failure.message, path + ": no such file");
}

TEST_P(StoreContract, WriteReplacesAndRemoveIsIdempotent) {
  const std::string name = change_log_name({"", 1, 2});
  ASSERT_TRUE(store_->write(name, "old").has_value());
  ASSERT_TRUE(store_->write(name, "new").has_value());
  EXPECT_EQ(read(name), "new");
  EXPECT_EQ(store_->list().value().changes.size(), 1U);
  EXPECT_TRUE(store_->remove(name).has_value());
  EXPECT_TRUE(store_->remove(name).has_value());
  EXPECT_TRUE(store_->list().value().changes.empty());
}

TEST_P(StoreContract, OnlyUnencryptedFilesOpenWithoutTheKey) {
  ASSERT_TRUE(store_->write(first_backup, "data").has_value());
  ASSERT_TRUE(store_->write_unencrypted(catalog_name, "catalog").has_value());
  ::unsetenv(backup_key_variable);
  store_ = open_store(location_).value();
  EXPECT_EQ(read(catalog_name), "catalog");
  const auto opened = store_->files().open(store_->path_of(first_backup), OpenMode::existing);
  EXPECT_EQ(opened ? Code::ok : opened.error().code, GetParam() ? Code::unauthenticated : Code::ok);
}

TEST_P(StoreContract, ListsOnlyItsOwnFilesInOrder) {
  for (const char* const name : {second_backup, first_backup, catalog_name}) {
    ASSERT_TRUE(store_->write_unencrypted(name, "12345").has_value());
  }
  const auto nested = open_store(location_ + "/nested").value();
  ASSERT_TRUE(nested->prepare().has_value());
  ASSERT_TRUE(nested->write(first_backup, "other").has_value());
  const Listing listing = store_->list().value();
  ASSERT_EQ(listing.backups.size(), 2U);
  EXPECT_EQ(listing.backups[0].name, first_backup);
  EXPECT_EQ(listing.backups[1].size_bytes, 5U);
}

TEST_P(StoreContract, ASnapshotIsInvisibleUntilItIsPublished) {
  upload(second_backup).reset();
  const auto writer = upload(first_backup);
  EXPECT_TRUE(store_->list().value().backups.empty());
  ASSERT_TRUE(writer->publish().has_value());
  EXPECT_EQ(store_->list().value().backups.size(), 1U);
}

TEST_P(StoreContract, ASnapshotNeverReplacesAnother) {
  const std::string path = store_->path_of(first_backup);
  const auto slower = upload(first_backup, ClusterId(6));
  ASSERT_TRUE(upload(first_backup)->publish().has_value());
  const Result<void> published = slower->publish();
  ASSERT_FALSE(published.has_value());
  EXPECT_EQ(published.error().code, Code::already_exists);
  EXPECT_EQ(store_->create_snapshot(path, {}).error().code, Code::already_exists);
  EXPECT_EQ(snapshot::verify_container(store_->files(), path).value().cluster, sample_cluster);
}

TEST_P(StoreContract, OperationsReturnTypedResults) {
  constexpr std::int64_t revision = data_directory::sample_revision;
  ASSERT_TRUE(upload(first_backup)->publish().has_value());
  const UnixSeconds later = backup_time(second_backup);
  ASSERT_TRUE(store_->write(change_log_name({"", revision, revision + 1, later}), "x").has_value());
  const BackupList list = list_backups(location_).value();
  ASSERT_EQ(list.backups.size(), 1U);
  EXPECT_EQ(list.backups[0].cluster, sample_cluster);
  EXPECT_EQ(list.window.value().from, backup_time(first_backup));
  EXPECT_EQ(list.window.value().until, later);
  const VerifiedSnapshot verified = verify_snapshot(store_->path_of(first_backup), {}).value();
  EXPECT_EQ(std::get<snapshot::Manifest>(verified).revision, revision);
}

INSTANTIATE_TEST_SUITE_P(Encrypted, StoreContract, testing::Bool());

}  // namespace
}  // namespace aspen::backup
