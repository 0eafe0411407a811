#include "node/kv/batch/access_part.h"

#include <utility>
#include <variant>

#include "node/auth/errors.h"
#include "node/base/assert.h"
#include "node/kv/footprint.h"

namespace aspen::kv {

Result<auth::Rights> rights_of(const auth::Policy& policy, const Command& command) {
  if (!policy.enabled()) return auth::Rights();
  // Only leaders propose it, and leases must expire whatever the leader has applied.
  if (std::holds_alternative<LeaseClockRequest>(command.request)) return auth::Rights();
  // The member that took it had not applied the enabling yet.
  if (!command.caller) return tl::unexpected(auth::errors::user_empty);
  return auth::Rights::of(policy, &*command.caller);
}

Result<void> AccessPart::authorize(const Command& command, const Overlay& overlay) {
  Result<auth::Rights> rights = rights_of(*policy_, command);
  if (!rights) return tl::unexpected(rights.error());
  rights_ = std::move(*rights);
  if (rights_.admin()) return {};
  ASPEN_ASSERT(policy_->enabled());
  const auth::Footprint footprint = footprint_of(command.request);
  if (Result<void> permitted = rights_.permit(footprint); !permitted) return permitted;
  // Unrelated renewals share this command, so renew() refuses them one by one.
  if (std::holds_alternative<LeaseRenewRequest>(command.request)) return {};
  ASPEN_ASSERT(footprint.lease_reads.empty());
  for (const LeaseId id : footprint.lease_writes) {
    const Result<bool> covered = may_write_lease(id, overlay);
    if (!covered) return tl::unexpected(covered.error());
    if (!*covered) return tl::unexpected(auth::errors::permission_denied);
  }
  return {};
}

Result<bool> AccessPart::may_write_lease(LeaseId id, const Overlay& overlay) const {
  return covers_lease(rights_, auth::Mode::write, {view_, id, &overlay});
}

}  // namespace aspen::kv
