#include "node/storage/etcd_files/wal_reader.h"

#include <algorithm>
#include <array>
#include <utility>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/protobuf.h"
#include "node/storage/etcd_files/errors.h"
#include "node/storage/etcd_files/etcd_directory.h"

namespace aspen::etcd_files {
namespace {

constexpr std::uint64_t metadata_record = 1;  // {1: member, 2: cluster}
constexpr std::uint64_t entry_record = 2;     // {1: type, 2: term, 3: index, 4: data}
constexpr std::uint64_t state_record = 3;     // {1: term, 2: vote, 3: commit}
constexpr std::uint64_t crc_record = 4;
constexpr std::uint64_t snapshot_record = 5;  // {1: index, 2: term}

constexpr std::uint64_t frame_head_bytes = 8;
constexpr std::uint64_t frame_bytes_max = 1024 * 1024 * 1024;
constexpr std::uint64_t sector_bytes = 512;
// Leaves room to count on from any term or index that is accepted.
constexpr std::uint64_t log_number_max = std::uint64_t{1} << 62U;

// Slicing-by-8.
constexpr auto crc_tables = [] {
  std::array<std::array<std::uint32_t, 256>, 8> tables{};
  for (std::uint32_t byte = 0; byte < 256; ++byte) {
    std::uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1U) ^ ((crc & 1U) != 0 ? 0x82F63B78U : 0U);
    tables[0][byte] = crc;
  }
  for (std::size_t i = 1; i < tables.size(); ++i) {
    for (std::size_t byte = 0; byte < 256; ++byte) {
      tables[i][byte] = (tables[i - 1][byte] >> 8U) ^ tables[0][tables[i - 1][byte] & 0xFFU];
    }
  }
  return tables;
}();

// Reads a file front to back with few system calls.
class Window {
 public:
  Window(const File& file, std::uint64_t size_bytes) : file_(file), size_bytes_(size_bytes) {}

  // Valid until the next call. Precondition: the bytes are in the file.
  Result<std::string_view> at(std::uint64_t offset, std::uint64_t bytes) {
    constexpr std::uint64_t ahead_bytes = 1024 * 1024;
    ASPEN_ASSERT(offset >= begin_ && offset + bytes <= size_bytes_);
    if (offset + bytes > begin_ + text_.size()) {
      begin_ = offset;
      text_.resize(std::min(std::max(bytes, ahead_bytes), size_bytes_ - offset));
      const auto got = file_.read(offset, text_);
      if (!got) return tl::unexpected(got.error());
      if (*got < text_.size()) return tl::unexpected(errors::damaged_wal);
    }
    return std::string_view(text_).substr(offset - begin_, bytes);
  }

 private:
  const File& file_;
  const std::uint64_t size_bytes_;
  std::uint64_t begin_ = 0;
  std::string text_;
};

// etcd's test: files are filled with zeros first, so a sector that was not written has only zeros.
bool is_torn(std::string_view frame, std::uint64_t offset) {
  while (!frame.empty()) {
    const std::string_view sector = frame.substr(0, sector_bytes - offset % sector_bytes);
    if (sector.find_first_not_of('\0') == std::string_view::npos) return true;
    frame.remove_prefix(sector.size());
    offset += sector.size();
  }
  return false;
}

}  // namespace

std::uint32_t crc32c(std::uint32_t crc, std::string_view text) noexcept {
  crc = ~crc;
  Reader in(text);
  while (in.left() >= sizeof(std::uint64_t)) {
    const std::uint64_t word = in.u64() ^ crc;
    crc = 0;
    for (std::size_t i = 0; i < 8; ++i) crc ^= crc_tables[7 - i][(word >> (8 * i)) & 0xFFU];
  }
  while (in.left() > 0) crc = (crc >> 8U) ^ crc_tables[0][(crc ^ in.u8()) & 0xFFU];
  return ~crc;
}

Result<WalReader> WalReader::open(FileSystem& files, const std::string& directory) {
  auto names = files.list(directory);
  if (!names && names.error().code == Code::not_found) return tl::unexpected(errors::no_wal);
  if (!names) return tl::unexpected(names.error());
  // Names begin with a sequence number of fixed width. A missing file breaks the CRC chain.
  std::erase_if(*names, [](const std::string& name) {
    return !name.ends_with(".wal") || name == wal_fence_file;
  });
  if (names->empty()) return tl::unexpected(errors::no_wal);
  WalReader wal;
  const std::string folder = directory + "/";
  for (const std::string& name : *names) {
    auto file = files.open(folder + name, OpenMode::existing);
    if (!file) return tl::unexpected(file.error());
    wal.files_.push_back(std::move(*file));
    const auto scanned = wal.scan(*wal.files_.back(), name == names->back());
    if (!scanned) return tl::unexpected(scanned.error());
  }
  std::erase_if(wal.snapshots_, [&wal](const LogId& id) { return id.index > wal.commit_; });
  std::ranges::sort(wal.snapshots_, {}, &LogId::index);
  if (wal.member_id_ == 0 || wal.cluster_id_ == 0 || wal.commit_ > wal.last().index) {
    return tl::unexpected(errors::damaged_wal);
  }
  return wal;
}

