// Goal: a member whose state may lie behind what it once said answers nobody from it, and says so;
// clients take another one.
#include <gtest/gtest.h>

#include "node/kv/command.h"
#include "node/replica/driver/raft_actor.h"
#include "node/replica/errors.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class StaleState : public testing::Test {
 protected:
  void SetUp() override {
    cluster.init();
    put(50);
    leader = cluster.leader().value();
    ASSERT_TRUE(cluster.run_until([this] { return member().get_local("key").has_value(); }));
  }
  SimNode& member() { return cluster.at((leader + 1) % 3); }

  void put(int count) {
    for (int i = 0; i < count; ++i) {
      const auto answer = cluster.at(0).put("key", "value", seconds(10));
      ASSERT_TRUE(cluster.run_until([&] { return done(answer); }));
    }
  }
  // The first answer from the member's own state, and its revision.
  kv::Revision first_answer() {
    std::optional<kv::Revision> revision;
    EXPECT_TRUE(cluster.run_until([&] {
      const Result<ReadReply> read = member().get_local("key");
      if (read) revision = read->header.revision;
      return revision.has_value();
    }));
    return revision.value_or(0);
  }

  SimCluster cluster{3};
  std::size_t leader = 0;
};

TEST_F(StaleState, AMemberThatStartsAgainDoesNotGoBack) {
  const kv::Revision before = member().get_local("key")->header.revision;
  member().crash(0);  // nothing of the state was flushed
  put(10);
  member().start();
  EXPECT_GE(first_answer(), before);
  EXPECT_TRUE(cluster.run_until([this] { return member().health.last.ready; }));
}

TEST_F(StaleState, WithoutALeaderNobodyKnowsWhatWasCommitted) {
  for (const auto& node : cluster.nodes) node->crash(0);
  member().start();
  cluster.run_for(seconds(10));
  EXPECT_EQ(member().get_local("key").error(), error_stale_without_leader);
  EXPECT_FALSE(member().health.last.ready);
  cluster.at(leader).start();
  EXPECT_EQ(first_answer(), 51);
}

// Whoever had the data goes on serving it, as etcd does.
TEST_F(StaleState, AMemberThatLosesTheOthersGoesOnAnswering) {
  cluster.isolate(member().index);
  cluster.run_for(seconds(30));
  EXPECT_TRUE(member().get_local("key").has_value());
  EXPECT_FALSE(member().health.last.ready);
}

TEST_F(StaleState, ARestartOfTheReplicaAloneKeepsTheState) {
  cluster.isolate(member().index);
  member().log_faults.full = true;
  put(1);
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([this] { return member().system->snapshot().at(0).restarts > 0; }));
  cluster.isolate(member().index);
  member().log_faults.full = false;
  ASSERT_TRUE(cluster.run_until([this] { return member().view().running; }));
  EXPECT_TRUE(member().get_local("key").has_value());
}

class IgnoredEvents final : public WatchSink {
 public:
  void deliver(std::vector<WatchMessage>&&) noexcept override {}
  void end(const Error&) noexcept override {}
};

// Method: the request waits for the restarted member's leader, and the watch is opened in the very
// call that delivers its answer.
template <class Request>
void expect_watch_after(SimCluster& cluster, SimNode& node, Request request) {
  node.crash(0);
  node.start();
  std::optional<Code> opened;
  node.raft.ask_from_outside(std::move(request), [&](Result<typename Request::Reply>&& answer) {
    EXPECT_TRUE(answer.has_value());
    node.raft.ask_from_outside(
        OpenWatches{std::make_shared<IgnoredEvents>()},
        [&](Result<WatchesOpened>&& watch) { opened = watch ? Code::ok : watch.error().code; });
  });
  ASSERT_TRUE(cluster.run_until([&] { return opened.has_value(); }));
  EXPECT_EQ(opened, Code::ok);
}

TEST_F(StaleState, AMemberThatAcknowledgedAWriteAcceptsAWatch) {
  const Bytes put(kv::encode_request(kv::PutRequest{"key", "new"}));
  expect_watch_after(cluster, member(), Propose{put, cluster.world.now() + seconds(10)});
}

TEST_F(StaleState, AMemberThatAnsweredALinearizableReadAcceptsAWatch) {
  expect_watch_after(cluster, member(), Read{MembersRead{}, cluster.world.now() + seconds(10)});
}

TEST_F(StaleState, ALoneVoterCatchesUpWithItself) {
  SimCluster alone(1);
  alone.init();
  SimNode& node = alone.at(0);
  const auto answer = node.put("key", "value", seconds(5));
  ASSERT_TRUE(alone.run_until([&] { return done(answer); }));
  node.crash(0);
  node.start();
  ASSERT_TRUE(alone.run_until([&] { return node.get_local("key").has_value(); }));
  EXPECT_EQ(node.get_local("key")->header.revision, 2);
}

}  // namespace
}  // namespace aspen::replica
