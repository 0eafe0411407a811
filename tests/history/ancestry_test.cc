#include "node/history/ancestry.h"

#include <gtest/gtest.h>

namespace aspen::history {
namespace {

constexpr ClusterId east(1);
constexpr ClusterId west(2);

// A switchover to west after revision 10, and a failover back after revision 20.
Timelines there_and_back() {
  return {{east, 0, 0}, {west, 10, 7}, {east, 20, 0}};
}

TEST(Ancestry, ARevisionBelongsToATimelineOfItsWriter) {
  EXPECT_EQ(position_of(there_and_back(), east, 10).timeline, 1U);
  EXPECT_EQ(position_of(there_and_back(), west, 10).timeline, 2U);
  EXPECT_EQ(position_of(there_and_back(), west, 25).timeline, 2U);
  EXPECT_EQ(position_of(there_and_back(), east, 1000).timeline, 3U);
  EXPECT_EQ(position_of(there_and_back(), ClusterId(3), 5).timeline, 0U);
}

TEST(Ancestry, OnlySwitchoversJoinTimelines) {
  EXPECT_EQ(span_of(there_and_back(), 1).last, 2U);
  EXPECT_EQ(span_of(there_and_back(), 2).first, 1U);
  EXPECT_EQ(span_of(there_and_back(), 3).first, 3U);
}

TEST(Ancestry, AFailoverLosesLaterRevisions) {
  EXPECT_FALSE(is_lost(there_and_back(), {2, 20}));
  EXPECT_TRUE(is_lost(there_and_back(), {2, 21}));
  EXPECT_FALSE(is_lost(there_and_back(), {3, 1000}));
}

TEST(Ancestry, HistoriesForkAtTheEarlierPromotion) {
  EXPECT_EQ(fork_revision(there_and_back(), {{east, 0, 0}}), 10);
  EXPECT_EQ(fork_revision(there_and_back(), {{east, 0, 0}, {ClusterId(3), 8, 0}}), 8);
  EXPECT_EQ(fork_revision(there_and_back(), there_and_back()), open_end);
}

TEST(Ancestry, ANonceGivesTheTimeOfItsDemotion) {
  EXPECT_EQ(demotion_ms(demotion_nonce(5'000'000'000)), 5000);
  EXPECT_EQ(demotion_ms(0), open_end);
}

}  // namespace
}  // namespace aspen::history
