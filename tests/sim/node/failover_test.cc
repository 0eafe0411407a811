// Single scripted faults in an otherwise calm cluster of whole nodes with default timeouts: when
// the leader is replaced, and what a damaged member reports. Each run also passes all the checks of
// a random run.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "node/api/pipeline/operations.h"
#include "node/api/pipeline/pipeline.h"
#include "tests/sim/dice.h"
#include "tests/sim/node/world.h"

namespace aspen::sim::node {
namespace {

class Scenario {
 public:
  Scenario(const Plan& plan, const RunOptions& options) : world(plan, options) {}

  Host& follower(std::size_t number) { return world.host((leader + 1 + number) % world.nodes()); }
  const std::string& leader_name() { return world.host(leader).name(); }

  // Resets the connections of the first `count` followers to the leader, and rejects their dials.
  enum class Direction : std::uint8_t { to_leader, both };
  void firewall(std::size_t count, Direction direction) {
    for (std::size_t i = 0; i < count; ++i) {
      world.network().reject(follower(i).name(), leader_name());
      if (direction == Direction::both) world.network().reject(leader_name(), follower(i).name());
      world.network().cut(follower(i).name(), leader_name());
    }
  }

  // Submits a request once. The result is set to the time that it took, when it has succeeded.
  template <class Request>
  std::shared_ptr<Time> submit(Host& host, Request request) {
    auto took = std::make_shared<Time>(UINT64_MAX);
    const Time begin = world.now();
    host.pipeline().submit(std::move(request), {Instant{} + to_duration(begin + 5 * second)},
                           [this, took, begin](auto&& reply) {
                             if (reply) *took = world.now() - begin;
                           });
    return took;
  }
  std::shared_ptr<Time> put(Host& host) {
    kv::PutRequest request;
    request.key = "last";  // in the range that the watchers cover
    request.value = foreign_value;
    return submit(host, std::move(request));
  }

  void expect_same_term() {
    world.run_for(4 * second);
    for (std::size_t i = 0; i < world.nodes(); ++i) {
      EXPECT_EQ(world.host(i).view().raft.soft.term, term);
    }
  }

