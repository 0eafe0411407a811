#include "operator/plan/children.h"

#include <algorithm>
#include <set>

#include "node/base/assert.h"
#include "node/base/written_address.h"
#include "operator/plan/address_ranges.h"
#include "operator/plan/pod_design.h"

namespace aspen::plan {

using api::Json;

namespace {

Json port_of(const char* name, int port, const char* protocol = "TCP") {
  return {{"name", name}, {"port", port}, {"targetPort", name}, {"protocol", protocol}};
}

Json config_map(const api::Cluster& cluster, const PodDesign& design) {
  return {{"apiVersion", "v1"},
          {"kind", "ConfigMap"},
          {"metadata", metadata_of(cluster, cluster.name + "-config")},
          {"data", {{"aspen.toml", design.config}}}};
}

Json service(const api::Cluster& cluster, const char* suffix, Json spec) {
  spec["selector"] = selector_labels(cluster);
  return {{"apiVersion", "v1"},
          {"kind", "Service"},
          {"metadata", metadata_of(cluster, cluster.name + suffix)},
          {"spec", std::move(spec)}};
}

// Peers find each other before they are ready.
Json peer_service(const api::Cluster& cluster) {
  Json ports = {port_of("client", client_port), port_of("peer", peer_port),
                port_of("http", http_port)};
  if (cluster.spec.peer_transport != api::PeerTransport::tcp) {
    ports.push_back(port_of("peer-quic", peer_port, "UDP"));
  }
  ASPEN_ASSERT(ports.is_array() && ports.size() >= 3);
  return service(
      cluster, "-peer",
      {{"clusterIP", "None"}, {"publishNotReadyAddresses", true}, {"ports", std::move(ports)}});
}

Json client_service(const api::Cluster& cluster) {
  const api::ClientService asked = with_valid_ranges(cluster.spec.client_service);
  Json object = service(cluster, "-client",
                        {{"type", asked.type}, {"ports", {port_of("client", client_port)}}});
  if (!asked.annotations.empty()) object["metadata"]["annotations"] = asked.annotations;
  if (!asked.source_ranges.empty())
    object["spec"]["loadBalancerSourceRanges"] = asked.source_ranges;
  return object;
}

Json budget(const api::Cluster& cluster) {
  return {
      {"apiVersion", "policy/v1"},
      {"kind", "PodDisruptionBudget"},
      {"metadata", metadata_of(cluster, cluster.name)},
      {"spec", {{"maxUnavailable", 1}, {"selector", {{"matchLabels", selector_labels(cluster)}}}}}};
}

// It cannot be changed, so its labels must not either.
struct Volume {
  const char* name;
  const std::string& size;
  const std::string& class_name;
};
Json claim_template(const api::Cluster& cluster, const Volume& volume) {
  ASPEN_ASSERT(!volume.size.empty());
  Json labels = selector_labels(cluster);
  labels["aspen.io/cluster"] = cluster.name;
  Json spec = {{"accessModes", {"ReadWriteOnce"}},
               {"resources", {{"requests", {{"storage", volume.size}}}}}};
  if (!volume.class_name.empty()) spec["storageClassName"] = volume.class_name;
  return {{"apiVersion", "v1"},
          {"kind", "PersistentVolumeClaim"},
          {"metadata", {{"name", volume.name}, {"labels", std::move(labels)}}},
          {"spec", std::move(spec)}};
}

// The data's is the first.
Json claim_templates(const api::Cluster& cluster, const std::string& data_size) {
  const api::Storage& storage = cluster.spec.storage;
  Json templates = Json::array({claim_template(cluster, {"data", data_size, storage.class_name})});
  if (storage.log) {
    templates.push_back(
        claim_template(cluster, {"log", storage.log->size, storage.log->class_name}));
  }
  return templates;
}

}  // namespace

Json metadata_of(const api::Cluster& cluster, const std::string& name) {
  ASPEN_ASSERT(!cluster.uid.empty());
  Json labels = labels_of(cluster);
  const Json owner = {{"apiVersion", api::group_version},
                      {"kind", api::kind},
                      {"name", cluster.name},
                      {"uid", cluster.uid},
                      {"controller", true},
                      {"blockOwnerDeletion", true}};
  return {{"name", name},
          {"namespace", cluster.space},
          {"labels", std::move(labels)},
          {"ownerReferences", Json::array({owner})}};
}

bool has_budget(int pods) {
  return pods > 0 && api::voters_of(pods) >= 3;
}

bool may_evict_unready(const Facts& facts) {
  // The data of a deleted claim goes with its pod.
  if (std::ranges::any_of(facts.claims, [](const auto& each) { return each.second.terminating; }))
    return false;
  const api::Status& status = facts.cluster.status;
  const api::Condition* const degraded = status.condition("Degraded");
  if (degraded != nullptr && degraded->reason == "QuorumLost") return true;
  // The status does not list the voters that leave.
  const bool leaving = status.replicas > static_cast<int>(status.members.size()) ||
                       (status.operation && status.operation->step == "ChangingVoters");
  int margin = 0;
  int unready = 0;
  bool joined = false;
  for (const api::MemberStatus& member : status.members) {
    if (member.votes()) margin += member.ready ? 1 : -1;
    unready += member.ready ? 0 : 1;
    joined = joined || (!member.ready && member.role != "Pending");
  }
  return status.is("Available") && !leaving && margin > 0 && unready > 1 && joined;
}

std::vector<Child> children_of(const api::Cluster& cluster, const PodDesign& design, int pods) {
  std::vector<Child> children = {{"configmaps", config_map(cluster, design)},
                                 {"services", peer_service(cluster)},
                                 {"services", client_service(cluster)}};
  if (has_budget(pods)) children.push_back({"poddisruptionbudgets", budget(cluster)});
  return children;
}

Child workload_of(const api::Cluster& cluster, const PodDesign& design, const Extent& extent) {
  ASPEN_ASSERT(extent.replicas >= 0);
  ASPEN_ASSERT(extent.replicas <= api::replicas_max);
  Json spec = {{"serviceName", cluster.name + "-peer"},
               {"replicas", extent.replicas},
               {"podManagementPolicy", "Parallel"},
               {"updateStrategy", {{"type", "OnDelete"}}},
               // Claims follow the cluster, not this object: see data_owners.
               {"persistentVolumeClaimRetentionPolicy",
                {{"whenDeleted", "Retain"}, {"whenScaled", "Retain"}}},
               {"selector", {{"matchLabels", selector_labels(cluster)}}},
               {"template", design.pod},
               {"volumeClaimTemplates", claim_templates(cluster, extent.volume_size)}};
  // Safety: with another wish the object gets another version before anything else follows from it.
  // So a request for the number of before, however late it comes, is over a version that is gone.
  Json metadata = metadata_of(cluster, cluster.name);
  const int wanted = cluster.spec.hibernated ? 0 : cluster.spec.replicas;
  metadata["annotations"] = {{"aspen.io/replicas", std::to_string(wanted)}};
  metadata["annotations"][design_annotation] = to_text(design);
  if (!extent.lease.empty()) metadata["annotations"][operator_annotation] = extent.lease;
  if (!extent.asked_size.empty()) metadata["annotations"][size_annotation] = extent.asked_size;
  return {"statefulsets",
          {{"apiVersion", "apps/v1"},
           {"kind", "StatefulSet"},
           {"metadata", std::move(metadata)},
           {"spec", std::move(spec)}}};
}

Child bare_workload_of(const api::Cluster& cluster, const PodDesign& design, const Extent& extent) {
  Child bare = workload_of(cluster, design, extent);
  Json& pod = bare.object.at("spec").at("template");
  const Json& whole = pod.at("spec").at("containers").at(0);
  const Json node = {{"name", whole.at("name")}, {"image", whole.at("image")}};
  pod = {{"metadata", {{"labels", labels_of(cluster)}}},
         {"spec", {{"containers", Json::array({node})}}}};
  ASPEN_ASSERT(bare.object.at("spec").at("replicas") == extent.replicas);
  return bare;
}

std::vector<std::string> node_dns_names(const api::Cluster& cluster) {
  std::set<std::string> names{cluster.name + "-client", cluster.name + "-client." + cluster.space,
                              "localhost"};
  const std::string peers = cluster.name + "-peer." + cluster.space + ".svc";
  const std::string clients = cluster.name + "-client." + cluster.space + ".svc";
  for (const std::string& domain : {std::string(), "." + cluster.spec.cluster_domain}) {
    for (const std::string& service : {clients, peers}) {
      std::string name = service;
      names.insert(name.append(domain));
    }
    std::string any_pod = "*.";
    names.insert(any_pod.append(peers).append(domain));
  }
  ASPEN_ASSERT(names.size() == 9);
  for (const std::string& name : cluster.spec.extra_names) {
    if (canonical_ip_address(name).empty()) names.insert(name);
  }
  return {names.begin(), names.end()};
}

std::vector<std::string> node_addresses(const api::Cluster& cluster) {
  std::set<std::string> addresses{"127.0.0.1", "::1"};
  for (const std::string& name : cluster.spec.extra_names) {
    if (std::string address = canonical_ip_address(name); !address.empty()) {
      addresses.insert(std::move(address));
    }
  }
  ASPEN_ASSERT(addresses.size() >= 2);
  return {addresses.begin(), addresses.end()};
}

}  // namespace aspen::plan
