// The certificate authority over OpenSSL. It keeps nothing.
//
// Owner: the assembly. Thread: any; an issued certificate takes less than a millisecond.
#pragma once

#include <string>

#include "operator/port/certificate_authority.h"

namespace aspen::adapter::x509 {

class X509Authority final : public CertificateAuthority {
 public:
  // Possible errors: invalid_argument (a name that is empty or longer than 64 bytes, an end that is
  // not after the beginning, times outside the years 1970 to 9999).
  [[nodiscard]] Result<KeyPair> make_authority(const std::string& common_name,
                                               std::int64_t not_before,
                                               std::int64_t not_after) override;
  [[nodiscard]] const char* unfit(const KeyPair& authority, const std::string& bundle,
                                  std::int64_t at) override;
  // As the port says. Possible errors: invalid_argument, also for an authority that ends before the
  // leaf begins.
  [[nodiscard]] Result<KeyPair> issue(const KeyPair& authority,
                                      const CertificateRequest& request) override;
  [[nodiscard]] std::string revoke(const RevokedSerials& revoked, std::int64_t at) override;
  [[nodiscard]] Result<CertificateFacts> inspect(const std::string& pem) override;
  [[nodiscard]] bool fits(const std::string& pem, const std::string& key,
                          const std::string& authorities) override;
  [[nodiscard]] Result<AdoptedAuthority> adopt(const KeyPair& issued, const std::string& above,
                                               const CertificateRequest& leaf,
                                               std::int64_t at) override;
  [[nodiscard]] std::string shown_with(const std::string& authority) override;
};

}  // namespace aspen::adapter::x509
