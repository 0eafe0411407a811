// What the tests of replacing a member share.
#pragma once

#include <cstdint>

#include "tests/operator/plan/sample.h"

namespace aspen::plan {

inline constexpr std::uint64_t fresh_id = 0xb1;

// Nothing is done, and the cluster says that its majority is at risk.
inline bool is_blocked(const Sample& sample) {
  const Plan plan = sample.decide();
  return as<Nothing>(plan) != nullptr && condition(plan, "Degraded").reason == "QuorumAtRisk";
}

// Member 1 lost its disk, and the new one stands beside it as a learner.
inline Sample replacing(int replicas = 3) {
  Sample sample = Sample::healthy(replicas);
  sample.lose_disk(1);
  api::ReportedMember fresh = member(1, false);
  fresh.node_id = fresh_id;
  fresh.incarnation = incarnation(1, '9');
  sample.leader().members.push_back(fresh);
  sample.leader().peers.push_back({fresh_id, 5000, true});
  sample.facts.reports[1].condition = api::NodeCondition::running;
  sample.facts.reports[1].cluster_id = sample_cluster_id;
  return sample;
}

inline api::ReportedPeer& fresh_peer(Sample& sample) {
  return sample.leader().peers.back();
}

}  // namespace aspen::plan
