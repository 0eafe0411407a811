// Moments in the life of a cluster on Kubernetes, for the targets that change what the operator
// reads, and the whole operator to look at them.
//
// Thread: one.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "operator/control/backup_keeper.h"
#include "operator/control/client_keeper.h"
#include "operator/control/takeover_keeper.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::fuzz {

struct Scene {
  std::vector<control::Json> objects;              // the AspenCluster is the first
  std::map<std::string, api::NodeReport> reports;  // what its members say, by endpoint
  Duration age{};                                  // of the clock
};

// Always the same. New ones go to the end, so that kept inputs mean what they did.
[[nodiscard]] const std::vector<Scene>& scenes();

// All that looks after a cluster, on an API server in memory.
class WholeOperator {
 public:
  WholeOperator() = default;
  explicit WholeOperator(const Scene& scene);

  // One pass and one round of each keeper.
  void work();
  [[nodiscard]] Scene scene() const;

  control::PassWorld world;

 private:
  const Instant begun_ = world.clock.now();
  control::BackupKeeper backups_{{world.api, world.caches, world.events, world.clock, world.sleeper,
                                  world.log, world.telemetry, [] { return true; }},
                                 {},
                                 world.defaults};
  control::ClientKeeper clients_{{world.api, world.caches, world.authority, world.clock,
                                  world.sleeper, world.log, [] { return true; }},
                                 {}};
  control::TakeoverKeeper takeovers_{
      {world.api, world.caches, world.events, world.sleeper, world.log, [] { return true; }},
      world.defaults};
};

}  // namespace aspen::fuzz
