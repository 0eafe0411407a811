#include "operator/plan/ownership.h"

#include <algorithm>
#include <set>

#include "node/base/assert.h"
#include "operator/plan/backup_job.h"
#include "operator/plan/children.h"
#include "operator/plan/takeover.h"

namespace aspen::plan {

using api::Json;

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

}  // namespace aspen::plan
