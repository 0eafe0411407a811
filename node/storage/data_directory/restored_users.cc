#include "node/storage/data_directory/restored_users.h"

#include <algorithm>
#include <string_view>

#include "node/auth/policy.h"
#include "node/kv/auth_state.h"
#include "node/kv/layout.h"

namespace aspen::data_directory {
namespace {

void describe_user(const auth::User& before, const auth::User* after,
                   std::vector<std::string>& out) {
  const auto add = [&](const char* what, const std::string& role) {
    out.push_back("user " + before.name + what + role);
  };
  if (after == nullptr) return add(" was deleted", "");
  if (before.password_revision != after->password_revision) add(" got a new password", "");
  for (const std::string& role : before.roles) {
    if (!std::ranges::binary_search(after->roles, role)) add(" lost the role ", role);
  }
  for (const std::string& role : after->roles) {
    if (!std::ranges::binary_search(before.roles, role)) add(" got the role ", role);
  }
}

void describe_role(const auth::Role& before, const auth::Role* after,
                   std::vector<std::string>& out) {
  const auto add = [&](const char* what, const std::string& key) {
    out.push_back("role " + before.name + what + key);
  };
  if (after == nullptr) return add(" was deleted", "");
  if (before.limits != after->limits) add(" got other limits", "");
  if (before.permissions == after->permissions) return;
  for (const auth::Permission& each : before.permissions) {
    if (std::ranges::count(after->permissions, each) == 0) add(" lost a permission on ", each.key);
  }
  for (const auth::Permission& each : after->permissions) {
    if (std::ranges::count(before.permissions, each) == 0) add(" got a permission on ", each.key);
  }
}

// None if the lease has no keys.
Result<std::vector<auth::RoleId>> writers_of_lease(const StateView& view, std::int64_t lease,
                                                   std::vector<const auth::IndexedRole*> roles) {
  const kv::layout::RowRange range = kv::layout::attached_rows(lease);
  const auto rows = view.iterator(range.lower, range.upper);
  rows->seek(range.lower);
  if (!rows->valid()) roles.clear();
  for (; rows->valid() && !roles.empty(); rows->next()) {
    const std::string_view key = kv::layout::key_of_attached_row(rows->key());
    std::erase_if(roles, [key](const auto* role) { return !role->writes.end_after(key); });
  }
  if (const Result<void> read = rows->status(); !read) return tl::unexpected(read.error());
  std::vector<auth::RoleId> ids(roles.size());
  std::ranges::transform(roles, ids.begin(), &auth::Role::id);
  return ids;
}

}  // namespace

std::vector<std::string> describe_changes(const auth::Update& from, const auth::Update& to) {
  const auth::Policy before = auth::Policy().with(from);
  const auth::Policy after = auth::Policy().with(to);
  std::vector<std::string> out;
  if (before.enabled() != after.enabled()) {
    out.emplace_back(after.enabled() ? "authentication was enabled"
                                     : "authentication was disabled");
  }
  for (const auth::User& user : from.users) describe_user(user, after.user(user.name), out);
  for (const auth::Role& role : from.roles) describe_role(role, after.role(role.name), out);
  const auto added = [&out](const char* kind, const std::string& name) {
    out.push_back(kind + name + " was added");
  };
  for (const auth::User& user : to.users) {
    if (before.user(user.name) == nullptr) added("user ", user.name);
  }
  for (const auth::Role& role : to.roles) {
    if (before.role(role.name) == nullptr) added("role ", role.name);
  }
  return out;
}

Result<void> charge_leases(StateStore& store, const auth::Update& policy,
                           std::span<const std::int64_t> leases) {
  const auth::Policy indexed = auth::Policy().with(policy);
  std::vector<const auth::IndexedRole*> limited = indexed.roles();
  std::erase_if(limited, [](const auto* role) { return role->limits.leases == 0; });
  if (limited.empty() || !indexed.enabled()) return {};
  StateBatch batch;
  for (const std::int64_t lease : leases) {
    const auto ids = writers_of_lease(store, lease, limited);
    if (!ids) return tl::unexpected(ids.error());
    if (!ids->empty()) batch.put(kv::lease_roles_row(lease), kv::encode_role_ids(*ids));
  }
  return batch.size() == 0 ? Result<void>() : store.write(batch);
}

}  // namespace aspen::data_directory
