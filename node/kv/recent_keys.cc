#include "node/kv/recent_keys.h"

#include <algorithm>
#include <bit>

#include "node/base/assert.h"
#include "node/base/checksum.h"

namespace aspen::kv {
namespace {

// Beside the text itself, in the heap.
constexpr std::size_t text_overhead_bytes = 16;

std::size_t heap_bytes(const std::string& text) noexcept {
  const bool inside = text.capacity() < sizeof(std::string) / 2;
  return inside ? 0 : text.capacity() + text_overhead_bytes;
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

std::optional<KeyValue> RecentKeys::take(std::string_view key) {
  Slot* slot = slot_of(key);
  if (slot == nullptr || !slot->has_value) return std::nullopt;
  ASPEN_ASSERT(slot->live);
  bytes_ -= heap_bytes(slot->value);
  slot->has_value = false;
  const layout::Meta& meta = slot->meta;
  KeyValue pair{slot->key, meta.create, meta.mod, meta.version, {}, meta.lease};
  pair.value.swap(slot->value);
  return pair;
}

void RecentKeys::set(std::string_view key, bool live, const layout::Meta& meta) {
  ASPEN_ASSERT(meta.mod > 0 || !live);
  Slot* slot = place_for(key);
  if (slot == nullptr) return;
  drop_value(*slot);
  slot->live = live;
  slot->meta = meta;
}

void RecentKeys::set_live(std::string_view key, const layout::Meta& meta, std::string_view value) {
  ASPEN_ASSERT(meta.mod > 0);
  if (value.size() > value_bytes_max) return set(key, true, meta);
  Slot* slot = place_for(key);
  if (slot == nullptr) return;
  slot->live = true;
  slot->meta = meta;
  bytes_ -= heap_bytes(slot->value);
  slot->value.assign(value);
  slot->has_value = true;
  bytes_ += heap_bytes(slot->value);
  drop_some_values();
}

void RecentKeys::drop_value(Slot& slot) noexcept {
  bytes_ -= heap_bytes(slot.value);
  std::string().swap(slot.value);  // an assignment would keep its memory
  slot.has_value = false;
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
  bytes_ = 0;
}

}  // namespace aspen::kv
