#include "node/storage/wal/recovery.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/storage/wal/torn_files.h"

namespace aspen::storage::wal {
namespace {

constexpr std::string_view segment_suffix = ".log";
constexpr std::size_t generation_digits = 16;

// The generation that a file's name stands for.
std::optional<std::uint64_t> parse_name(std::string_view name) noexcept {
  if (name.size() != generation_digits + segment_suffix.size()) return std::nullopt;
  if (!name.ends_with(segment_suffix)) return std::nullopt;
  const auto generation = parse_number<std::uint64_t>(name.substr(0, generation_digits), 16);
  return generation && name.starts_with(to_hex(*generation)) ? generation : std::nullopt;
}

struct Found {
  std::string path;
  SegmentHeader header;
  std::shared_ptr<File> file;
};

// Reads the first `end` bytes of a segment, and holds only one part of them in memory.
class SegmentReader {
 public:
  SegmentReader(const File& file, std::uint64_t end) : file_(file), end_(end) {}

  // Smaller than at first once a read has met the end of the file.
  [[nodiscard]] std::uint64_t end() const noexcept { return end_; }

  // The bytes from `offset` on: at least `bytes_min`, unless the end comes first.
  // Precondition: `offset` never decreases.
  Result<Bytes> from(std::uint64_t offset, std::uint64_t bytes_min) {
    ASPEN_ASSERT(offset >= start_);
    if (offset >= end_) return Bytes();
    if (std::min(offset + bytes_min, end_) > start_ + part_.size()) {
      const std::uint64_t wanted =
          std::min(std::max<std::uint64_t>(bytes_min, limits::log_read_bytes), end_ - offset);
      auto read = read_bytes(file_, offset, wanted);
      if (!read) return read;
      start_ = offset;
      part_ = std::move(*read);
      if (part_.size() < wanted) end_ = start_ + part_.size();
    }
    return part_.slice(offset - start_, part_.size() - (offset - start_));
  }

  // As from(), but no more than `size_bytes`.
  Result<Bytes> exactly(std::uint64_t offset, std::uint64_t size_bytes) {
    return from(offset, size_bytes).map([size_bytes](const Bytes& bytes) {
      return bytes.slice(0, std::min<std::uint64_t>(size_bytes, bytes.size()));
    });
  }

 private:
  const File& file_;
  std::uint64_t end_;
  std::uint64_t start_ = 0;  // of part_
  Bytes part_;
};

// The entry that a purge mark names is one of this log; or it is gone, and what is here may follow.
bool fits(LogId purged, const EntryIndex& index) noexcept {
  const bool known = purged.index > index.floor() || purged.index == index.purged().index;
  if (known) return index.term_at(purged.index) == purged.term;
  return index.runs().empty() || index.runs().front().term >= purged.term;
}

// What is wrong with a mark whose segments are here; null if nothing is.
const char* contradiction(const MarkBody& mark, std::uint64_t newest, const EntryIndex& index) {
  if (mark.oldest_generation > newest)
    return "the purge mark refers to a segment that does not exist";
  if (mark.purged.index < index.floor() || mark.purged.index > index.last()) {
    return "the purge mark is outside the range of the log";
  }
  if (index.last_in(mark.oldest_generation - 1) > mark.purged.index) {
    return "the purge mark discards a segment that is still needed";
  }
  if (!fits(mark.purged, index)) return "the purge mark refers to an entry that does not exist";
  return nullptr;
}

class Scanner {
 public:
  Scanner(FileSystem& files, SegmentLogOptions options, LogDamage& damage)
      : files_(files), options_(std::move(options)), damage_(damage) {}

  Result<Recovery> run();
  Result<Inspection> inspect();

 private:
  Result<void> list();
  Result<void> open_all();
  Result<void> scan_all();
  Result<Found> open(std::uint64_t generation);
  Result<void> check_links(std::size_t number);
  Result<void> scan(std::size_t number);
  Result<void> replay(const Found& found, const RecordHeader& header, const Bytes& record);
  Result<void> replay_batch(const RecordHeader& header, const Bytes& record);
  Result<void> check_tail(const Found& found, SegmentReader& reader);
  void prove(std::uint64_t synced);
  Result<void> apply_mark();
  Result<std::uint64_t> doubtful_bytes();
  Result<std::string> copy_tail(const FileRange& range);
  Result<void> keep_tail();
  Result<void> settle();
  tl::unexpected<Error> damaged(const std::string& path, std::uint64_t offset, const char* what);
  tl::unexpected<Error> missing(std::uint64_t generation) {
    return damaged(options_.directory + "/" + segment_name(generation), 0, "a segment is missing");
  }

