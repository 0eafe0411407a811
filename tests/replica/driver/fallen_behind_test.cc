// A member that knows a leader but does not keep up ends its watches and refuses requests, so that
// its clients move to another member.
#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "node/kv/command.h"
#include "node/replica/errors.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

struct Watcher final : WatchSink {
  void deliver(std::vector<WatchMessage>&&) noexcept override {}
  void end(const Error& why) noexcept override { error = why; }

  std::optional<Error> error;  // that refused or ended the stream
  std::shared_ptr<WatchStream> stream;
};

class FallenBehind : public testing::Test {
 protected:
  FallenBehind() {
    cluster.init();
    leader = cluster.leader().value();
    EXPECT_TRUE(cluster.run_until([this] { return follower().health.last.ready; }));
  }
  SimNode& follower() { return cluster.at((leader + 1) % 3); }

  std::shared_ptr<Watcher> watch(bool needs_leader) {
    auto watcher = std::make_shared<Watcher>();
    follower().raft.ask_from_outside(OpenWatches{watcher, needs_leader},
                                     [watcher](Result<WatchesOpened>&& opened) {
                                       if (!opened) return watcher->end(opened.error());
                                       watcher->stream = std::move(opened->stream);
                                     });
    EXPECT_TRUE(cluster.run_until([&] { return watcher->stream || watcher->error; }));
    watchers.push_back(watcher);
    return watcher;
  }
  // A stream and its sink own each other.
  void TearDown() override {
    for (const auto& watcher : watchers) watcher->stream.reset();
  }
  void fill_disk(SimNode& node) {
    node.free_bytes = 0;
    cluster.run_for(seconds(1));
  }
  void put() { EXPECT_TRUE(cluster.succeeds(cluster.at(leader).put("key", "value", seconds(5)))); }
  // One that must fail.
  Error write(const kv::Request& request, bool from_client) {
    const auto answer = follower().propose({.request = Bytes(kv::encode_request(request)),
                                            .deadline = cluster.world.now() + seconds(5),
                                            .from_client = from_client});
    EXPECT_FALSE(cluster.succeeds(answer));
    return answer->value().error();
  }
  void await_ready() {
    EXPECT_TRUE(cluster.run_until([this] { return follower().health.last.ready; }));
  }

  SimCluster cluster{3};
  std::size_t leader = 0;
  std::vector<std::shared_ptr<Watcher>> watchers;
};

TEST_F(FallenBehind, AFullFollowerEndsAndRefusesWatchesUntilItCatchesUp) {
  const auto strict = watch(true);
  const auto tolerant = watch(false);
  fill_disk(follower());
  put();
  const Instant missed = cluster.world.now();
  ASSERT_TRUE(cluster.run_until([&] { return strict->error.has_value(); }));
  EXPECT_EQ(strict->error, error_fallen_behind);
  EXPECT_LT(cluster.world.now() - missed, seconds(12));
  EXPECT_EQ(watch(true)->error, error_fallen_behind);
  EXPECT_EQ(watch(false)->error, error_fallen_behind);
  EXPECT_EQ(tolerant->error, error_fallen_behind);

  follower().free_bytes = UINT64_MAX;
  await_ready();
  const auto later = watch(true);
  cluster.run_for(seconds(30));
  EXPECT_EQ(later->error, std::nullopt);
}

TEST_F(FallenBehind, LinearizableReadsAreRefusedAtOnceUntilAWriteSucceeds) {
  fill_disk(follower());
  put();
  cluster.run_for(seconds(30));
  const auto refused = follower().get("key", seconds(5));
  cluster.run_for(milliseconds(1));
  ASSERT_TRUE(refused->has_value());
  EXPECT_EQ((*refused)->error(), error_fallen_behind);
  EXPECT_TRUE(follower().get_local("key").has_value());

  follower().free_bytes = UINT64_MAX;
  ASSERT_TRUE(cluster.run_until([this] { return !follower().view().disk_full; }));
  ASSERT_TRUE(cluster.succeeds(follower().put("key", "new", seconds(5))));
  EXPECT_TRUE(cluster.succeeds(follower().get("key", seconds(5))));
}

TEST_F(FallenBehind, WritesOfClientsAreSentElsewhereUnlessNoMemberHasSpaceForThem) {
  fill_disk(follower());
  put();
  cluster.run_for(seconds(12));
  EXPECT_EQ(write(kv::PutRequest{"key", "new"}, true), error_fallen_behind);
  EXPECT_EQ(write(kv::DeleteRangeRequest{"key", ""}, true), error_fallen_behind);
  EXPECT_EQ(cluster.at(leader).get_local("key")->header.revision, 2);
  EXPECT_NE(write(kv::DeleteRangeRequest{"key", ""}, false), error_fallen_behind);

  fill_disk(cluster.at((leader + 2) % 3));
  cluster.run_for(seconds(2));
  EXPECT_EQ(write(kv::PutRequest{"key", "new"}, true), error_no_space);
  EXPECT_EQ(write(kv::DeleteRangeRequest{"key", ""}, true), error_fallen_behind);
  EXPECT_EQ(write(kv::CompactRequest{2}, true), error_fallen_behind);
}

