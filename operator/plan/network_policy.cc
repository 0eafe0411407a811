#include "operator/plan/network_policy.h"

#include <string>
#include <utility>

#include "node/base/assert.h"
#include "operator/plan/address_ranges.h"
#include "operator/plan/children.h"

namespace aspen::plan {

using api::Json;

namespace {

Json matching(Json labels) {
  return {{"matchLabels", std::move(labels)}};
}

Json namespace_named(const std::string& name) {
  return name == "*" ? Json::object() : matching({{"kubernetes.io/metadata.name", name}});
}

Json tcp_port(int port) {
  return {{"protocol", "TCP"}, {"port", port}};
}

// The operator, the cluster's own Jobs, and the applications.
Json client_peers(const api::Cluster& cluster, const Defaults& defaults) {
  Json own = selector_labels(cluster);
  own.erase("app.kubernetes.io/component");
  const Json operator_labels = {{"app.kubernetes.io/name", "aspen"},
                                {"app.kubernetes.io/component", "operator"}};
  Json peers = Json::array(
      {{{"namespaceSelector", namespace_named(defaults.lease.substr(0, defaults.lease.find('/')))},
        {"podSelector", matching(operator_labels)}},
       {{"podSelector", matching(std::move(own))}}});
  if (const auto& listed = cluster.spec.network_policy->clients) {
    for (const Json& peer : valid_peers(*listed)) peers.push_back(peer);
    return peers;
  }
  peers.push_back({{"namespaceSelector", namespace_named(cluster.space)}});
  for (const std::string& space : cluster.spec.client_namespaces)
    peers.push_back({{"namespaceSelector", namespace_named(space)}});
  return peers;
}

}  // namespace

Json network_policy(const api::Cluster& cluster, const Defaults& defaults) {
  ASPEN_ASSERT(cluster.spec.network_policy.has_value());
  const Json members = matching(selector_labels(cluster));
  Json ingress = Json::array(
      {{{"from", Json::array({{{"podSelector", members}}})},
        {"ports", Json::array({tcp_port(peer_port), {{"protocol", "UDP"}, {"port", peer_port}}})}},
       {{"from", client_peers(cluster, defaults)},
        {"ports", Json::array({tcp_port(client_port)})}}});
  // A rule with an empty list of peers would admit anyone.
  const auto& monitoring = cluster.spec.network_policy->monitoring;
  const Json scrapers = valid_peers(monitoring.value_or(Json::array()));
  if (!monitoring || !scrapers.empty())
    ingress.push_back({{"ports", Json::array({tcp_port(http_port)})}});
  if (!scrapers.empty()) ingress.back()["from"] = scrapers;
  ASPEN_ASSERT(ingress.is_array());
  return {
      {"apiVersion", "networking.k8s.io/v1"},
      {"kind", "NetworkPolicy"},
      {"metadata", metadata_of(cluster, cluster.name)},
      {"spec",
       {{"podSelector", members}, {"policyTypes", {"Ingress"}}, {"ingress", std::move(ingress)}}}};
}

}  // namespace aspen::plan
