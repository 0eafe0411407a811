// Moments in the life of a cluster on Kubernetes, for the targets that change what the operator
// reads, and the whole operator to look at them.
//
// Thread: one.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "operator/control/backup_reconciler.h"
#include "operator/control/client_reconciler.h"
#include "operator/control/migration_reconciler.h"
#include "operator/control/volume_job_reconciler.h"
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

  // Runs each reconciler once.
  void work();
  [[nodiscard]] Scene scene() const;

  control::PassWorld world;

 private:
  const Instant begun_ = world.clock.now();
  control::BackupReconciler backups_{world.ports(), world.defaults, 1};
  control::VolumeJobReconciler volume_jobs_{world.ports(), world.defaults};
  control::ClientReconciler clients_{world.ports()};
  control::MigrationReconciler migrations_{world.ports(), world.defaults};
};

}  // namespace aspen::fuzz
