// Renewals of leases on their way into the log: those that arrive in one turn are one command for
// each caller, as each command costs every member an entry.
//
// Owner: the RaftActor. Bound: lease_renewals_max; beyond it a turn proposes several commands.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/auth/policy_board.h"
#include "node/replica/messages/client.h"
#include "node/replica/messages/state.h"
#include "node/replica/requests/proposals.h"

namespace aspen::replica {

class Renewals {
 public:
  using Responder = actor::Responder<LeaseRenewed>;

  Renewals(Proposals& proposals, const auth::PolicyBoard& policy)
      : proposals_(proposals), policy_(policy) {}

  void add(const RenewLease& message, Responder&& responder) noexcept;
  // The turn ends.
  void propose() noexcept;

 private:
  struct Batch {
    std::vector<kv::LeaseId> ids;
    std::vector<Responder> responders;
    Instant deadline;  // the latest
  };
  void propose(const std::string& caller, Batch&& batch) noexcept;

  Proposals& proposals_;
  const auth::PolicyBoard& policy_;
  std::map<std::string, Batch> batches_;  // by encoded caller, which is empty without auth
};

}  // namespace aspen::replica
