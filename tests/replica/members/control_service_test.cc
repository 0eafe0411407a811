#include "node/replica/members/control_service.h"

#include <gtest/gtest.h>

#include "tests/replica/pieces.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

using membership::Change;
using membership::ControlRefusal;
using membership::Objection;

const ControlService::Asker asker{NodeId(2), 5, 1};

struct ControlServiceTest : testing::Test {
  Objection objection_to(const wire::Control& control) {
    const auto outcome = service.serve(asker, control);
    const auto* refusal = outcome ? std::get_if<ControlRefusal>(&*outcome) : nullptr;
    return refusal != nullptr ? refusal->objection : Objection::none;
  }

  Pieces pieces;
  sim::SimEntropy entropy{Prng(1)};
  ControlService service{pieces.consensus, pieces.place, entropy};
};

TEST_F(ControlServiceTest, ALeaderAloneServesOthersAndItAloneBindsMembers) {
  const wire::Control remove{5, 1, 1000, Change{membership::RemoveMember{NodeId(3)}, {}}};
  EXPECT_EQ(objection_to(remove), Objection::not_leader);
  pieces.lead();
  const membership::BindMember bind{NodeId(3), Incarnation{7, 3}, "", ""};
  EXPECT_EQ(objection_to({5, 1, 1000, Change{bind, {}}}), Objection::bad_member);
}

TEST_F(ControlServiceTest, AChangeThatLeavesNoMajorityOfLivingVotersIsRefused) {
  pieces.lead();  // node 3 was never heard of
  const wire::Control remove{5, 1, 1000, Change{membership::RemoveMember{NodeId(2)}, {}}};
  EXPECT_EQ(objection_to(remove), Objection::no_majority);
}

TEST_F(ControlServiceTest, WhatIsInForceAlreadySucceedsAtOnce) {
  Pieces alone(Config{{node_member(1)}});
  ControlService own(alone.consensus, alone.place, entropy);
  ASPEN_MAYBE(alone.turn(raft::Campaign{}));
  for (int i = 0; i < 3; ++i) ASPEN_MAYBE(alone.turn());
  ASSERT_TRUE(alone.consensus.leads());
  const auto outcome = own.serve(asker, Change{membership::ChangeVoters{{NodeId(1)}, {}}, {}});
  ASSERT_TRUE(outcome.has_value());
  const auto* changed = std::get_if<membership::Changed>(&*outcome);
  ASSERT_NE(changed, nullptr);
  EXPECT_EQ(changed->config.config, (Config{{node_member(1)}}));
}

TEST_F(ControlServiceTest, ATransferToTheLeaderItselfIsDone) {
  pieces.lead();
  const auto outcome = service.serve(asker, membership::TransferRequest{NodeId(1)});
  ASSERT_TRUE(outcome.has_value());
  EXPECT_EQ(std::get<membership::TransferResult>(*outcome).leader, NodeId(1));
}

}  // namespace
}  // namespace aspen::replica
