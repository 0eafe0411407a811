#include "node/replica/members/placement.h"

#include <gtest/gtest.h>

#include "tests/replica/pieces.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

struct PlacementTest : testing::Test {
  using Ids = std::vector<std::uint64_t>;

  Pieces pieces;
  sim::SimEntropy entropy{Prng(1)};
  ControlService service{pieces.consensus, pieces.place, entropy};
  Ids asked;
  Ids placed;
  Placement placement{{pieces.consensus, pieces.place, service,
                       [this](const Member& member) { asked.push_back(member.peer.id.value); },
                       [this](const Member& member, const wire::Assign&) {
                         placed.push_back(member.peer.id.value);
                       }}};
};

TEST_F(PlacementTest, AFollowerAsksNobodyAndALeaderEachSilentMemberOnce) {
  placement.look_after();
  EXPECT_TRUE(asked.empty());
  ASPEN_MAYBE(pieces.turn(raft::Campaign{}));
  placement.look_after();
  placement.look_after();
  EXPECT_EQ(asked, (Ids{2, 3}));
}

TEST_F(PlacementTest, ABoundMemberIsOnlyEverTheDirectoryThatItIsBoundTo) {
  pieces.lead();
  const wire::ProbeReply other{ClusterId(), {NodeId(), Incarnation{8, 8}}, "n3", ""};
  placement.found(NodeId(3), other);
  EXPECT_TRUE(placed.empty());
  const wire::ProbeReply itself{ClusterId(), {NodeId(), Incarnation{7, 3}}, "n3", ""};
  placement.found(NodeId(3), itself);
  EXPECT_EQ(placed, Ids{3});
}

}  // namespace
}  // namespace aspen::replica
