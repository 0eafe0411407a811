// Goal: the store gets its two syncs with nothing new when the log is idle, and only then.
#include <gtest/gtest.h>

#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

TEST(LogWriter, RecordsTheEndOnceAndOnlyWhenIdle) {
  SimCluster cluster(1);
  cluster.init();
  SimNode& node = cluster.at(0);
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(cluster.succeeds(node.put("k", "v", std::chrono::seconds(1))));
    cluster.run_for(std::chrono::milliseconds(100));
    EXPECT_EQ(node.log_faults.syncs, 2U);
  }
  cluster.run_for(std::chrono::milliseconds(150));
  EXPECT_EQ(node.log_faults.syncs, 3U);
  cluster.run_for(std::chrono::seconds(2));
  EXPECT_EQ(node.log_faults.syncs, 3U);
}

TEST(LogWriter, RecordsTheEndWhileAWriteWaitsForSpace) {
  SimCluster cluster(1);
  cluster.init();
  SimNode& node = cluster.at(0);
  ASSERT_TRUE(cluster.succeeds(node.put("k", "v", std::chrono::seconds(1))));
  node.log_faults.full = true;
  const SimNode::Answer waiting = node.put("k", "w", std::chrono::seconds(1));
  cluster.run_for(std::chrono::milliseconds(400));
  EXPECT_FALSE(done(waiting));
  EXPECT_EQ(node.log_faults.syncs, 3U);
}

}  // namespace
}  // namespace aspen::replica
