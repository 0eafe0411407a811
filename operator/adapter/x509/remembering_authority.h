// A certificate authority that does not compute again what it has answered before. Each pass over a
// cluster asks the same of the same certificates, and reading a key takes OpenSSL a millisecond.
//
// It keeps digests, no keys. Owner: the assembly. Thread: any. Bound: answers_max of each kind.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "operator/port/certificate_authority.h"

namespace aspen::adapter::x509 {

class RememberingAuthority final : public CertificateAuthority {
 public:
  // Of three certificates for each of thousands of clusters.
  static constexpr std::size_t answers_max = 16 * 1024;

  // `asked` outlives it.
  explicit RememberingAuthority(CertificateAuthority& asked) : asked_(asked) {}

  [[nodiscard]] Result<KeyPair> make_authority(const std::string& common_name,
                                               std::int64_t not_before,
                                               std::int64_t not_after) override {
    return asked_.make_authority(common_name, not_before, not_after);
  }
  [[nodiscard]] Result<KeyPair> issue(const KeyPair& authority,
                                      const CertificateRequest& request) override {
    return asked_.issue(authority, request);
  }
  [[nodiscard]] std::string revoke(const RevokedSerials& revoked, std::int64_t at) override {
    return asked_.revoke(revoked, at);
  }
  [[nodiscard]] Result<AdoptedAuthority> adopt(const KeyPair& issued, const std::string& above,
                                               const CertificateRequest& leaf,
                                               std::int64_t at) override {
    return asked_.adopt(issued, above, leaf, at);
  }
  // Reads no key, and most authorities have nothing of the kind.
  [[nodiscard]] std::string shown_with(const std::string& authority) override {
    return asked_.shown_with(authority);
  }
  [[nodiscard]] const char* unfit(const KeyPair& authority, const std::string& bundle,
                                  std::int64_t at) override;
  [[nodiscard]] Result<CertificateFacts> inspect(const std::string& pem) override;
  [[nodiscard]] bool fits(const std::string& pem, const std::string& key,
                          const std::string& authorities) override;

 private:
  using Digest = std::array<unsigned char, 32>;
  static Digest digest_of(const std::vector<const std::string*>& texts);

  template <class Answer>
  class Answers {
   public:
    std::optional<Answer> find(const Digest& question) const {
      const std::lock_guard lock(mutex_);
      const auto found = known_.find(question);
      return found == known_.end() ? std::nullopt : std::optional<Answer>(found->second);
    }
    // All are forgotten when there are too many.
    void keep(const Digest& question, const Answer& answer) {
      const std::lock_guard lock(mutex_);
      if (known_.size() >= answers_max) known_.clear();
      known_.insert_or_assign(question, answer);
    }

   private:
    mutable std::mutex mutex_;
    std::map<Digest, Answer> known_;
  };

  CertificateAuthority& asked_;
  Answers<std::int64_t> fit_until_;
  Answers<CertificateFacts> facts_;
  Answers<bool> fits_;
};

}  // namespace aspen::adapter::x509
