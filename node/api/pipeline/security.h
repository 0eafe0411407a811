// What the pipeline needs from outside to authenticate callers and to audit them. The work that
// blocks (bcrypt, HTTP, a disk) is behind these interfaces, in node/api/security.
//
// Owner: the assembly; all outlive the pipeline. Thread: any. No call blocks, and a callback runs
// at most once, on any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "node/api/pipeline/request_context.h"
#include "node/auth/policy_board.h"
#include "node/base/error.h"
#include "node/port/clock.h"

namespace aspen::pipeline {

class TokenKeys;

class PasswordHasher {
 public:
  struct Attempt {
    std::string host;  // of the client
    std::string user;
    std::string password;
    std::string hash;  // empty: it fails, and takes as long as any other failure
    Instant deadline;
  };
  virtual ~PasswordHasher() = default;
  // Possible errors: overloaded.
  virtual void hash(std::string password, std::function<void(Result<std::string>&&)> done) = 0;
  // Possible errors: auth::errors::login_failed, overloaded.
  virtual void verify(Attempt attempt, std::function<void(Result<void>&&)> done) = 0;
};

// Verifies bearer tokens of another issuer.
class IdentityProvider {
 public:
  virtual ~IdentityProvider() = default;
  // Possible errors: unauthenticated (`what` says why, for the audit log), overloaded, unavailable.
  virtual void verify(std::string token, std::function<void(Result<Login>&&)> done) = 0;
};

// Never a value, a password or a token.
struct AuditRecord {
  std::string principal;
  std::string address;
  std::string operation;
  std::vector<std::pair<const char*, std::string>> details{};
  std::vector<std::pair<std::string, std::string>> keys{};  // each with its range_end
  Error outcome{};
  bool truncated = false;  // it lacks keys, leases or the end of a text
};

// What is recorded besides logins, refusals, snapshots and changes of rights or members.
enum class AuditLevel : std::uint8_t { admin, writes, reads };

class AuditSink {
 public:
  virtual ~AuditSink() = default;
  virtual void record(AuditRecord&& record) = 0;
};

class RateLimiter {
 public:
  virtual ~RateLimiter() = default;
  // Takes one request from each role's budget, or from none.
  [[nodiscard]] virtual bool take(const std::vector<const auth::IndexedRole*>& roles) = 0;
  // A second budget of the same size, for deletes that were exempt and then removed nothing.
  [[nodiscard]] virtual bool has_reserve(const std::vector<const auth::IndexedRole*>& roles) = 0;
  virtual void spend_reserve(const std::vector<const auth::IndexedRole*>& roles) = 0;
};

// What is null is not used.
struct Security {
  const auth::PolicyBoard* policy = nullptr;
  const Clock* clock = nullptr;  // needed with `policy`
  IdentityProvider* identity_provider = nullptr;
  RateLimiter* rate_limiter = nullptr;
  AuditSink* audit = nullptr;
  AuditLevel audit_level = AuditLevel::admin;
  Duration token_ttl = std::chrono::hours(1);
  std::string root_common_name{};  // a client certificate with it has all rights
  bool password_logins = true;
  bool certificate_logins = true;  // the CN of a client certificate is a user
  const TokenKeys* token_keys = nullptr;
};

}  // namespace aspen::pipeline
