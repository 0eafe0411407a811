#include "node/replica/requests/reads.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <variant>

#include "node/replica/errors.h"
#include "tests/replica/pieces.h"

namespace aspen::replica {
namespace {

using std::chrono::seconds;

kv::RangeRequest one_key() {
  kv::RangeRequest request;
  request.key = "k";
  return request;
}

class ReadsTest : public testing::Test {
 protected:
  Answered<ReadReply> get() {
    Answered<ReadReply> answer;
    reads_.add({one_key(), pieces_.in(seconds(1))}, answer.responder());
    return answer;
  }
  Answered<ReadReply> get_local() {
    Answered<ReadReply> answer;
    reads_.add_local({one_key(), pieces_.in(seconds(1))}, answer.responder());
    return answer;
  }

  Pieces pieces_{Config{{node_member(1)}}};
  Freshness::Memory memory_;
  NullTelemetry telemetry_;
  Reads reads_{pieces_.consensus, pieces_.place, memory_, telemetry_.counter({"slow", "", {}})};
};

TEST_F(ReadsTest, ALinearizableReadWaitsForTheIndexThatALeaderNames) {
  const auto answer = get();
  EXPECT_TRUE(reads_.take_granted(pieces_.turn().reads, Index()).reads.empty());
  ASPEN_MAYBE(pieces_.turn(raft::Campaign{}));
  ASPEN_MAYBE(pieces_.turn());
  ASSERT_TRUE(pieces_.consensus.leads());
  ASPEN_MAYBE(pieces_.turn());  // an entry of its own term is committed
  reads_.route_waiting();
  const Index committed = pieces_.consensus.core->metrics().commit.index;
  EXPECT_TRUE(reads_.take_granted(pieces_.turn().reads, Index()).reads.empty()) << "not stored";
  const ExecuteReads granted = reads_.take_granted({}, committed);
  ASSERT_EQ(granted.reads.size(), 1U);
  EXPECT_EQ(granted.index, committed);
  EXPECT_TRUE(answer.waits()) << "the applier answers it";
}

TEST_F(ReadsTest, ALocalReadGoesToTheApplierOnce) {
  const auto answer = get_local();
  EXPECT_TRUE(answer.waits());
  EXPECT_EQ(reads_.take_local().reads.size(), 1U);
  EXPECT_TRUE(reads_.take_local().reads.empty());
}

TEST_F(ReadsTest, ItEndsAtItsDeadline) {
  const auto answer = get();
  reads_.expire(pieces_.in(Duration{}));
  EXPECT_TRUE(answer.waits());
  reads_.expire(pieces_.in(seconds(1)));
  EXPECT_EQ(answer.error(), error_no_leader.what);
}

TEST(Reads, AFollowerAsksTheNextLeaderIfAGrantedIndexIsLost) {
  Pieces pieces;
  Freshness::Memory memory;
  NullTelemetry telemetry;
  Reads reads(pieces.consensus, pieces.place, memory, telemetry.counter({"slow", "", {}}));
  reads.freshness().start(Index(1));
  const auto leader_grants = [&](std::uint64_t leader, Term term, Index index) {
    pieces.follow(leader, term.value);
    reads.ask_how_fresh(pieces.clock.now());
    for (const raft::Send& send : pieces.turn().sends) {
      const auto* request = std::get_if<raft::ReadIndex>(&std::get<raft::Message>(send.what));
      if (request == nullptr) continue;
      const raft::ReadIndexReply reply{term, request->context, true, index};
      EXPECT_TRUE(reads.take_granted(pieces.from(leader, reply).reads, Index(1)).reads.empty());
    }
  };
  leader_grants(2, Term(2), Index(5));
  EXPECT_EQ(reads.freshness().awaited(), Index(5));
  leader_grants(3, Term(3), Index(2));
  EXPECT_FALSE(reads.freshness().caught_up());
  reads.freshness().applied(Index(2));
  EXPECT_TRUE(reads.freshness().caught_up());
  EXPECT_EQ(reads.freshness().as_of(), pieces.clock.now());
}

}  // namespace
}  // namespace aspen::replica
