#include "node/auth/fences.h"

#include <algorithm>
#include <array>

#include "node/auth/errors.h"
#include "node/auth/rights.h"
#include "node/base/assert.h"
#include "node/base/key_prefix.h"

namespace aspen::auth {
namespace {

constexpr std::string_view unbounded("\0", 1);

bool lies_within(KeyRange range, const std::string& prefix) {
  if (!range.key.starts_with(prefix)) return false;
  if (range.end.empty() || range.end.starts_with(prefix)) return true;
  const std::string end = prefix_end(prefix);
  return end == unbounded || (range.end != unbounded && range.end <= end);
}

bool covers_prefix(KeyRange range, const std::string& prefix) {
  if (range.end.empty() || range.key > prefix) return false;
  const std::string end = prefix_end(prefix);
  return range.end == unbounded || (end != unbounded && end <= range.end);
}

// The end of a range is exclusive, and a single key ends behind itself.
bool begins_before_end(const std::string& prefix, KeyRange range) {
  if (range.end.empty()) return prefix <= range.key;
  return range.end == unbounded || prefix < range.end;
}

Result<void> check_transition(const Fence& present, const Fence& wanted) {
  using enum Fence::State;
  const bool holds = present.token == wanted.token;
  switch (wanted.state) {
    case restoring:
      if (wanted.frozen_at == 0 || (holds && present.state == restoring)) return {};
      break;
    case read_only:
      if (present.state == none || present.state == read_only) return {};
      return tl::unexpected(refusal_by(present));
    case moved:
      // A late repeat of read_only may have put a lifted fence back, after further writes.
      if (holds && present.state >= read_only && present.frozen_at <= wanted.frozen_at) return {};
      break;
    case none:
      if (wanted.token == 0 || present.state == none || (holds && present.state != moved))
        return {};
      break;
  }
  return tl::unexpected(errors::fence_lost);
}

}  // namespace

const char* name_of(Fence::State state) noexcept {
  constexpr std::array names{"none", "restoring", "read-only", "moved"};
  const auto number = static_cast<std::size_t>(state);
  return number < names.size() ? names[number] : "unknown";
}

Error refusal_by(const Fence& fence) {
  if (fence.state == Fence::State::moved) return errors::prefix_moved;
  if (!is_import(fence)) return errors::prefix_read_only;
  return fence.token == operator_import_token ? errors::bootstrap_read_only
                                              : errors::import_read_only;
}

const Fence* Fences::overlapping(KeyRange range) const {
  const auto first = std::ranges::partition_point(fences, [&range](const Fence& each) {
    return each.prefix < range.key && !range.key.starts_with(each.prefix);
  });
  return first != fences.end() && begins_before_end(first->prefix, range) ? &*first : nullptr;
}

std::int64_t Fences::floor_of(KeyRange range) const {
  std::int64_t floor = 0;
  for (const PrefixFloor& each : floors) {
    if (each.revision > floor && lies_within(range, each.prefix)) floor = each.revision;
  }
  return floor;
}

Result<void> Fences::permit(const Footprint& footprint, bool admin) const {
  for (const KeyRange& range : footprint.writes) {
    const Fence* fence = overlapping(range);
    for (; fence != nullptr && fence != fences.data() + fences.size(); ++fence) {
      if (!begins_before_end(fence->prefix, range)) break;
      const bool drops = fence->state == Fence::State::moved && covers_prefix(range, fence->prefix);
      if (!admin || !drops) return tl::unexpected(refusal_by(*fence));
    }
  }
  for (const KeyRange& range : footprint.reads) {
    const Fence* fence = overlapping(range);
    if (fence != nullptr && fence->state == Fence::State::moved &&
        lies_within(range, fence->prefix))
      return tl::unexpected(errors::prefix_moved);
  }
  for (const auto& [range, revision] : footprint.past_reads) {
    if (revision < floor_of(range)) return tl::unexpected(errors::prefix_compacted);
  }
  return {};
}

Result<void> Fences::permit_reads(const Footprint& footprint, std::uint64_t token) const {
  for (const KeyRange& range : footprint.reads) {
    const Fence* fence = overlapping(range);
    for (; fence != nullptr && fence != fences.data() + fences.size(); ++fence) {
      if (!begins_before_end(fence->prefix, range)) break;
      if (is_hidden(*fence) && fence->token != token)
        return tl::unexpected(errors::prefix_incomplete);
    }
  }
  return {};
}

Result<void> Fences::permit_watch(KeyRange range) const {
  const Fence* fence = overlapping(range);
  if (fence != nullptr && is_hidden(*fence) && lies_within(range, fence->prefix))
    return tl::unexpected(errors::prefix_incomplete);
  return permit({.reads = {range}});
}

Result<void> Fences::permit_holder(const Fence& held, const Footprint& footprint) const {
  ASPEN_ASSERT(held.state == Fence::State::restoring);
  const Fence* fence = overlapping({held.prefix, {}});
  const auto inside = [&held](KeyRange range) { return lies_within(range, held.prefix); };
  if (fence != nullptr && *fence == held && std::ranges::all_of(footprint.writes, inside))
    return {};
  return tl::unexpected(errors::fence_lost);
}

Result<void> Fences::set(const Fence& wanted, std::int64_t revision) {
  ASPEN_ASSERT(!wanted.prefix.empty() || is_import(wanted) || wanted.state == Fence::State::none);
  const std::string end = prefix_end(wanted.prefix);
  const Fence* found = overlapping({wanted.prefix, end});
  if (found != nullptr && found->prefix != wanted.prefix)
    return tl::unexpected(errors::fence_overlaps);
  const Fence present = found == nullptr ? Fence{wanted.prefix} : *found;
  if (Result<void> allowed = check_transition(present, wanted); !allowed) return allowed;
  const bool lifts = wanted.state == Fence::State::none;
  if (found == nullptr && !lifts && fences.size() + floors.size() >= fences_max)
    return tl::unexpected(errors::too_many_fences);
  const bool other_history =
      present.state == Fence::State::restoring || present.state == Fence::State::moved;
  std::erase(fences, present);
  Fence next = wanted;
  if (next.state == Fence::State::read_only)
    next.frozen_at = present.state == next.state ? present.frozen_at : revision;
  const bool completes = next.state == Fence::State::restoring && next.frozen_at != 0;
  if (completes) next.frozen_at = present.frozen_at != 0 ? present.frozen_at : revision;
  if (!lifts)
    fences.insert(std::ranges::lower_bound(fences, next.prefix, {}, &Fence::prefix), next);
  if (wanted.prefix.empty()) return {};
  if ((wanted.state == Fence::State::restoring && !completes) || (lifts && other_history)) {
    std::erase_if(floors,
                  [&wanted](const PrefixFloor& each) { return each.prefix == wanted.prefix; });
    floors.push_back({wanted.prefix, revision});
  }
  return {};
}

std::int64_t prefix_floor(const FencesPtr& fences, KeyRange range) {
  return fences == nullptr ? 0 : fences->floor_of(range);
}

}  // namespace aspen::auth
