#include "node/client/auth_calls.h"

namespace aspen::client {
namespace {

using AuthStub = etcdserverpb::Auth::Stub;

template <class Stub>
struct Sender {
  Stub& stub;
  ::grpc::ClientContext& context;

  template <class Request, class Response, class Fill>
  ::grpc::Status operator()(::grpc::Status (Stub::*method)(::grpc::ClientContext*, const Request&,
                                                           Response*),
                            const Fill& fill) const {
    Request request;
    fill(request);
    Response response;
    return (stub.*method)(&context, request, &response);
  }
};

void encode_limits(const auth::Limits& limits, aspen::v1::Limits& out) {
  out.set_prefix(limits.prefix);
  out.set_max_bytes(limits.bytes);
  out.set_max_keys(limits.keys);
  out.set_max_leases(limits.leases);
  out.set_max_requests_per_second(limits.requests_per_second);
  out.set_max_watches(limits.watches);
}

}  // namespace

::grpc::Status send_change(Server& server, ::grpc::ClientContext& context,
                           const auth::Change& change) {
  const Sender<AuthStub> send{*server.auth, context};
  const auth::Permission& permission = change.permission;
  switch (change.kind) {
    using enum auth::Change::Kind;
    case enable:
      return send(&AuthStub::AuthEnable, [](auto&) {});
    case disable:
      return send(&AuthStub::AuthDisable, [](auto&) {});
    case add_user:
      return send(&AuthStub::UserAdd, [&](auto& out) {
        out.set_name(change.user);
        out.set_password(change.secret);
        out.mutable_options()->set_no_password(change.no_password);
      });
    case delete_user:
      return send(&AuthStub::UserDelete, [&](auto& out) { out.set_name(change.user); });
    case change_password:
      return send(&AuthStub::UserChangePassword, [&](auto& out) {
        out.set_name(change.user);
        out.set_password(change.secret);
      });
    case grant_role:
      return send(&AuthStub::UserGrantRole, [&](auto& out) {
        out.set_user(change.user);
        out.set_role(change.role);
      });
    case revoke_role:
      return send(&AuthStub::UserRevokeRole, [&](auto& out) {
        out.set_name(change.user);
        out.set_role(change.role);
      });
    case add_role:
      return send(&AuthStub::RoleAdd, [&](auto& out) { out.set_name(change.role); });
    case delete_role:
      return send(&AuthStub::RoleDelete, [&](auto& out) { out.set_role(change.role); });
    case grant_permission:
      return send(&AuthStub::RoleGrantPermission, [&](auto& out) {
        out.set_name(change.role);
        out.mutable_perm()->set_permtype(static_cast<authpb::Permission::Type>(permission.mode));
        out.mutable_perm()->set_key(permission.key);
        out.mutable_perm()->set_range_end(permission.range_end);
      });
    case revoke_permission:
      return send(&AuthStub::RoleRevokePermission, [&](auto& out) {
        out.set_role(change.role);
        out.set_key(permission.key);
        out.set_range_end(permission.range_end);
      });
    case set_limits:
      break;
  }
  using AccessStub = aspen::v1::Access::Stub;
  return Sender<AccessStub>{*server.access, context}(&AccessStub::SetLimits, [&](auto& out) {
    out.set_role(change.role);
    encode_limits(change.limits, *out.mutable_limits());
  });
}

}  // namespace aspen::client
