#include "operator/control/member_targets.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "operator/control/secrets.h"
#include "operator/plan/facts.h"

namespace aspen::control {
namespace {

std::vector<std::string> endpoints_by_health(const api::Cluster& cluster) {
  std::multimap<int, std::string> ranked;
  // The status also has the temporary members of a volume replacement.
  const int members =
      std::max(cluster.spec.replicas, static_cast<int>(cluster.status.members.size()));
  for (int ordinal = 0; ordinal < members; ++ordinal) {
    const std::string name = plan::pod_name(cluster, ordinal);
    const auto member = std::ranges::find(cluster.status.members, name, &api::MemberStatus::name);
    const bool ready = member != cluster.status.members.end() && member->ready;
    ranked.emplace((ready ? 0 : 2) + (name == cluster.status.leader ? 0 : 1),
                   plan::client_address(cluster, ordinal));
  }
  std::vector<std::string> endpoints;
  endpoints.reserve(ranked.size());
  for (auto& [rank, endpoint] : ranked) endpoints.push_back(std::move(endpoint));
  return endpoints;
}

}  // namespace

std::optional<NodeTargets> member_targets(const Caches& caches, const api::Cluster& cluster) {
  if (cluster.spec.tls == api::TlsMode::disabled)
    return NodeTargets{endpoints_by_health(cluster), {}};
  const Object secret = caches.store(resources::secrets)
                            .find({cluster.space, secret_name(cluster, SecretKind::clients)});
  const auto content = secret == nullptr ? std::nullopt : read_secret(*secret);
  if (!content) return std::nullopt;
  return NodeTargets{endpoints_by_health(cluster), credentials_of(*content)};
}

}  // namespace aspen::control
