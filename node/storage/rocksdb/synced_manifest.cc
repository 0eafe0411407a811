#include "node/storage/rocksdb/synced_manifest.h"

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include <rocksdb/env.h>

#include "node/base/bytes.h"
#include "node/port/files.h"
#include "node/storage/rocksdb/crc32c.h"

namespace aspen::storage::rocksdb {
namespace {

using ::rocksdb::IODebugContext;
using ::rocksdb::IOOptions;
using ::rocksdb::IOStatus;

constexpr const char* synced_file = "/SYNCED";

struct ManifestPrefix {
  std::string name;
  std::uint64_t size_bytes = 0;
  std::uint32_t checksum = 0;
};

std::string encode_prefix(const ManifestPrefix& synced) {
  Writer out;
  out.bytes(synced.name).u64(synced.size_bytes).u32(synced.checksum);
  return out.u32(extend_crc32c(0, out.view())).take();
}

std::optional<ManifestPrefix> decode_prefix(std::string_view text) {
  Reader in(text);
  ManifestPrefix synced{std::string(in.bytes()), in.u64(), in.u32()};
  if (encode_prefix(synced) != text) return std::nullopt;
  return synced;
}

class RecordedManifest final : public ::rocksdb::FSWritableFileOwnerWrapper {
 public:
  using Base = ::rocksdb::FSWritableFileOwnerWrapper;

  RecordedManifest(std::unique_ptr<::rocksdb::FSWritableFile> file,
                   std::shared_ptr<::rocksdb::FileSystem> files, const std::string& path)
      : Base(std::move(file)),
        files_(std::move(files)),
        record_path_(directory_of(path) + synced_file),
        written_{path.substr(path.rfind('/') + 1)} {}

  IOStatus Append(const ::rocksdb::Slice& data, const IOOptions& options,
                  IODebugContext* debug) override {
    written_.size_bytes += data.size();
    written_.checksum = extend_crc32c(written_.checksum, {data.data(), data.size()});
    IOStatus status = Base::Append(data, options, debug);
    failed_ = failed_ || !status.ok();
    return status;
  }
  IOStatus Append(const ::rocksdb::Slice& data, const IOOptions& options,
                  const ::rocksdb::DataVerificationInfo&, IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    return record(Base::Sync(options, debug));
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return record(Base::Fsync(options, debug));
  }

 private:
  // The first sync is skipped: the file is not current yet, or is the copy for a checkpoint.
  IOStatus record(IOStatus synced) {
    failed_ = failed_ || !synced.ok();
    if (failed_ || std::exchange(first_sync_, false)) return synced;
    ::rocksdb::WriteStringToFile(files_.get(), encode_prefix(written_), record_path_)
        .PermitUncheckedError();
    return synced;
  }

  const std::shared_ptr<::rocksdb::FileSystem> files_;
  const std::string record_path_;
  ManifestPrefix written_;
  bool first_sync_ = true;
  bool failed_ = false;  // the content of the file is unknown
};

}  // namespace

std::unique_ptr<::rocksdb::FSWritableFile> synced_manifest(
    std::unique_ptr<::rocksdb::FSWritableFile> file, std::shared_ptr<::rocksdb::FileSystem> files,
    const std::string& path) {
  return std::make_unique<RecordedManifest>(std::move(file), std::move(files), path);
}

::rocksdb::Status verify_manifest(::rocksdb::Env& env, const std::string& database) {
  // Opening the database reports a CURRENT or MANIFEST that cannot be read.
  const auto read = [&env](const std::string& path) -> std::optional<std::string> {
    std::string text;
    if (!::rocksdb::ReadFileToString(&env, path, &text).ok()) return std::nullopt;
    return text;
  };
  const auto synced = decode_prefix(read(database + synced_file).value_or(""));
  if (!synced || read(database + "/CURRENT") != synced->name + "\n") return {};
  const std::string path = database + "/" + synced->name;
  const auto manifest = read(path);
  if (!manifest) return {};
  const auto begin = std::string_view(*manifest).substr(0, synced->size_bytes);
  if (begin.size() < synced->size_bytes) return ::rocksdb::Status::Corruption(path, "truncated");
  if (extend_crc32c(0, begin) == synced->checksum) return {};
  return ::rocksdb::Status::Corruption(path, "checksum mismatch");
}

}  // namespace aspen::storage::rocksdb
