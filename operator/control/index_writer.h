// Keeps the index of the AspenClients' certificates in the CA's Secret. So the revocations go
// wherever the CA goes, and are recorded also while the cluster is absent, hibernated or paused.
// ClusterCertificates derives the members' revocation list from it.
//
// Owner: the cluster's record in ClientReconciler. Thread: one at a time.
#pragma once

#include <string>
#include <vector>

#include "operator/control/access_writer.h"
#include "operator/control/cluster_api.h"
#include "operator/plan/certificate_index.h"

namespace aspen::control {

class IndexWriter {
 public:
  // It outlasts a pass, and so has what could not be saved yet, or was removed from the Secret.
  plan::CertificateIndex index;

  // Revokes the certificates of all but `allowed`, and saves the index if `ca_secret` has another.
  // Returns the Events that are due, without their object.
  [[nodiscard]] std::vector<Event> write(ClusterApi& api, const Json& ca_secret,
                                         const KnownClients& allowed, std::int64_t now);

  [[nodiscard]] bool saved() const noexcept { return failures_ == 0; }
  // Empty until saving has failed twice: the first time it is usually a conflict.
  [[nodiscard]] std::string lasting_error() const { return failures_ > 1 ? error_ : ""; }

 private:
  void save(ClusterApi& api, const Json& ca_secret);

  int failures_ = 0;  // in a row
  std::string error_;
  LastErrors reported_;
};

}  // namespace aspen::control
