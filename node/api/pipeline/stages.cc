#include "node/api/pipeline/stages.h"

#include <algorithm>
#include <variant>

#include "node/api/pipeline/footprint.h"
#include "node/api/pipeline/operations.h"
#include "node/api/pipeline/range_parts.h"
#include "node/base/limits.h"
#include "node/kv/validate.h"

namespace aspen::pipeline {
namespace {

Result<void> validate_command(const kv::Request& request) {
  if (auto valid = kv::validate(request); !valid) return valid;
  // As in etcd, only what enters the log has a size limit.
  const auto* txn = std::get_if<kv::TxnRequest>(&request);
  const bool read = std::holds_alternative<kv::RangeRequest>(request) ||
                    (txn != nullptr && kv::is_read_only(*txn));
  return read ? Result<void>() : kv::validate_size(request);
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

// The most that a principal may do.
Access access_of(const Principal& principal) {
  if (principal.kind == Principal::Kind::unauthenticated) return Access::anyone;
  return principal.kind == Principal::Kind::client ? Access::admin : Access::owner;
}

}  // namespace

Result<void> authenticate(const RequestRef&, RequestContext& context) {
  Principal& principal = context.principal;
  if (principal.kind != Principal::Kind::unauthenticated) return {};  // at the start of its call
  if (context.client == nullptr) {
    principal.kind = Principal::Kind::node;
    return {};
  }
  const ClientInfo& client = *context.client;
  principal.kind = client.over_control_socket ? Principal::Kind::owner : Principal::Kind::client;
  if (client.certificate) principal.name = client.certificate->common_name;
  return {};
}

Result<void> validate(const RequestRef& request, RequestContext&) {
  if (const auto* command = request_as<kv::Request>(request)) return validate_command(*command);
  if (const auto* whole = request_as<EncodedRange>(request)) return kv::validate(whole->range);
  if (const auto* part = request_as<RangePart>(request)) return validate_streamed(part->range);
  if (const auto* change = request_as<ChangeMembers>(request)) {
    return validate_change(change->change);
  }
  return {};
}

Result<void> admit(const RequestRef& request, RequestContext& context) {
  const Operation* row = row_of(request, context.operation);
  if (row == nullptr) {
    return fail(Code::unsupported, "the table of operations has no row for this request");
  }
  const bool admin_only = (row->admin_requests & type_of(request)) != 0;
  const Access needed = admin_only ? Access::admin : row->access;
  if (access_of(context.principal) >= needed) return {};
  return fail(
      Code::permission_denied,
      needed == Access::owner
          ? "this operation is allowed only through the control socket in the data directory"
          : "etcdserver: permission denied");
}

std::vector<Stage> standard_stages() {
  return {authenticate, validate, admit};
}

}  // namespace aspen::pipeline
