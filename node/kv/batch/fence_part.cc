#include "node/kv/batch/fence_part.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "node/auth/codec.h"
#include "node/auth/errors.h"
#include "node/base/assert.h"
#include "node/base/key_prefix.h"
#include "node/kv/command_checks.h"
#include "node/kv/errors.h"
#include "node/kv/footprint.h"

namespace aspen::kv {

Result<void> check_fences(const auth::Fences* fences, const Request& request,
                          const auth::Rights& rights) {
  const auto* fenced = std::get_if<FencedTxnRequest>(&request);
  if (fenced == nullptr)
    return fences == nullptr ? Result<void>()
                             : fences->permit(footprint_of(request), rights.admin());
  if (fences == nullptr) return tl::unexpected(auth::errors::fence_lost);
  return fences->permit_holder({fenced->prefix, auth::Fence::State::restoring, fenced->token},
                               footprint_of(request));
}

// Takes no revision of its own, but may skip many.
Result<FenceResponse> FencePart::set_fence(const FenceRequest& request) {
  const auth::Fence& wanted = request.fence;
  ASPEN_ASSERT(!keys_.changed());
  // Init leaves a migration's target in the role `copying`, so that no write precedes its fence.
  // Safety: a claim that arrives late must not close the cluster again.
  const bool claims = claims_new_cluster(request);
  const StandbyState untouched{ClusterRole::copying, 0, revision_initial, 0};
  if (claims && (state_.standby != untouched || state_.revision != revision_initial))
    return tl::unexpected(errors::not_empty);
  auth::Fences fences = fences_ == nullptr ? auth::Fences() : *fences_;
  const auth::Fence* present = fences.overlapping({wanted.prefix, {}});
  const bool resumes = present != nullptr && present->state == auth::Fence::State::restoring;
  const bool returns = present != nullptr && wanted.state == auth::Fence::State::none;
  const Revision revision =
      std::max({state_.revision, request.revision_min, returns ? present->return_revision : 0});
  if (const auto set = fences.set(wanted, revision); !set) return tl::unexpected(set.error());
  if (request.require_empty && !resumes) {
    const auto first = keys_.range({.key = prefix_start(wanted.prefix),
                                    .range_end = prefix_end(wanted.prefix),
                                    .limit = 1,
                                    .keys_only = true});
    if (!first) return tl::unexpected(first.error());
    if (!first->kvs.empty()) return tl::unexpected(auth::errors::prefix_not_empty);
  }
  ASPEN_ASSERT(state_.compact_revision <= revision);
  if (resumes && wanted.state == auth::Fence::State::none) {
    if (const auto kept = leases_.restart_leases_of(wanted.prefix); !kept)
      return tl::unexpected(kept.error());
  }
  if (claims) state_.standby = StandbyState();
  state_.revision = revision;
  write_fences(std::move(fences));
  return FenceResponse{revision};
}

Result<const auth::Fence*> FencePart::fence_of_lease(LeaseId id, auth::Fence::State state) const {
  if (fences_ == nullptr) return nullptr;
  const layout::RowRange range = layout::attached_rows(id);
  const auto rows = view_.iterator(range.lower, range.upper);
  for (const auth::Fence& fence : fences_->fences) {
    if (fence.state != state) continue;
    const std::string first = layout::attached_row(id, fence.prefix);
    rows->seek(first);
    if (rows->valid() && rows->key().starts_with(first)) return &fence;
    if (const auto sound = rows->status(); !sound) return tl::unexpected(sound.error());
  }
  return nullptr;
}

Result<bool> FencePart::has_moved(LeaseId id) const {
  if (fences_ == nullptr) return false;
  const layout::RowRange range = layout::attached_rows(id);
  const auto rows = view_.iterator(range.lower, range.upper);
  rows->seek(range.lower);
  if (!rows->valid()) return rows->status().map([] { return false; });
  const auth::Fence* fence = fences_->overlapping({layout::key_of_attached_row(rows->key()), {}});
  if (fence == nullptr || fence->state != auth::Fence::State::moved) return false;
  const std::string end = prefix_end(fence->prefix);
  if (end == std::string(1, '\0')) return true;
  rows->seek(layout::attached_row(id, end));
  return rows->status().map([&rows] { return !rows->valid(); });
}

Result<void> FencePart::check_revoke(LeaseId id) const {
  for (const auto state : {auth::Fence::State::restoring, auth::Fence::State::read_only}) {
    const auto fence = fence_of_lease(id, state);
    if (!fence) return tl::unexpected(fence.error());
    if (*fence != nullptr) return tl::unexpected(auth::refusal_by(**fence));
  }
  return has_moved(id).and_then([](bool moved) {
    return moved ? tl::unexpected(auth::errors::prefix_moved) : Result<void>();
  });
}

void FencePart::prune_floors() {
  if (fences_ == nullptr) return;
  auth::Fences fences = *fences_;
  const auto reached = [this](const auth::PrefixFloor& each) {
    return each.revision <= state_.compact_revision;
  };
  if (std::erase_if(fences.floors, reached) > 0) write_fences(std::move(fences));
}

void FencePart::write_fences(auth::Fences fences) {
  state_.has_fences = !fences.empty();
  noted_.has_fences = true;
  noted_.fences = state_.has_fences ? auth::encode(fences) : "";
  state_.has_fences ? batch_.put(layout::fences_row, noted_.fences)
                    : batch_.erase(layout::fences_row);
  fences_ = fences.empty() ? nullptr : std::make_shared<auth::Fences>(std::move(fences));
  ASPEN_ASSERT(state_.has_fences == (fences_ != nullptr));
}

}  // namespace aspen::kv