TEST_F(FallenBehind, AFollowerThatTheLeaderDoesNotHearEndsWatches) {
  const auto watcher = watch(true);
  follower().muted = true;
  ASSERT_TRUE(cluster.run_until([&] { return watcher->error.has_value(); }));
  EXPECT_EQ(watcher->error, error_fallen_behind);
}

TEST_F(FallenBehind, ARestartedReplicaThatDoesNotCatchUpRefusesWatches) {
  follower().log_faults.full = true;
  put();
  ASSERT_TRUE(
      cluster.run_until([this] { return follower().system->snapshot().at(0).restarts > 0; }));
  follower().muted = true;
  follower().log_faults.full = false;
  cluster.run_for(seconds(5));
  const auto watcher = watch(true);
  EXPECT_EQ(watcher->error, std::nullopt);
  cluster.run_for(seconds(10));
  EXPECT_EQ(watcher->error, error_fallen_behind);
}

TEST_F(FallenBehind, AFollowerWhoseDiskHangsSendsRequestsAwayAfterAnElectionTimeout) {
  follower().disk_latency = seconds(8);
  put();
  const Instant missed = cluster.world.now();
  const auto read = follower().get("key", seconds(5));
  ASSERT_TRUE(cluster.run_until([&] { return read->has_value(); }));
  EXPECT_EQ((*read)->error(), error_fallen_behind);
  EXPECT_GT(cluster.world.now() - missed, milliseconds(900));
  EXPECT_LT(cluster.world.now() - missed, milliseconds(1500));
  EXPECT_FALSE(follower().health.last.ready);
  EXPECT_EQ(write(kv::PutRequest{"key", "new"}, true), error_fallen_behind);
  EXPECT_EQ(watch(false)->error, error_fallen_behind);

  follower().disk_latency = {};
  await_ready();
  EXPECT_TRUE(cluster.succeeds(follower().get("key", seconds(5))));
  EXPECT_EQ(follower().get_local("key")->header.revision, 2) << "the refused put had no effect";
}

TEST_F(FallenBehind, ADiskThatHangsOnANewTermSendsRequestsAwayToo) {
  follower().disk_latency = seconds(8);
  const membership::TransferRequest transfer{cluster.at((leader + 2) % 3).id()};
  ASSERT_TRUE(cluster.succeeds(cluster.at(leader).control(transfer, seconds(5))));
  const auto read = follower().get("key", milliseconds(1500));
  ASSERT_TRUE(cluster.run_until([&] { return read->has_value(); }));
  EXPECT_EQ((*read)->error(), error_fallen_behind);
}

TEST_F(FallenBehind, AFollowerThatRestartsBehindLeavesNoWriteInDoubt) {
  follower().crash();
  put();
  follower().start();
  ASSERT_TRUE(cluster.run_until([this] { return follower().phase() == NodePhase::running; }));
  follower().disk_latency = seconds(8);
  EXPECT_EQ(write(kv::PutRequest{"key", "new"}, true), error_fallen_behind);
  EXPECT_EQ(cluster.at(leader).get_local("key")->header.revision, 2);
}

TEST_F(FallenBehind, EquallySlowDisksSendNobodyAway) {
  for (const auto& node : cluster.nodes) node->disk_latency = seconds(2);
  const auto written = cluster.at(leader).put("key", "value", seconds(20));
  const auto read = follower().get("key", seconds(20));
  EXPECT_TRUE(cluster.run_until([&] {
    EXPECT_TRUE(follower().health.last.ready) << follower().health.last.reason;
    return written->has_value();
  }));
  EXPECT_TRUE(cluster.succeeds(written));
  EXPECT_TRUE(cluster.succeeds(read));
}

TEST_F(FallenBehind, AShortLagEndsNoWatch) {
  const auto watcher = watch(true);
  for (int round = 0; round < 4; ++round) {
    fill_disk(follower());
    put();
    cluster.run_for(seconds(6));
    follower().free_bytes = UINT64_MAX;
    cluster.run_for(seconds(4));
  }
  EXPECT_EQ(watcher->error, std::nullopt);
}

TEST_F(FallenBehind, FullMembersThatMissNothingKeepTheirWatches) {
  const auto watcher = watch(true);
  for (const auto& node : cluster.nodes) fill_disk(*node);
  cluster.run_for(seconds(60));
  EXPECT_EQ(watcher->error, std::nullopt);
}

TEST_F(FallenBehind, TheTimeWithoutALeaderDoesNotCount) {
  cluster.isolate(follower().index);
  cluster.run_for(seconds(30));
  cluster.heal();
  follower().network_latency = milliseconds(100);
  ASSERT_TRUE(cluster.run_until([this] { return follower().view().raft.soft.leader.value != 0; }));
  const auto watcher = watch(true);
  await_ready();
  EXPECT_EQ(watcher->error, std::nullopt);
}

}  // namespace
}  // namespace aspen::replica
