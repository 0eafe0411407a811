#include "node/api/pipeline/stages.h"

#include <algorithm>
#include <functional>
#include <string>
#include <variant>

#include "node/api/pipeline/footprint.h"
#include "node/api/pipeline/known_policy.h"
#include "node/api/pipeline/operations.h"
#include "node/api/pipeline/range_parts.h"
#include "node/api/pipeline/rate_limit.h"
#include "node/auth/errors.h"
#include "node/base/limits.h"
#include "node/kv/floor.h"
#include "node/kv/replication.h"
#include "node/kv/validate.h"

namespace aspen::pipeline {
namespace {

Result<void> validate_command(const kv::Request& request, const RequestLimits& within) {
  const auto* txn = std::get_if<kv::TxnRequest>(&request);
  Result<void> valid = txn != nullptr ? kv::validate(*txn, within) : kv::validate(request);
  if (!valid) return valid;
  // As in etcd, only what enters the log has a size limit.
  const bool read = std::holds_alternative<kv::RangeRequest>(request) ||
                    (txn != nullptr && kv::is_read_only(*txn));
  return read ? Result<void>() : kv::validate_size(request, within);
}

Result<void> validate_change(const membership::Change& change) {
  if (std::holds_alternative<membership::BindMember>(change.what)) {
    return fail(Code::invalid_argument, "only the leader can bind a member to a data directory");
  }
  const auto* voters = std::get_if<membership::ChangeVoters>(&change.what);
  if (voters != nullptr && voters->voters.size() > limits::members_max) {
    return tl::unexpected(raft::error_of(raft::Refusal::too_many_voters));
  }
  return {};
}

// Null if the request has no row.
const Operation* row_of(const RequestRef& request, const Operation* called) {
  if (request_as<StartCall>(request) != nullptr) return called;
  const auto lists_it = [type = type_of(request)](const Operation& row) {
    return (row.requests & type) != 0;
  };
  if (called != nullptr) return lists_it(*called) ? called : nullptr;
  const auto found = std::ranges::find_if(operations(), lists_it);
  return found == operations().end() ? nullptr : &*found;
}

Result<void> validate_password(const ChangeAuth& request) {
  if (Result<void> valid = auth::validate(request.change); !valid || !request.password)
    return valid;
  const std::string& password = *request.password;
  if (password.size() <= limits::password_bytes_max && password.find('\0') == std::string::npos) {
    return {};
  }
  return fail(Code::invalid_argument,
              "etcdserver: a password has at most 72 bytes, and no zero byte");
}

// Older versions of etcd took longer passwords, and hashed their first 72 bytes. etcd does not
// limit names, but a name must fit a token.
Result<void> validate_login(const LogIn& request) {
  const std::size_t longest = std::max(request.user.size(), request.password.size());
  if (longest <= limits::token_bytes_max / 2) return {};
  return tl::unexpected(auth::errors::login_failed);
}

Result<void> admit_client(const RequestRef& request, const RequestContext& context, Access needed) {
  const Principal& principal = context.principal;
  if (context.policy == nullptr) {
    const bool uncertified = context.client != nullptr && context.client->lacks_certificate;
    return uncertified ? tl::unexpected(certificate_required) : Result<void>();
  }
  if (principal.rejected.code == Code::unauthenticated && principal.rejected != token_too_large) {
    return tl::unexpected(auth::errors::invalid_token);
  }
  if (principal.rejected.code != Code::ok) return tl::unexpected(principal.rejected);
  const Result<auth::Rights> rights = auth::Rights::of(*context.policy, principal.caller.get());
  if (!rights) return tl::unexpected(rights.error());
  if (rights->admin()) return {};
  if (needed == Access::admin) return tl::unexpected(auth::errors::permission_denied);
  return rights->permit(footprint_of(request));
}

bool needs_primary(const RequestRef& request, ClusterRole role) {
  const auto* command = request_as<kv::Request>(request);
  const auto* range = std::get_if<kv::RangeRequest>(command);
  if (const auto* whole = request_as<EncodedRange>(request)) range = &whole->range;
  if (const auto* part = request_as<RangePart>(request)) range = &part->range;
  if (range != nullptr) return !range->serializable;
  const auto* txn = std::get_if<kv::TxnRequest>(command);
  if (txn != nullptr && kv::is_read_only(*txn)) return !kv::is_serializable(*txn);
  return command != nullptr && !kv::check_role(role, *command);
}

// The role comes before the caller's rights, because etcd's health check takes a denial for health.
// The board may lag, so it decides only after a refresh.
Result<void> admit_with_fencing(const auth::PolicyBoard& board, const RequestRef& request,
                                RequestContext& context) {
  const Result<void> admitted = admit(request, context);
  if (!admitted && admitted.error() == auth::errors::permission_denied && context.refreshed) {
    const ClusterRole role = board.fencing().role;
    if (role != ClusterRole::primary && needs_primary(request, role))
      return tl::unexpected(kv::refusal_of(role));
  }
  // The applier checks reads, but not those of a transaction that writes.
  const auto* txn = std::get_if<kv::TxnRequest>(request_as<kv::Request>(request));
  const auth::FencesPtr fences = admitted && txn != nullptr ? board.fencing().fences : nullptr;
  if (fences == nullptr || fences->fences.empty() || fences->permit_reads(footprint_of(request)))
    return admitted;
  return tl::unexpected(context.refreshed ? auth::errors::prefix_incomplete : needs_refresh);
}

}  // namespace

Result<void> validate(const RequestRef& request, RequestContext& context) {
  if (const auto* command = request_as<kv::Request>(request)) {
    return validate_command(*command, context.request_limits);
  }
  if (const auto* whole = request_as<EncodedRange>(request)) return kv::validate(whole->range);
  if (const auto* part = request_as<RangePart>(request)) return validate_streamed(part->range);
  if (const auto* change = request_as<ChangeMembers>(request)) {
    return validate_change(change->change);
  }
  if (const auto* change = request_as<ChangeAuth>(request)) return validate_password(*change);
  if (const auto* login = request_as<LogIn>(request)) return validate_login(*login);
  const auto* pull = request_as<Pull>(request);
  if (pull != nullptr &&
      (pull->request.after <= 0 || pull->request.after > kv::raised_revision_max))
    return fail(Code::invalid_argument, "after_revision must be from 1 to 2^62");
  return {};
}

Result<void> admit(const RequestRef& request, RequestContext& context) {
  const Operation* row = row_of(request, context.operation);
  if (row == nullptr) {
    return fail(Code::unsupported, "the table of operations has no row for this request");
  }
  const bool admin_only = (row->admin_requests & type_of(request)) != 0;
  Access needed = admin_only ? Access::admin : row->access;
  if (request_as<CreateWatch>(request) != nullptr) needed = std::max(needed, Access::user);
  const Principal::Kind kind = context.principal.kind;
  if (needed == Access::anyone || kind == Principal::Kind::owner || kind == Principal::Kind::node) {
    return {};
  }
  if (needed == Access::owner) {
    return fail(Code::permission_denied,
                "this operation is allowed only through the control socket in the data directory");
  }
  if (kind != Principal::Kind::client) return tl::unexpected(auth::errors::permission_denied);
  return admit_client(request, context, needed);
}

std::vector<Stage> standard_stages(const Security& security) {
  const Stage authorize = security.policy == nullptr
                              ? Stage(admit)
                              : std::bind_front(admit_with_fencing, std::cref(*security.policy));
  std::vector<Stage> stages{authenticate(security), require_known_policy, validate, authorize};
  if (security.rate_limiter != nullptr) stages.push_back(limit_rate(*security.rate_limiter));
  return stages;
}

}  // namespace aspen::pipeline
