#include <utility>

#include "node/api/services/messages.h"
#include "node/api/services/status.h"
#include "node/api/services/tables.h"

namespace aspen::services {
namespace {

using pipeline::Call;

constexpr const char* auth_service = "etcdserverpb.Auth";

constexpr Error not_enabled{Code::failed_precondition, "etcdserver: authentication is not enabled"};
constexpr Error no_root{Code::failed_precondition, "etcdserver: root user does not exist"};
constexpr Error no_user{Code::failed_precondition, "etcdserver: user name not found"};
constexpr Error no_role{Code::failed_precondition, "etcdserver: role name not found"};
constexpr Error without_users{Code::unsupported, "aspen: users and roles are not supported"};

pipeline::Method row(const char* name, pipeline::ServeCall serve) {
  return {{auth_service, name}, pipeline::Shape::unary, std::move(serve), etcd_status};
}

pipeline::Method refusing(const char* name, const Error& error) {
  return row(name, [error](Call& call, pipeline::MessageParts) { call.refuse(error); });
}

// With the header alone, or what `fill` adds.
template <class Response, class Fill>
pipeline::Method agreeing(pipeline::Service& service, const char* name, const Fill& fill) {
  return row(name, [&service, fill](Call& call, pipeline::MessageParts) {
    service.view(call.caller(), etcd_done<Response, pipeline::NodeView>(call, fill));
  });
}

}  // namespace

pipeline::MethodTable etcd_auth_methods(pipeline::Service& service) {
  const auto nothing = [](pipeline::NodeView&&, auto&) {};
  const auto fresh = [](pipeline::NodeView&&, auto& out) { out.set_authrevision(1); };
  return {
      refusing("AuthEnable", no_root),
      agreeing<etcdserverpb::AuthDisableResponse>(service, "AuthDisable", nothing),
      agreeing<etcdserverpb::AuthStatusResponse>(service, "AuthStatus", fresh),
      refusing("Authenticate", not_enabled),
      refusing("UserAdd", without_users),
      refusing("UserGet", no_user),
      agreeing<etcdserverpb::AuthUserListResponse>(service, "UserList", nothing),
      refusing("UserDelete", no_user),
      refusing("UserChangePassword", no_user),
      refusing("UserGrantRole", no_user),
      refusing("UserRevokeRole", no_user),
      refusing("RoleAdd", without_users),
      refusing("RoleGet", no_role),
      agreeing<etcdserverpb::AuthRoleListResponse>(service, "RoleList", nothing),
      refusing("RoleDelete", no_role),
      refusing("RoleGrantPermission", no_role),
      refusing("RoleRevokePermission", no_role),
  };
}

}  // namespace aspen::services
