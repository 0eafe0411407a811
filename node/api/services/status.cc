#include "node/api/services/status.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "node/base/assert.h"
#include "node/wire/control_codec.h"
#include "node/wire/etcd_names.h"

namespace aspen::services {
namespace {

using pipeline::Status;
using pipeline::StatusCode;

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
              "aspen: this node has no cluster yet, run `aspenctl cluster init`"};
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

Status aspen_status(const Error& error) {
  const Mapping mapping = mapping_of(error.code);
  const StatusCode code = outcome_unknown(error.code) ? StatusCode::unknown : mapping.code;
  const std::string_view what(error.what);
  if (!what.empty()) return {code, error.what};
  return {code, mapping.text != nullptr ? mapping.text : to_string(error.code)};
}

Status init_status(const Error& error, const std::vector<std::string>& names) {
  Status status = aspen_status(error);
  if (error.detail == 0 || error.detail > names.size()) return status;
  return {status.code, status.text + " (" + names[error.detail - 1] + ")"};
}

namespace {

// In a change's error a Refusal is a detail of these codes alone.
raft::Refusal refusal_of(const Error& error) {
  const bool has_one =
      error.code == Code::failed_precondition || error.code == Code::invalid_argument;
  if (!has_one || error.detail > static_cast<std::uint64_t>(raft::Refusal::no_target)) {
    return raft::Refusal::none;
  }
  return static_cast<raft::Refusal>(error.detail);
}

}  // namespace

Status change_status(const Error& error) {
  Status status = aspen_status(error);
  if (refusal_of(error) != raft::Refusal::stale_expect) return status;
  return {StatusCode::aborted, status.text};
}

Status etcd_member_status(const Error& error) {
  using membership::Objection;
  const raft::Refusal refusal = refusal_of(error);
  const auto is = [&error](Objection objection) {
    return error == membership::error_of(objection);
  };
  if (error.code == Code::not_found) {
    return {StatusCode::not_found, "etcdserver: member not found"};
  }
  if (refusal == raft::Refusal::not_caught_up) {
    return {StatusCode::failed_precondition,
            "etcdserver: can only promote a learner member which is in sync with leader"};
  }
  if (is(Objection::not_learner)) {
    return {StatusCode::failed_precondition, "etcdserver: can only promote a learner member"};
  }
  if (is(Objection::address_taken)) {
    return {StatusCode::failed_precondition, "etcdserver: Peer URLs already exists"};
  }
  if (is(Objection::bad_member) || is(Objection::self)) {
    return {StatusCode::invalid_argument, "etcdserver: given member URLs are invalid"};
  }
  if (is(Objection::last_voter) || refusal == raft::Refusal::no_voter) {
    return {StatusCode::failed_precondition,
            "etcdserver: re-configuration failed due to not enough started members"};
  }
  if (is(Objection::no_majority)) {
    return {StatusCode::unavailable, "etcdserver: unhealthy cluster"};
  }
  if (refusal == raft::Refusal::too_many_members) {
    return {StatusCode::failed_precondition, "etcdserver: too many learner members in cluster"};
  }
  return etcd_status(error);
}

Status etcd_transfer_status(const Error& error) {
  const bool no_target = refusal_of(error) == raft::Refusal::no_target;
  if (no_target || error.code == Code::not_found) {
    return {StatusCode::failed_precondition, "etcdserver: bad leader transferee"};
  }
  return etcd_status(error);
}

Status recipe_status(const Error& error) {
  Status status = etcd_status(error);
  const bool final =
      status.code == StatusCode::invalid_argument || status.code == StatusCode::not_found ||
      status.code == StatusCode::failed_precondition || status.code == StatusCode::out_of_range;
  if (final) status.code = StatusCode::unknown;
  return status;
}

bool is_farewell(const Status& status) noexcept {
  if (status.code != StatusCode::unavailable) return false;
  return std::ranges::any_of(status.metadata, [](const auto& field) {
    return field.first == wire::code_metadata && field.second == to_string(Code::shutting_down);
  });
}

const char* code_name(StatusCode code) noexcept {
  static constexpr std::array<const char*, pipeline::status_codes> names{
      "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
      "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
      "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
      "DataLoss", "Unauthenticated"};
  const auto index = static_cast<std::size_t>(code);
  return index < names.size() ? names[index] : "Unknown";
}

}  // namespace aspen::services