  World world;
  std::size_t leader = 0;
  Term term;
};

void for_each_scenario(const std::function<void(Scenario&)>& script, std::uint64_t first_seed = 1) {
  for (std::uint64_t seed = first_seed; seed < first_seed + 8; ++seed) {
    SCOPED_TRACE(seed);
    const RunOptions options{seed, Profile::calm, second};
    Plan plan(options);
    plan.nodes = seed % 2 == 0 ? 3 : 5;
    Scenario s(plan, options);
    const Report report = s.world.run([&] {
      s.world.run_for(2 * second + Dice(s.world.stream("scenario")).below(second));
      s.leader = s.world.leader().value();
      s.term = s.world.led();
      script(s);
    });
    ASSERT_FALSE(report.failed()) << report.violation();
  }
}

TEST(NodeFailover, RequestsResumeWithin300MsOfTheLeadersDeath) {
  for_each_scenario([](Scenario& s) {
    s.world.host(s.leader).crash(contract::Crash::process, 3 * second);
    for (std::size_t i = 0; i + 1 < s.world.nodes(); ++i) {
      const auto lease = static_cast<kv::LeaseId>(1'000'000 + i);
      const auto write = s.put(s.follower(i));
      const auto grant = s.submit(s.follower(i), kv::LeaseGrantRequest{lease, 2});
      // Of five nodes, three followers can commit before the leader's own disk does. The leader
      // then refuses the lease request once more, and a timer repeats it.
      const Time slack = (s.world.nodes() == 3 ? 20 : 120) * millisecond;
      s.world.after(second, [write, grant, slack] {
        EXPECT_LT(*write, 300 * millisecond);
        EXPECT_LT(*grant, *write + slack);
      });
    }
    s.world.run_for(2 * second);
  });
}

TEST(NodeFailover, PowerLossTakesTheElectionTimeout) {
  for_each_scenario([](Scenario& s) {
    s.world.host(s.leader).crash(contract::Crash::power, 5 * second);
    s.world.run_for(800 * millisecond);
    EXPECT_EQ(s.follower(0).view().raft.soft.term, s.term);
    EXPECT_TRUE(
        s.world.run_until(s.world.now() + 4 * second, [&] { return s.world.led() > s.term; }));
  });
}

// Clients and lease holders go on using the former leader, which believes for a while that it
// leads.
TEST(NodeFailover, LiveLeaderBehindARejectingFirewallIsReplacedSafely) {
  for_each_scenario([](Scenario& s) {
    s.firewall(s.world.nodes() - 1, Scenario::Direction::both);
    const auto write = s.put(s.follower(0));
    s.world.run_for(500 * millisecond);
    EXPECT_LT(*write, 300 * millisecond);
    EXPECT_TRUE(s.world.host(s.leader).leads());
    s.world.run_for(8 * second);
  });
}

TEST(NodeFailover, FirewallAroundAMinorityBeginsNoTerm) {
  for_each_scenario([](Scenario& s) {
    s.firewall(s.world.nodes() / 2, Scenario::Direction::both);
    s.world.run_for(300 * millisecond);
    EXPECT_EQ(s.follower(0).view().raft.soft.leader, NodeId());
    s.expect_same_term();
  });
}

TEST(NodeFailover, FirewallInOneDirectionBeginsNoTerm) {
  for_each_scenario([](Scenario& s) {
    s.firewall(s.world.nodes() - 1, Scenario::Direction::to_leader);
    s.expect_same_term();
  });
}

TEST(NodeFailover, ResetsAndAShortCutBeginNoTerm) {
  for_each_scenario([](Scenario& s) {
    for (std::size_t i = 0; i + 1 < s.world.nodes(); ++i) {
      s.world.network().cut(s.follower(i).name(), s.leader_name());
    }
    s.world.run_for(20 * millisecond);
    s.world.network().part({s.leader_name()});
    s.world.run_for(600 * millisecond);
    s.world.network().open_all();
    s.expect_same_term();
  });
}

TEST(NodeFailover, SlowLeaderBeginsNoTerm) {
  for_each_scenario([](Scenario& s) {
    s.world.host(s.leader).pause(600 * millisecond);
    for (std::size_t i = 0; i + 1 < s.world.nodes(); ++i) {
      s.world.network().cut(s.follower(i).name(), s.leader_name());
    }
    s.expect_same_term();
  });
}

// The damaged state has answered writes that its last progress report does not cover.
TEST(NodeRepair, StatusOfADamagedMemberCoversTheWritesThatItAnswered) {
  const auto answers_under_repair = std::make_shared<std::size_t>(0);
  const auto script = [answers_under_repair](Scenario& s) {
    Host& host = s.follower(0);
    const auto answered = std::make_shared<kv::Revision>(0);
    const auto context = [&s] {
      return pipeline::RequestContext{Instant{} + to_duration(s.world.now() + second)};
    };
    for (int i = 0; i < 300; ++i) {
      if (Dice dice(s.world.stream("damage")); i == 25) host.damage_state(dice);
      kv::PutRequest request;
      request.key = "last";
      request.value = foreign_value;
      host.pipeline().submit(std::move(request), context(), [answered](auto&& reply) {
        if (reply) *answered = std::max(*answered, reply->header.revision);
      });
      s.world.run_for(2 * millisecond);
      pipeline::RequestContext status = context();
      status.operation = pipeline::find_operation("etcdserverpb.Maintenance", "Status");
      const bool under_repair = host.pipeline().health().member.corrupt;
      const auto check = [answers_under_repair, under_repair, floor = *answered](auto&& reply) {
        if (!reply) return;
        EXPECT_GE(reply->header.revision, floor);
        if (under_repair) ++*answers_under_repair;
      };
      host.pipeline().submit(pipeline::GetStatus{}, status, check);
    }
    s.world.run_for(4 * second);
  };
  for_each_scenario(script, 13);  // some of these seeds leave an answered write unreported
  EXPECT_GT(*answers_under_repair, 0U);
}

// A damaged member answers these linearizable requests by itself, and its revision is stale.
TEST(NodeRepair, MemberListAndAlarmsCarryNoStaleRevision) {
  const auto without_revision = std::make_shared<std::size_t>(0);
  for_each_scenario([without_revision](Scenario& s) {
    Host& host = s.follower(0);
    Dice dice(s.world.stream("damage"));
    host.damage_state(dice);
    for (int i = 0; i < 300; ++i) {
      s.put(s.world.host(s.leader));
      s.world.run_for(2 * millisecond);
      if (!host.pipeline().health().member.corrupt) continue;
      const kv::Revision committed = s.world.host(s.leader).view().revision;
      const auto check = [without_revision, committed](auto&& reply) {
        if (!reply) return;
        if (reply->header.revision == 0) return void(++*without_revision);
        EXPECT_GE(reply->header.revision, committed);
      };
      const pipeline::RequestContext context{Instant{} + to_duration(s.world.now() + second)};
      host.pipeline().submit(pipeline::ListMembers{}, context, check);
      host.pipeline().submit(pipeline::ListAlarms{}, context, check);
    }
    s.world.run_for(4 * second);
  });
  EXPECT_GT(*without_revision, 0U);
}

}  // namespace
}  // namespace aspen::sim::node
