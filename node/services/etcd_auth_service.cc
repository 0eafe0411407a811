#include <utility>

#include "node/services/messages.h"
#include "node/services/status.h"
#include "node/services/tables.h"

namespace aspen::services {
namespace {

using gateway::Call;

constexpr const char* auth_service = "etcdserverpb.Auth";

constexpr Error not_enabled{Code::failed_precondition, "etcdserver: authentication is not enabled"};
constexpr Error no_root{Code::failed_precondition, "etcdserver: root user does not exist"};
constexpr Error no_user{Code::failed_precondition, "etcdserver: user name not found"};
constexpr Error no_role{Code::failed_precondition, "etcdserver: role name not found"};
constexpr Error without_users{Code::unsupported, "aspen: users and roles are not supported"};

gateway::Method row(const char* name, gateway::ServeCall serve) {
  return {{auth_service, name}, gateway::Shape::unary, std::move(serve), etcd_status};
}

gateway::Method refusing(const char* name, const Error& error) {
  return row(name, [error](Call& call, gateway::MessageParts) { call.refuse(error); });
}

// With the header alone, or what `fill` adds.
template <class Response, class Fill>
gateway::Method agreeing(gateway::Service& service, const char* name, const Fill& fill) {
  return row(name, [&service, fill](Call& call, gateway::MessageParts) {
    service.view(call.caller(), etcd_done<Response, gateway::NodeView>(call, fill));
  });
}

}  // namespace

gateway::MethodTable etcd_auth_methods(gateway::Service& service) {
  const auto nothing = [](gateway::NodeView&&, auto&) {};
  const auto fresh = [](gateway::NodeView&&, auto& out) { out.set_authrevision(1); };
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
