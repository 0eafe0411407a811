#include "operator/control/cluster_reconciler.h"

#include <gtest/gtest.h>

#include "operator/control/observe.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

TEST(ClusterReconciler, DoesNothingForAClusterThatIsGoneAndForgetsIt) {
  FormedWorld world(1);
  const std::string series = "aspen_operator_cluster_ready namespace=blue name=c";
  EXPECT_EQ(world.telemetry.value(series), 1);
  world.kube.erase(resources::aspen_clusters, world.key);
  const auto outcome = world.pass();
  EXPECT_FALSE(outcome.failed);
  EXPECT_EQ(outcome.again, Duration(0));
  EXPECT_TRUE(world.kube.writes().empty());
}

// Its objects go with their owner; whoever writes one now makes it again for nobody.
TEST(ClusterReconciler, TouchesNothingOfAClusterThatIsBeingDeleted) {
  FormedWorld world(1);
  Json object = world.kube.get(resources::aspen_clusters, world.key);
  object["metadata"]["deletionTimestamp"] = "2026-11-25T09:00:00Z";
  world.kube.put(resources::aspen_clusters, object);
  world.kube.erase(resources::services, {"blue", "c-client"});
  const auto outcome = world.pass();
  EXPECT_FALSE(outcome.failed);
  EXPECT_TRUE(world.kube.writes().empty());
}

TEST(ClusterReconciler, TellsWhatIsWrongWithAResourceThatItCannotUse) {
  PassWorld world;
  world.ask_for(0);
  const auto outcome = world.pass();
  EXPECT_FALSE(outcome.failed);
  EXPECT_GT(outcome.again, Duration(0));
  ASSERT_EQ(world.events_of("SpecInvalid").size(), 1U);
  EXPECT_NE(text_field(world.events_of("SpecInvalid")[0], {"note"}).find("replicas"),
            std::string::npos);
  EXPECT_EQ(world.kube.writes().size(), 1U) << "only the status";
  const Json stored = world.kube.get(resources::aspen_clusters, world.key);
  ASSERT_NE(condition_of(stored, "Degraded"), nullptr);
  EXPECT_TRUE(has(text_field(*condition_of(stored, "Degraded"), {"message"}), "spec.replicas"));
}

// A cluster of the same name after it begins from nothing: its children are written anew.
TEST(ClusterReconciler, RemembersNothingOfAFormerClusterOfTheName) {
  FormedWorld world(1);
  world.kube.erase(resources::aspen_clusters, world.key);
  static_cast<void>(world.pass());
  for (const char* name : {"c-client", "c-peer"}) {
    world.kube.erase(resources::services, {"blue", name});
  }
  world.kube.erase(resources::config_maps, {"blue", "c-config"});
  for (const char* name : {"c-ca", "c-peer-tls", "c-client-tls"}) {
    world.kube.erase(resources::secrets, {"blue", name});
  }
  world.ask_for(1);
  static_cast<void>(world.pass());
  EXPECT_FALSE(world.kube.get(resources::services, {"blue", "c-client"}).is_null());
  EXPECT_FALSE(world.kube.get(resources::secrets, {"blue", "c-ca"}).is_null());
}

}  // namespace
}  // namespace aspen::control
