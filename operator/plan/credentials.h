// Whether an AspenClient gets a certificate, and what its status says. A cluster that does not
// enforce authentication gives every certificate all permissions. So a
// client of such a cluster gets one only with spec.fullAccess and the consent of the cluster's
// owner, or if it had one before that field existed.
#pragma once

#include <string>
#include <vector>

#include "operator/api/aspen_cluster.h"
#include "operator/api/client.h"
#include "operator/plan/certificate_index.h"

namespace aspen::plan {

struct CredentialFacts {
  bool has_secret = false;
  bool signed_by_cluster =
      false;                   // it has this client's unrevoked certificate from the cluster's CA
  std::string unapplied{};     // why the client's role is not as it should be; empty: it is
  bool index_is_full = false;  // see full_access_certificates_max
  bool revoked = false;        // the certificate in its Secret
};

struct CredentialPlan {
  bool issue = false;          // create the Secret, or renew it when it is due
  api::Client::Status status;  // without the expiry time
  bool revoke = false;         // its certificates would give it more than it is entitled to
};

// Precondition: the cluster is open to the client's namespace.
[[nodiscard]] CredentialPlan plan_credential(const api::Cluster& cluster, const api::Client& client,
                                             const CredentialFacts& facts);

// Authentication goes off only once every member has started with a list that revokes all
// certificates but those entitled to full access. Only a restart shows that a member has a list,
// and ends the connections of one of 0.5.0. Returns that list's revoked_checksum(); empty: no list
// is needed. `clients` has none that is being deleted.
[[nodiscard]] std::string revocations_before_auth_off(const api::Cluster& cluster,
                                                      std::vector<api::Client> clients,
                                                      CertificateIndex index);
// What marks a pod that has started with that list since the request to turn authentication off.
// In between two such requests, certificates become valid again.
[[nodiscard]] std::string restart_mark(const api::Cluster& cluster, const std::string& revocations);
[[nodiscard]] bool turns_auth_off(const api::Cluster& cluster);

// Whether the members enforce authentication, or are to.
[[nodiscard]] bool limits_certificates(const api::Cluster& cluster);

}  // namespace aspen::plan
