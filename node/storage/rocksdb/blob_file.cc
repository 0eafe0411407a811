#include "node/storage/rocksdb/blob_file.h"

#include <lz4.h>

#include <algorithm>
#include <bit>
#include <memory>

#include <rocksdb/compression_type.h>

#include "node/base/bytes.h"
#include "node/storage/rocksdb/crc32c.h"

// See RocksDB's db/blob/blob_log_format.h, db/blob/blob_index.h and util/compression.h.
namespace aspen::storage::rocksdb {
namespace {

using ::rocksdb::Status;

constexpr std::uint32_t blob_magic = 2'395'959;
constexpr std::size_t checksum_bytes = 4;
constexpr std::uint8_t index_of_blob = 1;
constexpr std::size_t blob_footer_bytes = 32;  // magic, records, two expiries, checksum

// It has no checksum, and is the same in all files of a state store.
std::string blob_header() {
  constexpr std::uint32_t version = 1;
  constexpr std::uint32_t column_family = 0;
  constexpr std::uint8_t flags = 0;
  Writer out;
  out.u32(blob_magic).u32(version).u32(column_family).u8(flags).u8(::rocksdb::kLZ4Compression);
  return out.u64(0).u64(0).take();  // no expiry
}

struct BlobRecordHeader {
  explicit BlobRecordHeader(std::string_view text) {
    Reader in(text);
    const std::string_view covered = in.raw(blob_record_header_bytes - 2 * checksum_bytes);
    sound = in.u32() == masked_crc32c(covered);
    checksum = in.u32();
    Reader sizes(covered);
    key_bytes = sizes.u64();
    blob_bytes = sizes.u64();
  }
  bool sound;
  std::uint32_t checksum;  // of the key and the blob
  std::uint64_t key_bytes;
  std::uint64_t blob_bytes;
};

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
    const BlobRecordHeader header(read(blob_record_header_bytes));
    require(header.sound);
    require(masked_crc32c(read(header.key_bytes + header.blob_bytes)) == header.checksum);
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

BlobPlace decode_blob_index(std::size_t row, std::string_view index) {
  Reader in(index);
  const std::uint8_t kind = in.u8();
  const BlobPlace place{row, in.varint(), in.varint(), in.varint()};
  const bool known = kind == index_of_blob && in.u8() == ::rocksdb::kLZ4Compression && in.done();
  return known ? place : BlobPlace{row};
}

std::optional<std::string> decode_blob_record(std::string_view record, std::string_view key,
                                              std::size_t bytes_max) {
  Reader in(record);
  const BlobRecordHeader header(in.raw(blob_record_header_bytes));
  if (!header.sound || header.checksum != masked_crc32c(in.rest()) ||
      in.raw(header.key_bytes) != key || in.left() != header.blob_bytes) {
    return std::nullopt;
  }
  const std::uint64_t size = in.varint();
  if (!in.ok() || size > std::min<std::size_t>(bytes_max, LZ4_MAX_INPUT_SIZE)) return std::nullopt;
  std::string value(size, '\0');
  const int got = ::LZ4_decompress_safe(in.rest().data(), value.data(), static_cast<int>(in.left()),
                                        static_cast<int>(size));
  if (got != static_cast<int>(size)) return std::nullopt;
  return value;
}

Status verify_blob_file(::rocksdb::Env& env, const std::string& path) {
  std::uint64_t size_bytes = 0;
  std::unique_ptr<::rocksdb::SequentialFile> file;
  Status status = env.NewSequentialFile(path, &file, {});
  if (status.ok()) status = env.GetFileSize(path, &size_bytes);
  return status.ok() ? BlobReader(*file, size_bytes).verify() : status;
}

}  // namespace aspen::storage::rocksdb
