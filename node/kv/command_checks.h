// What the rows of the command table check of a request alone. validate.h has the checks of
// key-value requests. Pure.
#pragma once

#include <cstddef>

#include "node/base/error.h"
#include "node/kv/request.h"

namespace aspen::kv {

[[nodiscard]] Result<void> validate_fenced_txn(const FencedTxnRequest& request);
[[nodiscard]] Result<void> validate_fence(const FenceRequest& request);
[[nodiscard]] Result<void> validate_role_change(const RoleRequest& request);
[[nodiscard]] Result<void> validate_replay(const ReplayRequest& request);
[[nodiscard]] Result<void> validate_lease_grant(const LeaseGrantRequest& request);
[[nodiscard]] Result<void> validate_erase(const EraseRequest& request);
[[nodiscard]] Result<void> validate_alarm(const AlarmRequest& request);
[[nodiscard]] std::size_t fenced_txn_bytes(const FencedTxnRequest& request);
[[nodiscard]] bool is_wide(const TxnRequest& request);
[[nodiscard]] bool has_long_name(const Request& request);
// Whether it is the fence with which a migration claims a cluster that Init has left read-only.
[[nodiscard]] bool claims_new_cluster(const FenceRequest& request);
[[nodiscard]] bool txn_has_no_put(const TxnRequest& request);
[[nodiscard]] bool range_reads_history(const RangeRequest& request);
[[nodiscard]] bool txn_reads_history(const TxnRequest& request);

}  // namespace aspen::kv
