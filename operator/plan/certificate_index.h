// The certificates that AspenClients have been given, and which of them are revoked. A certificate
// belongs to one resource, by its uid. It is revoked once that resource may not use the cluster,
// so neither a new AspenClient of the same name nor a cluster without authentication admits it.
//
// Only grant() ends a revocation: for a certificate in the Secret of a client that is entitled to
// one. So a cache that lags locks nobody out for good, and a missing fact admits nobody.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "operator/api/client.h"
#include "operator/plan/access.h"

namespace aspen::plan {

// Their list fits a node's limit for a certificate file, and their entries half of a Secret.
inline constexpr std::size_t revoked_max = 4000;
// Without authentication only the list ends an access, so it must never overflow. At this many
// certificates no new one is issued; renewals can double the number.
inline constexpr std::size_t full_access_certificates_max = revoked_max / 2;

struct IssuedCertificate {
  std::string serial;
  std::string issuer;
  std::int64_t not_after = 0;  // Unix seconds
};

class CertificateIndex {
 public:
  // Adds what to_text() wrote, which overrides what is known. Malformed parts are ignored.
  void merge(const std::string& text);
  [[nodiscard]] std::string to_text() const;

  // The certificate is this client's, also if it was another's: a restored AspenClient has a new
  // uid, and adopts its Secret.
  void record(const api::Client& client, const IssuedCertificate& certificate);
  // Likewise, and it is valid.
  void grant(const api::Client& client, const IssuedCertificate& certificate);
  // Revokes the certificates of all but `allowed`, in the namespaces whose clients are known.
  // Forgets expired ones and, beyond revoked_max, the revoked ones that expire first. Returns how
  // many of those.
  [[nodiscard]] std::size_t update(const std::vector<api::Client>& allowed,
                                   const NamespaceFilter& known, std::int64_t now);

  [[nodiscard]] bool empty() const noexcept { return entries_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }
  // Whether the client has a certificate that has not expired, revoked or not.
  [[nodiscard]] bool has_certificate(const api::Client& client) const;
  [[nodiscard]] bool is_revoked(const std::string& serial) const;
  // Serial numbers by issuer.
  [[nodiscard]] std::map<std::string, std::vector<std::string>> revoked() const;
  // Of revoked(); empty if that is.
  [[nodiscard]] std::string revoked_checksum() const;

 private:
  struct Entry {
    std::string issuer;
    std::string holder;  // NAMESPACE/UID
    std::int64_t not_after = 0;
    bool revoked = false;
  };
  void merge_holders(const api::Json& holders, Entry entry);

  std::map<std::string, Entry> entries_;  // by serial number, which is random
};

}  // namespace aspen::plan
