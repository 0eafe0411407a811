#include "node/kv/fence_history.h"

#include <algorithm>
#include <span>
#include <string>

#include "node/auth/rights.h"
#include "node/base/assert.h"
#include "node/base/key_prefix.h"

namespace aspen::kv {
namespace {

auth::Fence fence_of(const auth::Fences& all, const std::string& prefix) {
  const auth::Fence* fence = all.overlapping({prefix, {}});
  return fence != nullptr && fence->prefix == prefix ? *fence : auth::Fence{prefix};
}

}  // namespace

auth::Fences fences_at(const auth::Fences& source, const auth::Fences& own, Revision revision,
                       std::span<const KeyValue> next) {
  using enum auth::Fence::State;
  ASPEN_ASSERT(revision > 0);
  auth::Fences out{source.fences};
  for (auth::Fence& fence : out.fences) {
    if (fence.state == restoring && fence.frozen_at > revision) fence.frozen_at = 0;
  }
  for (const auth::PrefixFloor& floor : source.floors) {
    if (floor.revision <= revision) {
      out.floors.push_back(floor);
      continue;
    }
    const std::string& prefix = floor.prefix;
    const auto earlier = std::ranges::find(own.floors, prefix, &auth::PrefixFloor::prefix);
    if (earlier != own.floors.end() && earlier->revision <= revision)
      out.floors.push_back(*earlier);
    const auth::Fence theirs = fence_of(out, prefix);
    // Safety: another cluster takes its writes, so a promoted standby must not.
    if (theirs.state == moved) continue;
    auth::Fence fence = fence_of(own, prefix);
    if (std::ranges::any_of(next,
                            [&prefix](const auto& each) { return each.key.starts_with(prefix); })) {
      if (fence.state != restoring) fence.token = auth::hiding_token_bits;
      fence = {prefix, restoring, theirs.state == restoring ? theirs.token : fence.token};
    }
    if (fence.state == none && theirs.state == read_only) continue;
    std::erase(out.fences, theirs);
    if (fence.state == none || out.overlapping({prefix, prefix_end(prefix)}) != nullptr) continue;
    out.fences.insert(std::ranges::lower_bound(out.fences, prefix, {}, &auth::Fence::prefix),
                      fence);
  }
  ASPEN_ASSERT(std::ranges::is_sorted(out.fences, {}, &auth::Fence::prefix));
  return out;
}

}  // namespace aspen::kv
