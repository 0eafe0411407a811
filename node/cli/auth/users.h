// The verbs of aspenctl for users, roles and limits.
//
// Thread: one; calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/auth/types.h"
#include "node/cli/core/report.h"
#include "node/client/client.h"

namespace aspen::cli {

// `change.secret` is a password.
[[nodiscard]] client::Outcome<Report> change_auth(client::Client& client,
                                                  const auth::Change& change);
// Gives the user root the role root first, as etcdctl does.
[[nodiscard]] client::Outcome<Report> auth_enable(client::Client& client);
[[nodiscard]] client::Outcome<Report> auth_status(client::Client& client);
[[nodiscard]] client::Outcome<Report> user_get(client::Client& client, const std::string& name);
[[nodiscard]] client::Outcome<Report> user_list(client::Client& client);
[[nodiscard]] client::Outcome<Report> role_get(client::Client& client, const std::string& name);
[[nodiscard]] client::Outcome<Report> role_list(client::Client& client);

// What is not given stays as it is.
struct LimitArguments {
  std::optional<std::string> prefix;
  std::optional<std::uint64_t> bytes;
  std::optional<std::uint64_t> keys;
  std::optional<std::uint64_t> leases;
  std::optional<std::uint64_t> requests_per_second;
  std::optional<std::uint64_t> watches;
};
[[nodiscard]] client::Outcome<Report> role_limit(client::Client& client, const std::string& name,
                                                 const LimitArguments& arguments);

// The roles that have limits, with their usage.
[[nodiscard]] Report role_table(const aspen::v1::UsageResponse& usage);

}  // namespace aspen::cli
