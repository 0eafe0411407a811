// The verbs of aspenctl for leases. Ids are hexadecimal, as etcdctl writes them.
//
// Thread: one; calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/cli/core/live.h"
#include "node/cli/core/report.h"
#include "node/client/client.h"

namespace aspen::cli {

[[nodiscard]] std::optional<std::int64_t> parse_lease(const std::string& text);

[[nodiscard]] client::Outcome<Report> lease_grant(client::Client& client, std::int64_t ttl_seconds);
[[nodiscard]] client::Outcome<Report> lease_revoke(client::Client& client, std::int64_t id);
[[nodiscard]] client::Outcome<Report> lease_list(client::Client& client);

enum class AttachedKeys { left_out, listed };
[[nodiscard]] client::Outcome<Report> lease_time_to_live(client::Client& client, std::int64_t id,
                                                         AttachedKeys keys);

enum class Renewals { once, until_ended };
// A row for each renewal. Gives the exit status.
[[nodiscard]] client::Outcome<int> lease_keep_alive(client::Client& client, std::int64_t id,
                                                    Renewals renewals, const Live& live);

}  // namespace aspen::cli
