#include "node/cli/auth/users.h"

#include <algorithm>
#include <vector>

#include "node/auth/codec.h"
#include "node/base/utf8.h"
#include "node/cli/core/password.h"

namespace aspen::cli {
namespace {

using AuthKind = auth::Change::Kind;

Facts facts_of(const aspen::v1::RoleUsage& role) {
  const aspen::v1::Limits& limits = role.limits();
  const auto if_set = [](std::uint64_t limit, std::uint64_t value) {
    return limit > 0 ? Cell(value) : Cell(Absent{});
  };
  const auto set = [&if_set](std::uint64_t limit) { return if_set(limit, limit); };
  const std::uint64_t quota = limits.max_bytes() | limits.max_keys();
  return {{"role", role.role()},
          {"prefix", quota > 0 ? Cell(Bytes{limits.prefix()}) : Cell(Absent{})},
          {"bytes", if_set(quota, role.bytes())},
          {"max_bytes", set(limits.max_bytes())},
          {"keys", if_set(quota, role.keys())},
          {"max_keys", set(limits.max_keys())},
          {"leases", if_set(limits.max_leases(), role.leases())},
          {"max_leases", set(limits.max_leases())},
          {"max_requests_per_second", set(limits.max_requests_per_second())},
          {"max_watches", set(limits.max_watches())}};
}

template <class Names>
Report name_list(const char* list, const char* column, const Names& names) {
  Report report;
  report.list = list;
  report.columns = {column};
  for (const std::string& name : names) report.rows.push_back({name});
  return report;
}

// As in etcd, the server accepts a password for a user that cannot have one, and ignores it.
client::Outcome<void> check_takes_password(client::Client& client, const std::string& name) {
  if (const auto user = client.user(name); !user) return tl::unexpected(user.error());
  const auto exported = client.export_auth(0);
  if (!exported) return {};  // etcd does not tell
  const auto policy = auth::decode<auth::Update>(exported->policy());
  const auto ignores_it = [&name](const auth::User& user) {
    return user.name == name && user.no_password;
  };
  if (!policy || std::ranges::none_of(policy->users, ignores_it)) return {};
  return client::refused("the user " + name +
                         " was created with --no-password and cannot have one: add another user "
                         "with a password, and grant it the same roles");
}

}  // namespace

client::Outcome<Report> change_auth(client::Client& client, const auth::Change& change) {
  if (!is_valid_utf8(change.user) || !is_valid_utf8(change.role) || !is_valid_utf8(change.secret)) {
    return client::refused(not_utf8);
  }
  if (change.kind == AuthKind::change_password) {
    if (const auto takes = check_takes_password(client, change.user); !takes)
      return tl::unexpected(takes.error());
  }
  if (const auto changed = client.change_auth(change); !changed) {
    return tl::unexpected(changed.error());
  }
  Report report;
  if (!change.user.empty()) report.facts.emplace_back("user", change.user);
  if (!change.role.empty()) report.facts.emplace_back("role", change.role);
  if (report.facts.empty()) report.facts.emplace_back("enabled", change.kind == AuthKind::enable);
  return report;
}

client::Outcome<Report> auth_enable(client::Client& client) {
  auto enabled = change_auth(client, {AuthKind::enable});
  if (enabled) return enabled;
  if (enabled.error().reason == Reason::no_root_user) {
    enabled.error().message += ": create it with `aspenctl user add root`";
  }
  if (enabled.error().reason != Reason::no_root_role) return enabled;
  const std::string root(auth::root);
  auto added = change_auth(client, {AuthKind::add_role, {}, root});
  if (!added && added.error().reason != Reason::role_exists) return added;
  return change_auth(client, {AuthKind::grant_role, root, root}).and_then([&client](const Report&) {
    return change_auth(client, {AuthKind::enable});
  });
}

client::Outcome<Report> auth_status(client::Client& client) {
  return client.auth_status().map([](const etcdserverpb::AuthStatusResponse& status) {
    return Report{
        .facts = {{"enabled", status.enabled()}, {"auth_revision", status.authrevision()}}};
  });
}

client::Outcome<Report> user_get(client::Client& client, const std::string& name) {
  return client.user(name).map([&name](const etcdserverpb::AuthUserGetResponse& user) {
    return Report{
        .facts = {{"user", name},
                  {"roles", std::vector<std::string>(user.roles().begin(), user.roles().end())}}};
  });
}

client::Outcome<Report> user_list(client::Client& client) {
  return client.users().map(
      [](const auto& all) { return name_list("users", "user", all.users()); });
}

client::Outcome<Report> role_list(client::Client& client) {
  return client.roles().map(
      [](const auto& all) { return name_list("roles", "role", all.roles()); });
}

client::Outcome<Report> role_get(client::Client& client, const std::string& name) {
  const auto role = client.role(name);
  if (!role) return tl::unexpected(role.error());
  Report report;
  report.facts = {{"role", name}};
  // etcd has no limits.
  if (const auto limits = client.role_limits(name)) report.facts = facts_of(*limits);
  std::erase_if(report.facts,
                [](const auto& fact) { return std::holds_alternative<Absent>(fact.second); });
  report.list = "permissions";
  report.columns = {"access", "key", "range_end"};
  for (const authpb::Permission& each : role->perm()) {
    std::string access = each.permtype() == authpb::Permission::WRITE ? "" : "read";
    if (each.permtype() != authpb::Permission::READ) access += "write";
    report.rows.push_back({access, Bytes{each.key()}, Bytes{each.range_end()}});
  }
  return report;
}

client::Outcome<Report> role_limit(client::Client& client, const std::string& name,
                                   const LimitArguments& arguments) {
  const auto current = client.role_limits(name);
  if (!current) return tl::unexpected(current.error());
  const aspen::v1::Limits& old = current->limits();
  const auth::Limits limits{arguments.prefix.value_or(old.prefix()),
                            arguments.bytes.value_or(old.max_bytes()),
                            arguments.keys.value_or(old.max_keys()),
                            arguments.leases.value_or(old.max_leases()),
                            arguments.requests_per_second.value_or(old.max_requests_per_second()),
                            arguments.watches.value_or(old.max_watches())};
  const bool had_quota = old.max_bytes() > 0 || old.max_keys() > 0;
  if (limits.has_quota() && !had_quota && !arguments.prefix) {
    return client::refused(
        "a quota needs --prefix, the keys that it counts (--prefix '' counts all keys)");
  }
  return change_auth(client, {.kind = AuthKind::set_limits, .role = name, .limits = limits})
      .and_then([&](const Report&) { return role_get(client, name); });
}

Report role_table(const aspen::v1::UsageResponse& usage) {
  Report report;
  report.list = "roles";
  for (const auto& [key, cell] : facts_of({})) report.columns.push_back(key);
  for (const aspen::v1::RoleUsage& role : usage.roles()) {
    std::vector<Cell>& row = report.rows.emplace_back();
    for (auto& [key, cell] : facts_of(role)) row.push_back(std::move(cell));
  }
  return report;
}

}  // namespace aspen::cli
