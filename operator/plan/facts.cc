#include "operator/plan/facts.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/text.h"
#include "operator/plan/backup_job.h"

namespace aspen::plan {

namespace {
std::string host_of(const api::Cluster& cluster, int ordinal) {
  // Without the cluster's domain, which need not be cluster.local: the search list adds it.
  return pod_name(cluster, ordinal) + "." + cluster.name + "-peer." + cluster.space + ".svc";
}
}  // namespace

bool is_reached(const Claim& claim, const std::map<std::string, Host>& hosts) {
  return std::ranges::any_of(hosts, [&claim](const auto& each) {
    const auto& [name, host] = each;
    const bool there = host.state == HostState::ready || host.state == HostState::silent;
    return there && (name == claim.host || matches(claim.nodes, name, host.labels));
  });
}

bool is_new_cluster(const Facts& facts) {
  const auto has_data = [](const auto& each) {
    const Claim& claim = each.second;
    const bool being_restored = !claim.restore.empty() && !claim.restore.starts_with(restore_done);
    return claim.bound && !claim.terminating && !claim.of_former && !being_restored;
  };
  return facts.cluster.status.cluster_id.empty() && !facts.workload && facts.pods.empty() &&
         std::ranges::none_of(facts.claims, has_data);
}

std::string pod_name(const api::Cluster& cluster, int ordinal) {
  ASPEN_ASSERT(ordinal >= 0);
  return cluster.name + "-" + std::to_string(ordinal);
}

std::string peer_address(const api::Cluster& cluster, int ordinal) {
  return host_of(cluster, ordinal) + ":2380";
}

std::string client_address(const api::Cluster& cluster, int ordinal) {
  return host_of(cluster, ordinal) + ":2379";
}

std::optional<int> ordinal_of(const api::Cluster& cluster, const std::string& name) {
  const std::string front = cluster.name + "-";
  if (!name.starts_with(front)) return std::nullopt;
  const int ordinal = parse_number<int>(name.substr(front.size())).value_or(-1);
  // c-01 is no pod of c.
  if (ordinal < 0 || front + std::to_string(ordinal) != name) return std::nullopt;
  if (ordinal >= api::replicas_max) return std::nullopt;
  return ordinal;
}

}  // namespace aspen::plan
