// Which classes of request a member serves, and what it answers to the others. Requests, open
// watches, logins and health checks all ask here, so they cannot disagree. Limits that depend on
// the request's size, such as disk space and full queues, are not a member's state: see Admission.
//
// A value. The RaftActor collects the facts at the end of each turn, and after a message that
// changes them.
#pragma once

#include <cstdint>
#include <optional>

#include "node/base/error.h"

namespace aspen::replica {

enum class RequestClass : std::uint8_t {
  put,        // a write that needs disk space
  removal,    // a write that needs none
  alarm,      // a client raises or disarms an alarm
  renewal,    // of a lease
  own_write,  // of the member itself, not of a client
  control,    // a membership change, a leadership transfer, or a member's own alarm
  // Linearizable or local, of keys and leases or of the member's status, such as alarms and hashes.
  read,
  status_read,
  local_read,
  local_status_read,
  // New streams, and streams that a refusal ends. A leader watch has etcd's `hasleader`.
  new_watch,
  new_leader_watch,
  open_watch,
  open_leader_watch,
  login,  // a check of credentials or permissions that needs no confirmation by the leader
  snapshot,
};

struct Serving {
  // It has no cluster yet, was removed, or has no space to open its log.
  std::optional<Error> out_of_service{};
  bool log_open = false;
  bool blank = false;  // it has joined, and has applied nothing
  bool has_leader = false;
  std::optional<Error> search_failure{};  // it does not expect a leader soon
  bool caught_up = false;                 // with what was committed when its process began
  bool lags = false;                      // its log: see LogLag
  // It has other members, and its state has been too old for an election timeout.
  bool outdated = false;
  bool corrupt = false;         // an alarm names it
  bool replaces_state = false;  // it has deleted an outdated state
  bool repairing = false;       // it has no state, and waits for a snapshot
  bool quorum_has_space = true;
  bool refuses_puts = false;  // for its disk or its quota

  // Absent: it serves the class. A refusal has no effect.
  [[nodiscard]] std::optional<Error> refusal(RequestClass request) const noexcept;
  [[nodiscard]] bool serves(RequestClass request) const noexcept { return !refusal(request); }
};

}  // namespace aspen::replica
