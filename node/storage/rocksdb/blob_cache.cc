#include "node/storage/rocksdb/blob_cache.h"

namespace aspen::storage::rocksdb {
namespace {

constexpr unsigned miss_slot_bits = 13;
constexpr std::uint64_t fibonacci_multiplier = 0x9e3779b97f4a7c15;

}  // namespace

std::uint64_t BlobCache::Hash::operator()(const Key& key) const noexcept {
  return (key.first * fibonacci_multiplier + key.second) * fibonacci_multiplier;
}

std::optional<std::string> BlobCache::find(const BlobPlace& place,
                                           std::size_t value_bytes_max) const {
  const std::lock_guard lock(mutex_);
  const auto found = values_.find({place.file, place.offset});
  if (found == values_.end() || found->second.size() > value_bytes_max) return std::nullopt;
  return found->second;
}

std::size_t BlobCache::size_bytes() const {
  const std::lock_guard lock(mutex_);
  return bytes_;
}

void BlobCache::record_miss(const BlobPlace& place, const std::string& value) {
  const Key key{place.file, place.offset};
  const std::uint64_t hash = Hash()(key);
  const std::lock_guard lock(mutex_);
  misses_.resize(std::size_t{1} << miss_slot_bits);
  missed_bytes_ += value.size();
  Miss& slot = misses_[hash >> (64 - miss_slot_bits)];
  if (slot.missed_bytes == 0 || missed_bytes_ - slot.missed_bytes > bytes_max_) {
    slot = {hash, missed_bytes_};
    return;
  }
  if (slot.hash != hash) return;
  slot = {};
  if (!values_.try_emplace(key, value).second) return;
  order_.push_back(key);
  bytes_ += value.size();
  while (bytes_ > bytes_max_) {
    bytes_ -= values_.extract(order_.front()).mapped().size();
    order_.pop_front();
  }
}

}  // namespace aspen::storage::rocksdb
