// A log's directory as a start finds it. The input tells what its segments hold; links and
// checksums are made right unless it wants them wrong, so that mutations reach what comes behind
// them:
//
//   generation of the first segment, then each segment: choices, first index, records, 0
//   a record: its kind and choices, where its file was synced (if chosen), its body
//
// The laws: the log is opened, or what is wrong with it is said; an opened one can be read from end
// to end, is found the same again, and takes entries.
#include <algorithm>
#include <span>

#include "node/storage/wal/recovery.h"
#include "node/storage/wal/segment_log.h"
#include "tests/contract/sim_file_system.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::log_recovery {
namespace {

using namespace storage::wal;
using contract::SimFileSystem;

constexpr std::size_t segments_max = 4;
constexpr std::uint64_t segment_bytes = limits::log_segment_bytes_min;

// Of a segment.
constexpr int generation_skipped = 1;
constexpr int chain_broken = 2;
constexpr int previous_broken = 4;
constexpr int cut_short = 8;
// Of a record, beside its kind.
constexpr int kind_bits = 3;
constexpr int previous_wrong = 4;
constexpr int synced_given = 8;
constexpr int damaged_after = 16;

SegmentLogOptions options() {
  SegmentLogOptions options;
  options.directory = "log";
  options.cluster = ClusterId(0xc1);
  options.self = {NodeId(0xa1), {0x1234, 0x5678}};
  options.segment_bytes = segment_bytes;
  options.preparation = Preparation::in_line;
  return options;
}

// Builds the files.
class Directory {
 public:
  explicit Directory(SimFileSystem& files) : files_(files) {}

  void build(Reader in) {
    std::uint64_t generation = in.varint();
    for (std::size_t i = 0; i < segments_max && in.ok() && in.left() > 0; ++i) {
      const int choice = in.u8();
      if ((choice & generation_skipped) != 0) ++generation;
      add_segment(in, choice, generation++);
    }
  }

 private:
  void add_segment(Reader& in, int choice, std::uint64_t generation) {
    SegmentHeader header;
    header.cluster = options().cluster;
    header.self = options().self;
    header.generation = generation;
    header.first_index = Index(in.varint());
    header.chain_start = chain_ + ((choice & chain_broken) != 0 ? 1 : 0);
    header.previous_bytes = (choice & previous_broken) != 0 ? in.u16() : tail_;
    header.segment_bytes = segment_bytes;
    file_ = encode_header(header);
    file_.resize(segment_bytes, '\0');
    tail_ = header_block_bytes;
    while (in.left() > 0 && add_record(in, generation)) {
    }
    if ((choice & cut_short) != 0) file_.resize(in.u16());
    files_.replace("log/" + segment_name(generation), file_);
  }

  // False at the segment's end. A hint is overwritten by the next record.
  bool add_record(Reader& in, std::uint64_t generation) {
    const int choice = in.u8();
    if ((choice & kind_bits) == 0) return false;
    RecordHeader header;
    header.kind = static_cast<RecordKind>(choice & kind_bits);
    header.previous = chain_ + ((choice & previous_wrong) != 0 ? 1 : 0);
    header.generation = generation;
    header.offset = tail_;
    header.synced = (choice & synced_given) != 0 ? in.u16() : tail_;
    header.group = options().group;
    const std::string_view body = in.bytes();
    if (!in.ok() || tail_ + record_header_bytes + aligned(body.size()) > segment_bytes)
      return false;
    const EncodedRecord& record =
        encoder_.body(header, body, segment_salt(options().self, generation));
    std::uint64_t at = tail_;
    for (const std::string_view part : record.parts) {
      std::ranges::copy(part, file_.begin() + static_cast<std::ptrdiff_t>(at));
      at += part.size();
    }
    if ((choice & damaged_after) != 0) {
      char& byte = file_[tail_ + in.u8() % record.record_bytes];
      byte = static_cast<char>(~byte);
    }
    if (header.kind == RecordKind::hint) return true;
    chain_ = record.checksum;
    tail_ = at;
    return true;
  }

