// What each change does to a policy. The checks and their order are etcd's (server/auth/store.go).
#include <algorithm>
#include <utility>

#include "node/auth/errors.h"
#include "node/auth/policy.h"
#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::auth {
namespace {

using Kind = Change::Kind;

Update next_revision(const Policy& policy, bool withdraws) {
  Update update{policy.settings()};
  ++update.settings.revision;
  update.withdraws = withdraws;
  return update;
}

Result<Update> plan_enable(const Policy& policy, const Change& change) {
  Update update{policy.settings()};
  if (policy.enabled()) return update;
  const User* user = policy.user(root);
  if (user == nullptr) return tl::unexpected(errors::no_root_user);
  if (std::ranges::count(user->roles, root) == 0) return tl::unexpected(errors::no_root_role);
  update.settings.enabled = true;
  update.settings.token_key = change.secret;
  ASPEN_ASSERT(update.settings.version() > policy.settings().version());
  return update;
}

Result<Update> plan_disable(const Policy& policy) {
  if (!policy.enabled()) return Update{policy.settings()};
  Update update = next_revision(policy, false);
  update.settings.enabled = false;
  update.settings.token_key.clear();
  ASPEN_ASSERT(update.settings.version() > policy.settings().version());
  return update;
}

Result<Update> plan_add_user(const Policy& policy, const Change& change) {
  ASPEN_ASSERT(!change.user.empty());
  if (policy.user(change.user) != nullptr) return tl::unexpected(errors::user_exists);
  Update update = next_revision(policy, false);
  update.users.push_back({change.user, change.no_password ? std::string() : change.secret,
                          change.no_password, update.settings.revision});
  return update;
}

Result<Update> plan_grant_role(const Policy& policy, User user, const std::string& role) {
  if (role != root && policy.role(role) == nullptr) return tl::unexpected(errors::role_not_found);
  const auto at = std::ranges::lower_bound(user.roles, role);
  if (at != user.roles.end() && *at == role) return Update{policy.settings()};
  if (user.roles.size() >= limits::user_roles_max) return tl::unexpected(errors::too_many_roles);
  user.roles.insert(at, role);
  ASPEN_ASSERT(std::ranges::is_sorted(user.roles));
  Update update = next_revision(policy, false);
  update.users.push_back(std::move(user));
  return update;
}

Result<Update> plan_user_change(const Policy& policy, const Change& change) {
  const bool loses_root =
      change.kind == Kind::delete_user || (change.kind == Kind::revoke_role && change.role == root);
  if (policy.enabled() && change.user == root && loses_root) {
    return tl::unexpected(errors::invalid_management);
  }
  const User* before = policy.user(change.user);
  if (before == nullptr) return tl::unexpected(errors::user_not_found);
  ASPEN_ASSERT(before->name == change.user);
  if (change.kind == Kind::grant_role) return plan_grant_role(policy, *before, change.role);
  Update update = next_revision(policy, true);
  if (change.kind == Kind::delete_user) {
    update.deleted_users.push_back(change.user);
    return update;
  }
  User& user = update.users.emplace_back(*before);
  if (change.kind == Kind::change_password) {
    if (!user.no_password) user.password_hash = change.secret;
    user.password_revision = update.settings.revision;
    return update;
  }
  ASPEN_ASSERT(change.kind == Kind::revoke_role);
  if (std::erase(user.roles, change.role) == 0) return tl::unexpected(errors::role_not_granted);
  return update;
}

Result<Update> plan_add_role(const Policy& policy, const Change& change) {
  ASPEN_ASSERT(!change.role.empty());
  if (policy.role(change.role) != nullptr) return tl::unexpected(errors::role_exists);
  Update update = next_revision(policy, false);
  update.roles.push_back({change.role, update.settings.revision});
  return update;
}

Result<Update> plan_delete_role(const Policy& policy, const std::string& role) {
  if (policy.enabled() && role == root) return tl::unexpected(errors::invalid_management);
  if (policy.role(role) == nullptr) return tl::unexpected(errors::role_not_found);
  Update update = next_revision(policy, true);
  update.deleted_roles.push_back(role);
  for (const User* user : policy.users()) {
    if (!std::ranges::binary_search(user->roles, role)) continue;
    const std::size_t erased = std::erase(update.users.emplace_back(*user).roles, role);
    ASPEN_ASSERT(erased == 1);
  }
  return update;
}

Result<Update> plan_role_change(const Policy& policy, const Change& change) {
  const Role* before = policy.role(change.role);
  if (before == nullptr) return tl::unexpected(errors::role_not_found);
  ASPEN_ASSERT(before->name == change.role);
  Update update = next_revision(policy, false);
  Role& role = update.roles.emplace_back(*before);
  if (change.kind == Kind::set_limits) {
    role.limits = change.limits;
    return update;
  }
  const Permission& given = change.permission;
  update.withdraws = std::erase_if(role.permissions, [&given](const Permission& each) {
                       return each.key == given.key && each.range_end == given.range_end;
                     }) > 0;
  if (change.kind == Kind::revoke_permission) {
    if (!update.withdraws) return tl::unexpected(errors::permission_not_granted);
    return update;
  }
  ASPEN_ASSERT(change.kind == Kind::grant_permission);
  if (role.permissions.size() >= limits::role_permissions_max) {
    return tl::unexpected(errors::too_many_permissions);
  }
  const auto at = std::ranges::upper_bound(role.permissions, given.key, {}, &Permission::key);
  role.permissions.insert(at, given);
  return update;
}

Result<void> validate_permission(const Permission& permission) {
  const std::string& end = permission.range_end;
  const bool ordered = end.empty() || end == std::string_view("\0", 1) || permission.key < end;
  if (permission.key.empty() || !ordered || permission.mode > Mode::read_write) {
    return tl::unexpected(errors::invalid_management);
  }
  if (std::max(permission.key.size(), end.size()) <= limits::permission_key_bytes_max) return {};
  return tl::unexpected(errors::key_too_long);
}

}  // namespace

