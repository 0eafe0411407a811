#include "operator/plan/ownership.h"

#include <algorithm>
#include <set>

#include "node/base/assert.h"
#include "operator/plan/backup_job.h"
#include "operator/plan/children.h"
#include "operator/plan/takeover.h"

namespace aspen::plan {

using api::Json;

namespace {

constexpr const char* shared_layout = "single-volume";
constexpr const char* split_layout = "separate-log";

// Empty: not known. The operator of 0.5.0 kept no record, so a new resource goes by the log claim.
std::string layout_found(const Facts& facts, const Claim& claim) {
  const bool begun = !facts.cluster.status.cluster_id.empty() || facts.workload;
  if (!claim.layout.empty() || begun || !claim.bound) return claim.layout;
  if (claim.has_log_claim) return split_layout;
  // A restore fills the data claim before there is a log claim.
  return claim.host.empty() || !claim.restore.empty() ? "" : shared_layout;
}

void list_claims(const Facts& facts, int ordinal, std::string& names) {
  const Claim& claim = facts.claims.at(ordinal);
  names += (names.empty() ? "" : ", ") + claim.name;
  if (claim.has_log_claim) names += ", log-" + pod_name(facts.cluster, ordinal);
}

}  // namespace

// Admission policies do not see the deletions that follow from deleting the CRD.
bool deletes_data(const api::Spec& spec) {
  return spec.storage.when_deleted == api::Retention::remove && !spec.deletion_protection;
}

Json data_owners(const api::Cluster& cluster) {
  ASPEN_ASSERT(!cluster.uid.empty());
  if (!deletes_data(cluster.spec)) return Json::array();
  return Json::array({{{"apiVersion", api::group_version},
                       {"kind", api::kind},
                       {"name", cluster.name},
                       {"uid", cluster.uid}}});
}

Json data_metadata(const api::Cluster& cluster, const std::string& name) {
  ASPEN_ASSERT(!name.empty());
  Json metadata = metadata_of(cluster, name);
  metadata["ownerReferences"] = data_owners(cluster);
  return metadata;
}

// Later releases compare their text with the stored one, so a field that is not set is left out.
std::string bootstrap_request(const api::Cluster& cluster) {
  if (const auto& etcd = cluster.spec.etcd) {
    ASPEN_ASSERT(!etcd->endpoints.empty());
    const std::set<std::string> endpoints(etcd->endpoints.begin(), etcd->endpoints.end());
    return Json{{"etcd", endpoints}}.dump();
  }
  if (!cluster.spec.restore) return {};
  const api::RestoreWish& wish = *cluster.spec.restore;
  Json request = {{"backup", place_of(cluster, wish.from)}};
  const auto put = [&request](const char* name, const std::string& value) {
    if (!value.empty()) request[name] = value;
  };
  put("claim", wish.from.claim);
  put("endpoint", wish.from.bucket ? wish.from.bucket->endpoint : "");
  put("name", wish.name);
  put("until", wish.until);
  put("clusterId", wish.cluster_id);
  if (wish.revision != 0) request["revision"] = wish.revision;
  ASPEN_ASSERT(request.is_object());
  return request.dump();
}

bool is_etcd_origin(const std::string& request) {
  return api::parse_json(request).value_or(Json()).contains("etcd");
}

bool is_bootstrapped(const Facts& facts) {
  const std::string request = bootstrap_request(facts.cluster);
  ASPEN_ASSERT(!request.empty());
  return std::ranges::any_of(facts.claims, [&request](const auto& each) {
    const Claim& claim = each.second;
    return claim.origin == request && !claim.terminating && !claim.of_former;
  });
}

std::string origin_of(const Facts& facts) {
  const api::Cluster& cluster = facts.cluster;
  if (!cluster.status.is("Initialized")) return {};
  bool restored = false;
  for (const auto& [ordinal, claim] : facts.claims) {
    ASPEN_ASSERT(ordinal >= 0);
    if (!claim.origin.empty()) return claim.origin;
    // The operator of 0.5.0 recorded the restore, but not the request.
    restored = restored || claim.restore.starts_with(restore_done);
  }
  // A fenced migration can be resumed, because the members know whether the cutover has happened.
  const bool migrated = is_final(cluster.takeover.phase) || cluster.takeover.read_only;
  const bool done = cluster.spec.etcd ? migrated : restored;
  return done ? bootstrap_request(cluster) : std::string();
}

std::string layout_of(const api::Spec& spec) {
  return spec.storage.log ? split_layout : shared_layout;
}

std::string layout_conflict(const Facts& facts) {
  const api::Spec& spec = facts.cluster.spec;
  std::string names;
  for (const auto& [ordinal, claim] : facts.claims) {
    const std::string found = layout_found(facts, claim);
    if (!claim.terminating && !found.empty() && found != layout_of(spec))
      list_claims(facts, ordinal, names);
  }
  if (names.empty()) return {};
  const std::string former = spec.storage.log ? "without storage.log" : "with storage.log";
  const std::string message =
      "PersistentVolumeClaims of a former cluster " + former + " still exist: " + names + ". ";
  if (facts.cluster.status.is("Initialized")) return message + "Delete them";
  return message + "To keep their data, delete this AspenCluster and apply it " + former +
         ". To discard their data, delete them";
}

std::string ca_conflict(const Facts& facts) {
  const api::Cluster& cluster = facts.cluster;
  const bool has_its_data = std::ranges::any_of(facts.claims, [](const auto& each) {
    return !each.second.layout.empty() && !each.second.terminating && !each.second.of_former;
  });
  if (!facts.ca_limited || has_its_data || !cluster.status.cluster_id.empty()) return {};
  // A running pod keeps the connections that it has accepted.
  std::string steps = facts.pods.empty() ? "" : "this AspenCluster and its pods, and then ";
  // The issuer's copy would bring the same CA back.
  if (cluster.spec.issuer) steps += "Secret " + cluster.name + "-issued-ca and then ";
  return "Secret " + cluster.name +
         "-ca has the CA of a former cluster with authentication, whose clients could exceed "
         "their permissions in an empty or restored one: delete " +
         steps + "the Secret";
}

std::string used_claims(const Facts& facts) {
  std::string names;
  for (const auto& [ordinal, claim] : facts.claims) {
    const bool used = !claim.layout.empty() || !claim.origin.empty();
    if (used && !claim.terminating) list_claims(facts, ordinal, names);
  }
  for (const std::string& name : facts.lone_logs) names += (names.empty() ? "" : ", ") + name;
  return names;
}

}  // namespace aspen::plan
