// What the programs of a node share: the log, and running a node until it ends.
//
// Thread: main.
#pragma once

#include <signal.h>

#include <memory>
#include <string>
#include <vector>

#include "node/base/start_failure.h"
#include "node/port/log.h"
#include "node/server/config/config.h"

namespace aspen {

[[nodiscard]] std::vector<std::string> environment_variables();
[[nodiscard]] std::unique_ptr<LogSink> log_sink_of(const config::NodeConfig& config);

class SwitchHooks;

struct Ending {
  int exit_status = 0;
  bool chosen_to_convert = false;  // see bootstrap.h
};

// Starts the node and stops it at one of the signals. When it first is ready, it logs "ready to
// serve client requests" and notifies systemd. With `hooks` it stands in for etcd, and like etcd it
// ends when it is removed from its cluster.
[[nodiscard]] Ending run_node(const config::NodeConfig& config, LogSink& log,
                              const sigset_t& stop_signals, SwitchHooks* hooks = nullptr);

// See Assembly::check().
[[nodiscard]] std::unique_ptr<StartFailure> check_node(const config::NodeConfig& config,
                                                       LogSink& log);

}  // namespace aspen
