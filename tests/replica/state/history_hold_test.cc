#include "node/replica/state/history_hold.h"

#include <gtest/gtest.h>

namespace aspen::replica {
namespace {

// How long the deletion of revisions 11 to 50 waits for a follower that pulls once a second.
Duration held_for(kv::Revision after, HistoryHold::Space space, Duration follower_lives) {
  kv::State state;
  state.revision = state.compact_revision = 50;
  state.cleaned_revision = state.clean_next_revision = 10;
  HistoryHold hold;
  for (Duration passed{};; passed += std::chrono::seconds(1)) {
    if (passed <= follower_lives) hold.pulled({.after = after, .follower = 1}, Instant{1} + passed);
    if (!hold.holds(state, space, Instant{1} + passed)) return passed;
  }
}

TEST(HistoryHoldTest, WaitsALimitedTimeAndOnlyForAFollowerThatItCanHelp) {
  using enum HistoryHold::Space;
  const Duration always = std::chrono::hours(1);
  EXPECT_EQ(held_for(20, unhurried, always), HistoryHold::hold_max);
  EXPECT_EQ(held_for(20, awaited, always), HistoryHold::awaited_hold_max);
  EXPECT_EQ(held_for(20, unhurried, {}), HistoryHold::silence_max + std::chrono::seconds(1));
  EXPECT_EQ(held_for(49, unhurried, always), Duration()) << "it has caught up";
  EXPECT_EQ(held_for(8, unhurried, always), Duration()) << "its history is gone already";
}

TEST(HistoryHoldTest, WaitsForAComparisonThatHasMissedItsRevisionTwice) {
  using enum HistoryHold::Space;
  kv::State state;
  state.revision = state.compact_revision = 50;
  state.cleaned_revision = state.clean_next_revision = 10;
  HistoryHold hold;
  const auto holds_after_comparing = [&](kv::Revision revision, int second) {
    const Instant now = Instant{1} + std::chrono::seconds(second);
    hold.compared({"", revision, 1, 1}, state, now);
    return hold.holds(state, unhurried, now);
  };
  EXPECT_FALSE(holds_after_comparing(9, 0));
  EXPECT_FALSE(holds_after_comparing(10, 1)) << "no miss";
  EXPECT_FALSE(holds_after_comparing(9, 31)) << "compactions are rare";
  EXPECT_TRUE(holds_after_comparing(9, 32));
  EXPECT_TRUE(holds_after_comparing(9, 41));
  EXPECT_FALSE(hold.holds(state, awaited, Instant{1} + std::chrono::seconds(41)));
  EXPECT_FALSE(holds_after_comparing(10, 42)) << "a miss does not prolong a hold";
}

}  // namespace
}  // namespace aspen::replica
