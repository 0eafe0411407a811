// The records of RocksDB's blob files and the references to them, which lists decode themselves.
#include <string>
#include <string_view>
#include <vector>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/storage/rocksdb/blob_file.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::blob_record {
namespace {

using storage::rocksdb::decode_blob_index;
using storage::rocksdb::decode_blob_record;
using storage::rocksdb::masked_crc32c;

constexpr std::string_view key = "key";
constexpr std::size_t value_bytes_max = 4096;

std::string record_of(std::string_view blob) {
  const std::string head = Writer().u64(key.size()).u64(blob.size()).u64(0).take();
  const std::string body = std::string(key).append(blob);
  return Writer().raw(head).u32(masked_crc32c(head)).u32(masked_crc32c(body)).raw(body).take();
}

std::vector<std::string> seeds() {
  const std::string blob = Writer().varint(5).u8(5U << 4U).raw("value").take();  // LZ4 literals
  ASPEN_ASSERT(decode_blob_record(record_of(blob), key, value_bytes_max) == "value");
  return {blob, record_of(blob), Writer().u8(1).varint(9).varint(65).varint(7).u8(4).take()};
}

void attempt(std::string_view input) {
  if (decode_blob_index(0, input).file != 0)
    ASPEN_ASSERT(decode_blob_index(0, input.substr(0, input.size() - 1)).file == 0);
  for (std::string record : {std::string(input), record_of(input)}) {
    const auto value = decode_blob_record(record, key, value_bytes_max);
    if (!value) continue;
    ASPEN_ASSERT(value->size() <= value_bytes_max);
    ASPEN_ASSERT(!decode_blob_record(record, "kez", value_bytes_max));
    record[masked_crc32c(input) % record.size()] ^= 1;
    ASPEN_ASSERT(!decode_blob_record(record, key, value_bytes_max));
  }
}

const Target target{"blob_record", seeds, attempt};

}  // namespace
}  // namespace aspen::fuzz::blob_record
