#include "node/replica/driver/coalescer.h"

#include <gtest/gtest.h>

#include <string>

namespace aspen::replica {
namespace {

// Node 1 leads; 2 and 3 vote, and 2 has acknowledged first; 4 is a learner.
class CoalescerTest : public testing::Test {
 protected:
  CoalescerTest() {
    for (const std::uint64_t id : {1U, 2U, 3U, 4U}) {
      Member& member = config_.members.emplace_back();
      member.peer.id = NodeId(id);
      member.role = id == 4 ? Role::learner : Role::voter;
    }
    coalescer_.follow(config_, NodeId(1));
    for (const std::uint64_t id : {4U, 2U, 3U}) coalescer_.acknowledged(NodeId(id), Index(1));
  }

  // A cast is its peer's digit and e for entries, c for the commit index or i for anything else.
  std::string turn(const std::string& given) {
    std::vector<OutgoingCast> casts;
    for (std::size_t i = 0; i < given.size(); i += 3) {
      const Urgency lazy = given[i + 1] == 'e' ? Urgency::entries : Urgency::commit_index;
      casts.push_back({NodeId(static_cast<std::uint64_t>(given[i] - '0')), 0,
                       Bytes(given.substr(i, 2)), Lane::normal,
                       given[i + 1] == 'i' ? Urgency::immediate : lazy});
    }
    coalescer_.exchange(casts, now_);
    std::string sent;
    for (const OutgoingCast& cast : casts)
      sent.append(sent.empty() ? "" : " ").append(cast.payload.view());
    return sent;
  }
  void warm_up() { ASSERT_EQ(turn("2e 2c 3e 3c 4e 4c"), "2e 2c 3e 3c 4e 4c"); }

  Config config_;
  Coalescer coalescer_;
  Instant now_{1'000'000'000};
};

TEST_F(CoalescerTest, AQuietLeaderHoldsNothing) {
  for (int i = 0; i < 3; ++i, now_ = now_ + Throttle::interval) {
    EXPECT_EQ(turn("2e 3e 4e"), "2e 3e 4e");
    EXPECT_EQ(turn("2c 3c 4c"), "2c 3c 4c");
    EXPECT_EQ(coalescer_.deadline(), Instant::never());
  }
}

TEST_F(CoalescerTest, UnderLoadTheQuorumGetsEntriesAtOnceAndTheCommitIndexRidesAlong) {
  warm_up();
  EXPECT_EQ(turn("2e 3e 4e"), "2e");
  EXPECT_EQ(turn("2c 3c"), "");
  EXPECT_EQ(turn("2e 3e 4e"), "2c 2e");
  ASSERT_EQ(coalescer_.deadline(), now_ + Throttle::delay_max);
  now_ = coalescer_.deadline();
  EXPECT_EQ(turn(""), "3e 3c 3e 4e 4e");
}

TEST_F(CoalescerTest, AFollowerThatOvertakesAnotherTakesItsPlace) {
  warm_up();
  coalescer_.acknowledged(NodeId(3), Index(2));
  coalescer_.acknowledged(NodeId(2), Index(2));
  EXPECT_EQ(turn("2e 3e"), "3e");
}

TEST_F(CoalescerTest, AnyOtherCastTakesAlongWhatIsHeld) {
  warm_up();
  EXPECT_EQ(turn("3e 3c"), "");
  EXPECT_EQ(turn("3i"), "3e 3c 3i");
  EXPECT_EQ(turn("9c"), "9c") << "not a member";
}

TEST_F(CoalescerTest, AFollowerWithClientsWaitsForNothing) {
  warm_up();
  EXPECT_EQ(turn("3e"), "");
  coalescer_.has_clients(NodeId(3), now_);
  EXPECT_EQ(turn(""), "3e");
  EXPECT_EQ(turn("3c"), "3c");
}

TEST_F(CoalescerTest, AChangeOfMembersLosesNothing) {
  warm_up();
  EXPECT_EQ(turn("4e"), "");
  config_.members.pop_back();
  coalescer_.follow(config_, NodeId(1));
  EXPECT_EQ(turn("4i"), "4e 4i");
}

}  // namespace
}  // namespace aspen::replica
