// Builds what the pipeline needs for logins, rate limits and the audit log from the configuration.
//
// Owner: the assembly. Its threads call into the pipeline, so it ends before the pipeline does, and
// after the actors, which call into it.
#pragma once

#include <cstddef>
#include <memory>

#include "node/api/security/audit_log.h"
#include "node/api/security/bcrypt_hasher.h"
#include "node/api/security/etcd_jwt.h"
#include "node/api/security/oidc_provider.h"
#include "node/api/security/token_buckets.h"
#include "node/base/start_failure.h"
#include "node/server/config/config.h"

namespace aspen {

class SecurityParts {
 public:
  // All outlive this.
  struct Ports {
    const auth::PolicyBoard& policy;
    const pipeline::TokenKeys& token_keys;
    const Clock& clock;
    Entropy& entropy;
    LogSink& log;
    Telemetry& telemetry;
  };
  SecurityParts(const config::NodeConfig& config, const Ports& ports, std::size_t cpus);

  // Empty if all is well.
  [[nodiscard]] std::unique_ptr<StartFailure> start();
  [[nodiscard]] pipeline::PasswordHasher& passwords() noexcept { return passwords_; }
  [[nodiscard]] pipeline::Security for_pipeline();
  [[nodiscard]] Duration token_ttl() const;

 private:
  void warn_if_open() const;

  const config::NodeConfig& config_;
  const Ports ports_;
  security::TokenBuckets rates_;
  std::unique_ptr<security::AuditLog> audit_;  // before the threads that record
  security::BcryptHasher passwords_;
  std::unique_ptr<security::OidcProvider> oidc_;
  std::unique_ptr<security::EtcdJwtProvider> etcd_jwt_;
};

}  // namespace aspen