Result<void> validate(const Change& change) {
  if (change.kind > Kind::set_limits) return tl::unexpected(errors::invalid_management);
  if (change.kind == Kind::add_user && change.user.empty()) {
    return tl::unexpected(errors::user_empty);
  }
  if (change.kind == Kind::add_role && change.role.empty()) {
    return tl::unexpected(errors::role_empty);
  }
  // Data from etcd may have longer names.
  const bool adds = change.kind == Kind::add_user || change.kind == Kind::add_role;
  if (adds && std::max(change.user.size(), change.role.size()) > limits::auth_name_bytes_max) {
    return tl::unexpected(errors::name_too_long);
  }
  if (change.limits.prefix.size() > limits::permission_key_bytes_max) {
    return tl::unexpected(errors::key_too_long);
  }
  if (change.kind == Kind::grant_permission) return validate_permission(change.permission);
  return {};
}

Result<Update> Policy::plan(const Change& change) const {
  if (const Result<void> valid = validate(change); !valid) return tl::unexpected(valid.error());
  ASPEN_ASSERT(settings_.revision > 0);
  switch (change.kind) {
    case Kind::enable:
      return plan_enable(*this, change);
    case Kind::disable:
      return plan_disable(*this);
    case Kind::add_user:
      return plan_add_user(*this, change);
    case Kind::delete_user:
    case Kind::change_password:
    case Kind::grant_role:
    case Kind::revoke_role:
      return plan_user_change(*this, change);
    case Kind::add_role:
      return plan_add_role(*this, change);
    case Kind::delete_role:
      return plan_delete_role(*this, change.role);
    case Kind::grant_permission:
    case Kind::revoke_permission:
    case Kind::set_limits:
      return plan_role_change(*this, change);
  }
  ASPEN_UNREACHABLE();
}

}  // namespace aspen::auth
