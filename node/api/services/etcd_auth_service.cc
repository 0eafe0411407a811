#include <string_view>

#include "node/api/services/services.h"

namespace aspen::services {
namespace {

constexpr Error not_enabled{Code::failed_precondition, "etcdserver: authentication is not enabled"};
constexpr Error no_root{Code::failed_precondition, "etcdserver: root user does not exist"};
constexpr Error no_user{Code::failed_precondition, "etcdserver: user name not found"};
constexpr Error no_role{Code::failed_precondition, "etcdserver: role name not found"};
constexpr Error without_users{Code::unsupported, "aspen: users and roles are not supported"};

rpc::Handler failing(const Error& error) {
  return [error](const CallPtr& call, std::string_view) { call->end(error); };
}

template <class Response>
void header_only(const CallPtr& call, std::string_view) {
  serve<Response>(call, pipeline::GetStatus{}, no_body);
}

void auth_status(const CallPtr& call, std::string_view) {
  serve<etcdserverpb::AuthStatusResponse>(call, pipeline::GetStatus{},
                                          [](const auto&, auto& out) { out.set_authrevision(1); });
}

}  // namespace

void add_auth_service(rpc::Router& router) {
  const ServiceRoutes routes{router, pipeline::auth_service};
  routes.add("AuthEnable", failing(no_root));
  routes.add("AuthDisable", header_only<etcdserverpb::AuthDisableResponse>);
  routes.add("AuthStatus", auth_status);
  routes.add("Authenticate", failing(not_enabled));
  routes.add("UserAdd", failing(without_users));
  routes.add("UserList", header_only<etcdserverpb::AuthUserListResponse>);
  for (const char* method :
       {"UserGet", "UserDelete", "UserChangePassword", "UserGrantRole", "UserRevokeRole"}) {
    routes.add(method, failing(no_user));
  }
  routes.add("RoleAdd", failing(without_users));
  routes.add("RoleList", header_only<etcdserverpb::AuthRoleListResponse>);
  for (const char* method :
       {"RoleGet", "RoleDelete", "RoleGrantPermission", "RoleRevokePermission"}) {
    routes.add(method, failing(no_role));
  }
}

}  // namespace aspen::services
