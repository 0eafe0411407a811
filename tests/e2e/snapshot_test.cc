// A member that was away while the log was purged comes back by a snapshot, in real processes.
#include <atomic>
#include <chrono>
#include <set>
#include <sstream>

#include "node/base/prng.h"
#include "tests/e2e/peer_network.h"
#include "tests/e2e/repeating_clients.h"
#include "tests/e2e/test_cluster.h"

namespace aspen::e2e {
namespace {

using std::chrono::seconds;

constexpr std::size_t value_bytes = 64 * 1024;
constexpr std::size_t values = 2500;  // more than the log keeps for a member that is away
constexpr std::size_t writers = 8;

// A value that the state store cannot compress.
std::string random_value(std::uint64_t seed) {
  Prng prng(seed);
  std::string value(value_bytes, '\0');
  for (char& byte : value) byte = static_cast<char>(prng.below(256));
  return value;
}

class Snapshots : public testing::Test {
 protected:
  // A metric of a node; 0 if it is not there.
  double metric(std::size_t node, const std::string& name) {
    std::istringstream lines(cluster.http(node, "/metrics").body);
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with(name + " ")) return std::stod(line.substr(name.size() + 1));
    }
    return 0;
  }
  void write_many(std::size_t through) {
    std::atomic<std::size_t> next{0};
    RepeatingClients clients(writers, [&](std::size_t, std::size_t) {
      const std::size_t i = next++;
      if (i >= values) return false;
      EXPECT_TRUE(cluster.put(through, "key" + std::to_string(i % 1800), random_value(i)).ok());
      return true;
    });
    ASSERT_TRUE(eventually([&] { return next >= values; }, seconds(60)));
    clients.stop();
  }

  // A member dies, the log is purged of what it lacks, and a snapshot alone can bring it back.
  void fall_behind() {
    cluster.start();
    ASSERT_FALSE(HasFatalFailure());
    leader = cluster.await_leader();
    away = (leader + 1) % TestCluster::node_count;
    ASSERT_TRUE(cluster.eventually_put(leader, "before", "1"));
    cluster.kill(away);
    write_many(leader);
    ASSERT_FALSE(HasFatalFailure());
    etcdserverpb::CompactionRequest compact;
    compact.set_revision(values / 2);
    etcdserverpb::CompactionResponse compacted;
    ASSERT_TRUE(cluster.kv(leader).Compact(context(seconds(10)).get(), compact, &compacted).ok());
    ASSERT_TRUE(eventually([&] { return metric(leader, "aspen_log_size_bytes") < 160e6; }));
  }

  TestCluster cluster;
  std::size_t leader = 0;
  std::size_t away = 0;
};

TEST_F(Snapshots, BringBackAMemberThatWasAwayWhileTheLogWasPurged) {
  fall_behind();
  ASSERT_FALSE(HasFatalFailure());
  cluster.start(away);
  ASSERT_TRUE(eventually([&] { return cluster.all_ready() && cluster.hashes_equal(); }));
  EXPECT_EQ(metric(away, "aspen_snapshots_installed_total"), 1);
  EXPECT_GT(metric(away, "aspen_snapshot_received_bytes_total"), 40e6);
  // It is a member like any other: the cluster needs it now.
  cluster.kill((leader + 2) % TestCluster::node_count);
  EXPECT_TRUE(cluster.eventually_put(away, "after", "1"));
  // And starts again from what it has.
  cluster.kill(away);
  cluster.start(away);
  EXPECT_TRUE(cluster.eventually_put(away, "last", "1"));
}

