// Who makes a request, as part of which operation, and until when. It travels with every request
// from the socket to the backend, so that any stage can decide by it.
//
// It is a value: a copy may outlive the call and its connection. Thread: any.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "node/auth/policy.h"
#include "node/base/error.h"
#include "node/base/request_limits.h"
#include "node/base/time.h"
#include "node/port/client_info.h"
#include "node/port/client_wait.h"

namespace aspen::pipeline {

struct Operation;

// A verified token.
struct Login {
  auth::CallerPtr caller{};
  WallTime expires{};
  std::uint64_t auth_revision = 0;  // that a JWT in etcd's format was issued at; 0 for other logins
  // Expires when the issuer's keys are replaced: then the token must be verified again.
  std::optional<std::weak_ptr<const void>> issuer_keys{};
  bool by_policy_key = false;  // see TokenKeys::policy_key_signs()

  [[nodiscard]] bool outdated() const noexcept { return issuer_keys && issuer_keys->expired(); }
};

// What a connection has proved before, so that its later calls cost no cryptography. Thread: the
// connection's.
struct ConnectionLogin {
  auth::CallerPtr by_certificate{};
  std::string token{};      // the last one that was valid
  std::string token_key{};  // of the policy at that time
  Login login{};
  std::shared_ptr<const Result<Login>> bearer{};  // as in RequestContext
  const char* unaudited = nullptr;                // the method of a login that the audit log lacks
};

// The authenticated identity behind a request.
struct Principal {
  enum class Kind : std::uint8_t {
    unauthenticated,  // the authenticate stage has not run
    client,           // came through a network listener
    owner,            // came through the control socket, so it owns the data directory
    node,             // the node itself
  };
  Kind kind = Kind::unauthenticated;
  bool named = false;        // auth was enabled when its call began
  auth::CallerPtr caller{};  // of a client, by its token or else by its certificate
  Error rejected{};          // why its token is not accepted

  // Empty for an anonymous client.
  [[nodiscard]] std::string_view name() const noexcept {
    if (caller != nullptr) return caller->name;
    return kind == Kind::owner ? "(control socket)" : "";
  }
};

struct RequestContext {
  Instant deadline = Instant::never();
  std::shared_ptr<const ClientInfo> client = nullptr;  // null: the node itself makes the request
  // An auth token as the client sent it, while it is needed. An empty one differs from none.
  std::optional<std::string> token = std::nullopt;
  const Operation* operation = nullptr;  // what the client called; null outside of a call
  Principal principal{};
  ClientWait client_wait{};

  // Set by the pipeline.
  RequestLimits request_limits{};
  auth::PolicyPtr policy{};                       // null while auth is disabled
  bool policy_known = true;                       // known_policy.h
  ConnectionLogin* connection = nullptr;          // during Pipeline::start_call()
  bool began_by_policy_key = false;               // Login::by_policy_key at the start of the call
  bool refreshed = false;                         // see Pipeline::refresh()
  Error unconfirmed{};                            // why that refresh has failed
  std::shared_ptr<const Result<Login>> bearer{};  // the identity provider's verdict on the token
};

}  // namespace aspen::pipeline
