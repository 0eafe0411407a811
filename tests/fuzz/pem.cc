// Files of certificates and keys. The laws: what is missing is explained in a line; what is found
// is found again in what is made of it.
#include "node/net/tls/pem.h"

#include "tests/fuzz/target.h"

namespace aspen::fuzz::pem {
namespace {

constexpr std::size_t line_bytes_max = 1024;

// Nobody's: 32 times the digit 0.
constexpr const char* key =
    "-----BEGIN PRIVATE KEY-----\n"
    "MC4CAQAwBQYDK2VwBCIEIDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAw\n"
    "-----END PRIVATE KEY-----\n";

std::vector<std::string> seeds() {
  return {
      key,
      "text\n-----BEGIN CERTIFICATE-----\nMIIBAAAA\n-----END CERTIFICATE-----" + std::string(key),
      "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n", std::string("\x30\x03\x02\x01\x01")};
}

void attempt(std::string_view input) {
  using namespace net::tls;
  const PemContent content = parse_pem(input);
  ASPEN_ASSERT(content.certificates.empty() != content.no_certificates.empty());
  ASPEN_ASSERT(!content.keys.empty() || !content.no_keys.empty());
  ASPEN_ASSERT(content.no_certificates.size() + content.no_keys.size() < line_bytes_max);
  ASPEN_ASSERT(parse_chain(pem_of(content.certificates)).size() == content.certificates.size());
  for (const KeyPtr& found : content.keys) {
    const std::string written = pem_of(found.get());
    ASPEN_ASSERT(written.empty() || parse_key(written) != nullptr);
  }
}

// The library makes tables when it is used first.
const Target target{"pem", seeds, attempt, {1024, 8 * 1024 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::pem
