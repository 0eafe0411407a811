// The flags for logins and the audit log. Users and roles are in the cluster's state, not here.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "node/base/time.h"
#include "node/platform/flags/settings.h"

namespace aspen::config {

struct OidcSettings {
  struct Rule {
    std::string claim;
    std::string value;
    std::string role;
    bool ambiguous = false;  // it could have been split at another colon
  };
  std::string issuer;  // empty: no OIDC
  std::string audience;
  std::string jwks;
  std::string ca;
  std::string user_claim = "sub";
  std::vector<Rule> roles;
};

struct AuthSettings {
  Duration token_ttl = std::chrono::hours(1);
  unsigned bcrypt_cost = 10;
  std::string root_common_name;
  bool password_logins = true;
  bool certificate_optional = false;
  bool certificate_logins = true;  // the CN of a client certificate is a user
  std::string etcd_jwt;            // the value of etcd's --auth-token=jwt,...; empty: none
  OidcSettings oidc;
  std::string audit_log;              // empty: none
  std::string audit_level = "admin";  // or writes, reads
};

// Returns what is wrong, with the flag and what is accepted.
[[nodiscard]] std::optional<std::string> read_auth_settings(const platform::Settings& settings,
                                                            AuthSettings& out);

}  // namespace aspen::config
