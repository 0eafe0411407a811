// Single scripted faults in an otherwise calm cluster: when the leader is replaced, and when not.
// Each run also passes all the checks of a random run.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <functional>

#include "tests/sim/core/replica.h"
#include "tests/sim/core/world.h"

namespace aspen::sim::core {
namespace {

// The election timeout is 1 s and the heartbeat interval 100 ms.
class Scenario {
 public:
  Scenario(const Plan& plan, const RunOptions& options)
      : world(plan, options), dice(world.stream("scenario")) {}

  // Tells the first `count` followers, at different times, that the leader is down.
  void report_down(std::size_t count, Time spread) {
    for (std::size_t i = 1; i <= count; ++i) {
      world.report_down((leader + i) % world.nodes(), leader, dice.below(spread));
    }
  }
  Cut isolate_leader() {
    Cut cut{};
    cut.fill(static_cast<std::uint8_t>(1U << leader));
    cut[leader] = 0x7f;
    world.cut(cut);
    return cut;
  }
  bool replaced_within(Time limit) {
    return world.run_until(world.now() + limit, [this] { return world.led() > term; });
  }
  void expect_same_term() {
    world.run_for(3 * second);
    for (std::size_t i = 0; i < world.nodes(); ++i) EXPECT_EQ(world.replica(i).soft().term, term);
  }

  World world;
  Dice dice;
  std::size_t leader = 0;
  Term term;
};

void for_each_scenario(const std::function<void(Scenario&)>& script) {
  for (std::uint64_t seed = 1; seed <= 24; ++seed) {
    SCOPED_TRACE(seed);
    const RunOptions options{seed, Profile::calm, second};
    Plan plan(options);
    plan.nodes = 3 + 2 * (seed % 3);
    Scenario s(plan, options);
    const Report report = s.world.run([&] {
      ASSERT_TRUE(s.replaced_within(20 * second));
      s.world.run_for(second + s.dice.below(second));
      s.leader = s.world.leader().value();
      s.term = s.world.replica(s.leader).soft().term;
      script(s);
    });
    ASSERT_FALSE(report.failed()) << report.violation();
  }
}

TEST(Failover, DeadLeaderIsReplacedAtOnce) {
  for_each_scenario([](Scenario& s) {
    s.world.replica(s.leader).crash();
    s.world.run_for(20 * millisecond);  // its last messages arrive
    s.report_down(s.world.nodes() - 1, 50 * millisecond);
    EXPECT_TRUE(s.replaced_within(s.world.nodes() == 3 ? 60 * millisecond : 300 * millisecond));
  });
}

// Reports at the same instant are the worst case for split votes.
TEST(Failover, SplitVoteDoesNotCostAnElectionTimeout) {
  for_each_scenario([](Scenario& s) {
    s.world.replica(s.leader).crash();
    s.world.run_for(20 * millisecond);
    s.report_down(s.world.nodes() - 1, 1);
    EXPECT_TRUE(s.replaced_within(300 * millisecond));
  });
}

TEST(Failover, LiveLeaderBehindARejectingFirewallIsReplacedSafely) {
  for_each_scenario([](Scenario& s) {
    const Cut cut = s.isolate_leader();
    s.report_down(s.world.nodes() - 1, 50 * millisecond);
    EXPECT_TRUE(s.replaced_within(300 * millisecond));
    EXPECT_EQ(s.world.replica(s.leader).soft().role, raft::RoleState::leader);
    s.world.run_for(3 * second);
    s.world.join(cut);
  });
}

TEST(Failover, FalseReportsToAMinorityBeginNoTerm) {
  for_each_scenario([](Scenario& s) {
    for (int i = 0; i < 20; ++i) s.report_down(s.world.nodes() / 2, 2 * second);
    s.expect_same_term();
    EXPECT_GT(s.world.report().counters[Site::leader_reported_down], 10U);
  });
}

TEST(Failover, ShortCutBeginsNoTerm) {
  for_each_scenario([](Scenario& s) {
    const Cut cut = s.isolate_leader();
    for (std::size_t i = 0; i < s.world.nodes(); ++i) {
      if (i != s.leader) s.world.replica(i).link(s.leader, false);
    }
    s.report_down(s.world.nodes() / 2, 50 * millisecond);
    s.world.run_for(600 * millisecond);
    s.world.join(cut);
    s.expect_same_term();
  });
}

TEST(Failover, SlowLeaderBeginsNoTerm) {
  for_each_scenario([](Scenario& s) {
    s.world.replica(s.leader).pause(600 * millisecond);
    s.report_down(s.world.nodes() / 2, 50 * millisecond);
    s.expect_same_term();
  });
}

}  // namespace
}  // namespace aspen::sim::core
