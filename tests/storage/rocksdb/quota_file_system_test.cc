#include "node/storage/rocksdb/quota_file_system.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <sys/resource.h>
#include <csignal>
#include <filesystem>
#include <string>

#include "node/storage/rocksdb/settings.h"
#include "tests/support/temporary_folder.h"

namespace aspen::storage::rocksdb {
namespace {

TEST(QuotaFileSystem, TheInfoLogOutlivesAFullDisk) {
  const support::TemporaryFolder folder;
  const std::string path = folder.path() + "/LOG";
  std::shared_ptr<::rocksdb::Logger> logger;
  ASSERT_TRUE(
      with_quotas(::rocksdb::FileSystem::Default())->NewLogger(path, {}, &logger, nullptr).ok());
  logger->SetInfoLogLevel(::rocksdb::WARN_LEVEL);
  ::rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &before), 0);
  const ::rlimit no_room{0, before.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  const int limited = ::setrlimit(RLIMIT_FSIZE, &no_room);
  for (int line = 0; line < 3; ++line) {
    ::rocksdb::Warn(logger, "a line that finds no room");
    logger->Flush();
  }
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &before), 0);
  ASSERT_EQ(std::signal(SIGXFSZ, handler), SIG_IGN);
  EXPECT_EQ(limited, 0);
  EXPECT_EQ(std::filesystem::file_size(path), 0U);
  ::rocksdb::Warn(logger, "a line that does");
  logger->Flush();
  EXPECT_GT(std::filesystem::file_size(path), 0U);
}

class NoSpaceForOptions final : public ::rocksdb::FileSystemWrapper {
 public:
  NoSpaceForOptions() : FileSystemWrapper(::rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "NoSpaceForOptions"; }

  ::rocksdb::IOStatus NewWritableFile(const std::string& name,
                                      const ::rocksdb::FileOptions& options,
                                      std::unique_ptr<::rocksdb::FSWritableFile>* file,
                                      ::rocksdb::IODebugContext* debug) override {
    if (name.find("/OPTIONS-") != std::string::npos) return ::rocksdb::IOStatus::NoSpace();
    return target()->NewWritableFile(name, options, file, debug);
  }
};

// From RocksDB 8.8 on, this is not the default.
TEST(QuotaFileSystem, OptionsChangeWithoutSpaceForTheOptionsFile) {
  const support::TemporaryFolder folder;
  const auto env = ::rocksdb::NewCompositeEnv(std::make_shared<NoSpaceForOptions>());
  RocksdbOptions wanted;
  wanted.memory_bytes = limits::state_store_memory_bytes_min;
  wanted.env = env.get();
  RocksdbSettings settings = make_settings(wanted);
  settings.options.create_if_missing = true;
  ::rocksdb::DB* opened = nullptr;
  ASSERT_TRUE(::rocksdb::DB::Open(settings.options, folder.path(), &opened).ok());
  const std::unique_ptr<::rocksdb::DB> db(opened);
  EXPECT_TRUE(db->SetOptions({{"enable_blob_garbage_collection", "true"}}).ok());
}

}  // namespace
}  // namespace aspen::storage::rocksdb
