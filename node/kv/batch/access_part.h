// The users and roles at a command's place in the log, and the rights of its caller.
#pragma once

#include <memory>
#include <utility>

#include "node/base/error.h"
#include "node/kv/auth_state.h"
#include "node/kv/batch/batch_part.h"
#include "node/kv/command.h"

namespace aspen::kv {

// Possible errors: as auth::Rights::of().
[[nodiscard]] Result<auth::Rights> rights_of(const auth::Policy& policy, const Command& command);

class AccessPart : private BatchPart {
 public:
  AccessPart(BatchDraft& draft, auth::PolicyPtr policy)
      : BatchPart(draft), policy_(std::move(policy)) {}

  [[nodiscard]] const auth::PolicyPtr& policy() const noexcept { return policy_; }
  [[nodiscard]] const auth::Rights& rights() const noexcept { return rights_; }
  void replace(auth::Policy policy) {
    rights_ = {};  // they point into the policy
    policy_ = std::make_shared<auth::Policy>(std::move(policy));
  }

  // Sets `rights_`. Possible errors: those of auth::Rights, io_error, corrupt.
  [[nodiscard]] Result<void> authorize(const Command& command, const Overlay& overlay);
  [[nodiscard]] Result<bool> may_write_lease(LeaseId id, const Overlay& overlay) const;

 private:
  auth::PolicyPtr policy_;
  auth::Rights rights_;  // of the current command
};

}  // namespace aspen::kv
