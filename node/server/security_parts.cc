#include "node/server/security_parts.h"

#include <algorithm>
#include <string>
#include <system_error>
#include <utility>

#include "node/base/written_address.h"
#include "node/net/http/listen_address.h"

namespace aspen {

SecurityParts::SecurityParts(const config::NodeConfig& config, const Ports& ports, std::size_t cpus)
    : config_(config),
      ports_(ports),
      rates_(ports.clock),
      passwords_({config.auth.bcrypt_cost, std::clamp<std::size_t>(cpus / 2, 1, 8)}, ports.clock,
                 ports.entropy) {}

std::unique_ptr<StartFailure> SecurityParts::start() {
  const config::AuthSettings& auth = config_.auth;
  if (!auth.audit_log.empty()) {
    auto opened = security::AuditLog::open(auth.audit_log, ports_.clock, ports_.telemetry);
    if (!opened) {
      const std::string why =
          std::generic_category().message(static_cast<int>(opened.error().detail));
      return std::make_unique<StartFailure>(
          StartFailure{exit_usage, "--audit-log " + auth.audit_log + ": " + why});
    }
    audit_ = std::move(*opened);
  }
  if (!auth.oidc.issuer.empty()) {
    security::JwtRules rules{auth.oidc.issuer, auth.oidc.audience, auth.oidc.user_claim};
    for (const auto& [claim, value, role, ambiguous] : auth.oidc.roles) {
      rules.roles.push_back({claim, value, role});
      if (!ambiguous) continue;
      ports_.log.warn("auth",
                      "a rule of --oidc-roles has several colons and is split at the last: put the "
                      "role in double quotes to choose, as in groups=dev:\"team:shop\"",
                      {{"claim", claim}, {"value", value}, {"role", role}});
    }
    security::OidcProvider::Options options{std::move(rules), auth.oidc.jwks, auth.oidc.ca};
    if (const auto fault = options.fault()) {
      return std::make_unique<StartFailure>(StartFailure{exit_usage, *fault});
    }
    oidc_ = std::make_unique<security::OidcProvider>(std::move(options), ports_.clock, ports_.log);
  }
  if (!auth.etcd_jwt.empty()) {
    auto key = security::parse_etcd_jwt(auth.etcd_jwt);
    if (!key) {
      return std::make_unique<StartFailure>(
          StartFailure{exit_usage, "--auth-token: " + key.error()});
    }
    etcd_jwt_ =
        std::make_unique<security::EtcdJwtProvider>(std::move(*key), ports_.clock, oidc_.get());
  }
  warn_if_open();
  return nullptr;
}

void SecurityParts::warn_if_open() const {
  if (ports_.policy.enabled()) return;
  const std::vector<std::string> one{config_.listen_client};
  for (const std::string& written : config_.listeners ? config_.listeners->client : one) {
    const net::http::ListenAddress listener = net::http::listen_address_of(written);
    if (listener.unix_socket || (!listener.plaintext && !config_.client_tls.ca.empty())) continue;
    if (!is_beyond_loopback(listener.place)) continue;
    ports_.log.warn("auth",
                    std::string("any client that can reach the client port can read and change "
                                "everything: enable authentication, or set ") +
                        (config_.listeners ? "--trusted-ca-file" : "--client-tls-ca") +
                        " (docs/security/overview.md)",
                    {{"client", written}});
  }
}

pipeline::Security SecurityParts::for_pipeline() {
  const config::AuthSettings& auth = config_.auth;
  pipeline::AuditLevel level = pipeline::AuditLevel::admin;
  if (auth.audit_level == "writes") level = pipeline::AuditLevel::writes;
  if (auth.audit_level == "reads") level = pipeline::AuditLevel::reads;
  pipeline::Security made{&ports_.policy, &ports_.clock, oidc_.get(), &rates_,
                          audit_.get(),   level,         token_ttl(), auth.root_common_name};
  made.token_keys = &ports_.token_keys;
  made.certificate_logins = auth.certificate_logins;
  made.password_logins = auth.password_logins;
  if (etcd_jwt_ != nullptr) {
    made.identity_provider = etcd_jwt_.get();
    made.password_logins = !etcd_jwt_->key().verify_only;
  }
  return made;
}

Duration SecurityParts::token_ttl() const {
  return etcd_jwt_ != nullptr ? etcd_jwt_->key().ttl : config_.auth.token_ttl;
}

}  // namespace aspen
