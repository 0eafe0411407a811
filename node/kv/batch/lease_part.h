// The leases. The lease clock moves with the commands that concern them, and alone decides which
// have expired. An expired lease takes no keys and no renewal; the leader's next LeaseClockRequest
// removes it with its keys.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/kv/batch/quota_part.h"
#include "node/kv/layout.h"
#include "node/kv/lease_ends.h"

namespace aspen::kv {

class LeasePart : private BatchPart {
 public:
  LeasePart(BatchDraft& draft, const LeaseEnds& ends, QuotaPart& quotas)
      : BatchPart(draft), ends_(ends), quotas_(quotas) {}

  // As before the batch.
  [[nodiscard]] const LeaseEnds& ends() const noexcept { return ends_; }
  [[nodiscard]] const LeaseChanges& changes() const noexcept { return changes_; }

  [[nodiscard]] Result<LeaseGrantResponse> grant(const LeaseGrantRequest& request);
  [[nodiscard]] Result<std::optional<layout::Lease>> lease(LeaseId id) const;
  void set_lease(LeaseId id, std::optional<layout::Lease> before, std::optional<layout::Lease> now);
  // Whether keys may be attached to it; 0 is no lease. Possible errors: lease_not_found, io_error,
  // corrupt.
  [[nodiscard]] Result<void> check_lease(LeaseId id) const;
  void extend(LeaseId id, const layout::Lease& known);
  // Gives it its whole time to live, even if that is over. Precondition: it exists.
  [[nodiscard]] Result<void> restart_lease(LeaseId id);
  [[nodiscard]] Result<void> restart_leases_of(const std::string& prefix);
  void attach(std::string_view key, LeaseId former, LeaseId lease);
  // Creates the lease, or gives it its whole time to live.
  [[nodiscard]] Result<void> keep_lease(LeaseId id, std::int64_t ttl_s);
  [[nodiscard]] Result<void> drop_leases_except(const std::vector<ReplicatedLease>& kept);
  void write_lease_rows();

 private:
  const LeaseEnds& ends_;
  QuotaPart& quotas_;
  LeaseChanges changes_;
};

}  // namespace aspen::kv
