// The Secret NAME-crl: the index of the AspenClients' certificates, and the revocation list that
// follows from it. Members mount it, so none starts without it. It stays and goes with the CA, and
// is kept current while its cluster is absent, hibernated or paused.
//
// Owner and thread: one pass of ClientReconciler, which alone writes the data.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "operator/control/cluster_api.h"
#include "operator/control/secrets.h"
#include "operator/plan/certificate_index.h"

namespace aspen::control {

class CrlSecret {
 public:
  struct Ports {
    ClusterApi& api;
    CertificateAuthority& authority;
    plan::CertificateIndex& index;
  };
  // Without a cluster, the Secret is not created.
  CrlSecret(const Ports& ports, const std::string& cluster_name, const api::Cluster* cluster);

  // Both return what failed, for people; empty: nothing.
  // Merges the Secret into the index.
  [[nodiscard]] std::string load();
  // Writes the index, unless the Secret has it. Precondition: load() has succeeded.
  [[nodiscard]] std::string save(const KeyPair& ca, std::int64_t now);

 private:
  [[nodiscard]] std::string stored(const char* key) const;

  Ports ports_;
  std::string cluster_name_;
  std::string name_;
  const api::Cluster* cluster_;
  std::optional<Json> secret_;  // as last read or written
};

}  // namespace aspen::control
