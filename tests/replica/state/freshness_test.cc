#include "node/replica/state/freshness.h"

#include <gtest/gtest.h>

namespace aspen::replica {
namespace {

using std::chrono::seconds;

class FreshnessTest : public testing::Test {
 protected:
  void SetUp() override { state.start(Index(5)); }

  Freshness::Memory memory;
  Freshness state{memory};
  Instant now{1'000'000'000};
};

TEST_F(FreshnessTest, CatchesUpWhenWhatTheLeaderNamedIsApplied) {
  ASSERT_TRUE(state.due(now));
  const std::uint64_t question = state.ask(now);
  EXPECT_FALSE(state.due(now + seconds(60)));
  state.granted(question, Index(7));
  EXPECT_EQ(state.awaited(), Index(7));
  state.applied(Index(6));
  EXPECT_FALSE(state.caught_up());
  state.applied(Index(7));
  EXPECT_TRUE(state.caught_up());
  EXPECT_EQ(state.as_of(), now);
  EXPECT_FALSE(state.due(now));
  EXPECT_TRUE(state.due(now + seconds(1)));
}

TEST_F(FreshnessTest, WhatIsAppliedAlreadyIsFreshAtOnce) {
  state.granted(state.ask(now), Index(5));
  EXPECT_TRUE(state.caught_up());
  EXPECT_EQ(state.awaited(), Index());
}

TEST_F(FreshnessTest, ARefusedQuestionIsAskedAgainAndItsAnswerMeansNothing) {
  const std::uint64_t first = state.ask(now);
  state.refused(first);
  ASSERT_TRUE(state.due(now));
  const std::uint64_t second = state.ask(now);
  state.granted(first, Index(1));
  state.refused(first);
  EXPECT_FALSE(state.caught_up());
  state.granted(second, Index(5));
  EXPECT_TRUE(state.caught_up());
}

TEST_F(FreshnessTest, CatchesUpWhenARequestOfThisProcessIsApplied) {
  state.answers_at(Index(7));
  state.answers_at(Index(9));
  state.applied(Index(6));
  EXPECT_FALSE(state.caught_up());
  state.applied(Index(7));
  EXPECT_TRUE(state.caught_up());
}

// The actor starts again in the same process.
TEST_F(FreshnessTest, AStateThatDidNotGoBackGoesOnAnswering) {
  state.granted(state.ask(now), Index(5));
  Freshness next(memory);
  next.start(Index(5));
  EXPECT_TRUE(next.caught_up());
  EXPECT_FALSE(next.as_of().has_value()) << "how fresh it is has to be asked";
  next.start(Index(4));
  EXPECT_FALSE(next.caught_up());
}

}  // namespace
}  // namespace aspen::replica
