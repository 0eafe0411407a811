#include "node/storage/rocksdb/row_heads.h"

#include <lz4.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <tuple>

#include <rocksdb/utilities/debug.h>

#include "node/base/bytes.h"
#include "node/storage/rocksdb/blob_file.h"
#include "node/storage/rocksdb/database.h"
#include "node/storage/rocksdb/open_blob_files.h"

namespace aspen::storage::rocksdb {
namespace {

constexpr std::size_t heads_per_read = 4096;
constexpr std::size_t read_bytes_max = std::size_t{2} * 1024 * 1024;
constexpr std::size_t entries_per_step_max = 32;

// A blob is its size before compression and an LZ4 block. The block may begin with a run of
// literals, whose length takes one byte for every 255.
bool read_head(const ::rocksdb::FSRandomAccessFile& file, const BlobPlace& place, RowHead& row) {
  std::string space(
      std::min(place.stored_bytes, 3 * RowHead::head_bytes + place.stored_bytes / 255), '\0');
  ::rocksdb::Slice got;
  if (!file.Read(place.offset, space.size(), {}, &got, space.data(), nullptr).ok()) return false;
  Reader in(got.ToStringView());
  row.value_bytes = in.varint();
  row.head.resize(RowHead::head_bytes);
  constexpr int wanted = RowHead::head_bytes;
  return in.ok() &&
         ::LZ4_decompress_safe_partial(in.rest().data(), row.head.data(),
                                       static_cast<int>(in.left()), wanted, wanted) == wanted;
}

// A compaction may have moved a blob or erased its row meanwhile: then the row is read as usual.
Result<void> fill_heads(Database& database, const StateView& view, std::vector<BlobPlace> places,
                        std::vector<RowHead>& rows) {
  std::ranges::sort(places, {},
                    [](const BlobPlace& each) { return std::tie(each.file, each.offset); });
  std::shared_ptr<const ::rocksdb::FSRandomAccessFile> file;
  std::uint64_t opened = 0;
  for (const BlobPlace& place : places) {
    if (std::exchange(opened, place.file) != place.file) {
      file = open_blob_file(*database.db(), place.file);
    }
    RowHead& row = rows[place.row];
    if (file != nullptr && read_head(*file, place, row)) continue;
    const auto value = view.get(row.key);
    if (!value) return tl::unexpected(value.error());
    row = *value ? RowHead(row.key, **value) : RowHead({}, {});
  }
  std::erase_if(rows, [](const RowHead& row) { return row.key.empty(); });
  return {};
}

// The first entries of [from, upper); for each key, the newest first. RocksDB bounds only their
// number and a key can have megabytes, so this reads in small steps, and in smaller ones after a
// large entry.
Result<std::vector<::rocksdb::KeyVersion>> read_entries(Database& database, std::string from,
                                                        std::string_view upper) {
  std::vector<::rocksdb::KeyVersion> entries;
  std::vector<::rocksdb::KeyVersion> step;
  std::size_t count = 1;
  for (std::size_t bytes = 0; entries.size() < heads_per_read && bytes < read_bytes_max;) {
    const auto read = ::rocksdb::GetAllKeyVersions(database.db(), from, upper, count, &step);
    if (!read.ok()) return tl::unexpected(database.read_failed(read));
    std::erase_if(step, [upper](const auto& entry) { return entry.user_key >= upper; });
    if (step.empty()) break;
    from = step.back().user_key + '\0';
    const std::size_t before = bytes;
    for (const auto& entry : step) bytes += entry.user_key.size() + entry.value.size();
    count = std::min(read_bytes_max * step.size() / (bytes - before + 1) + 1, entries_per_step_max);
    std::ranges::move(step, std::back_inserter(entries));
    step.clear();
  }
  return entries;
}

}  // namespace

Result<std::vector<RowHead>> read_row_heads(const std::shared_ptr<Database>& database,
                                            std::string_view lower, std::string_view upper) {
  const DatabaseView view(database, DatabaseView::Of::newest, DatabaseView::Cache::bypass);
  std::vector<RowHead> rows;
  std::string from(lower);
  while (rows.empty() && database->db() != nullptr) {
    const auto read = read_entries(*database, from, upper);
    if (!read) return tl::unexpected(read.error());
    const std::vector<::rocksdb::KeyVersion>& entries = *read;
    if (entries.empty()) break;
    std::vector<BlobPlace> places;
    for (std::size_t i = 0; i < entries.size(); ++i) {
      const ::rocksdb::KeyVersion& entry = entries[i];
      if (i > 0 && entries[i - 1].user_key == entry.user_key) continue;
      if (entry.type == entry_type_blob_index)
        places.push_back(decode_blob_index(rows.size(), entry.value));
      if (entry.type == entry_type_blob_index || entry.type == entry_type_value)
        rows.emplace_back(entry.user_key, entry.value);
    }
    if (const auto filled = fill_heads(*database, view, std::move(places), rows); !filled) {
      return tl::unexpected(filled.error());
    }
    from = entries.back().user_key + '\0';
  }
  if (!rows.empty()) return rows;
  // GetAllKeyVersions() takes a failed read for the end.
  const auto rest = view.iterator(from, upper);
  rest->seek(from);
  if (rest->valid()) rows.emplace_back(rest->key(), rest->value());
  return rest->status().map([&rows] { return std::move(rows); });
}

}  // namespace aspen::storage::rocksdb
