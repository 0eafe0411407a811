// The CA of a cluster from an issuer of cert-manager: spec.tls.issuerRef.
//
// One Certificate asks for it. cert-manager puts the CA into the Secret `c-issued-ca`, renews it
// there, and tells of the Secret by the cluster's label, so that the cache of Secrets shows it.
// What the cluster uses is a copy: how the one becomes the other, secrets.h says.
//
// A renewal keeps the name and the key of the CA, so a ca.crt that a client read earlier still
// verifies the nodes. Only the annotation aspen.io/renew-ca changes them.
//
// cert-manager may be missing, ill or slow: that is told, and is no obstacle to anything else. At
// rest the Certificate is looked at every few minutes.
//
// Owner: ClusterCertificates, for one pass.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "operator/control/child_writer.h"
#include "operator/control/secrets.h"

namespace aspen::control {

// What is remembered from pass to pass; an operator that begins anew looks once more.
struct IssuanceRecord {
  AppliedChild applied;             // the Certificate
  std::int64_t rested_at = 0;       // when all was as asked for; Unix seconds, as the next
  std::uint64_t proven = 0;         // what a Secret held that nodes can use: a checksum
  std::int64_t proven_until = 0;    // the end of the CA in it
  std::optional<SecretContent> ca;  // that CA
};

// Of the Certificate and its Secret.
[[nodiscard]] inline std::string issued_ca_name(const api::Cluster& cluster) {
  return cluster.name + "-issued-ca";
}

class CaIssuer {
 public:
  struct Ports {
    ClusterApi& api;
    CertificateAuthority& authority;
    IssuanceRecord& record;
  };
  // `now` in Unix seconds.
  CaIssuer(const Ports& ports, const api::Cluster& cluster, std::int64_t now)
      : ports_(ports), cluster_(cluster), now_(now) {}

  // Asks for what the specification says, or takes the request back.
  void follow();

  // ---- after that
  // What the issuer gave last, if nodes can use it; null: nothing, or nobody is asked.
  [[nodiscard]] const SecretContent* issued() const { return ca_ ? &*ca_ : nullptr; }
  // Why what is asked for is not there, for people; empty: it is, or nobody is asked.
  [[nodiscard]] const std::string& trouble() const { return trouble_; }

 private:
  [[nodiscard]] std::string name() const { return issued_ca_name(cluster_); }
  [[nodiscard]] std::string issuer() const;  // "ClusterIssuer company"
  [[nodiscard]] Json certificate() const;
  // The Certificate as it is then; null: it could not be written, and `trouble_` says why.
  [[nodiscard]] Object ask();
  // Why it cannot be asked for, by what the server said of the Certificate; empty: it can.
  [[nodiscard]] std::string obstacle(const ApiResult<Json>& found) const;
  // Why cert-manager would write over somebody's Secret; empty: it would not.
  [[nodiscard]] std::string foreign_secret() const;
  // What cert-manager says of it; empty: it is ready.
  [[nodiscard]] std::string complaint(const Json& certificate) const;
  // In the words of the newest request that it made; empty: it says nothing.
  [[nodiscard]] std::string newest_refusal() const;
  void take(const Json& secret);
  // The Secret goes with the Certificate, which cert-manager by itself does not see to.
  void tie(const Json& secret, const Json& certificate);
  // Nobody is asked any more. `secret`: what is left.
  void retire(const Json& secret);

  Ports ports_;
  const api::Cluster& cluster_;
  std::int64_t now_;
  std::optional<SecretContent> ca_;
  std::string trouble_;
};

}  // namespace aspen::control
