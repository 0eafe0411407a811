#include "node/api/services/status.h"

#include "node/membership/refusal.h"

namespace aspen::services {

using rpc::Status;
using rpc::StatusCode;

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
  if (refusal_of(error) == raft::Refusal::not_caught_up) status.reason = Reason::learner_behind;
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
            "etcdserver: can only promote a learner member which is in sync with leader",
            {},
            Reason::learner_behind};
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

}  // namespace aspen::services
