#include "operator/adapter/x509/remembering_authority.h"

#include "node/crypto/sha256.h"

namespace aspen::adapter::x509 {

// Each text with its length, so that no two questions look alike.
RememberingAuthority::Digest RememberingAuthority::digest_of(
    const std::vector<const std::string*>& texts) {
  std::string whole;
  for (const std::string* text : texts) {
    whole += std::to_string(text->size()) + ":";
    whole += *text;
  }
  return crypto::sha256(whole);
}

// What is fit stays so until it ends. What is not is looked at each time: somebody mends it.
const char* RememberingAuthority::unfit(const KeyPair& authority, const std::string& bundle,
                                        std::int64_t at) {
  const Digest question = digest_of({&authority.certificate, &authority.key, &bundle});
  const std::optional<std::int64_t> end = fit_until_.find(question);
  if (end && at < *end) return nullptr;
  const char* const why = asked_.unfit(authority, bundle, at);
  if (why != nullptr) return why;
  if (const auto facts = inspect(authority.certificate)) {
    fit_until_.keep(question, facts->not_after);
  }
  return nullptr;
}

Result<CertificateFacts> RememberingAuthority::inspect(const std::string& pem) {
  const Digest question = digest_of({&pem});
  if (auto known = facts_.find(question)) return *std::move(known);
  Result<CertificateFacts> facts = asked_.inspect(pem);
  if (facts) facts_.keep(question, *facts);
  return facts;
}

bool RememberingAuthority::fits(const std::string& pem, const std::string& key,
                                const std::string& authorities) {
  const Digest question = digest_of({&pem, &key, &authorities});
  if (const std::optional<bool> known = fits_.find(question)) return *known;
  const bool answer = asked_.fits(pem, key, authorities);
  fits_.keep(question, answer);
  return answer;
}

}  // namespace aspen::adapter::x509
