// Facts of a cluster `c` as the tests of single rules begin with: formed and healthy, and then one
// thing is wrong.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <string>
#include <variant>

#include "operator/plan/plan.h"

namespace aspen::plan {

constexpr std::int64_t sample_now = 1'000'000;
inline constexpr std::int64_t day = 86'400;  // seconds
constexpr std::uint64_t sample_cluster_id = 0xc1;

inline std::uint64_t node_id(int ordinal) {
  return 0xa0 + static_cast<std::uint64_t>(ordinal);
}

inline std::string incarnation(int ordinal, char generation = '0') {
  return std::string(31, generation) + static_cast<char>('a' + ordinal);
}

inline Pod ready_pod(const Facts& facts, int ordinal) {
  Pod pod;
  pod.name = pod_name(facts.cluster, ordinal);
  pod.uid = "pod-" + std::to_string(ordinal);
  pod.ready = true;
  pod.ready_since = sample_now - 3600;
  pod.revision = "r1";
  pod.host = "node-" + std::to_string(ordinal);
  return pod;
}

inline Claim bound_claim(const Facts& facts, int ordinal) {
  Claim claim;
  claim.name = "data-" + pod_name(facts.cluster, ordinal);
  claim.uid = "claim-" + std::to_string(ordinal);
  claim.version = "8";
  claim.host = "node-" + std::to_string(ordinal);
  claim.local = true;
  claim.nodes = {
      {{{"kubernetes.io/hostname", Requirement::Operator::in, {"label-" + claim.host}}}, {}}};
  return claim;
}

inline api::NodeReport running_report(int ordinal) {
  api::NodeReport report;
  report.condition = api::NodeCondition::running;
  report.cluster_id = sample_cluster_id;
  report.node_id = node_id(ordinal);
  report.name = "c-" + std::to_string(ordinal);
  report.incarnation = incarnation(ordinal);
  report.leader = node_id(0);
  report.term = 5;
  report.version = "0.5.0";
  return report;
}

inline api::NodeReport empty_report(int ordinal, char generation = '9') {
  api::NodeReport report;
  report.condition = api::NodeCondition::uninitialised;
  report.name = "c-" + std::to_string(ordinal);
  report.incarnation = incarnation(ordinal, generation);
  return report;
}

inline api::ReportedMember member(int ordinal, bool voter) {
  api::ReportedMember out;
  out.node_id = node_id(ordinal);
  out.name = "c-" + std::to_string(ordinal);
  out.peer_address = out.name + ":2380";
  out.voter = voter;
  out.incarnation = incarnation(ordinal);
  return out;
}

class Sample {
 public:
  Facts facts;

  // Nothing was made yet.
  static Sample asked_for(int replicas) {
    Sample sample;
    Facts& facts = sample.facts;
    facts.cluster.name = "c";
    facts.cluster.space = "n";
    facts.cluster.uid = "u";
    facts.cluster.generation = 3;
    facts.cluster.spec.replicas = replicas;
    facts.now = sample_now;
    facts.fresh_cluster_id = 0xf0;
    facts.operator_version = "0.5.0";
    return sample;
  }

  // Pods are there and answer, with empty disks; the cluster id is chosen.
  static Sample unformed(int replicas) {
    Sample sample = asked_for(replicas);
    sample.facts.cluster.status.cluster_id = "00000000000000c1";
    sample.set_workload(replicas);
    for (int ordinal = 0; ordinal < replicas; ++ordinal) sample.add_empty(ordinal);
    return sample;
  }

  // Member 0 leads, and all is as it should be.
  static Sample healthy(int replicas) {
    Sample sample = unformed(replicas);
    sample.facts.cluster.status.conditions.push_back(
        {"Initialized", api::Truth::yes, "HasData", "", 1, 3});
    api::NodeReport& leader = sample.facts.reports[0] = running_report(0);
    leader.leads = true;
    leader.config_id = {5, 100};
    leader.commit_index = 5000;
    for (int ordinal = 0; ordinal < replicas; ++ordinal) {
      sample.facts.pods[ordinal] = ready_pod(sample.facts, ordinal);
      if (ordinal > 0) sample.facts.reports[ordinal] = running_report(ordinal);
      sample.join(ordinal, ordinal < api::voters_of(replicas));
    }
    return sample;
  }

  api::NodeReport& leader() { return facts.reports.at(0); }

  void set_workload(int replicas) { facts.workload = Workload{"w", "7", replicas, "r1", true}; }

  void add_empty(int ordinal) {
    Pod pod = ready_pod(facts, ordinal);
    pod.ready = false;
    facts.pods[ordinal] = pod;
    facts.claims[ordinal] = bound_claim(facts, ordinal);
    facts.reports[ordinal] = empty_report(ordinal);
  }

  // A member by the leader's word, active and without lag.
  void join(int ordinal, bool voter) {
    if (ordinal != 0) facts.reports[ordinal] = running_report(ordinal);
    leader().members.push_back(member(ordinal, voter));
    if (ordinal != 0) leader().peers.push_back({node_id(ordinal), 5000, true});
  }

  api::ReportedMember& listed(std::uint64_t id) {
    for (api::ReportedMember& each : leader().members) {
      if (each.node_id == id) return each;
    }
    std::abort();
  }

  api::ReportedPeer& peer(int ordinal) {
    for (api::ReportedPeer& each : leader().peers) {
      if (each.node_id == node_id(ordinal)) return each;
    }
    std::abort();
  }

  // All Nodes are known, by names that are not their labels; the one of this ordinal is so.
  void set_host(int ordinal, HostState state) {
    facts.all_hosts = true;
    for (const auto& [other, claim] : facts.claims) {
      const Labels labels{{"kubernetes.io/hostname", "label-" + claim.host}};
      facts.hosts.try_emplace(claim.host, Host{HostState::ready, labels});
    }
    facts.hosts["node-" + std::to_string(ordinal)].state = state;
  }

  // Its pod is there, but nobody hears from its node.
  void silence(int ordinal) {
    facts.pods[ordinal].ready = false;
    facts.reports[ordinal] = {};
    peer(ordinal).active = false;
  }

  // It came up with an empty disk.
  void lose_disk(int ordinal) {
    silence(ordinal);
    facts.reports[ordinal] = empty_report(ordinal);
  }

  // One replica is asked for, and the other pods are gone; their volumes stay.
  void keep_one_pod_of_three() {
    facts.cluster.spec.replicas = 1;
    set_workload(1);
    for (const int ordinal : {1, 2}) {
      facts.pods.erase(ordinal);
      facts.reports.erase(ordinal);
    }
  }

  // Decided so `seconds` ago, by the status.
  void under_way(const std::string& type, const std::string& subject, int seconds) {
    facts.cluster.status.operation =
        api::Operation{type, "x", subject, sample_now - std::int64_t{seconds}};
  }

  [[nodiscard]] Plan decide() const { return plan(facts); }
};

// The step if it is one of that kind; null otherwise.
template <class T>
const T* as(const Plan& plan) {
  return std::get_if<T>(&plan.step);
}

// The step, which must be one of that kind.
template <class T>
T step_as(const Plan& plan) {
  const T* const step = as<T>(plan);
  EXPECT_NE(step, nullptr) << "the step is " << name_of(plan.step);
  return step == nullptr ? T{} : *step;
}

inline const api::Condition& condition(const Plan& plan, const char* type) {
  const api::Condition* const found = plan.status.condition(type);
  static const api::Condition none;
  return found == nullptr ? none : *found;
}

}  // namespace aspen::plan
