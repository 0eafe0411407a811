// Fences of key prefixes at a command's place in the log.
#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "node/auth/codec.h"
#include "node/auth/errors.h"
#include "node/base/assert.h"
#include "node/base/key_prefix.h"
#include "node/kv/batch_builder.h"
#include "node/kv/footprint.h"

namespace aspen::kv {

Result<void> check_fences(const auth::Policy& policy, const Request& request,
                          const auth::Rights& rights) {
  const auth::Fences* fences = policy.fences();
  const auto* fenced = std::get_if<FencedTxnRequest>(&request);
  if (fenced == nullptr)
    return fences == nullptr ? Result<void>()
                             : fences->permit(footprint_of(request), rights.admin());
  if (fences == nullptr) return tl::unexpected(auth::errors::fence_lost);
  return fences->permit_holder({fenced->prefix, auth::Fence::State::restoring, fenced->token},
                               footprint_of(request));
}

// Takes no revision of its own, but may skip many.
Result<FenceResponse> BatchBuilder::set_fence(const FenceRequest& request) {
  const auth::Fence& wanted = request.fence;
  ASPEN_ASSERT(!changed());
  auth::Fences fences = policy_->fences() == nullptr ? auth::Fences() : *policy_->fences();
  const auth::Fence* present = fences.overlapping({wanted.prefix, {}});
  const bool resumes = present != nullptr && present->state == auth::Fence::State::restoring;
  const bool returns = present != nullptr && wanted.state == auth::Fence::State::none;
  const Revision revision =
      std::max({state_.revision, request.revision_min, returns ? present->return_revision : 0});
  if (const auto set = fences.set(wanted, revision); !set) return tl::unexpected(set.error());
  if (request.require_empty && !resumes) {
    const auto first = range({.key = wanted.prefix,
                              .range_end = prefix_end(wanted.prefix),
                              .limit = 1,
                              .keys_only = true});
    if (!first) return tl::unexpected(first.error());
    if (!first->kvs.empty()) return tl::unexpected(auth::errors::prefix_not_empty);
  }
  ASPEN_ASSERT(state_.compact_revision <= revision);
  if (resumes && wanted.state == auth::Fence::State::none) {
    if (const auto kept = restart_leases_of(wanted.prefix); !kept)
      return tl::unexpected(kept.error());
  }
  state_.revision = revision;
  write_fences(std::move(fences));
  return FenceResponse{revision};
}

// It looks at the leases that end first, so that the command stays short.
Result<void> BatchBuilder::restart_leases_of(const std::string& prefix) {
  constexpr std::size_t leases_max = 100'000;
  ASPEN_ASSERT(leases_.empty());
  const auto rows = view_.iterator("a", "b");
  std::size_t seen = 0;
  for (const LeaseEnds::End& end : ends_.all()) {
    if (++seen > leases_max) break;
    const std::string first = layout::attached_row(end.id, prefix);
    rows->seek(first);
    if (!rows->valid() && !rows->status()) return rows->status();
    if (end.ends_ms == 0 || !rows->valid() || !rows->key().starts_with(first)) continue;
    if (auto kept = restart_lease(end.id); !kept) return kept;
  }
  return {};
}

Result<bool> BatchBuilder::has_fenced_key(LeaseId id, auth::Fence::State state) const {
  if (policy_->fences() == nullptr) return false;
  const layout::RowRange range = layout::attached_rows(id);
  const auto rows = view_.iterator(range.lower, range.upper);
  for (const auth::Fence& fence : policy_->fences()->fences) {
    if (fence.state != state) continue;
    const std::string first = layout::attached_row(id, fence.prefix);
    rows->seek(first);
    if (rows->valid() && rows->key().starts_with(first)) return true;
    if (const auto sound = rows->status(); !sound) return tl::unexpected(sound.error());
  }
  return false;
}

Result<bool> BatchBuilder::has_moved(LeaseId id) const {
  if (policy_->fences() == nullptr) return false;
  const layout::RowRange range = layout::attached_rows(id);
  const auto rows = view_.iterator(range.lower, range.upper);
  rows->seek(range.lower);
  if (!rows->valid()) return rows->status().map([] { return false; });
  const auth::Fence* fence =
      policy_->fences()->overlapping({layout::key_of_attached_row(rows->key()), {}});
  if (fence == nullptr || fence->state != auth::Fence::State::moved) return false;
  const std::string end = prefix_end(fence->prefix);
  if (end == std::string(1, '\0')) return true;
  rows->seek(layout::attached_row(id, end));
  return rows->status().map([&rows] { return !rows->valid(); });
}

Result<void> BatchBuilder::check_revoke(LeaseId id) const {
  for (const auto state : {auth::Fence::State::restoring, auth::Fence::State::read_only}) {
    const auto fenced = has_fenced_key(id, state);
    if (!fenced) return tl::unexpected(fenced.error());
    if (*fenced) return tl::unexpected(auth::errors::prefix_read_only);
  }
  return has_moved(id).and_then([](bool moved) {
    return moved ? tl::unexpected(auth::errors::prefix_moved) : Result<void>();
  });
}

void BatchBuilder::prune_floors() {
  if (policy_->fences() == nullptr) return;
  auth::Fences fences = *policy_->fences();
  const auto reached = [this](const auth::PrefixFloor& each) {
    return each.revision <= state_.compact_revision;
  };
  if (std::erase_if(fences.floors, reached) > 0) write_fences(std::move(fences));
}

void BatchBuilder::write_fences(auth::Fences fences) {
  state_.has_fences = !fences.empty();
  state_.has_fences ? batch_.put(layout::fences_row, auth::encode(fences))
                    : batch_.erase(layout::fences_row);
  rights_ = {};  // they point into the policy
  policy_ = std::make_shared<auth::Policy>(policy_->with_fences(std::move(fences)));
  ASPEN_ASSERT(state_.has_fences == (policy_->fences() != nullptr));
}

}  // namespace aspen::kv
