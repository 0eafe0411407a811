// A cluster's role in replication: what each role serves, and which changes of it are allowed.
//
//   primary ──demote──> demoted ──first batch──> standby ──promote, fail_over──> primary
//   an empty primary ──follow──> copying ──end of the copy──> standby ──a new copy──> copying
//   copying, with no batch yet ──a migration's fence of every key──> primary
//
// Thread: any; calls with a store block on it.
#pragma once

#include <cstddef>
#include <optional>

#include "node/auth/policy.h"
#include "node/base/error.h"
#include "node/base/replication.h"
#include "node/base/time.h"
#include "node/kv/request.h"
#include "node/kv/snapshot.h"
#include "node/port/state_store.h"

namespace aspen::kv {

inline constexpr std::size_t source_bytes_max = 4096;
// As that of a restore.
inline constexpr Revision failover_bump_max = 1'000'000'000'000'000;

[[nodiscard]] const char* name_of(RoleRequest::Action action) noexcept;

// Why a cluster in this role refuses a write or a linearizable read. Precondition: not primary.
[[nodiscard]] Error refusal_of(ClusterRole role) noexcept;
// Possible errors: those of refusal_of().
[[nodiscard]] Result<void> check_role(ClusterRole role, const Request& request);

[[nodiscard]] ReplicationStatus status_of(const State& state, const auth::Policy& policy,
                                          const Replication* record, ClusterId self);
// Nothing unless the cluster has the final state of its last timeline.
[[nodiscard]] std::optional<DemotionToken> token_of(const ReplicationStatus& status);

struct StandbyLag {
  Revision revisions = 0;
  double seconds = 0;
};
// 0 on a primary. A demoted cluster lags from its demotion on.
[[nodiscard]] StandbyLag lag_of(const StandbyState& standby, Revision revision, WallTime now);

// False: the request has taken effect already. It does not check that a primary that is to follow
// is empty. Possible errors: is_standby, is_copying, is_primary, not_empty, other_timeline,
// own_token, wrong_token, token_not_reached, invalid_role_change.
[[nodiscard]] Result<bool> check_role_change(const ReplicationStatus& status,
                                             const RoleRequest& request);

// False: the step was applied already. Possible errors: session_lost.
[[nodiscard]] Result<bool> check_step(const State& state, const Replication* record,
                                      const ReplayStep& step);

// Precondition: State::standby is set. Possible errors: io_error, corrupt.
[[nodiscard]] Result<Replication> read_replication(const StateView& view);
// Row by row: a range deletion would make the state store rewrite its files.
void erase_staged_parts(StateBatch& batch);
// Makes a restored state the primary of a history of its own. The store's only writer calls it.
// Possible errors: io_error, corrupt, no_space.
[[nodiscard]] Result<void> end_replication(StateStore& store);

}  // namespace aspen::kv
