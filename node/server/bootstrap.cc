#include "node/server/bootstrap.h"

#include <algorithm>
#include <utility>

#include "node/port/sleep.h"
#include "node/server/bootstrap_plan.h"

namespace aspen {

namespace {

constexpr Duration bootstrap_interval = std::chrono::milliseconds(50);
constexpr Duration bootstrap_probe_time = std::chrono::seconds(2);
constexpr Duration bootstrap_init_time = std::chrono::seconds(5);
// A list that names only this node says nothing about members added since. If the node lost its
// disk, they dial its address within this time, and refuse its new identity.
constexpr Duration former_members_time = std::chrono::milliseconds(2500);

constexpr const char* cluster_exists =
    "the cluster exists already, so this node does not form another. Check --data-dir and its "
    "volume. If it lost its data, remove the member and add it again; after quorum loss, run "
    "`aspenctl recover` on a member with data (docs/operations/cluster.md)";
constexpr const char* conversion_exists =
    "members of a running cluster know this address, so etcd's data may be outdated and is not "
    "converted. To rejoin them, move member/ away and replace this member. To leave them behind, "
    "start it with --force-new-cluster";

}  // namespace

std::string WaitingReason::get() const {
  const std::lock_guard lock(mutex_);
  return reason_;
}

bool WaitingReason::set(const std::string& reason) {
  const std::lock_guard lock(mutex_);
  return std::exchange(reason_, reason) != reason;
}

Bootstrap::Bootstrap(const Parts& parts, std::size_t self)
    : parts_(parts), self_(self), thread_([this](const std::stop_token& stop) { run(stop); }) {}

void Bootstrap::run(const std::stop_token& stop) {
  const config::InitialCluster& initial = parts_.config.initial_cluster;
  const auto awaited = [](const config::InitialMember& member) { return !member.name.empty(); };
  const bool alone = std::ranges::count_if(initial.members, awaited) == 1 && !initial.implied;
  if (alone && !sleep_unless_stopped(stop, former_members_time)) return;
  bool converted = false;
  do {
    const Result<replica::NodeState> state = parts_.system.ask(parts_.node, replica::GetNode{});
    if (!state) continue;
    if (state->identity.initialised()) return;
    // Members that are restored one at a time are refused by the rest, until it is their turn.
    const bool refused = state->phase == replica::NodePhase::identity_lost;
    if (refused && !initial.etcd) return report(cluster_exists);
    const auto [replies, incompatible] = probe_members(stop);
    if (initial.etcd) parts_.hooks->probed(announced_origin(initial, replies));
    if (refused && alone) return report(conversion_exists);
    const BootstrapStep step = next_bootstrap_step(initial, self_, replies);
    if (step.kind == BootstrapStep::Kind::wait)
      report(incompatible.empty() ? step.reason : incompatible);
    if (step.kind == BootstrapStep::Kind::found) found(replies);
    if (step.kind != BootstrapStep::Kind::convert) continue;
    parts_.reason.set("converting etcd's data");
    // A conversion takes long. The next round shows whether the others have gone back to etcd.
    chosen_ = std::exchange(converted, true) || !parts_.hooks->convert();
  } while (!chosen_ && sleep_unless_stopped(stop, bootstrap_interval));
}

Bootstrap::Probed Bootstrap::probe_members(const std::stop_token& stop) {
  const config::NodeConfig& config = parts_.config;
  Replies replies(config.initial_cluster.members.size());
  std::string incompatible;
  const std::string& own_name = config.initial_cluster.members[self_].name;
  replies[self_] = {
      {}, {}, own_name, config.advertise_client, candidacy_of(config.initial_cluster)};
  for (std::size_t i = 0; i < replies.size() && !stop.stop_requested(); ++i) {
    if (i == self_) continue;
    const std::string& address = config.initial_cluster.members[i].peer_address;
    Result<wire::ProbeReply> reply = parts_.system.ask(
        parts_.links, cluster::Probe{address, bootstrap_probe_time}, 2 * bootstrap_probe_time);
    if (reply) {
      replies[i] = std::move(*reply);
    } else if (reply.error().code == Code::unsupported) {
      incompatible += (incompatible.empty() ? "" : "; ") + std::string(reply.error().what);
    } else if (reply.error().code == Code::unauthenticated) {
      parts_.log.warn("init", "cannot authenticate with a member",
                      {{"address", address}, {"error", reply.error()}});
    }
  }
  return {std::move(replies), std::move(incompatible)};
}

void Bootstrap::found(const Replies& replies) {
  replica::InitCluster init;
  init.by_bootstrap = true;
  init.deadline = parts_.clock.now() + bootstrap_init_time;
  for (std::size_t i = 0; i < replies.size(); ++i) {
    const config::InitialMember& member = parts_.config.initial_cluster.members[i];
    init.members.push_back({member.name, member.peer_address, {replies[i]->client_address}});
  }
  std::vector<std::string>& own = init.members[self_].client_addresses;
  const std::vector<std::string>& more = parts_.config.advertise_more_clients;
  own.insert(own.end(), more.begin(), more.end());
  const Result<Identity> done =
      parts_.system.ask(parts_.node, std::move(init), 2 * bootstrap_init_time);
  if (done) return;
  report(done.error().code == Code::already_initialised ? cluster_exists : done.error().what);
}

void Bootstrap::report(const std::string& reason) {
  if (parts_.reason.set(reason)) parts_.log.info("init", reason);
}

}  // namespace aspen
