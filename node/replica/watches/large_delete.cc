// Watches: a delete of very many keys is one revision, which a watch is told as a whole. Its
// changes come from the disk part by part, and only their encoding stays in memory until the last
// is there: once, however many watch all of them.
#include <algorithm>
#include <array>
#include <iterator>
#include <span>
#include <utility>

#include "node/base/assert.h"
#include "node/replica/watches/watch_parts.h"

namespace aspen::replica {

namespace {

// Encoded events that lie in one piece of memory.
constexpr std::size_t piece_bytes = 256 * 1024;

}  // namespace

struct Watches::EncodedPart {
  std::vector<Bytes> pieces;  // empty: it was too large
  std::size_t bytes = 0;      // at least
};

// A part of the changes, as those are told who watch all of its keys: without and with the pairs
// before.
struct Watches::SharedParts {
  std::array<std::optional<EncodedPart>, 2> parts;
};

Result<void> Watches::tell_part(const kv::History& part) {
  ASPEN_ASSERT(part.first == part.last);
  if (!large_) begin_large_delete(part);
  if (!large_) return {};
  const auto events = kv::events_of(part);
  if (!events) return tl::unexpected(events.error());
  ASPEN_ASSERT(!events->empty());
  Result<void> sound;
  SharedParts shared;
  index_.for_each(events->front().key, events->back().key, [&](Watch* watch) {
    if (watch->in_page && watch->deletes && sound) sound = offer_part(*watch, *events, shared);
  });
  if (!sound || !large_) return sound;
  large_->next_change = part.next_change;
  if (part.next_change == 0) end_large_delete();
  return {};
}

// A watch whose stream has no room is told later.
void Watches::begin_large_delete(const kv::History& part) {
  LargeDelete begun{part.last, part.next_change, group_for(part)};
  std::erase_if(begun.group, [this, &part](const auto& each) {
    Watch& watch = *each.second;
    if (has_room(watch)) {
      watch.begin_revision(part.last);
      return false;
    }
    watch.in_page = false;
    fall_behind(watch, part.first);
    return true;
  });
  if (!begun.group.empty()) large_ = std::move(begun);
}

Result<void> Watches::offer_part(Watch& watch, const std::vector<kv::Event>& events,
                                 SharedParts& shared) {
  const KeyRange& range = watch.range;
  const auto first = std::ranges::partition_point(
      events, [&range](const kv::Event& event) { return event.key < range.begin; });
  const auto end = std::partition_point(first, events.end(), [&range](const kv::Event& event) {
    return !range.end || event.key < *range.end;
  });
  if (first == end) return {};
  const bool previous = watch.previous && large_->revision > compacted_;
  const bool all = first == events.begin() && end == events.end();
  std::optional<EncodedPart> own;
  std::optional<EncodedPart>& part = all ? shared.parts[previous ? 1 : 0] : own;
  if (!part) {
    auto encoded = encode_part(std::span(first, end), previous, allowance(watch));
    if (!encoded) return tl::unexpected(encoded.error());
    part = std::move(*encoded);
  }
  for (const Bytes& piece : part->pieces) gather(watch, piece);
  watch.event_count += static_cast<std::uint64_t>(end - first);
  if (part->pieces.empty()) watch.gathered.bytes += part->bytes;
  if (part->pieces.empty() || allowance(watch) == 0) postpone(watch);
  return {};
}

Result<Watches::EncodedPart> Watches::encode_part(std::span<const kv::Event> events, bool previous,
                                                  std::size_t bytes_max) const {
  ASPEN_ASSERT(!events.empty());
  const std::size_t full_bytes = std::min(piece_bytes, tuning_.fragment_bytes);
  EncodedPart part;
  Writer out;
  for (const kv::Event& event : events) {
    const Result<Bytes> encoded = encode_stored(event, previous);
    if (!encoded) return tl::unexpected(encoded.error());
    part.bytes += encoded->size();
    if (part.bytes > bytes_max) return EncodedPart{{}, part.bytes};
    out.raw(encoded->view());
    if (out.size() < full_bytes) continue;
    part.pieces.emplace_back(out.view());
    out.clear();
  }
  if (out.size() > 0) part.pieces.emplace_back(out.view());
  ASPEN_ASSERT(!part.pieces.empty());
  return part;
}

void Watches::end_large_delete() {
  ASPEN_ASSERT(touched_.empty());
  const LargeDelete done = *std::exchange(large_, std::nullopt);
  for (const auto& [number, watch] : done.group) {
    if (!watch->events.empty()) touched_.push_back(watch);
  }
  flush(done.revision);
  for (const auto& [number, watch] : done.group) told_through(*watch, done.revision);
}

void Watches::leave_large_delete(Watch& watch) {
  ASPEN_ASSERT(large_ && watch.in_page);
  drop_pieces(watch, 0);
  watch.in_page = false;
  const std::size_t left = large_->group.erase(watch.number);
  ASPEN_ASSERT(left == 1);
  if (large_->group.empty()) large_.reset();
}

void Watches::give_up_large_delete() {
  while (large_) {
    Watch& watch = *large_->group.begin()->second;
    const Revision revision = large_->revision;
    leave_large_delete(watch);
    fall_behind(watch, revision);
  }
}

}  // namespace aspen::replica
