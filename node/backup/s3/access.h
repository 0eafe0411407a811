// How to reach a store and where its credentials come from, as the AWS environment variables and
// the profile say (docs/data-protection/s3.md). Nothing here sends a request. Errors are messages
// for the user.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <tl/expected.hpp>

namespace aspen::backup::s3 {

class CredentialProvider;

enum class Addressing { automatic, path, virtual_hosted };

struct Access {
  std::string endpoint{};  // http(s)://HOST[:PORT]; empty: Amazon's for the region
  std::string region = "us-east-1";
  Addressing addressing = Addressing::automatic;
  std::string ca_file{};     // empty: the machine's roots
  int attempts_max = 5;      // for each request
  long attempt_limit_s = 0;  // 0: an attempt may take as long as data flows
  std::shared_ptr<CredentialProvider> credentials{};  // null: requests are not signed
  std::stop_token stop{};                             // cancels requests and retries
};

// Returns the value of an environment variable, or "" if it is not set.
using Environment = std::function<std::string(const char*)>;

// Reads the profile files, if they apply.
[[nodiscard]] tl::expected<Access, std::string> access_of(const Environment& variable);

// The bucket's base URL, without a trailing slash.
[[nodiscard]] std::string url_of_bucket(const Access& access, const std::string& bucket);

// Whether a container credentials endpoint may have this URL. The authorization token and the
// credentials travel in clear text over http, so http is limited to loopback and the agents of ECS
// and EKS. The addresses of the instance metadata service are never allowed.
[[nodiscard]] bool is_allowed_container_url(std::string_view url);

}  // namespace aspen::backup::s3
