#include "node/replica/state/lease_clock.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <vector>

#include "node/base/prng.h"

namespace aspen::replica {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

Instant at(Duration since_start) {
  return Instant{1} + since_start;
}

LeaseNews news(std::uint64_t clock_ms, std::uint64_t commands,
               std::optional<std::uint64_t> first_end_ms = std::nullopt) {
  return {clock_ms, commands, first_end_ms};
}

void pass(LeaseClock& clock, Duration from, Duration to, bool has_leader = true) {
  for (Duration now = from; now <= to; now += milliseconds(10)) clock.look(at(now), has_leader);
}

TEST(LeaseClockTest, ItPassesWhileThereIsALeader) {
  LeaseClock clock;
  pass(clock, seconds(0), seconds(5));
  EXPECT_EQ(clock.ms(), 5000U);
  pass(clock, seconds(5), seconds(60), false);
  EXPECT_EQ(clock.ms(), 5000U);
  pass(clock, seconds(60), seconds(61));
  EXPECT_EQ(clock.ms(), 6000U);
}

TEST(LeaseClockTest, ItStopsWhenTheLeaderIsSilentOrTheLogIsStuck) {
  LeaseClock clock(seconds(1));
  Duration now{};
  const auto ms_after_ten_seconds = [&](bool hears_leader, Index last) {
    for (const Duration end = now + seconds(10); now < end; now += milliseconds(10)) {
      if (hears_leader) clock.heard_leader(at(now));
      clock.check_progress(at(now), last);
      clock.look(at(now), true);
    }
    return clock.ms();
  };
  EXPECT_EQ(ms_after_ten_seconds(true, Index(0)), 9'990U);
  EXPECT_EQ(ms_after_ten_seconds(false, Index(0)), 10'490U);
  EXPECT_EQ(ms_after_ten_seconds(true, Index(5)), 11'490U);
  clock.applied(Index(1), {});
  EXPECT_EQ(ms_after_ten_seconds(true, Index(5)), 12'500U);
  clock.applied(Index(5), {});
  EXPECT_EQ(ms_after_ten_seconds(true, Index(5)), 22'500U);
}

TEST(LeaseClockTest, ItStandsStillWhileTheClusterIsNoPrimary) {
  LeaseClock clock;
  clock.lead(Index(1));
  pass(clock, seconds(0), seconds(5));
  clock.applied(Index(1), {4000, 1, std::nullopt, true});
  pass(clock, seconds(5), seconds(60));
  clock.applied(Index(2), news(4000, 2, 5000));
  EXPECT_EQ(clock.ms(), 4000U);
  pass(clock, seconds(60), seconds(61));
  EXPECT_EQ(clock.ms(), 5000U);
}

TEST(LeaseClockTest, APausedProcessLosesTheTimeThatItDidNotSee) {
  LeaseClock clock;
  clock.look(at(seconds(0)), true);
  clock.look(at(seconds(60)), true);
  EXPECT_EQ(clock.ms(), 1000U);
}

TEST(LeaseClockTest, WhoDoesNotLeadTakesOverWhatItAppliesEvenIfThatIsEarlier) {
  LeaseClock clock;
  pass(clock, seconds(0), seconds(9));
  clock.applied(Index(5), news(3000, 1));
  EXPECT_EQ(clock.ms(), 3000U);
  pass(clock, seconds(9), seconds(10));
  clock.applied(Index(6), news(3000, 1));  // of something else
  EXPECT_EQ(clock.ms(), 4000U);
}

TEST(LeaseClockTest, WhatPassedBeforeItTookOverTheTimeDoesNotCountOnTop) {
  LeaseClock clock;
  clock.look(at(seconds(0)), true);
  clock.applied(Index(5), news(3000, 1));  // 900 ms later, after a pause
  clock.look(at(milliseconds(900)), true);
  EXPECT_EQ(clock.ms(), 3000U);
  clock.look(at(milliseconds(1000)), true);
  EXPECT_EQ(clock.ms(), 3100U);
}

TEST(LeaseClockTest, ALeaderSaysTheTimeWhenItHasAppliedWhatOthersSaid) {
  LeaseClock clock;
  clock.applied(Index(5), news(3000, 1));
  clock.lead(Index(7));
  EXPECT_FALSE(clock.rules());
  clock.applied(Index(7), news(8000, 2));
  EXPECT_TRUE(clock.rules());
  EXPECT_EQ(clock.ms(), 8000U);
  // What it said itself comes back later, and does not set it back.
  pass(clock, seconds(0), seconds(1));
  clock.applied(Index(8), news(8500, 3));
  EXPECT_EQ(clock.ms(), 9000U);
  clock.follow();
  EXPECT_FALSE(clock.rules());
}

TEST(LeaseClockTest, TheLogHearsOfItWhenALeaseEndsAndNowAndThen) {
  LeaseClock clock;
  clock.lead(Index(1));
  clock.applied(Index(1), news(1, 1, 4000));
  pass(clock, seconds(0), milliseconds(3990));
  EXPECT_FALSE(clock.due(at(seconds(4))));
  pass(clock, milliseconds(3990), milliseconds(4000));
  EXPECT_TRUE(clock.due(at(seconds(4))));
  clock.proposed(at(seconds(4)));
  EXPECT_FALSE(clock.due(at(milliseconds(4500))));
  EXPECT_TRUE(clock.due(at(seconds(5)))) << "it was lost";
  clock.applied(Index(2), news(4001, 2, 60'000));
  EXPECT_FALSE(clock.due(at(seconds(5))));
  pass(clock, seconds(4), seconds(15));
  EXPECT_TRUE(clock.due(at(seconds(15)))) << "a member that starts again would lose it";
  clock.applied(Index(3), news(15'001, 3));
  EXPECT_FALSE(clock.due(at(seconds(60)))) << "there is no lease";
}

TEST(LeaseClockTest, OtherWritesHaveTimeWhileMoreLeasesEndThanOneCommandEnds) {
  LeaseClock clock;
  clock.lead(Index(1));
  clock.applied(Index(1), news(1, 1, 1000));
  pass(clock, seconds(0), milliseconds(1000));
  ASSERT_TRUE(clock.due(at(milliseconds(1000))));
  clock.proposed(at(milliseconds(1000)));
  pass(clock, milliseconds(1010), milliseconds(1090));
  clock.applied(Index(9), news(1001, 2, 1000));  // others ended at the same time, and some wrote
  const milliseconds rested = milliseconds(1100) + LeaseClock::rests_per_end * milliseconds(100);
  pass(clock, milliseconds(1100), rested - milliseconds(10));
  EXPECT_FALSE(clock.due(at(rested - milliseconds(10))));
  pass(clock, rested, rested);
  EXPECT_TRUE(clock.due(at(rested))) << "it took 100 ms";
  clock.proposed(at(rested));
  clock.applied(Index(10), news(static_cast<std::uint64_t>(rested.count()) + 1, 3, 1000));
  pass(clock, rested + milliseconds(100), rested + milliseconds(100));
  EXPECT_TRUE(clock.due(at(rested + milliseconds(100)))) << "nobody else writes";
}

// Three nodes, leaders that change, die and start again, and commands that are applied late: nobody
// says that a lease has ended before its time has passed for everybody.
TEST(LeaseClockTest, NoLeaderEndsALeaseEarly) {
  struct Said {
    std::uint64_t clock_ms = 0;
    std::uint64_t commands = 0;
  };
  struct Node {
    LeaseClock clock;
    std::size_t applied = 0;  // of the log
    std::uint64_t base = 0;
  };
  constexpr std::uint64_t lease_ms = 5000;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Prng dice(seed);
    std::vector<Said> log = {{0, 0}};
    std::array<Node, 3> nodes;
    std::size_t leader = 0;
    bool held = false;
    Duration renewed{0};
    std::uint64_t ends_ms = 0;
    nodes[0].clock.lead(Index(0));
    for (Duration now{0}; now < seconds(60); now += milliseconds(10)) {
      for (Node& node : nodes) {
        node.clock.look(at(now), true);
        const bool slow = &node != &nodes[leader] && dice.below(10) != 0;
        if (slow) continue;
        node.applied = log.size() - 1;
        node.clock.applied(Index(node.applied), news(log[node.applied].clock_ms,
                                                     node.base + log[node.applied].commands));
      }
      if (dice.below(300) == 0) {
        nodes[leader].clock.follow();
        leader = dice.below(3);
        nodes[leader].clock.lead(Index(log.size() - 1));
      }
      if (dice.below(500) == 0) {  // it starts again, from what was applied
        const std::size_t who = dice.below(3);
        const std::size_t applied = nodes[who].applied;
        nodes[who] = Node{LeaseClock(), applied, nodes[who].base + 1};
        if (who == leader) nodes[who].clock.lead(Index(log.size() - 1));
      }
      if (!nodes[leader].clock.rules() || dice.below(20) != 0) continue;
      const std::uint64_t clock_ms = std::max(log.back().clock_ms, nodes[leader].clock.ms());
      log.push_back({clock_ms, log.back().commands + 1});
      if (held && ends_ms <= clock_ms) {
        ASSERT_GE(now - renewed, milliseconds(lease_ms)) << "seed " << seed;
        held = false;
      } else if (!held || dice.below(4) == 0) {
        held = true;
        renewed = now;
        ends_ms = clock_ms + lease_ms;
      }
    }
  }
}

}  // namespace
}  // namespace aspen::replica
