// The assembly's part in forming or joining a cluster.
#include <algorithm>
#include <utility>

#include "node/base/limits.h"
#include "node/server/assembly_parts.h"
#include "node/server/bootstrap_plan.h"

namespace aspen {

// A node that was removed from a cluster never forms one: its list is that of the old cluster.
std::unique_ptr<StartFailure> Assembly::Parts::plan_bootstrap() {
  const config::InitialCluster& initial = config.initial_cluster;
  if (directory.identity().initialised() || data_directory::was_removed(files, config.data_dir)) {
    return nullptr;
  }
  if (!initial.error.empty()) {
    return std::make_unique<StartFailure>(StartFailure{exit_usage, initial.error});
  }
  if (candidacy_of(initial).group == 0) return nullptr;
  const auto own = std::ranges::find(initial.members, config.name, &config::InitialMember::name);
  if (own == initial.members.end()) {
    return std::make_unique<StartFailure>(
        StartFailure{exit_usage, "--initial-cluster has no member named '" + config.name +
                                     "': add this member to the list, or correct --name"});
  }
  if (!initial.etcd && initial.members.size() > limits::voters_max) {
    return std::make_unique<StartFailure>(
        StartFailure{exit_usage, "--initial-cluster: a new cluster has at most seven members"});
  }
  listed_at = static_cast<std::size_t>(own - initial.members.begin());
  return nullptr;
}

std::unique_ptr<StartFailure> Assembly::Parts::start_bootstrap() {
  if (listed_at) {
    bootstrap = std::make_unique<Bootstrap>(
        Bootstrap::Parts{config, *system, server, node, clock, log, hooks, waiting}, *listed_at);
  } else if (!directory.identity().initialised()) {
    waiting.set("waiting for the cluster to add this member (member add)");
    log.info("init", joins_by_itself()
                         ? waiting.get()
                         : "waiting for `aspenctl cluster init`, or for `aspenctl member add` "
                           "on a running cluster; --initial-cluster needs neither");
  }
  return nullptr;
}

// Safety: an Init needs no login, and would serve an empty, open cluster at this member's address.
std::optional<Error> Assembly::Parts::init_refusal() const {
  if (config.initial_cluster.etcd) {
    return Error{Code::already_initialised,
                 "init: this member has etcd's data: `aspenctl cluster status` says what its "
                 "switch is waiting for"};
  }
  if (!config.initial_cluster.existing) {
    if (config.initial_cluster.members.size() != 1) return std::nullopt;
    // Only the bootstrap waits for members that were added since the list was written.
    return Error{Code::already_initialised,
                 "init: this member forms its cluster by itself: `aspenctl cluster status` says "
                 "what it is waiting for"};
  }
  return Error{Code::already_initialised,
               "init: this member runs with --initial-cluster-state existing: add it to its "
               "cluster with `member add`"};
}

// A member announces its cluster's origin. One with etcd's data first checks what it joins.
void Assembly::Parts::guard_etcd_data() {
  if (directory.identity().initialised()) memory.candidacy = origin_announcement(hooks->origin());
  if (!listed_at || !config.initial_cluster.etcd) return;
  memory.assign_handler = [this, accept = memory.assign_handler](
                              const wire::Assign& assign,
                              actor::Responder<wire::AssignReply> answer) {
    if (!hooks->admits(assign)) {
      return answer.reply(wire::AssignReply{wire::LinkError::overloaded, {}});
    }
    memory.candidacy = origin_announcement(hooks->origin());
    accept(assign, std::move(answer));
  };
}

}  // namespace aspen