// Goal: one rate-limited snapshot replaces a member under writes, and the status shows its
// progress. Method: during the transfer clients write more than four times --log-keep-bytes.
TEST_F(Snapshots, ReplaceAMemberUnderWritesAndShowProgress) {
  constexpr double rate = 2 * 1024 * 1024;
  for (std::size_t node = 0; node < TestCluster::node_count; ++node) {
    cluster.set_flags(node, {"--snapshot-rate=2MiB", "--log-keep-bytes=32MiB"});
  }
  cluster.start();
  ASSERT_FALSE(HasFatalFailure());
  leader = cluster.await_leader();
  away = (leader + 1) % TestCluster::node_count;
  for (std::size_t i = 0; i < 400; ++i) {
    ASSERT_TRUE(cluster.eventually_put(leader, "key" + std::to_string(i), random_value(i)));
  }
  // The flush lets the leader purge its log.
  ASSERT_EQ(
      cluster
          .ctl(leader, {"--timeout=60", "snapshot", "save", cluster.options().directory + "/saved"})
          .status,
      0);
  cluster.kill(away);
  cluster.wipe(away);
  cluster.start(away);
  ASSERT_TRUE(eventually([&] { return cluster.logged(away, "replace this member"); }));
  const NodeProcess& fresh = cluster.node(away);
  const std::string member =
      "name=" + fresh.name + ",peer=" + fresh.peer_address() + ",client=" + fresh.client_address();
  const auto begun = std::chrono::steady_clock::now();
  const auto replace = [&](const std::string& wait) {
    return cluster.ctl(leader, {"--timeout=10", "member", "add", "--member", member, "--replaces",
                                fresh.name, "--wait", wait});
  };
  const Ended added = replace("1");
  ASSERT_NE(added.output.find("run the same command again"), std::string::npos) << added.output;
  ASSERT_TRUE(eventually([&] { return metric(away, "aspen_snapshot_receive_size_bytes") > 0; }));
  const double size = metric(away, "aspen_snapshot_receive_size_bytes");
  RepeatingClients clients(writers, [&](std::size_t client, std::size_t i) {
    const std::string key = "during" + std::to_string(client);
    EXPECT_TRUE(cluster.eventually_put(leader, key, std::string(value_bytes, 'w')));
    return i < values / writers;
  });

  const std::string prefix = "not ready: receiving a snapshot: ";
  std::vector<int> percents;
  bool estimated = false;
  ASSERT_TRUE(eventually(
      [&] {
        const std::string status = cluster.ctl(leader, {"cluster", "status"}).output;
        const std::size_t at = status.find(prefix);
        if (status.find(" s left", at) != std::string::npos) {
          percents.push_back(std::stoi(status.substr(at + prefix.size())));
        }
        estimated = estimated || metric(away, "aspen_snapshot_receive_remaining_seconds") > 0;
        return metric(away, "aspen_snapshots_installed_total") > 0;
      },
      seconds(120)));
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begun;
  EXPECT_GT(took.count(), 0.8 * size / rate);
  EXPECT_TRUE(estimated);
  EXPECT_TRUE(std::ranges::is_sorted(percents));
  EXPECT_GE(std::set(percents.begin(), percents.end()).size(), 3U);
  const Ended replaced = replace("30");
  EXPECT_EQ(replaced.status, 0) << replaced.output;
  clients.stop();
  ASSERT_TRUE(eventually([&] { return cluster.all_ready() && cluster.hashes_equal(); }));
  EXPECT_EQ(metric(away, "aspen_snapshots_installed_total"), 1);
  EXPECT_EQ(metric(away, "aspen_snapshot_receive_size_bytes"), 0);
  EXPECT_EQ(metric(leader, "aspen_snapshot_send_failures_total"), 0);
}

// Goal: what a link damages is noticed before it is written, and is all that is sent again. Method:
// bits of three big reads from the leader are turned over while it sends the snapshot.
TEST_F(Snapshots, GoOnBehindWhatALinkDamaged) {
  PeerNetwork network(cluster);
  fall_behind();
  ASSERT_FALSE(HasFatalFailure());
  constexpr std::size_t times = 3;
  network.damage(leader, away, times);
  cluster.start(away);
  ASSERT_TRUE(eventually([&] { return cluster.all_ready() && cluster.hashes_equal(); }));
  EXPECT_EQ(network.damage_left(leader, away), 0U);
  EXPECT_EQ(metric(away, "aspen_snapshots_installed_total"), 1);
  const double received = metric(away, "aspen_snapshot_received_bytes_total");
  EXPECT_GT(received, 40e6);
  EXPECT_LT(metric(leader, "aspen_snapshot_sent_bytes_total"), 2 * received);
}

}  // namespace
}  // namespace aspen::e2e
