// The planner's rules, one function a concern. Each gives a decision, which ends the pass, or
// nothing, which lets the next rule speak.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "operator/plan/plan.h"
#include "operator/plan/view.h"

namespace aspen::plan {

struct Decision {
  Step step{};
  // What is under way, for the status; an empty type: nothing is.
  std::string operation{};
  std::string stage{};
  std::string subject{};
  std::string message{};  // for people: what happens or what is waited for
  // Not empty: something is wrong that this operator cannot mend now. One word in CamelCase.
  std::string trouble{};
  // What goes on beside a cluster at rest, which is ready all the same.
  std::string aside{};
  int again_seconds = 5;
  std::optional<int> planned{};  // the member whose volume is being replaced for the spec
};

// A stage of an operation that is under way, and is looked at again soon.
[[nodiscard]] inline Decision under_way(const char* operation, const char* stage,
                                        std::string subject, std::string message) {
  return {{}, operation, stage, std::move(subject), std::move(message), "", "", 2};
}

using Ruling = std::optional<Decision>;

// The end of a pod, so that another one of the present template, or with another disk, is made.
[[nodiscard]] DeletePod end_of(const Pod& pod, std::string why);
// Of a disk that only people may let go of: its node cannot know that it has to begin anew.
[[nodiscard]] std::string stranger_message(const std::string& pod_name);

// Of a disk that goes with its pod, and that the data has no majority without.
[[nodiscard]] std::string leaving_message(const View& view, int ordinal);
// Of volumes of a former cluster of this name, those of `ordinals`: what may begin, such as "the
// backup", has to wait for a word of people.
[[nodiscard]] std::string former_volumes_message(const View& view, const std::vector<int>& ordinals,
                                                 const std::string& what);

// ---- of a replacement
[[nodiscard]] Decision replacing(std::string subject, std::string stage, std::string message);
// Whether the same was seen confirm_seconds ago; otherwise the decision to look again then.
[[nodiscard]] Ruling confirm(const View& view, const std::string& subject, const std::string& what);
// Members on Nodes that are there but do not answer, and what becomes of them; empty: there are
// none.
[[nodiscard]] std::string silent_message(const View& view);

// Where no node leads a majority: the trouble, who is missing, and what helps.
void explain_no_leader(const View& view, Decision& decision);

// Why the recovery that is asked for is not begun; empty: it may be, or nobody asks. Precondition:
// there is no leader.
[[nodiscard]] std::string recovery_refusal(const View& view);

// Nothing may be done: paused, another layout, foreign objects, unreadable children, two cluster
// ids.
[[nodiscard]] Ruling forbid(const View& view);
// All pods end, the leader's last.
[[nodiscard]] Ruling hibernate(const View& view);
// The majority is lost for good, and somebody has said whose data is to go on: all pods end, a Job
// makes a new cluster of that volume, and its pods come back.
[[nodiscard]] Ruling recover(const View& view);
// Claims that never had a volume and get none: of a former cluster of this name, or oversized.
[[nodiscard]] Ruling clear_remains(const View& view);
// A cluster that begins with a backup waits until its first volume has the data.
[[nodiscard]] Ruling await_restore(const View& view);
// One that is to take over an etcd waits until that is written down: no other one ever does.
[[nodiscard]] Ruling await_takeover(const View& view);
// Pods start with certificates: those of an issuer's CA are waited for.
[[nodiscard]] Ruling await_authority(const View& view);
// Members that enforce authentication and do not know the operator, as after a restore under
// another name. A restart with spec.auth makes its certificate root.
[[nodiscard]] Ruling regain_access(const View& view);
// An Init that stopped half-way, as the disks of a former cluster of this name may show it.
[[nodiscard]] Ruling finish_init(const View& view);
// The cluster id, the pods, Init.
[[nodiscard]] Ruling bootstrap(const View& view);
// Pods of an outdated template that do not even start: nothing is lost with them, and a mended
// template helps only a new pod. Needs no leader.
[[nodiscard]] Ruling unblock(const View& view);
// No leader, or a change of the membership under way: no membership action. Pods that are missing
// altogether are made without a leader, which may wait for them.
[[nodiscard]] Ruling settle(const View& view);
// Before there is a cluster: a pod whose volume is gone with its Node begins with another one.
[[nodiscard]] Ruling rebuild_unformed(const View& view);
// Pods of members that somebody took away: whatever follows may wait for one of them.
[[nodiscard]] Ruling restore_pods(const View& view);
// Volumes of the lost cluster, once the recovered one has a leader.
[[nodiscard]] Ruling replace_given_up(const View& view);
// Members of Nodes that have been silent for as long as the specification gives them.
[[nodiscard]] Ruling replace_silent(const View& view);
// Lost disks and lost hosts.
[[nodiscard]] Ruling heal(const View& view);
// Volumes whose claims were deleted, one after the other. Their members are well, so it comes after
// all whose pods use up the disruption budget.
[[nodiscard]] Ruling exchange_volumes(const View& view);
// Pods, learners, votes up to the replicas asked for.
[[nodiscard]] Ruling grow(const View& view);
// Votes, members, pods, claims down to the replicas asked for.
[[nodiscard]] Ruling shrink(const View& view);
// One pod of an outdated template at a time, the leader's last.
[[nodiscard]] Ruling roll(const View& view);
// Replaces volumes for another size or class, while nothing else is under way.
[[nodiscard]] Ruling enlarge_volumes(const View& view);
// The CA for a new one, while nothing else is under way.
[[nodiscard]] Ruling renew(const View& view);

}  // namespace aspen::plan
