// The state store on a disk without room.
#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <atomic>
#include <cerrno>
#include <cstring>

#include "tests/storage/rocksdb/store_fixture.h"
#include "tests/support/eventually.h"
#include "tests/support/temporary_folder.h"

namespace aspen::contract::rocksdb_fixture {
namespace {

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
  ASSERT_TRUE(support::eventually([&] { return store->write(one_row("x", "1")).has_value(); }));
  ASSERT_TRUE(store->flush().has_value());
  ASSERT_TRUE(support::eventually([&] { return store->get_durable("x")->has_value(); }));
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

}  // namespace
}  // namespace aspen::contract::rocksdb_fixture
