#include "node/storage/rocksdb/quota_file_system.h"

#include <cerrno>
#include <cstring>
#include <string>
#include <utility>

namespace aspen::storage::rocksdb {
namespace {

using ::rocksdb::FileOptions;
using ::rocksdb::FSWritableFile;
using ::rocksdb::FSWritableFileOwnerWrapper;
using ::rocksdb::IODebugContext;
using ::rocksdb::IOOptions;
using ::rocksdb::IOStatus;
using ::rocksdb::Slice;

// The library keeps the system's words and drops the number.
IOStatus known(IOStatus status) {
  static const std::string words = std::strerror(EDQUOT);
  if (!status.IsIOError() || status.IsNoSpace()) return status;
  if (!status.ToString().contains(words)) return status;
  IOStatus full = IOStatus::NoSpace(words);
  full.SetRetryable(true);
  return full;
}

class QuotaFile final : public FSWritableFileOwnerWrapper {
 public:
  using Base = FSWritableFileOwnerWrapper;
  using Base::Base;

  IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
    return known(Base::Append(data, options, debug));
  }
  IOStatus Append(const Slice& data, const IOOptions& options,
                  const ::rocksdb::DataVerificationInfo& verification,
                  IODebugContext* debug) override {
    return known(Base::Append(data, options, verification, debug));
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    return known(Base::Close(options, debug));
  }
  IOStatus Flush(const IOOptions& options, IODebugContext* debug) override {
    return known(Base::Flush(options, debug));
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    return known(Base::Sync(options, debug));
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return known(Base::Fsync(options, debug));
  }
};

// Drops what it cannot write.
class LossyFile final : public FSWritableFileOwnerWrapper {
 public:
  using Base = FSWritableFileOwnerWrapper;
  using Base::Base;

  IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
    Base::Append(data, options, debug).PermitUncheckedError();
    return IOStatus::OK();
  }
  IOStatus Append(const Slice& data, const IOOptions& options,
                  const ::rocksdb::DataVerificationInfo& /*verification*/,
                  IODebugContext* debug) override {
    return Append(data, options, debug);
  }
};

class LossyFileSystem final : public ::rocksdb::FileSystemWrapper {
 public:
  using Base = ::rocksdb::FileSystemWrapper;
  using Base::Base;

  const char* Name() const override { return "LossyFileSystem"; }

  IOStatus NewWritableFile(const std::string& name, const FileOptions& options,
                           std::unique_ptr<FSWritableFile>* file, IODebugContext* debug) override {
    IOStatus status = Base::NewWritableFile(name, options, file, debug);
    if (status.ok()) *file = std::make_unique<LossyFile>(std::move(*file));
    return status;
  }
};

class QuotaFileSystem final : public ::rocksdb::FileSystemWrapper {
 public:
  using Base = ::rocksdb::FileSystemWrapper;
  using Base::Base;

  const char* Name() const override { return "QuotaFileSystem"; }

  IOStatus NewWritableFile(const std::string& name, const FileOptions& options,
                           std::unique_ptr<FSWritableFile>* file, IODebugContext* debug) override {
    return watched(Base::NewWritableFile(name, options, file, debug), *file);
  }
  IOStatus ReopenWritableFile(const std::string& name, const FileOptions& options,
                              std::unique_ptr<FSWritableFile>* file,
                              IODebugContext* debug) override {
    return watched(Base::ReopenWritableFile(name, options, file, debug), *file);
  }
  // The line after one that could not be written fails an assertion in Debian's RocksDB 7.8.
  IOStatus NewLogger(const std::string& name, const IOOptions& options,
                     std::shared_ptr<::rocksdb::Logger>* logger, IODebugContext* debug) override {
    LossyFileSystem lossy(target_);
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): the wrapper's would bypass NewWritableFile()
    return known(lossy.FileSystem::NewLogger(name, options, logger, debug));
  }
  IOStatus CreateDir(const std::string& name, const IOOptions& options,
                     IODebugContext* debug) override {
    return known(Base::CreateDir(name, options, debug));
  }
  IOStatus CreateDirIfMissing(const std::string& name, const IOOptions& options,
                              IODebugContext* debug) override {
    return known(Base::CreateDirIfMissing(name, options, debug));
  }
  IOStatus RenameFile(const std::string& from, const std::string& to, const IOOptions& options,
                      IODebugContext* debug) override {
    return known(Base::RenameFile(from, to, options, debug));
  }
  IOStatus LinkFile(const std::string& from, const std::string& to, const IOOptions& options,
                    IODebugContext* debug) override {
    return known(Base::LinkFile(from, to, options, debug));
  }

 private:
  static IOStatus watched(IOStatus status, std::unique_ptr<FSWritableFile>& file) {
    if (status.ok()) file = std::make_unique<QuotaFile>(std::move(file));
    return known(std::move(status));
  }
};

}  // namespace

std::shared_ptr<::rocksdb::FileSystem> with_quotas(
    const std::shared_ptr<::rocksdb::FileSystem>& base) {
  return std::make_shared<QuotaFileSystem>(base);
}

}  // namespace aspen::storage::rocksdb