  FileSystem& files_;
  SegmentLogOptions options_;
  bool adopts_owner_ = false;  // the next header sets the cluster and member of options_
  bool salvages_ = false;      // the intact records of a truncated segment are read
  LogDamage& damage_;
  Recovery recovery_;
  std::vector<std::uint64_t> generations_;
  std::vector<Found> found_;  // the newest segments without a gap
  std::optional<MarkBody> mark_;
  std::uint64_t proven_ = 0;  // up to here a record says that the newest segment was synced
  // The records from there to the tail. Not read again: the kernel may drop what a sync failed on.
  std::deque<Bytes> unproven_;
  std::uint64_t remnant_end_ = 0;  // of old records behind the tail
  bool reached_tail_ = false;
  bool torn_ = false;
  bool hint_at_tail_ = false;  // so no write has begun there
};

tl::unexpected<Error> Scanner::damaged(const std::string& path, std::uint64_t offset,
                                       const char* what) {
  damage_ = {path, offset, what};
  return fail(Code::corrupt, what, offset);
}

Result<Recovery> Scanner::run() {
  if (auto opened = open_all(); !opened) return tl::unexpected(opened.error());
  if (found_.empty()) return std::move(recovery_);
  if (auto scanned = scan_all(); !scanned) return tl::unexpected(scanned.error());
  if (auto kept = keep_tail(); !kept) return tl::unexpected(kept.error());
  if (auto settled = settle(); !settled) return tl::unexpected(settled.error());
  return std::move(recovery_);
}

Result<Inspection> Scanner::inspect() {
  adopts_owner_ = true;
  salvages_ = true;
  Inspection result;
  const Result<void> opened = open_all();
  if (!opened && opened.error().code != Code::corrupt) return tl::unexpected(opened.error());
  if (generations_.empty()) return fail(Code::not_found, "there are no log segments");
  if (!opened) result.damage = damage_;
  if (found_.empty()) return result;
  // The segments before one that does not open are still readable.
  const Result<void> scanned = scan_all();
  if (!scanned && scanned.error().code != Code::corrupt) return tl::unexpected(scanned.error());
  if (opened && !scanned) result.damage = damage_;
  if (torn_ && !result.damage) result.torn = LogDamage{found_.back().path, recovery_.tail};
  result.reached_tail = opened && reached_tail_;
  result.self = options_.self;
  result.index = std::move(recovery_.index);
  for (const Found& found : found_) {
    result.segments.push_back({found.header.generation, found.file, found.header.segment_bytes});
  }
  return result;
}

Result<void> Scanner::open_all() {
  if (auto listed = list(); !listed) return tl::unexpected(listed.error());
  for (const std::uint64_t generation : generations_) {
    auto found = open(generation);
    if (!found) return tl::unexpected(found.error());
    if (!found_.empty() && found_.back().header.generation + 1 != generation) {
      // A purge may have been cut while it renamed segments; whether it was, its mark tells.
      for (const Found& old : found_)
        recovery_.obsolete.push_back(segment_name(old.header.generation));
      found_.clear();
    }
    found_.push_back(std::move(*found));
  }
  return {};
}

Result<void> Scanner::scan_all() {
  recovery_.index = EntryIndex(found_.front().header.first_index);
  recovery_.chain = found_.front().header.chain_start;
  for (std::size_t i = 0; i < found_.size(); ++i) {
    if (auto linked = check_links(i); !linked) return tl::unexpected(linked.error());
    if (auto scanned = scan(i); !scanned) return tl::unexpected(scanned.error());
  }
  return apply_mark();
}

Result<void> Scanner::list() {
  auto names = files_.list(options_.directory);
  if (!names) return tl::unexpected(names.error());
  for (const std::string& name : *names) {
    if (SegmentPool::owns(name)) recovery_.spares.push_back(name);
    if (const auto generation = parse_name(name)) generations_.push_back(*generation);
  }
  std::ranges::sort(generations_);
  if (generations_.empty() && options_.creation == Creation::never) {
    return damaged(options_.directory, 0, "the log is missing");
  }
  return {};
}

Result<Found> Scanner::open(std::uint64_t generation) {
  Found found;
  found.path = options_.directory + "/" + segment_name(generation);
  auto file = files_.open(found.path, OpenMode::existing);
  if (!file) return tl::unexpected(file.error());
  found.file = std::move(*file);
  auto block = read_bytes(*found.file, 0, header_block_bytes);
  if (!block) return tl::unexpected(block.error());
  auto header = decode_header(block->view());
  if (!header && header.error().code == Code::corrupt) {
    return damaged(found.path, 0, header.error().what);
  }
  if (!header) return tl::unexpected(header.error());
  found.header = *header;
  if (std::exchange(adopts_owner_, false)) {
    options_.cluster = header->cluster;
    options_.self = header->self;
  }
  if (header->cluster != options_.cluster) {
    return fail(Code::wrong_cluster, "the log belongs to another cluster", header->cluster.value);
  }
  if (header->self != options_.self) {
    return fail(Code::wrong_incarnation, "the log belongs to another node or data directory",
                header->self.id.value);
  }
  auto size = found.file->size_bytes();
  if (!size) return tl::unexpected(size.error());
  if (header->generation != generation) return damaged(found.path, 0, "a segment was renamed");
  if (*size == header->segment_bytes) return found;
  if (salvages_) found_.push_back(found);
  return damaged(found.path, *size, "a segment is truncated");
}

Result<void> Scanner::check_links(std::size_t number) {
  if (number == 0) return {};
  const Found& found = found_[number];
  const Found& before = found_[number - 1];
  if (recovery_.tail != found.header.previous_bytes ||
      recovery_.chain != found.header.chain_start) {
    return damaged(before.path, recovery_.tail, "a synced record is damaged");
  }
  if (found.header.first_index != recovery_.index.last() + 1) {
    return damaged(found.path, 0, "a segment does not follow the previous segment");
  }
  return {};
}

Result<void> Scanner::scan(std::size_t number) {
  const Found& found = found_[number];
  const bool newest = number + 1 == found_.size();
  const std::uint64_t end =
      newest ? found.header.segment_bytes : found_[number + 1].header.previous_bytes;
  if (end > found.header.segment_bytes || end < header_block_bytes) {
    return damaged(found.path, 0, "two consecutive segments are inconsistent");
  }
  const auto size = found.file->size_bytes();
  if (!size) return tl::unexpected(size.error());
  SegmentReader reader(*found.file, std::min(end, *size));
  const std::uint64_t salt = segment_salt(options_.self, found.header.generation);
  std::uint64_t& at = recovery_.tail;
  at = header_block_bytes;
  proven_ = header_block_bytes;
  unproven_.clear();
  while (at < reader.end()) {
    const auto head = reader.from(at, record_header_bytes);
    if (!head) return tl::unexpected(head.error());
    const auto header = find_record(head->view(), at, found.header.generation, salt);
    if (!header || header->kind == RecordKind::hint) break;
    if (header->previous != recovery_.chain) break;
    const auto record = reader.exactly(at, header->record_bytes());
    if (!record) return tl::unexpected(record.error());
    if (!record_intact(*header, record->view(), salt)) break;
    if (header->synced > at) return damaged(found.path, at, "a record is malformed");
    if (auto replayed = replay(found, *header, *record); !replayed) return replayed;
    recovery_.chain = header->checksum;
    at += header->record_bytes();
    if (!newest) continue;
    unproven_.push_back(*record);
    prove(header->synced);
  }
  if (reader.end() != end) return damaged(found.path, reader.end(), "a segment is truncated");
  if (!newest) return {};
  reached_tail_ = true;
  return check_tail(found, reader);
}

void Scanner::prove(std::uint64_t synced) {
  ASPEN_ASSERT(synced <= recovery_.tail);
  while (!unproven_.empty() && proven_ + unproven_.front().size() <= synced) {
    proven_ += unproven_.front().size();
    unproven_.pop_front();
  }
}

Result<void> Scanner::replay(const Found& found, const RecordHeader& header, const Bytes& record) {
  if (header.kind == RecordKind::batch) {
    auto replayed = replay_batch(header, record);
    if (!replayed) return damaged(found.path, header.offset, replayed.error().what);
    return {};
  }
  ASPEN_ASSERT(header.kind == RecordKind::mark);
  auto mark = decode_mark(record.view().substr(record_header_bytes, header.body_bytes));
  if (!mark) return damaged(found.path, header.offset, mark.error().what);
  if (mark->hard_state.term < recovery_.hard_state.term) {
    return damaged(found.path, header.offset, "the term decreases");
  }
  recovery_.hard_state = mark->hard_state;
  mark_ = std::move(*mark);
  return {};
}

Result<void> Scanner::replay_batch(const RecordHeader& header, const Bytes& record) {
  auto body = decode_batch(header, record);
  if (!body) return tl::unexpected(body.error());
  EntryIndex& index = recovery_.index;
  if (body->reset) {
    // Nothing before this segment is needed any more.
    if (!body->hard_state || body->truncate_from)
      return fail(Code::corrupt, "a reset is malformed");
    mark_ =
        MarkBody{body->reset->purged, header.generation, *body->hard_state, body->reset->config};
    index.reset(std::move(*body->reset));
  }
  if (body->truncate_from) {
    const Index from = *body->truncate_from;
    if (from <= index.purged().index || from > index.last() + 1) {
      return fail(Code::corrupt, "a truncation is past the end of the log");
    }
    index.truncate(from);
  }
  if (body->hard_state) {
    if (body->hard_state->term < recovery_.hard_state.term) {
      return fail(Code::corrupt, "the term decreases");
    }
    recovery_.hard_state = *body->hard_state;
  }
  if (body->entries.empty()) return {};
  if (body->entries.front().id.index != index.last() + 1) {
    return fail(Code::corrupt, "entries are missing");
  }
  Term term = index.runs().empty() ? index.purged().term : index.runs().back().term;
  for (const Entry& entry : body->entries) {
    if (entry.id.term < term) return fail(Code::corrupt, "an entry's term decreases");
    term = entry.id.term;
  }
  index.append(body->entries, {header.generation, static_cast<std::uint32_t>(header.offset),
                               static_cast<std::uint32_t>(header.record_bytes())});
  return {};
}

// Everything from the tail on was written after the last sync, or else something there proves that
// the sync had covered it.
Result<void> Scanner::check_tail(const Found& found, SegmentReader& reader) {
  const std::uint64_t salt = segment_salt(options_.self, found.header.generation);
  const std::uint64_t tail = recovery_.tail;
  for (std::uint64_t at = tail; at + record_header_bytes <= reader.end(); at += record_alignment) {
    const auto part = reader.from(at, record_header_bytes);
    if (!part) return tl::unexpected(part.error());
    if (part->size() < record_header_bytes) break;
    // Without a start in this part, go to the last place at which a whole header fits.
    const std::uint64_t last = (part->size() - record_header_bytes) & ~(record_alignment - 1);
    const std::uint64_t skipped = std::min(next_record_start(part->view(), 0), last);
    at += skipped;
    const auto header =
        find_record(part->view().substr(skipped), at, found.header.generation, salt);
    if (!header) continue;
    if (header->synced > tail && !options_.live_copy) {
      return damaged(found.path, tail, "a synced record is damaged");
    }
    prove(std::min(header->synced, tail));
    if (at != tail && at == records_end(found.header.segment_bytes)) break;  // that hint stays
    remnant_end_ = std::max(remnant_end_, std::min(at + header->record_bytes(), reader.end()));
    if (header->kind != RecordKind::hint) torn_ = true;
    if (at != tail || header->kind != RecordKind::hint) continue;
    const auto record = reader.exactly(at, header->record_bytes());
    if (!record) return tl::unexpected(record.error());
    if (!record_intact(*header, record->view(), salt)) continue;
    auto successor = decode_hint(record->view().substr(record_header_bytes, header->body_bytes));
    if (!successor) return damaged(found.path, at, successor.error().what);
    if (*successor != 0 && !options_.live_copy) return missing(*successor);
    hint_at_tail_ = true;
  }
  return {};
}

Result<void> Scanner::apply_mark() {
  const SegmentHeader& first = found_.front().header;
  const std::uint64_t oldest = mark_ ? mark_->oldest_generation : 1;
  if (first.generation > oldest) return missing(first.generation - 1);
  EntryIndex& index = recovery_.index;
  if (!mark_ && index.floor() != Index(0)) {
    return damaged(options_.directory, 0, "the log does not begin with its first entry");
  }
  if (!mark_) return {};
  if (const char* const what = contradiction(*mark_, found_.back().header.generation, index)) {
    return damaged(options_.directory, 0, what);
  }
  index.purge(mark_->purged);
  index.set_config_at_purge(std::move(mark_->config));
  std::erase_if(found_, [&](const Found& found) {
    if (found.header.generation >= oldest) return false;
    recovery_.obsolete.push_back(segment_name(found.header.generation));
    return true;
  });
  ASPEN_ASSERT(!found_.empty());
  return {};
}

// Damage to the last record's header leaves nothing that is known as a record. Without a hint at
// the tail, all bytes up to the last one that is not zero may be such a record.
Result<std::uint64_t> Scanner::doubtful_bytes() {
  const Found& newest = found_.back();
  const std::uint64_t tail = recovery_.tail;
  const std::uint64_t end = std::min<std::uint64_t>(records_end(newest.header.segment_bytes),
                                                    tail + limits::log_record_bytes_max);
  // Where no record fits, the two hints overlap.
  if (hint_at_tail_ || end <= tail + hint_bytes) return 0;
  SegmentReader reader(*newest.file, end);
  std::uint64_t size_bytes = 0;
  for (std::uint64_t at = tail; at < end; at += limits::log_read_bytes) {
    const auto part = reader.exactly(at, limits::log_read_bytes);
    if (!part) return tl::unexpected(part.error());
    const std::size_t last = part->view().find_last_not_of('\0');
    if (last != std::string_view::npos) size_bytes = at + last + 1 - tail;
  }
  return size_bytes;
}

Result<std::string> Scanner::copy_tail(const FileRange& range) {
  Result<std::string> copy = keep_torn_bytes(files_, options_.directory, range);
  const bool full = !copy && copy.error().code == Code::no_space;
  if (!full || options_.overflow_directory.empty()) return copy;
  return keep_torn_bytes(files_, options_.overflow_directory, range);
}

// If no volume has room, spare segments give way to a torn record, but not to doubtful bytes.
Result<void> Scanner::keep_tail() {
  const Found& newest = found_.back();
  const Result<std::uint64_t> size_bytes = torn_ ? remnant_end_ - recovery_.tail : doubtful_bytes();
  if (!size_bytes) return tl::unexpected(size_bytes.error());
  if (*size_bytes == 0) return {};
  const std::string folder = options_.directory + "/";
  for (;;) {
    auto copy = copy_tail({*newest.file, recovery_.tail, *size_bytes, !torn_});
    if (copy) {
      recovery_.torn = {newest.path, recovery_.tail, *size_bytes, std::move(*copy), !torn_};
      return {};
    }
    const bool full = copy.error().code == Code::no_space;
    if (full && !torn_) return {};
    if (!full || recovery_.spares.empty()) return tl::unexpected(copy.error());
    auto removed = files_.remove(folder + recovery_.spares.back());
    if (!removed) return removed;
    recovery_.spares.pop_back();
  }
}

// A process may have died before it synced, and what it wrote is still only in the kernel's
// memory: what is reported as recovered counts as durable from now on. If a sync failed, the kernel
// takes what it could not write for written, and only writing it again brings it to the disk.
Result<void> Scanner::settle() {
  const Found& newest = found_.back();
  if (!unproven_.empty()) {
    std::vector<std::string_view> parts;
    for (const Bytes& record : unproven_) parts.push_back(record.view());
    if (auto written = newest.file->write(proven_, parts); !written) return written;
    unproven_.clear();
  }
  if (remnant_end_ > recovery_.tail && !options_.live_copy) {
    // An old record behind the tail could become part of the chain again, if the new one before it
    // happened to be equal to the lost one.
    const std::uint64_t size_bytes = remnant_end_ - recovery_.tail;
    const std::string zeros(std::min<std::uint64_t>(size_bytes, limits::log_read_bytes), '\0');
    std::vector<std::string_view> parts(size_bytes / zeros.size(), zeros);
    parts.push_back(std::string_view(zeros).substr(0, size_bytes % zeros.size()));
    if (auto zeroed = newest.file->write(recovery_.tail, parts); !zeroed) return zeroed;
  }
  if (auto synced = newest.file->sync(); !synced) return synced;
  if (auto synced = files_.sync_directory(options_.directory); !synced) return synced;
  for (Found& found : found_) {
    recovery_.segments.push_back(
        {found.header.generation, std::move(found.file), found.header.segment_bytes});
  }
  return {};
}

}  // namespace

Result<Bytes> read_bytes(const File& file, std::uint64_t offset, std::uint64_t size_bytes) {
  BytesBuilder builder(size_bytes);
  auto got = file.read(offset, builder.spare());
  if (!got) return tl::unexpected(got.error());
  builder.filled(*got);
  return builder.finish();
}

std::string segment_name(std::uint64_t generation) {
  return to_hex(generation) + std::string(segment_suffix);
}

Result<Recovery> recover(FileSystem& files, const SegmentLogOptions& options, LogDamage& damage) {
  return Scanner(files, options, damage).run();
}

Result<Inspection> scan_read_only(FileSystem& files, const std::string& directory) {
  SegmentLogOptions options;
  options.directory = directory;
  LogDamage damage;
  return Scanner(files, std::move(options), damage).inspect();
}

}  // namespace aspen::storage::wal
