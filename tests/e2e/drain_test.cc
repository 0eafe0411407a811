// A drained node: how it goes on serving its clients, and who leads when it could.
#include "aspen/v1/cluster.grpc.pb.h"
#include "tests/e2e/test_cluster.h"

namespace aspen::e2e {
namespace {

using std::chrono::seconds;

class Drain : public testing::Test {
 protected:
  void SetUp() override {
    cluster.start();
    ASSERT_FALSE(HasFatalFailure());
    drained = cluster.await_leader();
  }
  void drain() {
    const std::string directory = cluster.node(drained).directory;
    const Ended done = cluster.ctl(drained, {"node", "drain", "--data-dir", directory});
    ASSERT_EQ(done.status, 0) << done.output;
  }

  TestCluster cluster;
  std::size_t drained = 0;
};

TEST_F(Drain, IsNotNoticedByTheClientsThatItHas) {
  const auto stub = aspen::v1::Cluster::NewStub(channel_to(cluster.node(drained).client_address()));
  const auto watching = context(seconds(60));
  const auto stream = stub->WatchNodes(watching.get(), aspen::v1::WatchNodesRequest());
  aspen::v1::WatchNodesResponse seen;
  ASSERT_TRUE(stream->Read(&seen));
  EXPECT_EQ(seen.nodes_size(), 3);
  const std::uint64_t leader = seen.leader().node_id();
  drain();
  while (seen.leader().node_id() == leader) ASSERT_TRUE(stream->Read(&seen));
  const grpc::Status written = cluster.put(drained, "k", "v");
  EXPECT_TRUE(written.ok()) << written.error_message();
  EXPECT_EQ(cluster.get(drained, "k"), "v");
  // Nobody new is sent to it.
  EXPECT_TRUE(eventually([&] { return cluster.http(drained, "/readyz").status == 503; }));
}

// Method: the leader after it dies, so that it may be elected itself.
TEST_F(Drain, LeavesTheLeadershipToANodeThatServes) {
  drain();
  ASSERT_TRUE(eventually([&] {
    const auto now = cluster.leader();
    return now.has_value() && now != drained;
  }));
  const std::size_t second = cluster.await_leader();
  const std::size_t third = 3 - drained - second;
  cluster.kill(second);
  EXPECT_TRUE(eventually([&] { return cluster.leader() == third; }));
  EXPECT_TRUE(cluster.eventually_put(third, "k", "v"));
  EXPECT_EQ(cluster.leader(), third);
}

}  // namespace
}  // namespace aspen::e2e
