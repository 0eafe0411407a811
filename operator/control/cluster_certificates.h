// The certificates of a cluster and its CA, for one pass.
//
// Where the specification names an issuer of cert-manager, the CA is the one that it signed.
//
// It reads the three Secrets that secrets.h describes: in the caches, and past them before it
// writes one. It writes those that are missing, do not fit or are about to end, the CA first, since
// the others follow it; and the stages of a CA's exchange, when the planner says so.
//
// What is due follows from the Secrets and the time alone, and nothing is remembered from pass to
// pass: issue() is asked in each of them, and passes come at least once a minute. After a Secret
// was written, authority() is silent until a pass has seen all three as they are.
//
// Owner: the pass.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "operator/control/ca_issuer.h"
#include "operator/control/child_writer.h"
#include "operator/control/cluster_events.h"
#include "operator/control/secrets.h"
#include "operator/plan/plan.h"

namespace aspen::control {

class ClusterCertificates {
 public:
  struct Ports {
    ClusterApi& api;
    ChildWriter& children;
    ClusterEvents& events;
    CertificateAuthority& authority;
    IssuanceRecord& issuance;
  };
  // `now` in Unix seconds.
  ClusterCertificates(const Ports& ports, const api::Cluster& cluster, std::int64_t now)
      : ports_(ports),
        cluster_(cluster),
        now_(now),
        issuer_({ports.api, ports.authority, ports.issuance}, cluster, now) {}

  // Writes what is due. Without TLS there is nothing to do, nor before there is a CA: issuance()
  // tells of it.
  [[nodiscard]] StepResult<> issue();
  // Creates the members' revocation list, without which they do not start, and repairs it.
  [[nodiscard]] StepResult<> write_crl();
  // Why members cannot learn of revocations, for Degraded; empty: they can.
  [[nodiscard]] std::string revocation_trouble() const;
  // What an issuer was asked for and has not given. Its `lasting` is left to the caller.
  [[nodiscard]] std::optional<plan::Issuance> issuance() const;
  // One stage further, if the CA's Secret is as it was decided on.
  [[nodiscard]] StepResult<> exchange(const plan::ExchangeAuthority& step);

  // What the operator shows the nodes. Empty without TLS, and while there is no certificate.
  [[nodiscard]] NodeCredentials credentials() const;
  // The one that ends first, whether or not it could be renewed.
  [[nodiscard]] plan::Certificate first_to_end() const;
  // How far the exchange of the CA has come. Nothing: plaintext, or a Secret was written just now.
  [[nodiscard]] std::optional<plan::Authority> authority() const;

  // What the Secret holds, if it is the cluster's.
  [[nodiscard]] std::optional<SecretContent> known(SecretKind kind) const;
  // The CA that the issuer signed last; null if there is none.
  [[nodiscard]] const SecretContent* issued() const { return issuer_.issued(); }

  // Whether issue() has brought all Secrets up to date.
  [[nodiscard]] bool current() const noexcept { return clients_.has_value(); }

 private:
  // Gives what the Secret holds after that. `ca`: of a leaf, who signs it.
  [[nodiscard]] StepResult<SecretContent> issue_one(SecretKind kind, const SecretContent* ca);
  [[nodiscard]] StepResult<> write(Json secret, const Object& present);
  [[nodiscard]] bool in_use() const { return cluster_.spec.tls != api::TlsMode::disabled; }

  Ports ports_;
  const api::Cluster& cluster_;
  std::int64_t now_;
  CaIssuer issuer_;
  bool lacks_authority_ = false;               // the issuer's, which alone is asked for
  std::map<SecretKind, SecretContent> fresh_;  // written by this pass
  std::optional<SecretContent> clients_;       // as issue() left it
};

}  // namespace aspen::control
