#include "node/actors/embedded/journal.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "node/actors/remote/codec.h"
#include "node/base/bytes.h"
#include "node/base/checksum.h"
#include "node/port/files.h"

namespace aspen::storage {

namespace {

constexpr std::string_view journal_family = "aspen embedded store ";
constexpr std::string_view journal_header = "aspen embedded store 1\n";
constexpr std::string_view record_magic = "\xA5REC";
constexpr std::size_t record_head_bytes = 16;
constexpr std::size_t reserve_step_bytes = 256 * 1024;

std::optional<std::string_view> record_at(std::string_view file, std::size_t offset) noexcept {
  Reader in(file.substr(offset));
  const bool marked = in.raw(record_magic.size()) == record_magic;
  const std::uint32_t length = in.u32();
  const std::uint64_t checksum = in.u64();
  const std::string_view record = in.raw(length);
  if (!marked || !in.ok() || checksum != checksum64(record, offset)) return std::nullopt;
  return record;
}

bool has_record_after(std::string_view file, std::size_t offset) noexcept {
  while ((offset = file.find(record_magic, offset + 1)) != std::string_view::npos) {
    if (record_at(file, offset)) return true;
  }
  return false;
}

}  // namespace

Result<Journal> Journal::create(FileSystem& files, const std::string& path) {
  ASPEN_MAYBE(files.remove(path).has_value());
  Result<std::unique_ptr<File>> file = files.open(path, OpenMode::create_new);
  if (!file) return tl::unexpected(file.error());
  Journal journal;
  journal.file_ = std::move(*file);
  journal.end_ = journal_header.size();
  if (const Result<void> written = journal.write(0, journal_header); !written) {
    return tl::unexpected(written.error());
  }
  return journal;
}

Result<Journal> Journal::open(FileSystem& files, const std::string& path,
                              const std::function<bool(std::string_view)>& take) {
  constexpr const char* damaged = "the embedded store's journal is damaged: restore a copy of it";
  Result<std::unique_ptr<File>> file = files.open(path, OpenMode::existing);
  if (!file) return tl::unexpected(file.error());
  const Result<std::string> bytes = read_content(**file);
  if (!bytes) return tl::unexpected(bytes.error());
  if (!bytes->starts_with(journal_family)) return fail(Code::corrupt, damaged);
  if (!bytes->starts_with(journal_header)) {
    return fail(Code::unsupported, "the embedded store was written by a newer release");
  }
  std::size_t end = journal_header.size();
  while (const std::optional<std::string_view> record = record_at(*bytes, end)) {
    if (!take(*record)) return fail(Code::corrupt, damaged, end);
    end += record_head_bytes + record->size();
  }
  // A journal is created with records in it.
  if (end == journal_header.size() || has_record_after(*bytes, end)) {
    return fail(Code::corrupt, damaged, end);
  }
  Journal journal;
  journal.file_ = std::move(*file);
  journal.end_ = end;
  journal.reserved_ = bytes->size();
  const std::size_t torn_end = std::max(end, bytes->find_last_not_of('\0') + 1);
  Result<void> cleared = journal.write(end, std::string(torn_end - end, '\0'));
  // The last process may have ended between a write and its sync.
  if (cleared) cleared = journal.sync();
  if (!cleared) return tl::unexpected(cleared.error());
  return journal;
}

Result<void> Journal::write(std::uint64_t offset, std::string_view bytes) {
  if (bytes.empty()) return {};
  Result<void> written = file_->write(offset, std::span(&bytes, 1));
  if (written) reserved_ = std::max(reserved_, offset + bytes.size());
  return written;
}

Result<void> Journal::reserve(std::size_t bytes) {
  const std::uint64_t needed = end_ + record_head_bytes + bytes;
  if (needed <= reserved_) return {};
  return write(reserved_, std::string(needed - reserved_ + reserve_step_bytes, '\0'));
}

Result<void> Journal::append(std::string_view record) {
  std::string bytes(record_magic);
  remote::Encoder out(bytes);
  out.number(static_cast<std::uint32_t>(record.size()));
  out.number(checksum64(record, end_));
  bytes.append(record);
  Result<void> written = write(end_, bytes);
  if (written) end_ += bytes.size();
  return written;
}

}  // namespace aspen::storage
