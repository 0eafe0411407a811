// Saves the index of the AspenClients' certificates, and with it the members' revocation list. The
// index is in the list's Secret, and a copy in the CA's. Both outlive the resource, so revocations
// take effect also while the cluster is absent, hibernated or paused, or its CA is missing.
//
// Invariant: losing one Secret's index readmits nobody. Each is rebuilt from the other.
//
// Owner: the cluster's record in ClientReconciler. Thread: one at a time.
#pragma once

#include <string>
#include <vector>

#include "operator/control/cluster_api.h"
#include "operator/control/reconciler.h"
#include "operator/control/secrets.h"
#include "operator/plan/certificate_index.h"

namespace aspen::control {

// The AspenClients that refer to a cluster.
struct KnownClients {
  std::vector<api::Client> all;
  plan::NamespaceFilter complete_for;  // the namespaces whose AspenClients were listed
};

class IndexWriter {
 public:
  struct Secrets {
    Object ca;   // null, or it has a content
    Object crl;  // null until the cluster's reconcile has created it
  };

  // It outlasts a pass, and so has what could not be saved yet, or was removed from the Secrets.
  plan::CertificateIndex index;

  // Revokes the certificates of all but `allowed`, and updates the Secrets that differ. Returns the
  // Events that are due, without their object.
  [[nodiscard]] std::vector<Event> write(ClusterApi& api, SecretMaker maker, const Secrets& secrets,
                                         const KnownClients& allowed);

  [[nodiscard]] bool saved() const noexcept { return failures_ == 0; }
  // Empty until saving has failed twice: the first time it is usually a conflict.
  [[nodiscard]] std::string lasting_error() const { return failures_ > 1 ? error_ : ""; }

 private:
  void save(ClusterApi& api, SecretMaker& maker, const Secrets& secrets);

  int failures_ = 0;  // in a row
  std::string error_;
  LastErrors reported_;
};

}  // namespace aspen::control
