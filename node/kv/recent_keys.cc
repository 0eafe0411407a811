#include "node/kv/recent_keys.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"

namespace aspen::kv {
namespace {

// Beside the text itself, in the heap.
constexpr std::size_t text_overhead_bytes = 16;
// The number of slots is bound enough for smaller values.
constexpr std::size_t large_value_bytes = 512;

std::size_t heap_bytes(const std::string& text) noexcept {
  const bool inside = text.capacity() < sizeof(std::string) / 2;
  return inside ? 0 : text.capacity() + text_overhead_bytes;
}

std::size_t heap_bytes(const Bytes& value) noexcept {
  return value.empty() ? 0 : value.retained_bytes() + 2 * text_overhead_bytes;
}

std::uint32_t tag_of(std::uint64_t hash) noexcept {
  return static_cast<std::uint32_t>(hash >> 32);
}

}  // namespace

RecentKeys::RecentKeys(std::size_t bytes_max) : bytes_max_(bytes_max) {
  ASPEN_ASSERT(bytes_max >= bytes_min);
  constexpr std::size_t group_bytes = sizeof(Group) + sizeof(groups_[0]) +
                                      Group::places * (key_bytes_max + 2 * text_overhead_bytes);
  groups_.resize(std::bit_floor(bytes_max / 2 / group_bytes));
}

RecentKeys::Slot* RecentKeys::slot_of(std::string_view key) const noexcept {
  if (key.empty()) return nullptr;
  const std::uint64_t hash = checksum64(key);
  Group* group = groups_[hash & (groups_.size() - 1)].get();
  if (group == nullptr) return nullptr;
  for (std::size_t i = 0; i < Group::places; ++i) {
    if (group->tags[i] == tag_of(hash) && group->slots[i].key == key) return &group->slots[i];
  }
  return nullptr;
}

RecentKeys::Slot* RecentKeys::place_for(std::string_view key) {
  if (key.empty() || key.size() > key_bytes_max) return nullptr;
  const std::uint64_t hash = checksum64(key);
  std::unique_ptr<Group>& group = groups_[hash & (groups_.size() - 1)];
  if (group == nullptr) {
    group = std::make_unique<Group>();
    bytes_ += sizeof(Group);
  }
  for (std::size_t i = 0; i < Group::places; ++i) {
    if (group->tags[i] == tag_of(hash) && group->slots[i].key == key) return &group->slots[i];
  }
  const std::size_t place = group->next;
  group->next = (place + 1) % Group::places;
  group->tags[place] = tag_of(hash);
  Slot& slot = group->slots[place];
  drop_value(slot);
  bytes_ -= heap_bytes(slot.key);
  slot.key.assign(key);
  bytes_ += heap_bytes(slot.key);
  drop_some_values();
  ASPEN_ASSERT(!slot.has_value);
  ASPEN_ASSERT(bytes_ >= sizeof(Group));
  return &slot;
}

std::optional<Replaced> RecentKeys::take(std::string_view key) {
  Slot* slot = slot_of(key);
  if (slot == nullptr || !slot->has_value) return std::nullopt;
  ASPEN_ASSERT(slot->live);
  Replaced replaced{slot->key, slot->meta, slot->value};
  drop_value(*slot);
  return replaced;
}

bool RecentKeys::touch(std::string_view key) noexcept {
  Slot* slot = slot_of(key);
  if (slot == nullptr || !slot->has_value) return false;
  ASPEN_ASSERT(slot->live);
  slot->used = true;
  slot->unread = false;
  return true;
}

void RecentKeys::set(std::string_view key, bool live, const layout::Meta& meta) {
  ASPEN_ASSERT(meta.mod > 0 || !live);
  Slot* slot = place_for(key);
  if (slot == nullptr) return;
  drop_value(*slot);
  slot->live = live;
  slot->meta = meta;
}

void RecentKeys::set_live(std::string_view key, const layout::Meta& meta, Bytes value) {
  ASPEN_ASSERT(meta.mod > 0);
  if (value.size() > value_bytes_max) return set(key, true, meta);
  Slot* slot = place_for(key);
  if (slot == nullptr) return;
  slot->live = true;
  slot->meta = meta;
  drop_value(*slot);
  slot->value = std::move(value);
  slot->has_value = slot->used = true;
  slot->unread = false;
  ++values_;
  bytes_ += heap_bytes(slot->value);
  drop_some_values();
}

void RecentKeys::set_written(std::string_view key, const layout::Meta& meta, Bytes value) {
  const std::size_t bytes = heap_bytes(value);
  set_live(key, meta, std::move(value));
  Slot* slot = bytes >= large_value_bytes ? slot_of(key) : nullptr;
  if (slot == nullptr || !slot->has_value || bytes_max_ <= written_bytes_max) return;
  slot->unread = true;
  writes_.push_back({slot, meta.mod, bytes});
  for (written_bytes_ += bytes; written_bytes_ > written_bytes_max; writes_.pop_front()) {
    const Write& oldest = writes_.front();
    ASPEN_ASSERT(oldest.bytes <= written_bytes_);
    written_bytes_ -= oldest.bytes;
    if (oldest.slot->unread && oldest.slot->meta.mod == oldest.revision) drop_value(*oldest.slot);
  }
}

void RecentKeys::set_read(std::string_view key, const layout::Meta& meta, std::string_view value) {
  ASPEN_ASSERT(meta.mod > 0);
  Slot* slot = place_for(key);
  if (slot == nullptr) return;
  if (value.size() < large_value_bytes || (slot->missed && value.size() <= value_bytes_max))
    return set_live(key, meta, Bytes(value));
  drop_value(*slot);
  slot->live = slot->missed = true;
  slot->meta = meta;
}

void RecentKeys::drop_value(Slot& slot) noexcept {
  slot.missed = false;
  if (!std::exchange(slot.has_value, false)) return;
  ASPEN_ASSERT(values_ > 0);
  --values_;
  bytes_ -= heap_bytes(std::exchange(slot.value, {}));
}

void RecentKeys::age() noexcept {
  age_ = (age_ + 1) % ages;
  const std::size_t end = groups_.size() * (age_ + 1) / ages;
  ASPEN_ASSERT(end <= groups_.size());
  for (std::size_t i = groups_.size() * age_ / ages; i < end && values_ > 0; ++i) {
    if (groups_[i] == nullptr) continue;
    for (Slot& slot : groups_[i]->slots) {
      if (!std::exchange(slot.used, false)) drop_value(slot);
    }
  }
}

// Until all is within the bound.
void RecentKeys::drop_some_values() noexcept {
  for (std::size_t i = 0; i < groups_.size() && bytes_ > bytes_max_; ++i) {
    Group* group = groups_[hand_].get();
    hand_ = (hand_ + 1) & (groups_.size() - 1);
    if (group == nullptr) continue;
    for (Slot& slot : group->slots) drop_value(slot);
  }
  ASPEN_ASSERT(bytes_ <= bytes_max_);
}

void RecentKeys::clear() noexcept {
  for (std::unique_ptr<Group>& group : groups_) group.reset();
  writes_.clear();
  written_bytes_ = 0;
  bytes_ = 0;
  values_ = 0;
}

}  // namespace aspen::kv
