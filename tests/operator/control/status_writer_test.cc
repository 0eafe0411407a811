#include "operator/control/status_writer.h"

#include <gtest/gtest.h>

#include "tests/operator/control/pass_pieces.h"

namespace aspen::control {
namespace {

TEST(Status, UnobservedKeepsWhatElseWasSaidAndWhenItTurned) {
  api::Status status;
  status.cluster_id = "1";
  status = unobserved(status, "no rights", 100);
  status = unobserved(status, "fewer rights", 200);
  ASSERT_EQ(status.conditions.size(), 4U);
  EXPECT_EQ(status.conditions[0].transition, 100);
  EXPECT_EQ(status.conditions[0].message, "fewer rights");
  EXPECT_EQ(status.cluster_id, "1");
}

TEST(Status, IsWrittenOnlyOverTheResourceThatWasSeen) {
  PassWorld world;
  world.ask_for(3);
  ClusterRecord record;
  PassPieces pass(world, record);
  const api::Status status = unobserved({}, "no rights", 100);
  world.ask_for(5);
  const auto late = write_status(pass.api, pass.events, pass.facts.cluster, status);
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().kind, Obstacle::Kind::outdated);
  PassPieces next(world, record);
  ASSERT_TRUE(write_status(next.api, next.events, next.facts.cluster, status));
  EXPECT_EQ(world.condition("Degraded").message, "no rights");
  static_cast<void>(world.events.flush(world.source.get_token()));
  EXPECT_EQ(world.events_of("ReconcileFailed").size(), 1U);
}

}  // namespace
}  // namespace aspen::control
