#include "node/storage/wal/inspection.h"

#include <utility>

#include "node/storage/wal/recovery.h"

namespace aspen::storage::wal {
namespace {

constexpr int scans_max = 5;

bool same_damage(const Inspection& a, const Inspection& b) {
  return a.damage && b.damage && a.damage->file == b.damage->file &&
         a.damage->offset == b.damage->offset && a.index.last() == b.index.last();
}

}  // namespace

Result<std::vector<Entry>> Inspection::read_record(std::size_t number) const {
  const BatchRef& ref = index.at(number);
  const RecordPlace& place = ref.place;
  const File& file = *segments.at(place.generation - segments.front().generation).file;
  const Result<Bytes> record = read_bytes(file, place.offset, place.bytes);
  if (!record) return tl::unexpected(record.error());
  const std::uint64_t salt = segment_salt(self, place.generation);
  const auto header = find_record(record->view(), place.offset, place.generation, salt);
  if (!header || !record_intact(*header, record->view(), salt)) {
    return fail(Code::not_found, "the member purged the entries while they were being read");
  }
  Result<BatchBody> body = decode_batch(*header, *record);
  if (!body) return tl::unexpected(body.error());
  body->entries.resize(ref.count);  // a later record may have truncated the rest
  return std::move(body->entries);
}

// A member that appends or purges during a scan makes a sound log look damaged. Unlike real
// damage, that does not show at the same place twice.
Result<Inspection> inspect(FileSystem& files, const std::string& directory) {
  Result<Inspection> found = scan_read_only(files, directory);
  for (int scans = 1; scans < scans_max; ++scans) {
    if (found ? !found->damage : found.error().code != Code::not_found) return found;
    Result<Inspection> again = scan_read_only(files, directory);
    if (found && again && same_damage(*found, *again)) return again;
    found = std::move(again);
  }
  if (!found) return found;
  if (found->damage && !found->reached_tail) {
    return fail(Code::unavailable, "the member purges its log faster than it can be read");
  }
  found->damage.reset();
  return found;
}

}  // namespace aspen::storage::wal
