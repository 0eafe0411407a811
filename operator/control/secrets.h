// The certificates of a cluster as Secrets: the authority `c-ca`, the nodes' `c-peer-tls`, with
// which they serve clients and speak to each other, and the clients' `c-client-tls`. Issued when
// they are missing or do not fit, renewed when a third of their life is left; nodes read renewed
// files by themselves. A leaf that the present authority did not issue does not fit.
//
// An issuer of cert-manager may sign the authority. Then tls.crt holds it as AdoptedAuthority has
// it: signed by itself, as it is trusted, and behind that what each leaf is shown with to those who
// trust the issuer's root. That root is trusted by nobody here: it signs others, too.
//
// While the authority is exchanged its Secret holds two more: next.crt and next.key, until the new
// one signs, and previous.crt, until the old one is not trusted any more. So the stage is what the
// Secret shows. Whoever puts an authority of his own in place meanwhile ends the exchange.
//
// Owner: the reconciler. Thread: one at a time for one cluster.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "node/base/error.h"
#include "operator/api/aspen_cluster.h"
#include "operator/api/client.h"
#include "operator/plan/certificate_index.h"
#include "operator/plan/facts.h"
#include "operator/port/certificate_authority.h"
#include "operator/port/node_control.h"

namespace aspen::control {

using Json = nlohmann::json;

// Of the Secrets of AspenClients, so that nothing else is looked at.
inline constexpr const char* client_label = "aspen.io/client";
inline constexpr const char* client_selector = "aspen.io/client=true";

// In the Secrets of the revocation list and of the CA: the text of a plan::CertificateIndex.
inline constexpr const char* certificate_index_key = "clients.json";
// The same, on a CA's Secret whose data is immutable.
inline constexpr const char* certificate_index_annotation = "aspen.io/clients";

enum class SecretKind : std::uint8_t { authority, nodes, clients };

// "c-ca", "c-peer-tls", "c-client-tls".
[[nodiscard]] std::string secret_name(const api::Cluster& cluster, SecretKind kind);

// What a Secret holds; nothing if a part is missing or malformed.
struct SecretContent {
  KeyPair pair;
  std::string authorities;  // whose certificates are trusted
  std::string index{};      // of the CA's Secret; empty: no AspenClient has a certificate
};
[[nodiscard]] std::optional<SecretContent> read_secret(const Json& secret);
// The index in the revocation list's Secret (which may be null), and what only the CA's copy has.
[[nodiscard]] plan::CertificateIndex read_index(const SecretContent& ca, const Json* crl);

// What an exchange has left in the Secret of the authority.
struct AuthorityExchange {
  plan::AuthorityStage stage = plan::AuthorityStage::single;
  std::string granted;  // the wish that was answered last: api::renew_ca_annotation
};
[[nodiscard]] AuthorityExchange read_exchange(const Json& secret);

// When a leaf was issued, and so since when its Secret is as it is; Unix seconds.
[[nodiscard]] std::int64_t issued_at(const CertificateFacts& leaf);

class SecretMaker {
 public:
  SecretMaker(CertificateAuthority& authority, std::int64_t now)
      : authority_(authority), now_(now) {}

  [[nodiscard]] std::int64_t now() const noexcept { return now_; }

  // The Secret as it should be written now; nothing while the present one is good. `present` may be
  // null. The authority of the leaves is given in `ca`. What somebody put into the authority's
  // Secret is never replaced: possible error: invalid_argument (what is wrong with it).
  // `issued`: by the issuer that the cluster asks for, if it does. Possible error: unavailable (it
  // is needed, and null).
  [[nodiscard]] Result<std::optional<Json>> make_authority(const api::Cluster& cluster,
                                                           const Json* present,
                                                           const SecretContent* issued = nullptr);
  // The Secret as the next stage has it. Precondition: `present` has a content; and `issued` is
  // there if an issuer is asked for a new one.
  [[nodiscard]] Result<Json> exchange(const api::Cluster& cluster, const Json& present,
                                      plan::AuthorityStage to,
                                      const SecretContent* issued = nullptr);
  // The authority in a Secret of cert-manager. Possible error: invalid_argument (why it is of no
  // use).
  [[nodiscard]] Result<SecretContent> take_issued(const api::Cluster& cluster, const Json& secret);
  [[nodiscard]] Result<std::optional<Json>> make_leaf(const api::Cluster& cluster, SecretKind kind,
                                                      const SecretContent& ca, const Json* present);
  // The revocation list of read_index(), as a patch for its Secret; nothing while that has it.
  [[nodiscard]] std::optional<Json> make_crl(const std::optional<SecretContent>& ca,
                                             const Json* present);
  // What an AspenClient gets. `present`: its own, or null.
  [[nodiscard]] Result<std::optional<Json>> make_client(const api::Client& client,
                                                        const api::Cluster& cluster,
                                                        const SecretContent& ca,
                                                        const Json* present);

 private:
  // A leaf in the place of the present one; nothing while that is good.
  [[nodiscard]] Result<std::optional<KeyPair>> renew(const CertificateRequest& wanted,
                                                     const SecretContent& ca, const Json* present);
  [[nodiscard]] bool good(const SecretContent& content, const CertificateRequest& wanted,
                          const SecretContent& ca);
  [[nodiscard]] bool fresh(const CertificateFacts& facts) const;

  CertificateAuthority& authority_;
  std::int64_t now_;
};

// What the operator shows the nodes: the clients' certificate.
[[nodiscard]] NodeCredentials credentials_of(const SecretContent& clients);

}  // namespace aspen::control
