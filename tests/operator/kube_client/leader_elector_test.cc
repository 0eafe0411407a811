// Candidates for one lease on one machine's time that the test moves.
#include "operator/kube/leader_elector.h"

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "tests/operator/kube_client/lease_server.h"

namespace aspen::kube {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Fate = LeaseServer::Fate;

constexpr const char* path =
    "/apis/coordination.k8s.io/v1/namespaces/aspen-system/leases/aspen-operator";

// One process.
struct Process {
  Process(ManualClock& shared, LeaseServer& server, const std::string& name)
      : clock(shared), sleeper(shared), identity(name) {
    transport.always = [this, &server](const KubeRequest& request) -> Result<KubeReply> {
      if (cut_off) return fail(Code::timed_out, "silent");
      if (hanging > 0) {
        --hanging;
        clock.advance(request.timeout);
        return fail(Code::timed_out, "silent");
      }
      return server.serve(request);
    };
    elector = std::make_unique<LeaderElector>(
        LeaderElector::Ports{api, clock, sleeper, log, telemetry, Prng(name.size())},
        LeaderElector::Candidate{{"aspen-system", "aspen-operator"}, name, {}},
        LeaderElector::Callbacks{[this] { ++started; }, [this] { ++lost; }});
    next = clock.now();
  }
  // Its step, if it is due.
  void tick() {
    if (clock.now() < next) return;
    const Duration wait = elector->step({});
    next = clock.now() + wait;
  }

