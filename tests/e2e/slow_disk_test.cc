// A leader whose disk is slower than those of the others, which is what slow_sync.cc makes of it.
#include <stdlib.h>

#include <atomic>
#include <filesystem>
#include <fstream>

#include "tests/e2e/repeating_clients.h"
#include "tests/e2e/test_cluster.h"

namespace aspen::e2e {
namespace {

using std::chrono::seconds;

std::string preload_slow_sync() {
  return "LD_PRELOAD=" + program("libaspen_slow_sync.so");
}

// Method: a disk becomes slow under a leader that writes. Its clients notice nothing but the time.
TEST(SlowDisk, ALeaderWhoseDiskBecomesSlowHandsOver) {
  TestCluster cluster;
  cluster.set_wrapper({"env", preload_slow_sync()});
  ASSERT_NO_FATAL_FAILURE(cluster.start());
  const std::size_t leader = cluster.await_leader();
  std::atomic<std::size_t> written{0};
  std::atomic<std::size_t> failed{0};
  RepeatingClients clients(4, [&](std::size_t client, std::size_t i) {
    const std::string key = std::to_string(client) + "/" + std::to_string(i);
    ++(cluster.put(leader, key, "value").ok() ? written : failed);
    return true;
  });
  ASSERT_TRUE(eventually([&] { return written > 100; }));
  EXPECT_EQ(cluster.leader(), leader);
  std::ofstream(cluster.node(leader).directory + "/slow") << "";
  EXPECT_TRUE(eventually([&] {
    const auto now = cluster.leader();
    return now.has_value() && now != leader;
  }));
  clients.stop();
  EXPECT_EQ(failed, 0U);
  EXPECT_TRUE(cluster.logged(leader, "this node's disk is slow")) << cluster.log(leader);
  const HttpAnswer metrics = cluster.http(leader, "/metrics");
  EXPECT_NE(metrics.body.find("\naspen_slow_disk_transfers_total 1\n"), std::string::npos);
}

// Method: a sync of the leader's log never returns. The others go on, and its process ends by
// itself; started again on a disk that answers, it has what was acknowledged.
TEST(SlowDisk, ADiskThatDoesNotAnswerEndsTheProcess) {
  TestCluster cluster;
  cluster.set_wrapper({"env", preload_slow_sync(), "ASPEN_HANG_AFTER=1s"});
  ASSERT_NO_FATAL_FAILURE(cluster.start());
  const std::size_t leader = cluster.await_leader();
  ASSERT_TRUE(cluster.put(leader, "before", "v").ok());
  const std::string hung = cluster.node(leader).directory + "/hung";
  std::ofstream(hung) << "";
  const std::size_t other = (leader + 1) % TestCluster::node_count;
  ASSERT_TRUE(cluster.eventually_put(other, "while", "v"));
  const std::optional<int> status = cluster.wait_end(leader, seconds(30));
  ASSERT_TRUE(status.has_value());
  EXPECT_EQ(*status, 5);
  EXPECT_TRUE(cluster.logged(leader, "an actor is hung")) << cluster.log(leader);
  std::filesystem::remove(hung);
  cluster.set_wrapper({});
  cluster.start(leader);
  EXPECT_TRUE(eventually([&] { return cluster.hashes_equal(); }));
  EXPECT_EQ(cluster.get(leader, "before"), "v");
  EXPECT_EQ(cluster.get(leader, "while"), "v");
}

}  // namespace
}  // namespace aspen::e2e
