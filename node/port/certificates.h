// The certificate, key and CA bundle of one use, such as the client port, as they are now: renewed
// files come into use without a restart.
//
// Owner: the assembly; it outlives its users. Any thread; nothing here blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/base/time.h"

namespace aspen {

// What the other side must satisfy besides having a certificate from a trusted CA.
struct TlsPolicy {
  std::vector<std::string> allowed_common_names{};  // empty: any
  std::vector<std::string> allowed_hostnames{};     // matched against SANs; empty: any
  // Of the client port; links between nodes are always TLS 1.3.
  std::string cipher_list{};  // for TLS 1.2, in OpenSSL's names; empty: the default
  bool allows_tls12 = true;
  bool allows_tls13 = true;
  // Of links, like etcd's --peer-auto-tls: they are encrypted, and any certificate is accepted.
  bool unverified = false;
};

// In PEM, checked: they fit together.
struct Certificates {
  std::string chain;  // the own certificate, then those between it and its CA
  std::string key;
  std::string ca;   // whose certificates the other side may have; empty: it is not asked for one
  Instant since{};  // when they came into use
  // checksum64() of the files of `chain` and `ca`, which may be written in another way. 0: the
  // texts above are the files.
  std::uint64_t chain_file = 0;
  std::uint64_t ca_file = 0;
  std::string crl{};  // certificate revocation lists, in PEM or DER; empty: none
  TlsPolicy policy{};
};

class CertificateSource {
 public:
  virtual ~CertificateSource() = default;
  // Never null; another object after each renewal.
  [[nodiscard]] virtual std::shared_ptr<const Certificates> current() const = 0;
  // `renewed` is called on a thread of the source after each renewal; a new one replaces the old
  // one, which is not called any more when this returns. It must not call this itself.
  virtual void set_listener(std::function<void()> renewed) = 0;
};

}  // namespace aspen
