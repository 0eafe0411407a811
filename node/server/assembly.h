// The composition root: the only place where ports meet adapters. It builds a node from its
// configuration, starts it, and stops it in order.
//
// Owner and thread: main, one thread.
#pragma once

#include <memory>

#include "node/actors/runtime/system.h"
#include "node/base/start_failure.h"
#include "node/port/log.h"
#include "node/replica/members/node_actor.h"
#include "node/server/config/config.h"

namespace aspen {

class SwitchHooks;

class Assembly {
 public:
  Assembly(const config::NodeConfig& config, LogSink& log, SwitchHooks* hooks = nullptr);
  ~Assembly();
  Assembly(const Assembly&) = delete;
  Assembly& operator=(const Assembly&) = delete;

  // Empty if the node runs. Blocks while it opens its stores.
  [[nodiscard]] std::unique_ptr<StartFailure> start();
  // In place of start(): those of its steps that write no file and open no socket.
  [[nodiscard]] std::unique_ptr<StartFailure> check();
  // Drains clients, stops the actors in order, closes the stores. Blocks, a few seconds at most.
  void stop();

  // For a program that has actors of its own on this node. Spawned in `system`, they end with the
  // node; `raft` replicates what they write, and `node` makes a cluster. Precondition: start() has
  // succeeded, and stop() was not called.
  struct Actors {
    actor::System& system;
    actor::Ref<replica::RaftProtocol> raft;
    actor::Ref<replica::NodeProtocol> node;
  };
  [[nodiscard]] Actors actors() const;

  // With the same precondition. ready(): what /readyz says. removed() blocks on an actor.
  [[nodiscard]] bool ready() const;
  [[nodiscard]] bool removed() const;
  [[nodiscard]] bool chosen_to_convert() const;  // see bootstrap.h
  // Call it periodically while ready(): see permission_migration.h and token_secrets.h.
  void maintain();
  // Ends the process if the member's files were deleted or replaced. Each write checks that too;
  // call this every now and then for a member that is idle.
  void exit_if_files_are_gone();

 private:
  void hand_over();

  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace aspen
