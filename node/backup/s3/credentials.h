// The credentials that sign requests, and their renewal. Errors are messages for the user and never
// contain a secret.
#pragma once

#include <chrono>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <utility>
#include <variant>

#include "node/backup/s3/access.h"
#include "node/backup/s3/profile.h"

namespace aspen::backup::s3 {

struct Credentials {
  std::string key_id;
  std::string secret;
  std::string session_token;
  std::optional<std::chrono::sys_seconds> expires{};

  friend bool operator==(const Credentials&, const Credentials&) = default;
};

// A token that STS exchanges for credentials (AssumeRoleWithWebIdentity; IRSA on EKS).
struct WebIdentity {
  std::string sts_url;
  std::string token_file;
  std::string role_arn;
  std::string session_name;
};

// An agent that serves credentials over HTTP (ECS, EKS Pod Identity).
struct ContainerEndpoint {
  std::string url;
  std::string token;
  std::string token_file;  // wins over `token`
};

// Credentials: fixed ones, from the environment.
using CredentialSource = std::variant<Credentials, ProfileName, WebIdentity, ContainerEndpoint>;

[[nodiscard]] tl::expected<Credentials, std::string> parse_sts_response(std::string_view xml);
[[nodiscard]] tl::expected<Credentials, std::string> parse_container_response(
    std::string_view json);

// Owner: the copies of one Access. Any thread; calls block.
class CredentialProvider {
 public:
  explicit CredentialProvider(CredentialSource source) : source_(std::move(source)) {}

  [[nodiscard]] const CredentialSource& source() const noexcept { return source_; }
  // False if only a restart can bring other credentials.
  [[nodiscard]] bool renewable() const noexcept { return source_.index() != 0; }

  // Rereads a profile at each call, and renews temporary credentials shortly before they expire.
  // While renewal fails, returns the old credentials until they expire. `access` gives the CA, the
  // number of attempts and the stop token.
  [[nodiscard]] tl::expected<Credentials, std::string> get(const Access& access);
  // The store has rejected the credentials: the next get() renews them.
  void invalidate();

 private:
  const CredentialSource source_;
  std::mutex mutex_;
  std::optional<Credentials> current_;
  std::chrono::sys_seconds renew_at_{};
};

}  // namespace aspen::backup::s3
