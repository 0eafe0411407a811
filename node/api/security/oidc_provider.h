// Logins with the bearer tokens of one OpenID Connect issuer. It fetches the issuer's keys at the
// start, every few minutes, and when a token names an unknown key, so that keys can be rotated.
// While the issuer is down, the last keys stay in use.
//
// One thread verifies and another fetches, so a slow issuer delays only tokens with unknown keys.
// Bound: limits::logins_waiting_max tokens.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "node/api/pipeline/security.h"
#include "node/api/security/oidc_token.h"
#include "node/crypto/sha256.h"
#include "node/platform/posix/background_thread.h"
#include "node/port/log.h"

namespace aspen::security {

// As an issuer: the service account issuer of the Kubernetes cluster that this pod runs in.
inline constexpr const char* kubernetes_issuer = "kubernetes";

class OidcProvider final : public pipeline::IdentityProvider {
 public:
  struct Options {
    JwtRules rules;
    std::string jwks{};     // a URL or a file; empty: from the issuer's discovery document
    std::string ca_file{};  // empty: the system's trust store

    // Why the keys could never be fetched, with the flag and what is accepted. Reads the CA file.
    [[nodiscard]] std::optional<std::string> fault() const;
  };
  OidcProvider(Options options, const Clock& clock, LogSink& log);
  ~OidcProvider() override;
  OidcProvider(const OidcProvider&) = delete;
  OidcProvider& operator=(const OidcProvider&) = delete;

  void verify(std::string token, std::function<void(Result<pipeline::Login>&&)> done) override;

 private:
  struct Waiting {
    std::string token;
    std::function<void(Result<pipeline::Login>&&)> done;
  };
  struct IssuerKeys {
    std::string issuer;
    std::vector<JwtKey> keys;
  };
  using Fetched = tl::expected<IssuerKeys, std::string>;
  class Refresher;

  // On the verifier's thread.
  void check(Waiting&& waiting, bool may_fetch);
  void start_fetch();
  void on_fetched(Fetched&& fetched);
  // On the fetcher's thread.
  [[nodiscard]] Fetched fetch() const;

  const Options options_;
  const Clock& clock_;
  LogSink& log_;
  std::atomic<std::size_t> waiting_{0};

  // The verifier's own.
  JwtRules rules_;
  std::optional<std::vector<JwtKey>> keys_;             // once a fetch has succeeded
  std::map<crypto::Digest, pipeline::Login> verified_;  // with these keys
  std::vector<Waiting> parked_;                         // until the fetch ends
  bool fetching_ = false;
  std::shared_ptr<const void> keys_lifetime_;  // see Login::issuer_keys
  Instant fetched_at_{};
  std::string last_error_;

  std::shared_ptr<Refresher> refresher_;
  std::unique_ptr<platform::posix::BackgroundThread> fetcher_;
  std::unique_ptr<platform::posix::BackgroundThread> verifier_;
};

}  // namespace aspen::security
