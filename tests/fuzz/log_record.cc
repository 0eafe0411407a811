// The parts of the log's segments, with right checksums. The first byte chooses the decoder. The
// law: what is accepted comes back.
#include <array>
#include <cstring>

#include "node/base/checksum.h"
#include "node/base/limits.h"
#include "node/storage/wal/format.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::log_record {
namespace {

using namespace storage::wal;

constexpr std::uint64_t salt = 7;

std::string joined(const EncodedRecord& record) {
  std::string text;
  for (const std::string_view part : record.parts) text.append(part);
  return text;
}

// The record as recovery finds it, and the batch in its body.
Result<BatchBody> decode_record(std::string_view text) {
  const auto header = find_record(text, 0, 0, salt);
  ASPEN_ASSERT(header.has_value());
  ASPEN_ASSERT(record_intact(*header, text, salt));
  return decode_batch(*header, Bytes(text));
}

void check_batch(std::string_view body) {
  RecordEncoder encoder;
  comes_back(joined(encoder.body({}, body, salt)), decode_record,
             [&encoder](const BatchBody& batch) {
               const LogBatch state{batch.truncate_from, batch.hard_state, {}, batch.reset};
               return joined(encoder.batch({}, state, batch.entries, salt));
             });
}

void check_header(std::string_view text) {
  std::string block(text);
  block.resize(header_block_bytes - sizeof(std::uint64_t), '\0');
  Writer sum;
  sum.u64(checksum64(block));
  comes_back(block + sum.take(), decode_header, encode_header);
}

constexpr std::array<void (*)(std::string_view), 4> checks{
    check_batch, [](std::string_view text) { comes_back(text, decode_mark, encode_mark); },
    [](std::string_view text) { comes_back(text, decode_hint, encode_hint); }, check_header};

std::string batch_text(const LogBatch& batch) {
  RecordEncoder encoder;
  const std::string record = joined(encoder.batch({}, batch, batch.entries, salt));
  return record.substr(record_header_bytes);
}

std::vector<std::string> seeds() {
  const Entry config{{Term(1), Index(1)}, EntryKind::config, Bytes("configuration")};
  const HardState state{Term(3), PeerId{NodeId(7), {1, 2}}};
  const std::vector<Entry> entries{{{Term(2), Index(9)}, EntryKind::command, Bytes("put")},
                                   {{Term(3), Index(10)}, EntryKind::blank, {}}};
  SegmentHeader header;
  header.generation = 2;
  header.segment_bytes = limits::log_segment_bytes_min;
  return {input_of({0}, batch_text({Index(9), state, entries})),
          input_of({0}, batch_text({{}, state, {}, LogReset{{Term(2), Index(8)}, config}})),
          input_of({1}, encode_mark({{Term(2), Index(8)}, 2, state, config})),
          input_of({2}, encode_hint(3)), input_of({3}, encode_header(header).substr(0, 100))};
}

void attempt(std::string_view input) {
  Reader in(input);
  checks[in.u8() % checks.size()](in.rest());
}

const Target target{"log_record", seeds, attempt};

}  // namespace
}  // namespace aspen::fuzz::log_record
