// The pieces of one pass put together as the pass does it, for tests of one of them.
//
// Owner and thread: the test. The world and the record outlive it.
#pragma once

#include "operator/control/child_writer.h"
#include "operator/control/cluster_api.h"
#include "operator/control/cluster_certificates.h"
#include "operator/control/cluster_events.h"
#include "operator/control/cluster_record.h"
#include "operator/control/workload_writer.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {

struct PassPieces {
  // On what the caches show now. Precondition: the world has the resource.
  PassPieces(PassWorld& world, ClusterRecord& record)
      : facts(facts_of(world)),
        api({world.api, world.caches, world.clock}, world.key, record.own_writes, {}),
        events(world.events, world.kube.get(resources::aspen_clusters, world.key)),
        children(api, facts.cluster, record.applied),
        certificates({api, children, events, world.authority, record.issuance}, facts.cluster,
                     facts.now),
        workload({api, children, events, world.defaults, record.pods}, facts) {}

  plan::Facts facts;
  ClusterApi api;
  ClusterEvents events;
  ChildWriter children;
  ClusterCertificates certificates;
  WorkloadWriter workload;

 private:
  static plan::Facts facts_of(PassWorld& world) {
    world.look();
    plan::Facts facts;
    facts.cluster = world.cluster();
    facts.now = world.clock.wall().ns / 1'000'000'000;
    return facts;
  }
};

}  // namespace aspen::control
