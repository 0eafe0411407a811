// Makes and reads certificates. Keys are ECDSA P-256, everything is PEM, times are Unix seconds.
//
// Owner: the assembly. Thread: any; a call takes milliseconds.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/base/error.h"

namespace aspen {

struct KeyPair {
  std::string certificate;
  std::string key;
};

enum class CertificateUsage { client, server_and_client };

struct CertificateRequest {
  std::string common_name;
  std::vector<std::string> dns_names;
  std::vector<std::string> ip_addresses;
  CertificateUsage usage = CertificateUsage::client;
  std::int64_t not_before = 0;
  std::int64_t not_after = 0;
};

struct CertificateFacts {
  std::string common_name;
  std::vector<std::string> dns_names;     // as they stand there
  std::vector<std::string> ip_addresses;  // canonical text
  CertificateUsage usage = CertificateUsage::client;
  std::int64_t not_before = 0;
  std::int64_t not_after = 0;
  std::string serial{};  // hexadecimal
  std::string issuer{};  // its name as DER, in base64
};

// Serial numbers by issuer, both as in CertificateFacts.
using RevokedSerials = std::map<std::string, std::vector<std::string>>;

// An authority that an issuer has signed, with a second certificate for the same key. By that one
// its leaves are accepted, and nobody else whom the issuer has signed. That certificate lasts ten
// years, so that it stays valid while the issuer renews the same key. Followed by `shown`, the
// authority ends when the issuer's signature does.
struct AdoptedAuthority {
  KeyPair pair;       // signed by itself
  std::string shown;  // as the issuer signed it, and those between it and the root: PEM
};

class CertificateAuthority {
 public:
  virtual ~CertificateAuthority() = default;
  // A self-signed CA (basicConstraints CA, keyCertSign), subject key id set.
  [[nodiscard]] virtual Result<KeyPair> make_authority(const std::string& common_name,
                                                       std::int64_t not_before,
                                                       std::int64_t not_after) = 0;
  // What keeps an authority from issuing leaves that those accept who trust `bundle`, and what is
  // accepted; null if nothing does. `at`: Unix seconds.
  [[nodiscard]] virtual const char* unfit(const KeyPair& authority, const std::string& bundle,
                                          std::int64_t at) = 0;
  // A leaf; it never outlives `authority`. Possible errors: invalid_argument (a name is malformed,
  // `authority` is no CA or its key is another one's).
  [[nodiscard]] virtual Result<KeyPair> issue(const KeyPair& authority,
                                              const CertificateRequest& request) = 0;
  // One revocation list for each issuer in `revoked`, or else an empty one. Malformed entries are
  // left out. A key that is not kept signs them: nodes check no signature of a list, and a
  // revocation must not depend on a CA's key, which may be missing.
  [[nodiscard]] virtual std::string revoke(const RevokedSerials& revoked, std::int64_t at) = 0;
  // The first certificate of `pem`. Possible errors: corrupt.
  [[nodiscard]] virtual Result<CertificateFacts> inspect(const std::string& pem) = 0;
  // Whether `key` belongs to the first certificate of `pem`, and one of the bundle `authorities`
  // issued it. False as well if one of them cannot be read.
  [[nodiscard]] virtual bool fits(const std::string& pem, const std::string& key,
                                  const std::string& authorities) = 0;
  // Takes over an authority that an issuer has signed: `above` holds the CAs above it, as far as
  // they are known. `leaf`: of those that it is to issue. Possible errors: invalid_argument (it is
  // no CA, or whoever trusts its root would refuse such a leaf). `at`: Unix seconds.
  [[nodiscard]] virtual Result<AdoptedAuthority> adopt(const KeyPair& issued,
                                                       const std::string& above,
                                                       const CertificateRequest& leaf,
                                                       std::int64_t at) = 0;
  // `shown` of an adopted authority, behind whose certificate it stands in `authority`; empty for
  // any other one.
  [[nodiscard]] virtual std::string shown_with(const std::string& authority) = 0;
};

}  // namespace aspen
