#include <google/protobuf/unknown_field_set.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "node/api/services/services.h"
#include "node/auth/errors.h"
#include "node/base/base64.h"
#include "node/base/utf8.h"

namespace aspen::services {
namespace {

namespace auth_pb = etcdserverpb;
using ChangeKind = auth::Change::Kind;
using pipeline::AuthView;
using pipeline::ChangeAuth;
using pipeline::ReadAuth;

constexpr Error malformed_hash{Code::invalid_argument,
                               "etcdserver: hashedPassword must be a bcrypt hash in base64"};

// `convert(request)` gives a ChangeAuth, or the error.
template <class Request, class Response, class Convert>
rpc::Handler changing(Convert convert) {
  return on<Request>([convert](const CallPtr& call, const Request& request) {
    Result<ChangeAuth> change = convert(request);
    if (!change) return call->end(change.error());
    serve<Response>(call, std::move(*change), no_body);
  });
}

// For requests whose fields 1 and 2 are a name and a password. Protobuf rejects other encodings
// too, but tells the reason only to the standard error.
rpc::Handler in_utf8(rpc::Handler next) {
  return [next = std::move(next)](const CallPtr& call, std::string_view encoded) {
    constexpr std::size_t checked_bytes_max = 4096;  // more than any valid request
    google::protobuf::UnknownFieldSet fields;
    if (encoded.size() <= checked_bytes_max)
      fields.ParseFromArray(encoded.data(), static_cast<int>(encoded.size()));
    for (int i = 0; i < fields.field_count(); ++i) {
      const google::protobuf::UnknownField& field = fields.field(i);
      const bool text = field.number() <= 2 &&
                        field.type() == google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED;
      if (!text || is_valid_utf8(field.length_delimited())) continue;
      return call->end({Code::invalid_argument, "etcdserver: names and passwords must be UTF-8"});
    }
    next(call, encoded);
  };
}

Result<ChangeAuth> with_hash(auth::Change change, const std::string& encoded) {
  constexpr std::size_t hash_bytes = 60;
  change.secret = decode_base64(encoded).value_or("");
  const bool valid = change.secret.size() == hash_bytes && change.secret.starts_with("$2");
  if (!encoded.empty() && !valid) return tl::unexpected(malformed_hash);
  return ChangeAuth{std::move(change)};
}

Result<ChangeAuth> add_user(const auth_pb::AuthUserAddRequest& request) {
  const auth::Change change{.kind = ChangeKind::add_user,
                            .user = request.name(),
                            .no_password = request.options().no_password()};
  if (change.no_password) return ChangeAuth{change};
  const bool hashed = request.password().empty() && !request.hashedpassword().empty();
  return hashed ? with_hash(change, request.hashedpassword())
                : ChangeAuth{change, request.password()};
}

// As in etcd, no password matches after a change to an empty one.
Result<ChangeAuth> change_password(const auth_pb::AuthUserChangePasswordRequest& request) {
  const auth::Change change{ChangeKind::change_password, request.name()};
  if (request.password().empty()) return with_hash(change, request.hashedpassword());
  return ChangeAuth{change, request.password()};
}

Result<ChangeAuth> grant_permission(const auth_pb::AuthRoleGrantPermissionRequest& request) {
  if (!request.has_perm()) return tl::unexpected(auth::errors::permission_not_given);
  const authpb::Permission& given = request.perm();
  if (!authpb::Permission::Type_IsValid(given.permtype())) {
    return tl::unexpected(auth::errors::invalid_management);
  }
  return ChangeAuth{
      {.kind = ChangeKind::grant_permission,
       .role = request.name(),
       .permission = {static_cast<auth::Mode>(given.permtype()), given.key(), given.range_end()}}};
}

Result<ChangeAuth> revoke_permission(const auth_pb::AuthRoleRevokePermissionRequest& request) {
  return ChangeAuth{{.kind = ChangeKind::revoke_permission,
                     .role = request.role(),
                     .permission = {auth::Mode::read, request.key(), request.range_end()}}};
}

void auth_status(const CallPtr& call, std::string_view) {
  serve<auth_pb::AuthStatusResponse>(call, ReadAuth{}, [](const AuthView& view, auto& out) {
    out.set_enabled(view.policy->enabled());
    out.set_authrevision(view.policy->settings().revision);
  });
}

void log_in(const CallPtr& call, const auth_pb::AuthenticateRequest& request) {
  serve<auth_pb::AuthenticateResponse>(
      call, pipeline::LogIn{request.name(), request.password()},
      [](pipeline::Token& token, auto& out) { out.set_token(std::move(token.text)); });
}

void get_user(const CallPtr& call, const auth_pb::AuthUserGetRequest& request) {
  submit(call, ReadAuth{ReadAuth::Scope::user, request.name()},
         [call, name = request.name()](const pipeline::Reply<AuthView>& view) {
           const auth::User* user = view.body.policy->user(name);
           if (user == nullptr) return call->end(auth::errors::user_not_found);
           auth_pb::AuthUserGetResponse out;
           set_header(view.header, *out.mutable_header());
           for (const std::string& role : user->roles) out.add_roles(role);
           respond(*call, out);
         });
}

void encode_permissions(const auth::Role& role, auth_pb::AuthRoleGetResponse& out) {
  const std::vector<auth::Permission> all{{auth::Mode::read_write, "", std::string(1, '\0')}};
  for (const auth::Permission& each : role.name == auth::root ? all : role.permissions) {
    authpb::Permission& permission = *out.add_perm();
    permission.set_permtype(static_cast<authpb::Permission::Type>(each.mode));
    permission.set_key(each.key);
    permission.set_range_end(each.range_end);
  }
}

void get_role(const CallPtr& call, const auth_pb::AuthRoleGetRequest& request) {
  submit(call, ReadAuth{ReadAuth::Scope::role, request.role()},
         [call, name = request.role()](const pipeline::Reply<AuthView>& view) {
           const auth::Role* role = view.body.policy->role(name);
           if (role == nullptr) return call->end(auth::errors::role_not_found);
           auth_pb::AuthRoleGetResponse out;
           set_header(view.header, *out.mutable_header());
           encode_permissions(*role, out);
           respond(*call, out);
         });
}

void list_users(const CallPtr& call, std::string_view) {
  serve<auth_pb::AuthUserListResponse>(call, ReadAuth{ReadAuth::Scope::all},
                                       [](const AuthView& view, auto& out) {
                                         for (const auth::User* user : view.policy->users())
                                           out.add_users(user->name);
                                       });
}

void list_roles(const CallPtr& call, std::string_view) {
  serve<auth_pb::AuthRoleListResponse>(call, ReadAuth{ReadAuth::Scope::all},
                                       [](const AuthView& view, auto& out) {
                                         for (const auth::Role* role : view.policy->roles())
                                           out.add_roles(role->name);
                                       });
}

void add_user_routes(const ServiceRoutes& routes) {
  using namespace etcdserverpb;
  routes.add("UserAdd", in_utf8(changing<AuthUserAddRequest, AuthUserAddResponse>(add_user)));
  routes.add("UserGet", on<AuthUserGetRequest>(get_user));
  routes.add("UserList", list_users);
  routes.add("UserDelete", changing<AuthUserDeleteRequest, AuthUserDeleteResponse>([](auto& m) {
               return ChangeAuth{{ChangeKind::delete_user, m.name()}};
             }));
  routes.add("UserChangePassword",
             in_utf8(changing<AuthUserChangePasswordRequest, AuthUserChangePasswordResponse>(
                 change_password)));
  routes.add("UserGrantRole",
             changing<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>([](auto& m) {
               return ChangeAuth{{ChangeKind::grant_role, m.user(), m.role()}};
             }));
  routes.add("UserRevokeRole",
             changing<AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse>([](auto& m) {
               return ChangeAuth{{ChangeKind::revoke_role, m.name(), m.role()}};
             }));
}

void add_role_routes(const ServiceRoutes& routes) {
  using namespace etcdserverpb;
  routes.add("RoleAdd", changing<AuthRoleAddRequest, AuthRoleAddResponse>([](auto& m) {
               return ChangeAuth{{ChangeKind::add_role, {}, m.name()}};
             }));
  routes.add("RoleGet", on<AuthRoleGetRequest>(get_role));
  routes.add("RoleList", list_roles);
  routes.add("RoleDelete", changing<AuthRoleDeleteRequest, AuthRoleDeleteResponse>([](auto& m) {
               return ChangeAuth{{ChangeKind::delete_role, {}, m.role()}};
             }));
  routes.add(
      "RoleGrantPermission",
      changing<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>(grant_permission));
  routes.add("RoleRevokePermission",
             changing<AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse>(
                 revoke_permission));
}

}  // namespace

void add_auth_service(rpc::Router& router) {
  const ServiceRoutes routes{router, pipeline::auth_service};
  routes.add("AuthEnable", [](const CallPtr& call, std::string_view) {
    serve<auth_pb::AuthEnableResponse>(call, ChangeAuth{{ChangeKind::enable}}, no_body);
  });
  routes.add("AuthDisable", [](const CallPtr& call, std::string_view) {
    serve<auth_pb::AuthDisableResponse>(call, ChangeAuth{{ChangeKind::disable}}, no_body);
  });
  routes.add("AuthStatus", auth_status);
  routes.add("Authenticate", in_utf8(on<auth_pb::AuthenticateRequest>(log_in)));
  add_user_routes(routes);
  add_role_routes(routes);
}

}  // namespace aspen::services