// A frame is 8 bytes of length, whose top byte has a flag and the padding, then a record.
Result<void> WalReader::scan(const File& file, bool is_last) {
  const auto size_bytes = file.size_bytes();
  if (!size_bytes) return tl::unexpected(size_bytes.error());
  Window window(file, *size_bytes);
  std::uint64_t at = 0;
  // etcd syncs the first records of a file before it gives the file its name.
  const auto cut_short = [&] {
    return is_last && at > 0 ? Result<void>() : tl::unexpected(errors::damaged_wal);
  };
  while (at == 0 || at < *size_bytes) {
    if (*size_bytes - at < frame_head_bytes) return cut_short();
    const auto head = window.at(at, frame_head_bytes);
    if (!head) return tl::unexpected(head.error());
    const std::uint64_t word = Reader(*head).u64();
    if (word == 0) return at > 0 ? Result<void>() : cut_short();
    const std::uint64_t length = word << 8U >> 8U;
    const std::uint64_t padded = length + (word >> 63U != 0 ? word >> 56U & 7U : 0);
    const std::uint64_t begin = at + frame_head_bytes;
    // No write tears the aligned head, so a length that etcd never writes is damage.
    if (padded > frame_bytes_max || padded % 8 != 0) return tl::unexpected(errors::damaged_wal);
    if (padded > *size_bytes - begin) return cut_short();
    const auto frame = window.at(begin, padded);
    if (!frame) return tl::unexpected(frame.error());
    const std::optional<Record> record = unframe(frame->substr(0, length), begin);
    if (!record && is_torn(*frame, begin)) return cut_short();
    if (!record || !take(*record)) return tl::unexpected(errors::damaged_wal);
    end_ = at = begin + padded;
  }
  return {};
}

bool WalReader::ends_cleanly() const {
  std::string part(std::size_t{1} << 20U, '\0');
  for (std::uint64_t at = end_;; at += part.size()) {
    const auto got = files_.back()->read(at, part);
    if (!got || part.find_first_not_of('\0') < *got) return false;
    if (*got < part.size()) return true;
  }
}

// {1: type, 2: CRC, 3: data}
std::optional<WalReader::Record> WalReader::unframe(std::string_view frame, std::uint64_t offset) {
  const auto fields = ProtoFields::parse(frame);
  if (!fields) return std::nullopt;
  Record record{fields->number(1), fields->text(3), offset};
  if (!record.data.empty()) {
    record.offset += static_cast<std::uint64_t>(record.data.data() - frame.data());
  }
  const auto written = static_cast<std::uint32_t>(fields->number(2));
  // The files before the first one were purged, so its chain starts anywhere.
  const bool starts = record.type == crc_record && files_.size() == 1 && crc_ == 0;
  if (!starts && written != crc32c(crc_, record.data)) return std::nullopt;
  crc_ = written;
  return record;
}

bool WalReader::take(const Record& record) {
  const auto fields = ProtoFields::parse(record.data);
  if (!fields) return false;
  switch (record.type) {
    case metadata_record:
      if (member_id_ == 0) {
        member_id_ = fields->number(1);
        cluster_id_ = fields->number(2);
      }
      return member_id_ == fields->number(1) && cluster_id_ == fields->number(2);
    case entry_record:
      return fields->number(1) <= 1 &&
             take_entry({Term(fields->number(2)), Index(fields->number(3))}, record);
    case state_record:
      commit_ = Index(fields->number(3));
      if (pending_ && pending_->index <= commit_) install_snapshot();
      return true;
    case snapshot_record:
      pending_ = LogId{Term(fields->number(2)), Index(fields->number(1))};
      snapshots_.push_back(*pending_);
      if (pending_->index <= commit_) install_snapshot();
      return std::max(fields->number(1), fields->number(2)) <= log_number_max;
    default:
      return record.type == crc_record;
  }
}

bool WalReader::take_entry(LogId id, const Record& record) {
  if (!id.index || !id.term || std::max(id.index.value, id.term.value) > log_number_max) {
    return false;
  }
  if (pending_ && id.index == pending_->index + 1 && id.term >= pending_->term) install_snapshot();
  if (entries_.empty() || id.index <= base_.index) {
    entries_.clear();
    base_.index = id.index - 1;
  }
  const std::uint64_t position = distance(base_.index, id.index) - 1;
  if (position > entries_.size()) return false;
  entries_.resize(position);
  entries_.push_back({id.term, files_.size() - 1, record.offset, record.data.size()});
  return true;
}

// A snapshot that the member took itself names an entry of its log, and changes nothing.
void WalReader::install_snapshot() {
  const LogId id = *std::exchange(pending_, std::nullopt);
  if (id.index <= base_.index || term_at(id.index) == id.term) return;
  entries_.clear();
  base_ = id;
}

LogId WalReader::last() const noexcept {
  return entries_.empty() ? base_ : LogId{entries_.back().term, base_.index + entries_.size()};
}

bool WalReader::continues(Index index) const noexcept {
  return base_.index <= index && index <= last().index;
}

std::optional<Term> WalReader::term_at(Index index) const noexcept {
  if (index <= base_.index || index > last().index) return std::nullopt;
  return entries_[distance(base_.index, index) - 1].term;
}

Result<WalEntry> WalReader::read(Index index) const {
  ASPEN_ASSERT(term_at(index).has_value());
  const Place& place = entries_[distance(base_.index, index) - 1];
  std::string text(place.size_bytes, '\0');
  const auto got = files_[place.file]->read(place.offset, text);
  if (!got) return tl::unexpected(got.error());
  const auto fields = ProtoFields::parse(text);
  if (!fields || fields->number(3) != index.value) return tl::unexpected(errors::damaged_wal);
  return WalEntry{fields->number(1) != 0, std::string(fields->text(4))};
}

}  // namespace aspen::etcd_files
