#include "node/server/config/exposure.h"

#include <algorithm>
#include <utility>

#include "node/base/text.h"
#include "node/base/written_address.h"

namespace aspen::config {
namespace {

// The pods that the operator of 0.5.0 describes name no listen address, and with `tls.mode:
// Disabled` no credential. They must start, because that operator can roll a cluster to this
// release.
bool is_pod_of_previous_operator(const platform::Settings& settings) {
  const std::string& address = settings["advertise-peer"];
  return settings["config"] == "/etc/aspen/config/aspen.toml" &&
         address.starts_with(settings["name"] + ".") &&
         address.find("-peer.") != std::string::npos && address.ends_with(".svc:2380");
}

std::string unreachable_port(const std::string& port, const std::string& address) {
  return "this member's " + port + " address is " + address +
         ", but the port listens on 127.0.0.1 by default: set --listen-host to an address of this "
         "machine, or to '*' for all of them, or set --listen-" +
         port;
}

}  // namespace

void offer_listen_host(platform::Settings& settings) {
  if (is_pod_of_previous_operator(settings)) {
    settings.offer("listen-host", {"*", "--listen-host"});
    settings.offer("insecure-peers", {"true", "--insecure-peers"});
  }
  std::string host = settings["listen-host"];
  if (host.empty()) return;
  if (host == "*") host.clear();
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  for (const auto& [key, port] :
       {std::pair("listen-client", "2379"), {"listen-peer", "2380"}, {"listen-http", "2381"}}) {
    settings.offer(key, {WrittenAddress{Scheme::none, host, port}.text(),
                         std::string("--listen-host implies --") + key});
  }
}

std::optional<std::string> check_exposure(const platform::Settings& settings, NodeConfig& config) {
  const std::string insecure = lower_case(settings["insecure-peers"]);
  if (insecure != "true" && insecure != "false") {
    return settings.refuse("insecure-peers", platform::switch_values);
  }
  const bool has_credential = !config.peer_secret_file.empty() || config.peer_tls.on();
  if (is_beyond_loopback(config.listen_peer) && !has_credential && insecure != "true") {
    return settings.refuse("listen-peer",
                           "anyone who reaches the peer port could read and change all data: set "
                           "--peer-secret-file, or --peer-tls-cert, --peer-tls-key and "
                           "--peer-tls-ca, on all members; --insecure-peers accepts the risk");
  }
  config.listen_client_implied = !settings.is_given("listen-client");
  config.listen_peer_implied = !settings.is_given("listen-peer");
  const std::vector<InitialMember>& members = config.initial_cluster.members;
  const auto own = std::ranges::find(members, config.name, &InitialMember::name);
  return check_reachable(config, own != members.end() ? own->peer_address : config.advertise_peer,
                         {config.advertise_client});
}

std::optional<std::string> check_reachable(const NodeConfig& config,
                                           const std::string& peer_address,
                                           const std::vector<std::string>& client_addresses) {
  if (config.listen_peer_implied && is_beyond_loopback(peer_address)) {
    return unreachable_port("peer", peer_address);
  }
  const auto remote = std::ranges::find_if(client_addresses, is_beyond_loopback);
  if (!config.listen_client_implied || remote == client_addresses.end()) return std::nullopt;
  return unreachable_port("client", *remote);
}

}  // namespace aspen::config
