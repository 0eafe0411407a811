#include "node/api/rpc/status.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "node/api/pipeline/known_policy.h"
#include "node/auth/errors.h"
#include "node/base/assert.h"
#include "node/kv/errors.h"
#include "node/replica/errors.h"
#include "node/wire/etcd_names.h"

namespace aspen::rpc {
namespace {

struct Mapping {
  StatusCode code;
  const char* text;  // etcd's; null if etcd has none for it
};

constexpr const char* request_timed_out = "etcdserver: request timed out";

Mapping mapping_of(Code code) {
  switch (code) {
    case Code::ok:
      break;
    case Code::invalid_argument:
      return {StatusCode::invalid_argument, nullptr};
    case Code::not_leader:
      return {StatusCode::failed_precondition, "etcdserver: not leader"};
    case Code::no_leader:
      return {StatusCode::unavailable, "etcdserver: no leader"};
    case Code::overloaded:
      return {StatusCode::resource_exhausted, "etcdserver: too many requests"};
    case Code::no_space:
      return {StatusCode::resource_exhausted, "etcdserver: mvcc: database space exceeded"};
    case Code::shutting_down:
      return {StatusCode::unavailable, "etcdserver: server stopped"};
    case Code::unauthenticated:
      return {StatusCode::unauthenticated, "etcdserver: invalid auth token"};
    case Code::wrong_cluster:
      return {StatusCode::failed_precondition, "etcdserver: cluster ID mismatch"};
    case Code::wrong_incarnation:
    case Code::already_initialised:
      return {StatusCode::failed_precondition, nullptr};
    case Code::uninitialised:
      return {StatusCode::failed_precondition,
              "aspen: this node has no cluster yet: if it had data, check --data-dir and its "
              "volume; if it is new, run `aspenctl cluster init`"};
    case Code::unavailable:
      return {StatusCode::unavailable, nullptr};
    case Code::unsupported:
      return {StatusCode::unimplemented, nullptr};
    case Code::overwritten:
      return {StatusCode::unavailable, "etcdserver: leader changed"};
    case Code::cancelled:
      return {StatusCode::cancelled, "etcdserver: request canceled"};
    case Code::deadline_before_send:
    case Code::timed_out:
      return {StatusCode::unavailable, request_timed_out};
    case Code::leader_lost:
      return {StatusCode::unavailable,
              "etcdserver: request timed out, possibly due to previous leader failure"};
    case Code::connection_lost:
      return {StatusCode::unavailable,
              "etcdserver: request timed out, possibly due to connection lost"};
    case Code::not_found:
      return {StatusCode::not_found, nullptr};
    case Code::already_exists:
    case Code::failed_precondition:
      return {StatusCode::failed_precondition, nullptr};
    case Code::compacted:
      return {StatusCode::out_of_range, "etcdserver: mvcc: required revision has been compacted"};
    case Code::future_revision:
      return {StatusCode::out_of_range, "etcdserver: mvcc: required revision is a future revision"};
    case Code::permission_denied:
      return {StatusCode::permission_denied, "etcdserver: permission denied"};
    case Code::io_error:
      return {StatusCode::unknown, nullptr};
    case Code::corrupt:
      return {StatusCode::data_loss, "etcdserver: corrupt cluster"};
  }
  ASPEN_UNREACHABLE();
}

}  // namespace

Status etcd_status(const Error& error) {
  Mapping mapping = mapping_of(error.code);
  // etcd's clients then ask another endpoint: of an etcd without a cluster they would hear nothing.
  if (error.code == Code::uninitialised) mapping.code = StatusCode::unavailable;
  const std::string_view what(error.what);
  if (what.starts_with("etcdserver: ")) return {mapping.code, error.what};
  if (mapping.text != nullptr) return {mapping.code, mapping.text};
  return {mapping.code, what.empty() ? to_string(error.code) : error.what};
}

std::optional<Status> elsewhere_status(const Error& error) {
  const bool own_reason = error.code == Code::uninitialised || error.code == Code::shutting_down ||
                          error.code == Code::no_leader;
  if (!own_reason) return std::nullopt;
  ASPEN_ASSERT(certainly_not_applied(error.code));
  return Status{StatusCode::unavailable, "there is no connection available"};
}

Status resumable(Status status) {
  if (status.code == StatusCode::resource_exhausted) status.code = StatusCode::unavailable;
  return status;
}

Status aspen_status(const Error& error) {
  const Mapping mapping = mapping_of(error.code);
  const StatusCode code = outcome_unknown(error.code) ? StatusCode::unknown : mapping.code;
  const std::string_view what(error.what);
  if (!what.empty() && error != replica::error_uninitialised) return {code, error.what};
  return {code, mapping.text != nullptr ? mapping.text : to_string(error.code)};
}

Reason reason_of(const Error& error) noexcept {
  static constexpr std::pair<Error, Reason> reasons[] = {
      {replica::error_no_majority, Reason::quorum_loss},
      {replica::error_stale_without_leader, Reason::quorum_loss},
      {pipeline::policy_unknown, Reason::quorum_loss},
      {pipeline::policy_unknown_without_leader, Reason::quorum_loss},
      {auth::errors::user_empty, Reason::login_required},
      {auth::errors::invalid_token, Reason::token_invalid},
      {auth::errors::not_enabled, Reason::auth_disabled},
      {auth::errors::no_root_user, Reason::no_root_user},
      {auth::errors::prefix_read_only, Reason::prefix_read_only},
      {auth::errors::prefix_incomplete, Reason::prefix_read_only},
      {auth::errors::import_read_only, Reason::prefix_read_only},
      {auth::errors::bootstrap_read_only, Reason::prefix_read_only},
      {auth::errors::prefix_moved, Reason::prefix_moved},
      {auth::errors::prefix_not_empty, Reason::prefix_not_empty},
      {kv::errors::is_standby, Reason::not_primary},
      {kv::errors::is_demoted, Reason::not_primary},
      {kv::errors::is_copying, Reason::not_primary},
      {kv::errors::token_not_reached, Reason::standby_behind},
      {auth::errors::no_root_role, Reason::no_root_role},
      {auth::errors::role_exists, Reason::role_exists}};
  for (const auto& [known, reason] : reasons) {
    if (error == known) return reason;
  }
  return Reason::none;
}

bool is_shutdown(const Status& status) noexcept {
  if (status.code != StatusCode::unavailable) return false;
  return std::ranges::any_of(status.metadata, [](const auto& field) {
    return field.first == wire::code_metadata && field.second == to_string(Code::shutting_down);
  });
}

const char* code_name(StatusCode code) noexcept {
  static constexpr std::array<const char*, status_codes> names{
      "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
      "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
      "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
      "DataLoss", "Unauthenticated"};
  const auto index = static_cast<std::size_t>(code);
  return index < names.size() ? names[index] : "Unknown";
}

}  // namespace aspen::rpc
