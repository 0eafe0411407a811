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
};

struct CredentialPlan {
  bool issue = false;          // create the Secret, or renew it when it is due
  api::Client::Status status;  // without the expiry time
  bool revoke = false;         // its certificates would give it more than it is entitled to
};

// Precondition: the cluster is open to the client's namespace.
[[nodiscard]] CredentialPlan plan_credential(const api::Cluster& cluster, const api::Client& client,
                                             const CredentialFacts& facts);

// Whether a certificate must be refused once authentication is off: it is revoked, or its holder is
// gone or not entitled to full access. `clients` has none that is being deleted.
[[nodiscard]] bool has_limited_certificate(const api::Cluster& cluster,
                                           std::vector<api::Client> clients,
                                           const CertificateIndex& index);

// Whether the members enforce authentication, or are to.
[[nodiscard]] bool limits_certificates(const api::Cluster& cluster);

}  // namespace aspen::plan
