// The prefix fences at a command's place in the log.
#pragma once

#include <utility>

#include "node/auth/fences.h"
#include "node/base/error.h"
#include "node/kv/batch/key_part.h"

namespace aspen::kv {

// Possible errors: as auth::Fences::permit() and permit_holder().
[[nodiscard]] Result<void> check_fences(const auth::Fences* fences, const Request& request,
                                        const auth::Rights& rights);

class FencePart : private BatchPart {
 public:
  FencePart(BatchDraft& draft, auth::FencesPtr fences, LeasePart& leases, KeyPart& keys)
      : BatchPart(draft), fences_(std::move(fences)), leases_(leases), keys_(keys) {}

  [[nodiscard]] const auth::FencesPtr& all() const noexcept { return fences_; }

  [[nodiscard]] Result<FenceResponse> set_fence(const FenceRequest& request);
  // These three read the keys of the lease from the view, so their commands begin a batch.
  // A fence in this state that covers one of the keys, or null.
  [[nodiscard]] Result<const auth::Fence*> fence_of_lease(LeaseId id,
                                                          auth::Fence::State state) const;
  // Whether it has keys, and all lie in one prefix that has moved.
  [[nodiscard]] Result<bool> has_moved(LeaseId id) const;
  // Possible errors: those of auth::refusal_by(), io_error.
  [[nodiscard]] Result<void> check_revoke(LeaseId id) const;
  // Forgets the floors of prefixes that the store's own floor has reached.
  void prune_floors();
  void write_fences(auth::Fences fences);

 private:
  auth::FencesPtr fences_;
  LeasePart& leases_;
  KeyPart& keys_;
};

}  // namespace aspen::kv
