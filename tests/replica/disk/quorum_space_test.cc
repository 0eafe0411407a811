#include "node/replica/disk/quorum_space.h"

#include <gtest/gtest.h>

#include "tests/replica/pieces.h"

namespace aspen::replica {
namespace {

class QuorumSpaceTest : public testing::Test {
 protected:
  using Verdict = QuorumSpace::Verdict;
  using Level = wire::SpaceLevel;

  QuorumSpaceTest() {
    pieces.lead();
    const raft::Metrics metrics = pieces.consensus.core->metrics();
    pieces.from(3, raft::AppendReply{metrics.soft.term, metrics.peers.at(1).epoch, true,
                                     metrics.last.index, Term()});
    says(1, Level::available);
  }
  void says(std::uint64_t member, Level level, std::uint64_t writable_bytes = 1'000'000) {
    const Index last = pieces.consensus.core->metrics().last.index;
    const wire::SpaceReport report{level, writable_bytes, last, Index(10 * member), 0};
    member == 1 ? space.report(NodeId(1), report) : space.reported(NodeId(member), report);
  }

  Pieces pieces;
  QuorumSpace::Memory space_memory;
  QuorumSpace space{pieces.consensus, space_memory};
};

TEST_F(QuorumSpaceTest, RefusesPutsOnlyWithoutAQuorumThatHasSpace) {
  says(2, Level::full);
  says(3, Level::available);
  EXPECT_EQ(space.verdict(), Verdict::admit);
  says(3, Level::full);
  EXPECT_EQ(space.verdict(), Verdict::refuse);
  EXPECT_EQ(space.blocking(), (std::vector<NodeId>{NodeId(2), NodeId(3)}));
}

TEST_F(QuorumSpaceTest, HoldsPutsBackWhileThoseInFlightMayFillTheQuorum) {
  says(2, Level::full);
  says(3, Level::available, 1000);
  space.admitted(999);
  EXPECT_EQ(space.verdict(), Verdict::admit);
  space.admitted(1);
  EXPECT_EQ(space.verdict(), Verdict::wait);
}

TEST_F(QuorumSpaceTest, AFullVoterDoesNotStandInForOneThatHasNotAnsweredThisLeader) {
  says(2, Level::available);
  says(3, Level::full);
  EXPECT_EQ(space.verdict(), Verdict::wait);
}

TEST_F(QuorumSpaceTest, AVoterThatHasNotAnsweredThisLeaderDoesNotHideANearlyFullOne) {
  says(3, Level::available, 1000);
  space.admitted(999);
  EXPECT_EQ(space.verdict(), Verdict::admit);
  space.admitted(1);
  EXPECT_EQ(space.verdict(), Verdict::wait);
}

TEST_F(QuorumSpaceTest, AMemberThatDoesNotReportNeitherBlocksNorTakesOver) {
  says(2, Level::full);
  EXPECT_EQ(space.verdict(), Verdict::admit);
  says(1, Level::full);
  says(2, Level::available);
  EXPECT_FALSE(space.leader_should_change());
  says(3, Level::available);
  EXPECT_TRUE(space.leader_should_change());
}

TEST_F(QuorumSpaceTest, KeepsRecentReportsAcrossARestartOfTheReplica) {
  says(2, Level::available);
  says(3, Level::available);
  QuorumSpace restarted{pieces.consensus, space_memory};
  restarted.report(NodeId(1), {Level::full, 0, Index(), Index(), 0});
  EXPECT_TRUE(restarted.quorum_has_space());
  pieces.clock.advance(std::chrono::seconds(3));
  restarted.judge();
  EXPECT_FALSE(restarted.quorum_has_space()) << "the reports are too old";
}

TEST_F(QuorumSpaceTest, ComparesAnOldReportWithThePeakBeforeARestartOfTheReplica) {
  says(3, Level::available, 300);
  space.report(NodeId(1), {Level::available, 1000, Index(), Index(40), 500});
  pieces.clock.advance(std::chrono::seconds(3));
  says(2, Level::available);
  QuorumSpace restarted{pieces.consensus, space_memory};
  restarted.report(NodeId(1), {Level::available, 1000, Index(), Index(90), 20});
  EXPECT_EQ(restarted.secured_through(), Index(30));
}

TEST_F(QuorumSpaceTest, ForgetsTheReportOfAMemberThatMayHaveBeenDowngraded) {
  says(2, Level::full);
  says(3, Level::full);
  space.linked(NodeId(3));
  says(1, Level::available);
  EXPECT_EQ(space.verdict(), Verdict::admit);
}

TEST_F(QuorumSpaceTest, OnlyOtherVotersProveThatAStateIsExpendable) {
  says(3, Level::available);
  EXPECT_EQ(space.applied_by_others(), Index());
  says(2, Level::available);
  EXPECT_EQ(space.applied_by_others(), Index(20));
  pieces.clock.advance(std::chrono::seconds(3));
  EXPECT_EQ(space.applied_by_others(), Index()) << "the reports are too old";
}

TEST_F(QuorumSpaceTest, AFullVoterCommitsDeletesAndAStalledOneDoesNot) {
  says(2, Level::stalled);
  says(3, Level::full);
  EXPECT_TRUE(space.commits());
  says(3, Level::stalled);
  EXPECT_FALSE(space.commits());
}

TEST_F(QuorumSpaceTest, ReportsAChangeAtOnceAndElseSeldom) {
  EXPECT_EQ(pieces.take_casts().size(), 2U);
  says(1, Level::available);
  EXPECT_TRUE(pieces.take_casts().empty());
  says(1, Level::full);
  const std::vector<OutgoingCast> casts = pieces.take_casts();
  ASSERT_EQ(casts.size(), 2U);
  EXPECT_EQ(wire::decode_space(casts[0].payload).value().level, Level::full);
}

TEST_F(QuorumSpaceTest, ACompactionIsSecuredWhenTheFullVotersHaveItOrAllOthersHaveFlushedIt) {
  const auto report = [](Level level, std::uint64_t applied, std::uint64_t durable) {
    return wire::SpaceReport{level, 0, Index(), Index(applied), 0, Index(durable)};
  };
  space.report(NodeId(1), report(Level::available, 90, 70));
  space.reported(NodeId(2), report(Level::available, 90, 50));
  EXPECT_EQ(space.secured_through(), Index(50)) << "the third is down, with unknown space";
  space.linked(NodeId(3));
  EXPECT_EQ(space.secured_through(), Index(UINT64_MAX));
  space.reported(NodeId(3), report(Level::stalled, 20, 10));
  EXPECT_EQ(space.secured_through(), Index(50));
  space.reported(NodeId(3), report(Level::full, 80, 10));
  EXPECT_EQ(space.secured_through(), Index(80));
}

}  // namespace
}  // namespace aspen::replica
