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
  Term term{2};
};

TEST_F(FreshnessTest, CatchesUpWhenWhatTheLeaderNamedIsApplied) {
  ASSERT_TRUE(state.due(now, term));
  const std::uint64_t question = state.ask(now, term);
  EXPECT_FALSE(state.due(now + seconds(60), term));
  state.granted(question, Index(7));
  EXPECT_EQ(state.awaited(), Index(7));
  state.applied(Index(6));
  EXPECT_FALSE(state.caught_up());
  state.applied(Index(7));
  EXPECT_TRUE(state.caught_up());
  EXPECT_EQ(state.as_of(), now);
  EXPECT_FALSE(state.due(now, term));
  EXPECT_TRUE(state.due(now + seconds(1), term));
}

TEST_F(FreshnessTest, WhatIsAppliedAlreadyIsFreshAtOnce) {
  state.granted(state.ask(now, term), Index(5));
  EXPECT_TRUE(state.caught_up());
  EXPECT_EQ(state.awaited(), Index());
}

TEST_F(FreshnessTest, ARefusedQuestionIsAskedAgainAndItsAnswerMeansNothing) {
  const std::uint64_t first = state.ask(now, term);
  state.refused(first);
  ASSERT_TRUE(state.due(now, term));
  const std::uint64_t second = state.ask(now, term);
  state.granted(first, Index(1));
  state.refused(first);
  EXPECT_FALSE(state.caught_up());
  state.granted(second, Index(5));
  EXPECT_TRUE(state.caught_up());
}

TEST_F(FreshnessTest, ANewTermReplacesAGrantedQuestion) {
  const std::uint64_t first = state.ask(now, term);
  EXPECT_FALSE(state.due(now, Term(3))) << "the core sends it to the next leader";
  state.granted(first, Index(9));
  EXPECT_FALSE(state.due(now + seconds(60), term));
  ASSERT_TRUE(state.due(now, Term(3)));
  state.granted(state.ask(now + seconds(1), Term(3)), Index(6));
  EXPECT_EQ(state.awaited(), Index(6));
  state.applied(Index(6));
  EXPECT_TRUE(state.caught_up());
  state.applied(Index(9));
  EXPECT_EQ(state.as_of(), now + seconds(1));
}

TEST_F(FreshnessTest, FrequentElectionsDoNotStarveASlowMember) {
  state.granted(state.ask(now, term), Index(7));
  state.granted(state.ask(now + seconds(1), Term(3)), Index(8));
  state.granted(state.ask(now + seconds(2), Term(4)), Index(9));
  state.applied(Index(6));
  EXPECT_FALSE(state.caught_up());
  state.applied(Index(7));
  EXPECT_TRUE(state.caught_up());
  EXPECT_EQ(state.as_of(), now);
  state.applied(Index(9));
  EXPECT_EQ(state.as_of(), now + seconds(2));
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
  state.granted(state.ask(now, term), Index(5));
  Freshness next(memory);
  next.start(Index(5));
  EXPECT_TRUE(next.caught_up());
  EXPECT_FALSE(next.as_of().has_value()) << "how fresh it is has to be asked";
  next.start(Index(4));
  EXPECT_FALSE(next.caught_up());
}

TEST_F(FreshnessTest, ARepairedStateMustCatchUpIfTheDamagedOneWasAhead) {
  state.granted(state.ask(now, term), Index(5));
  state.start(Index(7), Index(7));
  EXPECT_TRUE(state.caught_up());
  state.start(Index(8), Index(9));
  EXPECT_FALSE(state.caught_up());
}

}  // namespace
}  // namespace aspen::replica
