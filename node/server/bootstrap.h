// Forms a cluster from an initial cluster list, on a thread of its own: it probes the listed
// members and does what bootstrap_plan.h says, until the node has a cluster.
//
// Owner: the assembly, which destroys it before the actors stop.
#pragma once

#include <atomic>
#include <cstddef>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "node/actors/links/node_messages.h"
#include "node/actors/runtime/system.h"
#include "node/port/clock.h"
#include "node/port/log.h"
#include "node/replica/members/node_protocol.h"
#include "node/server/config/config.h"
#include "node/server/switch_hooks.h"

namespace aspen {

// Why the node has no cluster yet. Any thread.
class WaitingReason {
 public:
  [[nodiscard]] std::string get() const;
  // False if it is the same as before.
  bool set(const std::string& reason);

 private:
  mutable std::mutex mutex_;
  std::string reason_ = "looking for the other members";
};

class Bootstrap {
 public:
  // All outlive this.
  struct Parts {
    const config::NodeConfig& config;
    actor::System& system;
    cluster::NodeRef links;
    actor::Ref<replica::NodeProtocol> node;
    const Clock& clock;
    LogSink& log;
    SwitchHooks* hooks;  // not null if the node has etcd's data
    WaitingReason& reason;
  };
  // `self`: the node's position in the list.
  Bootstrap(const Parts& parts, std::size_t self);

  // This node has converted etcd's data and still has the newest log, or the conversion failed. Its
  // program stops it, installs the data and starts it again.
  [[nodiscard]] bool chosen_to_convert() const noexcept { return chosen_; }

 private:
  using Replies = std::vector<std::optional<wire::ProbeReply>>;
  struct Probed {
    Replies replies;
    std::string incompatible;  // names the members that run, but with too old a release
  };
  void run(const std::stop_token& stop);
  [[nodiscard]] Probed probe_members(const std::stop_token& stop);
  void found(const Replies& replies);
  void report(const std::string& reason);

  const Parts parts_;
  const std::size_t self_;
  std::atomic<bool> chosen_ = false;
  std::jthread thread_;  // last: it ends first
};

}  // namespace aspen
