#include "node/client/auth_calls.h"

namespace aspen::client {
namespace {

template <class Request>
std::unique_ptr<Request> filled(const auto& fill) {
  auto request = std::make_unique<Request>();
  fill(*request);
  return request;
}

void encode_limits(const auth::Limits& limits, aspen::v1::Limits& out) {
  out.set_prefix(limits.prefix);
  out.set_max_bytes(limits.bytes);
  out.set_max_keys(limits.keys);
  out.set_max_leases(limits.leases);
  out.set_max_requests_per_second(limits.requests_per_second);
  out.set_max_watches(limits.watches);
}

}  // namespace

std::unique_ptr<Transport::Message> request_for(const auth::Change& change) {
  namespace pb = etcdserverpb;
  const auth::Permission& permission = change.permission;
  switch (change.kind) {
    using enum auth::Change::Kind;
    case enable:
      return std::make_unique<pb::AuthEnableRequest>();
    case disable:
      return std::make_unique<pb::AuthDisableRequest>();
    case add_user:
      return filled<pb::AuthUserAddRequest>([&](auto& out) {
        out.set_name(change.user);
        out.set_password(change.secret);
        out.mutable_options()->set_no_password(change.no_password);
      });
    case delete_user:
      return filled<pb::AuthUserDeleteRequest>([&](auto& out) { out.set_name(change.user); });
    case change_password:
      return filled<pb::AuthUserChangePasswordRequest>([&](auto& out) {
        out.set_name(change.user);
        out.set_password(change.secret);
      });
    case grant_role:
      return filled<pb::AuthUserGrantRoleRequest>([&](auto& out) {
        out.set_user(change.user);
        out.set_role(change.role);
      });
    case revoke_role:
      return filled<pb::AuthUserRevokeRoleRequest>([&](auto& out) {
        out.set_name(change.user);
        out.set_role(change.role);
      });
    case add_role:
      return filled<pb::AuthRoleAddRequest>([&](auto& out) { out.set_name(change.role); });
    case delete_role:
      return filled<pb::AuthRoleDeleteRequest>([&](auto& out) { out.set_role(change.role); });
    case grant_permission:
      return filled<pb::AuthRoleGrantPermissionRequest>([&](auto& out) {
        out.set_name(change.role);
        out.mutable_perm()->set_permtype(static_cast<authpb::Permission::Type>(permission.mode));
        out.mutable_perm()->set_key(permission.key);
        out.mutable_perm()->set_range_end(permission.range_end);
      });
    case revoke_permission:
      return filled<pb::AuthRoleRevokePermissionRequest>([&](auto& out) {
        out.set_role(change.role);
        out.set_key(permission.key);
        out.set_range_end(permission.range_end);
      });
    case set_limits:
      break;
  }
  return filled<v1::SetLimitsRequest>([&](auto& out) {
    out.set_role(change.role);
    encode_limits(change.limits, *out.mutable_limits());
  });
}

}  // namespace aspen::client
