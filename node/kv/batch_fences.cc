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
  const Revision revision = std::max(state_.revision, request.revision_min);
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
  state_.revision = revision;
  write_fences(std::move(fences));
  return FenceResponse{revision};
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
