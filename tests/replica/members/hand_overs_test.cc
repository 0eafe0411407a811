#include "node/replica/members/hand_overs.h"

#include <gtest/gtest.h>

#include "tests/replica/pieces.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

struct HandOversTest : testing::Test {
  Pieces pieces;
  bool draining = false;
  int published = 0;
  RecordedLog log;
  NullTelemetry telemetry;
  QuorumSpace::Memory space_memory;
  QuorumSpace space{pieces.consensus, space_memory};
  HandOvers hand_overs{{pieces.consensus, pieces.place, space, draining, [this] { ++published; },
                        log, telemetry.gauge({"lag", "", {}}),
                        telemetry.counter({"slow", "", {}})}};
};

TEST_F(HandOversTest, WhoDoesNotLeadHasNothingToHandOver) {
  Answered<HandedOver> answer;
  hand_overs.hand_over(AfterHandOver::lead_no_more, answer.responder());
  EXPECT_TRUE(answer.succeeded());
  EXPECT_TRUE(draining);
  EXPECT_EQ(published, 1) << "who is answered finds it said already";
}

TEST_F(HandOversTest, AnEmptyNodeIsNotDrainedByWhoeverMeansItsPredecessor) {
  pieces.place.identity.cluster = ClusterId();
  Answered<HandedOver> answer;
  hand_overs.hand_over(AfterHandOver::lead_no_more, answer.responder());
  EXPECT_TRUE(answer.succeeded());
  EXPECT_FALSE(draining);
}

TEST_F(HandOversTest, ALeaderGoesOnIfNobodyTakesOver) {
  pieces.lead();
  Answered<HandedOver> first;
  hand_overs.hand_over(AfterHandOver::lead_no_more, first.responder());
  EXPECT_TRUE(first.waits());
  Answered<HandedOver> second;
  hand_overs.hand_over(AfterHandOver::lead_no_more, second.responder());
  EXPECT_EQ(second.error(), raft::error_of(raft::Refusal::transferring).what);
  hand_overs.complete(0, {{}, raft::Outcome::refused, {}, {}, {}, raft::Refusal::no_target});
  EXPECT_EQ(first.error(), raft::error_of(raft::Refusal::no_target).what);
  EXPECT_FALSE(draining);
}

}  // namespace
}  // namespace aspen::replica
