#include "node/storage/rocksdb/open_blob_files.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "node/base/assert.h"

namespace aspen::storage::rocksdb {
namespace {

using ::rocksdb::FSRandomAccessFile;

class SharedBlobFiles final : public ::rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "SharedBlobFiles"; }

  ::rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                          const ::rocksdb::FileOptions& options,
                                          std::unique_ptr<FSRandomAccessFile>* file,
                                          ::rocksdb::IODebugContext* debug) override {
    ::rocksdb::IOStatus status = FileSystemWrapper::NewRandomAccessFile(path, options, file, debug);
    if (status.ok() && path.ends_with(".blob"))
      *file = std::make_unique<Listed>(*this, path, std::move(*file));
    return status;
  }

  [[nodiscard]] std::shared_ptr<FSRandomAccessFile> find(const std::string& path) const {
    const std::lock_guard lock(mutex_);
    const auto found = files_.find(path);
    return found == files_.end() ? nullptr : found->second;
  }

 private:
  using Files = std::multimap<std::string, std::shared_ptr<FSRandomAccessFile>>;

  // In `files_` while it lives.
  class Listed final : public ::rocksdb::FSRandomAccessFileWrapper {
   public:
    Listed(SharedBlobFiles& owner, const std::string& path,
           std::shared_ptr<FSRandomAccessFile> file)
        : FSRandomAccessFileWrapper(file.get()), owner_(owner), file_(std::move(file)) {
      const std::lock_guard lock(owner_.mutex_);
      entry_ = owner_.files_.emplace(path, file_);
    }
    ~Listed() override {
      const std::lock_guard lock(owner_.mutex_);
      owner_.files_.erase(entry_);
    }
    Listed(const Listed&) = delete;
    Listed& operator=(const Listed&) = delete;

   private:
    SharedBlobFiles& owner_;
    const std::shared_ptr<FSRandomAccessFile> file_;  // so that it closes outside the lock
    Files::iterator entry_;
  };

  mutable std::mutex mutex_;
  Files files_;
};

}  // namespace

std::shared_ptr<::rocksdb::FileSystem> with_shared_blob_files(
    const std::shared_ptr<::rocksdb::FileSystem>& base) {
  return std::make_shared<SharedBlobFiles>(base);
}

std::shared_ptr<const FSRandomAccessFile> open_blob_file(::rocksdb::DB& db, std::uint64_t number) {
  constexpr std::size_t digits_min = 6;
  const std::string digits = std::to_string(number);
  const std::string zeros(digits_min - std::min(digits.size(), digits_min), '0');
  const std::string path = db.GetName() + "/" + zeros + digits + ".blob";
  const auto* files = dynamic_cast<const SharedBlobFiles*>(db.GetFileSystem());
  ASPEN_ASSERT(files != nullptr);
  if (auto shared = files->find(path)) return shared;
  static const ::rocksdb::FileOptions options;
  std::unique_ptr<FSRandomAccessFile> file;
  if (!files->target()->NewRandomAccessFile(path, options, &file, nullptr).ok()) return nullptr;
  return file;
}

}  // namespace aspen::storage::rocksdb
