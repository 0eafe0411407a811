// Where the actors publish how the node is, for the health endpoints. A publication replaces the
// former one.
//
// Owner: the assembly; it outlives its users. Any thread may call; nothing blocks for long.
#pragma once

#include <string>

#include "node/base/time.h"

namespace aspen {

// The facts behind etcd's health checks. A process that is no member leaves them false.
struct MemberHealth {
  bool in_service = false;    // a running member that is not drained or stopping
  bool leaderless = false;    // a running member that knows no leader
  bool serializable = false;  // the state has caught up since the start, and serves local reads
  bool linearizable = false;  // a leader is known, and the state keeps up with it
  bool learner = false;
  bool corrupt = false;      // a CORRUPT alarm names this member
  bool no_space = false;     // a NOSPACE alarm makes this member refuse writes
  bool awaits_init = false;  // the node has no cluster yet, and nothing else is wrong
};

struct Health {
  bool live = true;    // not "has a leader": the process makes progress
  bool ready = false;  // a leader is known and the state has caught up with it
  std::string reason;  // what is missing, for people; empty if ready
  MemberHealth member{};
};

class HealthBoard {
 public:
  virtual ~HealthBoard() = default;
  virtual void publish(Health health, Instant now) = 0;
  // Not live if nothing was published for limits::health_silence_ms_max before `now`, although
  // something was before; live and not ready before the first publication.
  [[nodiscard]] virtual Health current(Instant now) const = 0;
};

}  // namespace aspen