  ManualClock& clock;
  ManualSleeper sleeper;
  CountingTelemetry telemetry;
  ScriptedTransport transport;
  KubeApi api{KubeApi::Ports{transport, clock, sleeper, telemetry}};
  NullLog log;
  std::string identity;
  bool cut_off = false;
  int hanging = 0;  // so many calls take all the time they have
  int started = 0;
  int lost = 0;
  Instant next;
  std::unique_ptr<LeaderElector> elector;
};

class LeaderElectorTest : public testing::Test {
 protected:
  // Ticks until the time has passed.
  void pass(Duration time, const std::vector<Process*>& processes) {
    const Instant end = clock_.now() + time;
    while (clock_.now() < end) {
      for (Process* process : processes) process->tick();
      clock_.advance(milliseconds(100));
    }
  }
  std::string holder() {
    const Json* lease = server_.find(path);
    return lease == nullptr ? "" : lease->at("spec").at("holderIdentity").get<std::string>();
  }
  ManualClock clock_;
  LeaseServer server_;
};

TEST_F(LeaderElectorTest, TheFirstMakesTheLeaseAndRenewsIt) {
  Process one(clock_, server_, "one");
  one.tick();
  EXPECT_TRUE(one.elector->leads());
  EXPECT_EQ(one.started, 1);
  const Json spec = server_.find(path)->at("spec");
  EXPECT_EQ(spec.at("holderIdentity"), "one");
  EXPECT_EQ(spec.at("leaseDurationSeconds"), 15);
  EXPECT_EQ(spec.at("leaseTransitions"), 0);
  pass(seconds(60), {&one});
  EXPECT_TRUE(one.elector->leads());
  EXPECT_EQ(one.started, 1);
  const Json later = server_.find(path)->at("spec");
  EXPECT_EQ(later.at("acquireTime"), spec.at("acquireTime"));
  EXPECT_GT(later.at("renewTime").get<std::string>(), spec.at("renewTime").get<std::string>());
  EXPECT_EQ(one.telemetry.value("aspen_operator_leader_election_master_status name=aspen-operator"),
            1);
}

TEST_F(LeaderElectorTest, TheSecondWaitsWhileTheFirstRenews) {
  Process one(clock_, server_, "one");
  Process second(clock_, server_, "second");
  pass(seconds(120), {&one, &second});
  EXPECT_TRUE(one.elector->leads());
  EXPECT_FALSE(second.elector->leads());
  EXPECT_EQ(second.started, 0);
}

// By when the record changed last, and not by the times in it, which another clock wrote.
TEST_F(LeaderElectorTest, ALeaseExpiresByTheObserversOwnTime) {
  server_.edit(path, [](Json& lease) {
    lease = {{"metadata", {{"name", "aspen-operator"}, {"namespace", "aspen-system"}}},
             {"spec",
              {{"holderIdentity", "dead"},
               {"leaseDurationSeconds", 15},
               {"leaseTransitions", 4},
               {"renewTime", "1999-01-01T00:00:00.000000Z"}}}};
  });
  Process one(clock_, server_, "one");
  pass(seconds(14), {&one});
  EXPECT_FALSE(one.elector->leads()) << "a clock that is behind is no reason";
  pass(seconds(5), {&one});
  EXPECT_TRUE(one.elector->leads());
  EXPECT_EQ(server_.find(path)->at("spec").at("leaseTransitions"), 5);
}

TEST_F(LeaderElectorTest, AHolderWithLongerTermsHasARightToThem) {
  server_.edit(path, [](Json& lease) {
    lease = {{"metadata", {{"name", "aspen-operator"}, {"namespace", "aspen-system"}}},
             {"spec", {{"holderIdentity", "slow"}, {"leaseDurationSeconds", 60}}}};
  });
  Process one(clock_, server_, "one");
  pass(seconds(55), {&one});
  EXPECT_FALSE(one.elector->leads());
  pass(seconds(10), {&one});
  EXPECT_TRUE(one.elector->leads());
}

// The API server refuses a larger count, and nobody would ever lead again.
TEST_F(LeaderElectorTest, TheCountOfTransitionsStaysWithin32Bits) {
  server_.edit(path, [](Json& lease) {
    lease = {{"metadata", {{"name", "aspen-operator"}, {"namespace", "aspen-system"}}},
             {"spec", {{"leaseTransitions", INT32_MAX}}}};
  });
  Process one(clock_, server_, "one");
  pass(seconds(1), {&one});
  ASSERT_TRUE(one.elector->leads());
  EXPECT_EQ(server_.find(path)->at("spec").at("leaseTransitions"), INT32_MAX);
}

TEST_F(LeaderElectorTest, RenewsALeaseWhoseRecordCameBackMalformed) {
  Process one(clock_, server_, "one");
  one.transport.always = [](const KubeRequest&) {
    return reply_of(200, {{"metadata", {{"resourceVersion", "1"}}}, {"spec", 7}});
  };
  pass(seconds(30), {&one});
  EXPECT_TRUE(one.elector->leads());
  EXPECT_EQ(Json::parse(one.transport.sent.back().body)["spec"]["holderIdentity"], "one");
  one.elector->release({});
  EXPECT_EQ(Json::parse(one.transport.sent.back().body)["spec"]["holderIdentity"], "");
}

TEST_F(LeaderElectorTest, ACutOffHolderLosesBeforeAnotherBegins) {
  Process one(clock_, server_, "one");
  Process second(clock_, server_, "second");
  pass(seconds(5), {&one, &second});
  ASSERT_TRUE(one.elector->leads());
  one.cut_off = true;
  const Instant cut = clock_.now();
  while (second.started == 0 && clock_.now() - cut < Duration(seconds(60))) {
    ASSERT_FALSE(one.elector->leads() && second.elector->leads());
    pass(milliseconds(100), {&one, &second});
  }
  EXPECT_EQ(second.started, 1);
  EXPECT_EQ(one.lost, 1);
  EXPECT_LT(clock_.now() - cut, Duration(seconds(20)));
  one.cut_off = false;
  pass(seconds(30), {&one, &second});
  EXPECT_FALSE(one.elector->leads()) << "it waits for its turn like everybody";
  second.elector->release({});
  pass(seconds(3), {&one});
  EXPECT_TRUE(one.elector->leads());
}

// A busy machine or a slow server costs a lonely operator no more than its own time.
TEST_F(LeaderElectorTest, AHolderThatNobodyReplacedGoesOnAtOnce) {
  Process one(clock_, server_, "one");
  pass(seconds(5), {&one});
  ASSERT_TRUE(one.elector->leads());
  one.cut_off = true;
  pass(seconds(60), {&one});
  EXPECT_EQ(one.lost, 1);
  EXPECT_FALSE(one.elector->leads());
  one.cut_off = false;
  pass(seconds(3), {&one});
  EXPECT_TRUE(one.elector->leads());
  EXPECT_EQ(one.started, 2);
  EXPECT_EQ(server_.find(path)->at("spec").at("leaseTransitions"), 0);
}

TEST_F(LeaderElectorTest, TheNextProcessOfAPodGoesOnWithItsLease) {
  Process one(clock_, server_, "pod_uid");
  pass(seconds(5), {&one});
  ASSERT_TRUE(one.elector->leads());
  Process next(clock_, server_, "pod_uid");
  pass(milliseconds(100), {&next});
  EXPECT_TRUE(next.elector->leads());
}

TEST_F(LeaderElectorTest, AShortOutageCostsNothing) {
  Process one(clock_, server_, "one");
  pass(seconds(5), {&one});
  one.cut_off = true;
  pass(seconds(6), {&one});
  one.cut_off = false;
  pass(seconds(20), {&one});
  EXPECT_TRUE(one.elector->leads());
  EXPECT_EQ(one.lost, 0);
}

TEST_F(LeaderElectorTest, TwoCallsThatHangCostNothing) {
  Process one(clock_, server_, "one");
  pass(seconds(5), {&one});
  ASSERT_TRUE(one.elector->leads());
  one.hanging = 2;
  pass(seconds(30), {&one});
  EXPECT_EQ(one.hanging, 0);
  EXPECT_EQ(one.lost, 0);
  EXPECT_TRUE(one.elector->leads());
}

TEST_F(LeaderElectorTest, AServerThatRefusesEightTimesCostsNothing) {
  Process one(clock_, server_, "one");
  pass(seconds(5), {&one});
  int left = 8;
  server_.fate = [&left](const KubeRequest&) {
    return left > 0 && left-- > 0 ? Fate::refused : Fate::answered;
  };
  pass(seconds(30), {&one});
  EXPECT_EQ(left, 0);
  EXPECT_EQ(one.lost, 0);
}

// The renewal was done and its answer lost: the next one conflicts with oneself.
TEST_F(LeaderElectorTest, ALostAnswerIsNoLostLease) {
  Process one(clock_, server_, "one");
  pass(seconds(5), {&one});
  int left = 1;
  server_.fate = [&left](const KubeRequest& request) {
    const bool lose = request.method == KubeMethod::put && left > 0;
    if (lose) --left;
    return lose ? Fate::answer_lost : Fate::answered;
  };
  pass(seconds(30), {&one});
  EXPECT_EQ(left, 0);
  EXPECT_EQ(one.lost, 0);
  EXPECT_TRUE(one.elector->leads());
  server_.edit(path, [](Json& lease) { lease["metadata"]["labels"]["touched"] = "yes"; });
  pass(seconds(10), {&one});
  EXPECT_TRUE(one.elector->leads()) << "someone's label is no reason either";
  EXPECT_EQ(server_.find(path)->at("metadata").at("labels").at("touched"), "yes");
}

TEST_F(LeaderElectorTest, ALostAnswerOfTheFirstWriteIsMadeUpFor) {
  server_.fate = [](const KubeRequest& request) {
    return request.method == KubeMethod::post ? Fate::answer_lost : Fate::answered;
  };
  Process one(clock_, server_, "one");
  pass(seconds(10), {&one});
  EXPECT_TRUE(one.elector->leads());
  EXPECT_EQ(one.started, 1);
}

TEST_F(LeaderElectorTest, AnotherHolderOrNoLeaseIsALostOne) {
  Process one(clock_, server_, "one");
  pass(seconds(20), {&one});
  ASSERT_TRUE(one.elector->leads());
  server_.edit(path, [](Json& lease) { lease["spec"]["holderIdentity"] = "thief"; });
  pass(seconds(5), {&one});
  EXPECT_EQ(one.lost, 1);
  EXPECT_FALSE(one.elector->leads());
  pass(seconds(20), {&one});
  ASSERT_TRUE(one.elector->leads()) << "the thief did not renew it";
  server_.erase(path);
  pass(seconds(5), {&one});
  EXPECT_EQ(one.lost, 2);
  EXPECT_EQ(one.started, 3) << "it makes the lease anew";
}

TEST_F(LeaderElectorTest, AReleasedLeaseIsTakenAtOnce) {
  Process one(clock_, server_, "one");
  Process second(clock_, server_, "second");
  pass(seconds(5), {&one, &second});
  one.elector->release({});
  EXPECT_FALSE(one.elector->leads());
  EXPECT_EQ(holder(), "");
  pass(seconds(3), {&second});
  EXPECT_TRUE(second.elector->leads());
  EXPECT_EQ(one.lost, 0) << "it was given, not lost";
}

// The answer came when the lease was worth nothing any more.
TEST_F(LeaderElectorTest, ALateAnswerMakesNoLeader) {
  Process one(clock_, server_, "one");
  server_.fate = [this](const KubeRequest& request) {
    if (request.method == KubeMethod::post) clock_.advance(seconds(11));
    return Fate::answered;
  };
  one.tick();
  EXPECT_EQ(one.started, 0);
  EXPECT_FALSE(one.elector->leads());
}

// Three processes, random failures of the server and the network: never two at a time.
TEST_F(LeaderElectorTest, NeverTwoLead) {
  int elections = 0;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Prng prng(seed);
    LeaseServer server;
    server.fate = [&prng](const KubeRequest&) {
      const auto drawn = prng.below(20);
      if (drawn == 0) return Fate::refused;
      if (drawn == 1) return Fate::answer_lost;
      return drawn == 2 ? Fate::never_arrives : Fate::answered;
    };
    std::array<std::unique_ptr<Process>, 3> processes;
    for (std::size_t i = 0; i < processes.size(); ++i) {
      processes[i] = std::make_unique<Process>(clock_, server, std::string(i + 1, 'p'));
    }
    for (int i = 0; i < 6'000; ++i) {
      int leaders = 0;
      for (auto& process : processes) {
        if (prng.chance(1, 300)) process->cut_off = !process->cut_off;
        process->tick();
        if (prng.chance(1, 1000)) {
          // The process ended, and another is started.
          const std::string name = process->identity + "+";
          elections += process->started;
          process = std::make_unique<Process>(clock_, server, name);
        }
        leaders += process->elector->leads() ? 1 : 0;
      }
      ASSERT_LE(leaders, 1) << "at " << i;
      clock_.advance(milliseconds(100));
    }
    for (const auto& process : processes) elections += process->started;
  }
  EXPECT_GT(elections, 30);
}

}  // namespace
}  // namespace aspen::kube
