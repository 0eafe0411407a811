#include "node/backup/s3/signature.h"

#include <map>
#include <sstream>

#include "node/base/assert.h"
#include "node/base/text.h"
#include "node/crypto/sha256.h"

namespace aspen::backup::s3 {
namespace {

using CanonicalHeaders = std::map<std::string, std::string>;

// Names are in lower case. Values are trimmed, and each run of blanks becomes one space.
void add_canonical(CanonicalHeaders& canonical, const std::string& header) {
  const std::size_t colon = header.find(':');
  ASPEN_ASSERT(colon != std::string::npos);
  const std::string name = lower_case(header.substr(0, colon));
  ASPEN_ASSERT(!canonical.contains(name));
  std::string& value = canonical[name];
  std::istringstream words(header.substr(colon + 1));
  for (std::string word; words >> word;) value.append(value.empty() ? "" : " ").append(word);
}

std::string hmac_of(std::string_view key, std::string_view text) {
  return std::string(crypto::view(crypto::hmac_sha256(key, text)));
}

}  // namespace

std::vector<std::string> signature_headers(const Request& request, const Credentials& credentials,
                                           const std::string& region, UnixSeconds now) {
  const std::size_t host = request.url.find("://") + 3;
  const std::size_t path = request.url.find('/', host);
  ASPEN_ASSERT(path != std::string::npos);
  std::string time = time_text(now);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  const std::string body_hash = crypto::to_hex(crypto::sha256(request.body));
  // A reverse proxy may drop a default port, which would invalidate the signature.
  std::string authority = request.url.substr(host, path - host);
  if (authority.ends_with(request.url.starts_with("https:") ? ":443" : ":80")) {
    authority.erase(authority.rfind(':'));
  }
  std::vector<std::string> added{"Host: " + authority, "x-amz-content-sha256: " + body_hash,
                                 "x-amz-date: " + time};
  if (!credentials.session_token.empty()) {
    added.push_back("x-amz-security-token: " + credentials.session_token);
  }

  CanonicalHeaders headers;
  for (const std::string& header : added) add_canonical(headers, header);
  for (const std::string& header : request.headers) add_canonical(headers, header);
  std::string canonical =
      request.method + "\n" + request.url.substr(path) + "\n" + request.query + "\n";
  std::string names;
  for (const auto& [name, value] : headers) {
    canonical.append(name).append(":").append(value).append("\n");
    names.append(names.empty() ? "" : ";").append(name);
  }
  canonical += "\n" + names + "\n" + body_hash;

  const std::string date = time.substr(0, time.find('T'));
  const std::string scope = date + "/" + region + "/s3/aws4_request";
  const std::string region_key = hmac_of(hmac_of("AWS4" + credentials.secret, date), region);
  const std::string key = hmac_of(hmac_of(region_key, "s3"), "aws4_request");
  const std::string text =
      "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + crypto::to_hex(crypto::sha256(canonical));
  added.push_back("Authorization: AWS4-HMAC-SHA256 Credential=" + credentials.key_id + "/" + scope +
                  ", SignedHeaders=" + names +
                  ", Signature=" + crypto::to_hex(crypto::hmac_sha256(key, text)));
  return added;
}

}  // namespace aspen::backup::s3
