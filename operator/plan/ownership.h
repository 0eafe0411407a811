// What outlives an AspenCluster: its claims and its CA, and the record of where the data came from.
// The next resource of the same name takes them over.
#pragma once

#include <string>

#include "operator/plan/facts.h"

namespace aspen::plan {

// On the claims, the CA and the peer Service of a cluster with spec.deletionProtection. The chart's
// admission policies select by it.
inline constexpr const char* protected_label = "aspen.io/protected";
// On data claims: the bootstrap_request() that their data began with.
inline constexpr const char* origin_annotation = "aspen.io/bootstrap";
// On data claims that have held a cluster's data: its layout_of().
inline constexpr const char* layout_annotation = "aspen.io/layout";

// Whether deleting the resource deletes its claims and its CA.
[[nodiscard]] bool deletes_data(const api::Spec& spec);
// The owner references of claims and CA: the cluster if deletes_data(), otherwise none. Never the
// StatefulSet, whose deletion must cost no data. The reference is no controller's, as the
// StatefulSet's controller expects.
[[nodiscard]] api::Json data_owners(const api::Cluster& cluster);
// As metadata_of(), with these owners.
[[nodiscard]] api::Json data_metadata(const api::Cluster& cluster, const std::string& name);

// The data that spec.bootstrap selects, without the credentials; empty: there is no such field.
[[nodiscard]] std::string bootstrap_request(const api::Cluster& cluster);
// Whether such a request is for a migration.
[[nodiscard]] bool is_etcd_origin(const std::string& request);
// Whether a claim that stays has the data that spec.bootstrap asks for.
[[nodiscard]] bool is_bootstrapped(const Facts& facts);
// The origin_annotation for claims that have none, such as a new member's; empty: none.
[[nodiscard]] std::string origin_of(const Facts& facts);

// Where the data directory is on a volume, which depends on storage.log.
[[nodiscard]] std::string layout_of(const api::Spec& spec);
// Why no pod may mount the claims, and what to do; empty: their layout is that of the spec.
[[nodiscard]] std::string layout_conflict(const Facts& facts);
// Why nothing may start with the CA, and what to do; empty: it may. A CA whose certificates rely on
// authentication belongs to the data that limits them. An empty or restored cluster has other users
// or none, and serves clients before the operator can change that.
[[nodiscard]] std::string ca_conflict(const Facts& facts);
// The names of the claims that have held a cluster's data and are not being deleted; empty: none.
[[nodiscard]] std::string used_claims(const Facts& facts);

}  // namespace aspen::plan
