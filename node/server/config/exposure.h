// Which of aspen-node's ports other machines can reach. A port leaves loopback only on request, and
// the peer port only with a credential. aspen-etcd keeps etcd's defaults instead.
//
// An error says what is wrong and what is accepted.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/platform/flags/settings.h"
#include "node/server/config/config.h"

namespace aspen::config {

// Gives --listen-host to the ports that have no address. Precondition: all sources were read.
void offer_listen_host(platform::Settings& settings);

// Precondition: `config` was made of `settings`.
[[nodiscard]] std::optional<std::string> check_exposure(const platform::Settings& settings,
                                                        NodeConfig& config);

// Others know this member by these addresses, so a port must not stay on loopback by default.
[[nodiscard]] std::optional<std::string> check_reachable(
    const NodeConfig& config, const std::string& peer_address,
    const std::vector<std::string>& client_addresses);

}  // namespace aspen::config