  SimFileSystem& files_;
  RecordEncoder encoder_;
  std::string file_;
  std::uint64_t chain_ = 0;
  std::uint64_t tail_ = 0;
};

// The same as text that build() reads. The files are those of a sound log.
std::string transcribe(SimFileSystem& files) {
  Writer out;
  bool first = true;
  const std::vector<std::string> names = files.list("log").value();
  for (const std::string& name : names) {
    if (!name.ends_with(".log")) continue;
    const std::string file = files.content("log/" + name);
    const SegmentHeader header = decode_header(file.substr(0, header_block_bytes)).value();
    const std::uint64_t salt = segment_salt(header.self, header.generation);
    if (std::exchange(first, false)) out.varint(header.generation);
    out.u8(0).varint(header.first_index.value);
    std::uint64_t at = header_block_bytes;
    while (const auto record =
               find_record(std::string_view(file).substr(at), at, header.generation, salt)) {
      out.u8(static_cast<std::uint8_t>(static_cast<int>(record->kind) | synced_given));
      out.u16(static_cast<std::uint16_t>(record->synced));
      out.bytes(std::string_view(file).substr(at + record_header_bytes, record->body_bytes));
      at += record->record_bytes();
    }
    out.u8(0);
  }
  return out.take();
}

void append_synced(SegmentLog& log, const LogBatch& batch) {
  ASPEN_ASSERT(log.append(batch).has_value());
  log.sync([](Result<void> done) { ASPEN_ASSERT(done.has_value()); });
}

Entry entry(Index index, Term term, std::size_t payload_bytes) {
  return {{term, index}, EntryKind::command, Bytes(std::string(payload_bytes, 'x'))};
}

void check_entries(const SegmentLog& log) {
  const LogRecovered& found = log.recovered();
  ASPEN_ASSERT(found.last == log.last());
  Index next = found.purged.index + 1;
  Term term = found.purged.term;
  while (next <= found.last) {
    const auto read = log.read(next, found.last, UINT64_MAX);
    ASPEN_ASSERT(read.has_value() && !read->empty());
    for (const Entry& entry : *read) {
      ASPEN_ASSERT(entry.id.index == next && entry.id.term >= term);
      term = entry.id.term;
      next = next + 1;
    }
  }
}

void check(SimFileSystem& files) {
  LogDamage damage;
  auto opened = SegmentLog::open(files, options(), &damage);
  if (!opened) {
    ASPEN_ASSERT(!std::string_view(opened.error().what).empty());
    ASPEN_ASSERT(opened.error().code != Code::corrupt || !damage.file.empty());
    return;
  }
  check_entries(**opened);
  const LogRecovered before = (*opened)->recovered();
  opened->reset();
  auto again = SegmentLog::open(files, options(), &damage);
  ASPEN_ASSERT(again.has_value());
  const LogRecovered& found = (*again)->recovered();
  ASPEN_ASSERT(found.hard_state == before.hard_state && found.last == before.last);
  ASPEN_ASSERT(found.purged == before.purged && found.runs == before.runs);
  const Term term = found.runs.empty() ? found.purged.term : found.runs.back().term;
  append_synced(**again, {{}, {}, {entry(found.last + 1, term, 9)}});
  ASPEN_ASSERT((*again)->read(found.last + 1, found.last + 1, UINT64_MAX).has_value());
}

std::vector<std::string> seeds() {
  std::vector<std::string> made;
  SimFileSystem files;
  auto log = SegmentLog::open(files, options()).value();
  const Entry config{{Term(1), Index(1)}, EntryKind::config, Bytes("configuration")};
  append_synced(*log, {{}, HardState{Term(1), PeerId{NodeId(7), {1, 2}}}, {config}});
  append_synced(*log, {{}, {}, {entry(Index(2), Term(1), 5), entry(Index(3), Term(1), 0)}});
  made.push_back(transcribe(files));
  append_synced(*log, {Index(3), HardState{Term(2), {}}, {entry(Index(3), Term(2), 900)}});
  for (std::uint64_t i = 4; i <= 30; ++i) {
    append_synced(*log, {{}, {}, {entry(Index(i), Term(2), 900)}});
  }
  made.push_back(transcribe(files));
  ASPEN_ASSERT(log->purge(Index(25)).has_value());
  made.push_back(transcribe(files));
  append_synced(*log, {{}, HardState{Term(3), {}}, {}, LogReset{{Term(3), Index(50)}, config}});
  append_synced(*log, {{}, {}, {entry(Index(51), Term(3), 4)}});
  made.push_back(transcribe(files));
  return made;
}

void attempt(std::string_view input) {
  SimFileSystem files;
  Directory(files).build(Reader(input));
  check(files);
}

// Segments, spares, and what was written to them since their last sync.
const Target target{"log_recovery", seeds, attempt, {64, 64 * segment_bytes}};

}  // namespace
}  // namespace aspen::fuzz::log_recovery
