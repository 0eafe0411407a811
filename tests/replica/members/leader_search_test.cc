#include "node/replica/members/leader_search.h"

#include <gtest/gtest.h>

#include "node/replica/errors.h"
#include "tests/replica/pieces.h"

namespace aspen::replica {
namespace {

using std::chrono::seconds;

constexpr Instant start{1'000'000'000};

TEST(LeaderSearch, NobodyWaitsLongerThanElectionsTake) {
  LeaderSearch search(seconds(1), 5);
  EXPECT_FALSE(search.failure(start).has_value());
  search.follow(NodeId(), start);
  EXPECT_FALSE(search.failure(start + seconds(4)).has_value());
  EXPECT_EQ(search.failure(start + seconds(5)), error_no_leader);
  search.follow(NodeId(2), start + seconds(6));
  EXPECT_FALSE(search.failure(start + seconds(60)).has_value());
}

TEST(LeaderSearch, ANodeThatItsPeersDoNotKnowIsToldAtOnce) {
  LeaderSearch search(seconds(1), 5);
  search.refused("of a node that was behind", start);
  search.follow(NodeId(), start + seconds(1));
  EXPECT_FALSE(search.failure(start + seconds(4)).has_value()) << "a leader was known then";
  search.refused("no such member", start + seconds(4));
  EXPECT_EQ(search.failure(start + seconds(4)), error_estranged);
  EXPECT_EQ(search.reason(three_nodes(), NodeId(1), start + seconds(4)), "no such member");
  search.heard(NodeId(2), start + seconds(4));
  EXPECT_FALSE(search.failure(start + seconds(4)).has_value()) << "somebody still votes with it";
}

TEST(LeaderSearch, ARefusalIsNamedAlsoWhileAMajorityAnswers) {
  LeaderSearch search(seconds(1), 5);
  const auto reason_at = [&](int second) {
    search.heard(NodeId(2), start + seconds(second));
    return search.reason(three_nodes(), NodeId(1), start + seconds(second));
  };
  search.follow(NodeId(), start);
  search.refused("n3 is too old", start + seconds(9));
  EXPECT_EQ(reason_at(10), "n3 is too old");
  EXPECT_EQ(reason_at(60), "") << "the refusal was not repeated";
}

TEST(LeaderSearch, SilentVotersAreNamedAfterSomeElections) {
  LeaderSearch search(seconds(1), 5);
  search.follow(NodeId(), start);
  EXPECT_EQ(search.missing_majority(three_nodes(), NodeId(1), start + seconds(3)), "");
  EXPECT_EQ(search.missing_majority(three_nodes(), NodeId(1), start + seconds(4)),
            "a majority of the voters does not answer: n2 at n2:2380, n3 at n3:2380");
}

}  // namespace
}  // namespace aspen::replica
