#include "node/storage/rocksdb/bulk_read.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <tuple>
#include <utility>

#include <rocksdb/utilities/debug.h>

#include "node/storage/rocksdb/blob_file.h"
#include "node/storage/rocksdb/failed_loads.h"
#include "node/storage/rocksdb/open_blob_files.h"

namespace aspen::storage::rocksdb {
namespace {

// RocksDB bounds only the number of entries in a step, and each can have megabytes.
constexpr std::size_t first_step_entries = 16;
constexpr std::size_t step_entries_max = 64;
// Beyond these, lookups cost less than the walk.
constexpr std::size_t entries_per_key_max = 8;
constexpr std::size_t mean_entry_bytes_max = std::size_t{32} * 1024;
constexpr std::size_t bulk_keys_min = 8;
// Copying a gap of this size costs about as much as a system call.
constexpr std::uint64_t gap_bytes_max = 4096;
constexpr std::uint64_t run_bytes_max = std::uint64_t{128} * 1024;

class BulkRead {
 public:
  BulkRead(const BulkSource& source, std::span<const std::string> keys, std::size_t bytes_max)
      : db_(source.db),
        cache_(source.cache),
        keys_(keys),
        left_bytes_(bytes_max),
        values_(keys.size()) {}

  // The walk has each key's entries from the newest to the oldest, without those under a range
  // deletion. A deletion that hides the snapshot's entry hides all older ones too.
  void find_entries(::rocksdb::SequenceNumber snapshot) {
    std::vector<::rocksdb::KeyVersion> step;
    for (std::size_t next = 0; next < keys_.size() && stored_bytes_ < left_bytes_;) {
      const std::size_t first = next;
      const std::size_t count = first == 0 ? first_step_entries : step_entries_max;
      const std::uint64_t failed_before = failed_loads_of_thread();
      if (!::rocksdb::GetAllKeyVersions(&db_, keys_[first], keys_.back(), count, &step).ok() ||
          failed_loads_of_thread() != failed_before) {
        return;
      }
      std::size_t bytes = 0;
      for (::rocksdb::KeyVersion& entry : step) {
        bytes += entry.user_key.size() + entry.value.size();
        while (next < keys_.size() && keys_[next] < entry.user_key) ++next;
        if (next < keys_.size() && entry.sequence <= snapshot && keys_[next] == entry.user_key)
          take(next++, entry);
      }
      if ((next - first) * entries_per_key_max < count || bytes > count * mean_entry_bytes_max)
        return;
    }
  }

  std::vector<std::optional<std::string>> read_blobs() && {
    std::ranges::sort(blobs_, {},
                      [](const BlobPlace& each) { return std::tie(each.file, each.offset); });
    std::shared_ptr<const ::rocksdb::FSRandomAccessFile> file;
    std::uint64_t opened = 0;
    for (std::span<const BlobPlace> rest = blobs_; !rest.empty() && left_bytes_ > 0;) {
      const std::span<const BlobPlace> run = first_run(rest);
      rest = rest.subspan(run.size());
      if (std::exchange(opened, run.front().file) != run.front().file)
        file = open_blob_file(db_, opened);
      if (file != nullptr) read_run(*file, run);
    }
    return std::move(values_);
  }

 private:
  void take(std::size_t row, ::rocksdb::KeyVersion& entry) {
    if (entry.type == entry_type_value) return keep(row, std::move(entry.value));
    if (entry.type != entry_type_blob_index) return;
    const BlobPlace place = decode_blob_index(row, entry.value);
    if (cache_ != nullptr) {
      if (auto value = cache_->find(place, left_bytes_)) return keep(row, std::move(*value));
    }
    stored_bytes_ += place.stored_bytes;
    if (place.file != 0 && place.stored_bytes <= run_bytes_max && begin_of(place) < place.offset)
      blobs_.push_back(place);
  }
  void keep(std::size_t row, std::string&& value) {
    left_bytes_ -= std::min(left_bytes_, value.size());
    values_[row] = std::move(value);
  }

  // Of the blob's record, which has the key and the checksums.
  [[nodiscard]] std::uint64_t begin_of(const BlobPlace& place) const {
    return place.offset - keys_[place.row].size() - blob_record_header_bytes;
  }
  static std::uint64_t end_of(const BlobPlace& place) { return place.offset + place.stored_bytes; }

  [[nodiscard]] std::span<const BlobPlace> first_run(std::span<const BlobPlace> blobs) const {
    std::size_t count = 1;
    while (count < blobs.size() && blobs[count].file == blobs.front().file &&
           begin_of(blobs[count]) - end_of(blobs[count - 1]) <= gap_bytes_max &&
           end_of(blobs[count]) - begin_of(blobs.front()) <= run_bytes_max) {
      ++count;
    }
    return blobs.first(count);
  }

  void read_run(const ::rocksdb::FSRandomAccessFile& file, std::span<const BlobPlace> run) {
    const std::uint64_t begin = begin_of(run.front());
    const std::size_t size = end_of(run.back()) - begin;
    if (buffer_.size() < size) buffer_.resize(size);
    ::rocksdb::Slice got;
    if (!file.Read(begin, size, {}, &got, buffer_.data(), nullptr).ok() || got.size() != size)
      return;
    for (const BlobPlace& place : run) {
      const std::string_view record =
          got.ToStringView().substr(begin_of(place) - begin, end_of(place) - begin_of(place));
      auto value = decode_blob_record(record, keys_[place.row], left_bytes_);
      if (!value) {
        left_bytes_ = 0;
        return;
      }
      if (cache_ != nullptr) cache_->record_miss(place, *value);
      keep(place.row, std::move(*value));
    }
  }

  ::rocksdb::DB& db_;
  BlobCache* const cache_;
  const std::span<const std::string> keys_;
  std::size_t left_bytes_;
  std::vector<std::optional<std::string>> values_;
  std::vector<BlobPlace> blobs_;
  std::uint64_t stored_bytes_ = 0;  // of the blobs that were found
  std::string buffer_;
};

}  // namespace

std::vector<std::optional<std::string>> bulk_read(const BulkSource& source,
                                                  std::span<const std::string> keys,
                                                  std::size_t bytes_max) {
  BulkRead read(source, keys, bytes_max);
  if (keys.size() >= bulk_keys_min &&
      std::ranges::adjacent_find(keys, std::greater_equal()) == keys.end()) {
    read.find_entries(source.snapshot.GetSequenceNumber());
  }
  return std::move(read).read_blobs();
}

}  // namespace aspen::storage::rocksdb
