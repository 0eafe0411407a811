// Switchover and failover. Thread: one; calls block, and retry through a leader election.
#pragma once

#include <cstdint>
#include <string>

#include "node/base/time.h"
#include "node/replication/outcome.h"

namespace aspen::replication {

// As Client::standby_status(), and the result has at least one timeline.
[[nodiscard]] Outcome<v1::StandbyStatus> standby_status(client::Client& cluster);

// The status has the demotion token.
[[nodiscard]] Outcome<v1::StandbyStatus> demote(client::Client& primary);

// Waits until the standby has reached the token, unless its revision stands still for `patience`.
[[nodiscard]] Outcome<v1::StandbyStatus> promote(client::Client& standby, const std::string& token,
                                                 Duration patience);

struct Failover {
  v1::StandbyStatus before;
  v1::StandbyStatus after;
};
// `revision_bump` 0: the server chooses it by its clock.
[[nodiscard]] Outcome<Failover> fail_over(client::Client& standby, std::int64_t revision_bump);

}  // namespace aspen::replication
