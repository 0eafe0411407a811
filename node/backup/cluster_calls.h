// Requests that backup and migration share. Thread: any; calls block.
#pragma once

#include <chrono>
#include <string>

#include "node/backup/failure.h"
#include "node/base/replication.h"
#include "node/port/retry.h"

namespace aspen::backup {

// The cluster's id and current revision, by a linearizable read: a stale member cannot answer it.
[[nodiscard]] Outcome<etcdserverpb::ResponseHeader> current_header(client::Client& client);

struct RoleHistory {
  ClusterRole role = ClusterRole::primary;
  Timelines timelines{};  // empty: the server knows no standby clusters
  friend bool operator==(const RoleHistory&, const RoleHistory&) = default;
};

[[nodiscard]] RoleHistory history_of(const v1::StandbyStatus& status);
[[nodiscard]] Outcome<RoleHistory> read_history(client::Client& client);

// Retries `call` on transient failures for a minute, which covers a leader election. Each attempt
// may have taken effect, so the call must be idempotent.
template <class Call, class IsTransient = bool (*)(const Failure&)>
[[nodiscard]] auto retry_transient(const Call& call, const std::stop_token& stop = {},
                                   IsTransient is_transient = client::may_pass) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  return retry(
      std::chrono::milliseconds(200), call,
      [&](const Failure& failure) {
        return is_transient(failure) && std::chrono::steady_clock::now() < deadline;
      },
      stop);
}

}  // namespace aspen::backup
