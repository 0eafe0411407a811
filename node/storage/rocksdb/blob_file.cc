#include "node/storage/rocksdb/blob_file.h"

#include <bit>
#include <memory>

#include <rocksdb/compression_type.h>

#include "node/base/bytes.h"
#include "node/storage/rocksdb/crc32c.h"

// The format is that of RocksDB's db/blob/blob_log_format.h.
namespace aspen::storage::rocksdb {
namespace {

using ::rocksdb::Status;

constexpr std::uint32_t blob_magic = 2'395'959;
constexpr std::size_t checksum_bytes = 4;
constexpr std::size_t record_header_bytes = 32;  // key size, value size, expiry, two checksums
constexpr std::size_t blob_footer_bytes = 32;    // magic, records, two expiries, checksum

// It has no checksum, and is the same in all files of a state store.
std::string blob_header() {
  constexpr std::uint32_t version = 1;
  constexpr std::uint32_t column_family = 0;
  constexpr std::uint8_t flags = 0;
  Writer out;
  out.u32(blob_magic).u32(version).u32(column_family).u8(flags).u8(::rocksdb::kLZ4Compression);
  return out.u64(0).u64(0).take();  // no expiry
}

class BlobReader {
 public:
  BlobReader(::rocksdb::SequentialFile& file, std::uint64_t size_bytes)
      : file_(file), left_(size_bytes) {}

  Status verify() {
    const std::string header = blob_header();
    require(read(header.size()) == header);
    while (status_.ok() && left_ > blob_footer_bytes) verify_record();
    const std::string_view footer = read(blob_footer_bytes);
    if (!status_.ok()) return status_;
    constexpr std::size_t covered = blob_footer_bytes - checksum_bytes;
    require(Reader(footer.substr(covered)).u32() == masked_crc32c(footer.substr(0, covered)));
    return status_;
  }

 private:
  void verify_record() {
    Reader header(read(record_header_bytes));
    const std::string_view sizes = header.raw(record_header_bytes - 2 * checksum_bytes);
    require(header.u32() == masked_crc32c(sizes));
    const std::uint32_t checksum = header.u32();
    Reader in(sizes);
    const std::uint64_t key_bytes = in.u64();
    require(masked_crc32c(read(key_bytes + in.u64())) == checksum);
  }
  // Valid until the next call; empty after a failure.
  std::string_view read(std::uint64_t size_bytes) {
    require(size_bytes <= left_);
    if (!status_.ok()) return {};
    left_ -= size_bytes;
    space_.resize(size_bytes);
    ::rocksdb::Slice got;
    status_ = file_.Read(size_bytes, &got, space_.data());
    require(got.size() == size_bytes);
    return status_.ok() ? got.ToStringView() : std::string_view();
  }
  void require(bool holds) {
    if (!holds && status_.ok()) status_ = Status::Corruption("damaged blob file");
  }

  ::rocksdb::SequentialFile& file_;
  std::uint64_t left_;
  std::string space_;
  Status status_;
};

}  // namespace

std::uint32_t masked_crc32c(std::string_view bytes) noexcept {
  return std::rotr(extend_crc32c(0, bytes), 15) + 0xa282ead8U;
}

Status verify_blob_file(::rocksdb::Env& env, const std::string& path) {
  std::uint64_t size_bytes = 0;
  std::unique_ptr<::rocksdb::SequentialFile> file;
  Status status = env.NewSequentialFile(path, &file, {});
  if (status.ok()) status = env.GetFileSize(path, &size_bytes);
  return status.ok() ? BlobReader(*file, size_bytes).verify() : status;
}

}  // namespace aspen::storage::rocksdb
