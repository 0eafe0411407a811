#include "node/storage/rocksdb/portable_manifest.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/bytes.h"
#include "node/storage/rocksdb/blob_file.h"

namespace aspen::storage::rocksdb {
namespace {

using ::rocksdb::IODebugContext;
using ::rocksdb::IOOptions;
using ::rocksdb::IOStatus;

// ---- version edits (RocksDB's db/version_edit.cc)

constexpr std::size_t key_trailer_bytes = 8;          // the type, then the sequence number
constexpr std::uint8_t highest_portable_type = 0x16;  // kTypeWideColumnEntity

// Skips a field other than a new table. False if a state store never writes it before one.
bool skip_field(std::uint64_t tag, Reader& in) {
  constexpr std::uint64_t comparator = 1;
  constexpr std::uint64_t deleted_table = 6;
  constexpr std::uint64_t ignorable = 1U << 13U;
  // The numbers of logs, files, sequences and column families.
  constexpr std::uint64_t numbers[] = {2, 3, 4, 9, 10, 203};
  if (tag == comparator || (tag & ignorable) != 0) {
    static_cast<void>(in.bytes());
    return true;
  }
  if (tag == deleted_table) static_cast<void>(in.varint());
  static_cast<void>(in.varint());
  return tag == deleted_table || std::ranges::count(numbers, tag) > 0;
}

// Returns the table's smallest key.
std::string_view read_new_table(Reader& in) {
  constexpr std::uint64_t no_more_fields = 1;
  for (int i = 0; i < 3; ++i) static_cast<void>(in.varint());  // level, number, size
  const std::string_view smallest = in.bytes();
  static_cast<void>(in.bytes());                               // largest
  for (int i = 0; i < 2; ++i) static_cast<void>(in.varint());  // sequence numbers
  while (in.varint() != no_more_fields && in.ok()) static_cast<void>(in.bytes());
  return smallest;
}

// Whether the edit has changed.
bool replace_key_types(std::string& edit) {
  constexpr std::uint64_t new_table = 103;
  bool changed = false;
  Reader in(edit);
  while (in.ok() && in.left() > 0) {
    if (const std::uint64_t tag = in.varint(); tag != new_table) {
      if (!skip_field(tag, in)) break;
      continue;
    }
    const std::string_view key = read_new_table(in);
    if (!in.ok() || key.size() < key_trailer_bytes) break;
    const auto key_at = static_cast<std::size_t>(key.data() - edit.data());
    char& type = edit[key_at + key.size() - key_trailer_bytes];
    if (static_cast<std::uint8_t>(type) <= highest_portable_type) continue;
    type = highest_portable_type;
    changed = true;
  }
  return changed;
}

// ---- records (RocksDB's db/log_format.h): fragments that never cross the end of a block

constexpr std::size_t block_bytes = 32 * 1024;
constexpr std::size_t header_bytes = 7;  // checksum (4), length (2), kind (1)
using Fragment = std::span<char>;        // with its header

// The masked CRC-32C of the kind and the payload.
std::uint32_t checksum_of(Fragment fragment) {
  return masked_crc32c({&fragment[header_bytes - 1], fragment.size() - header_bytes + 1});
}

void rewrite_record(std::span<const Fragment> fragments) {
  std::string edit;
  for (const Fragment each : fragments) edit.append(each.begin() + header_bytes, each.end());
  if (!replace_key_types(edit)) return;
  // A checkpoint copies the MANIFEST. New checksums must not hide damage in it.
  for (const Fragment each : fragments) {
    if (Reader({each.data(), header_bytes}).u32() != checksum_of(each)) return;
  }
  std::size_t at = 0;
  for (const Fragment each : fragments) {
    at += edit.copy(each.data() + header_bytes, each.size() - header_bytes, at);
    const std::uint32_t checksum = checksum_of(each);
    std::memcpy(each.data(), &checksum, sizeof(checksum));
  }
}

// Rewrites the complete records of `bytes`, which begin at `offset` of the file. Returns their end.
std::size_t rewrite_records(std::span<char> bytes, std::size_t offset) {
  constexpr std::uint8_t first = 2;
  constexpr std::uint8_t middle = 3;
  std::vector<Fragment> fragments;
  std::size_t end = 0;
  for (std::size_t at = 0;;) {
    const std::size_t block_left = block_bytes - (offset + at) % block_bytes;
    if (block_left < header_bytes) at += block_left;
    if (at + header_bytes > bytes.size()) return end;
    Reader header({&bytes[at + 4], 3});
    const std::size_t size = header_bytes + header.u16();
    if (at + size > bytes.size()) return end;
    fragments.push_back(bytes.subspan(at, size));
    at += size;
    if (const std::uint8_t kind = header.u8(); kind == first || kind == middle) continue;
    rewrite_record(fragments);
    fragments.clear();
    end = at;
  }
}

// Holds back the start of a record until its end has been appended.
class ManifestFile final : public ::rocksdb::FSWritableFileOwnerWrapper {
 public:
  using Base = ::rocksdb::FSWritableFileOwnerWrapper;
  using Base::Base;

  IOStatus Append(const ::rocksdb::Slice& data, const IOOptions& options,
                  IODebugContext* debug) override {
    held_.append(data.data(), data.size());
    return pass(framed_ ? rewrite_records(held_, offset_) : held_.size(), options, debug);
  }
  IOStatus Append(const ::rocksdb::Slice& data, const IOOptions& options,
                  const ::rocksdb::DataVerificationInfo&, IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    const IOStatus passed = pass_all(options, debug);
    return passed.ok() ? Base::Sync(options, debug) : passed;
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    const IOStatus passed = pass_all(options, debug);
    return passed.ok() ? Base::Fsync(options, debug) : passed;
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    const IOStatus passed = pass_all(options, debug);
    const IOStatus closed = Base::Close(options, debug);
    return passed.ok() ? closed : passed;
  }

 private:
  IOStatus pass(std::size_t size_bytes, const IOOptions& options, IODebugContext* debug) {
    if (size_bytes == 0) return IOStatus::OK();
    IOStatus status = Base::Append({held_.data(), size_bytes}, options, debug);
    held_.erase(0, size_bytes);
    offset_ += size_bytes;
    return status;
  }
  // RocksDB syncs between records, so only the copy of a damaged file has anything left.
  IOStatus pass_all(const IOOptions& options, IODebugContext* debug) {
    framed_ = framed_ && held_.empty();
    return pass(held_.size(), options, debug);
  }

  std::string held_;
  std::size_t offset_ = 0;  // of held_ in the file
  bool framed_ = true;      // held_ begins with a record
};

}  // namespace

std::unique_ptr<::rocksdb::FSWritableFile> portable_manifest(
    std::unique_ptr<::rocksdb::FSWritableFile> file) {
  return std::make_unique<ManifestFile>(std::move(file));
}

}  // namespace aspen::storage::rocksdb
