// More clients connect than the node may have files open: whoever was there is served, the node
// keeps its log, its state and its links, and new clients get in when the crowd has left.
#include <memory>
#include <vector>

#include "tests/e2e/test_cluster.h"

namespace aspen::e2e {
namespace {

using std::chrono::seconds;

constexpr std::uint64_t open_files = 400;
constexpr std::size_t crowded = 0;  // the node

class Connections : public testing::Test {
 protected:
  void SetUp() override {
    cluster.limit_open_files(open_files);
    cluster.start();
    ASSERT_FALSE(HasFatalFailure());
    ASSERT_TRUE(cluster.eventually_put(crowded, "before", "1"));
  }

  void connect_many() {
    for (std::size_t i = 0; i < 2 * open_files; ++i) {
      crowd.push_back(std::make_unique<RawConnection>(cluster.node(crowded).client_port));
    }
  }

  TestCluster cluster;
  std::vector<std::unique_ptr<RawConnection>> crowd;
};

TEST_F(Connections, ACrowdTakesNothingFromTheNodeAndItsClients) {
  connect_many();
  // The last ones are turned away at once.
  EXPECT_TRUE(crowd.back()->ends_within(seconds(5)));
  EXPECT_TRUE(cluster.logged(crowded, "too many connections: rejecting")) << cluster.log(crowded);
  // New files for the log and the state, through a connection that was there before.
  const std::string large(1'000'000, 'x');
  for (int i = 0; i < 60; ++i) {
    const auto put = cluster.put(crowded, "large/" + std::to_string(i), large);
    ASSERT_TRUE(put.ok()) << put.error_message() << cluster.log(crowded);
  }
  // Probes, and a link that is made anew.
  EXPECT_EQ(cluster.http(crowded, "/readyz").status, 200);
  const std::string metrics = cluster.http(crowded, "/metrics").body;
  EXPECT_NE(metrics.find("aspen_connections_refused_total{port=\"client\"}"), std::string::npos);
  cluster.kill(1);
  cluster.start(1);
  EXPECT_TRUE(eventually([&] { return cluster.all_ready(); })) << cluster.log(crowded);

  crowd.clear();
  EXPECT_TRUE(eventually([&] {
    return cluster.ctl(crowded, {"put", "after", "1"}).status == 0;
  })) << cluster.log(crowded);
  EXPECT_FALSE(cluster.wait_end(crowded, std::chrono::milliseconds(0)));
}

TEST_F(Connections, WhoConnectsAndSaysNothingGivesItsPlaceBack) {
  connect_many();
  EXPECT_TRUE(crowd.front()->ends_within(seconds(60)));
  EXPECT_TRUE(eventually([&] {
    return cluster.ctl(crowded, {"put", "after", "1"}).status == 0;
  })) << cluster.log(crowded);
}

TEST(OpenFiles, TooFewAreRefusedWithTheNumberAndWhatToDo) {
  TestCluster cluster;
  cluster.limit_open_files(100);
  cluster.start(0);
  EXPECT_EQ(cluster.wait_end(0, seconds(20)), exit_usage);
  EXPECT_TRUE(cluster.logged(0,
                             "the open file limit is 100, but a node needs at least 256: raise the "
                             "hard limit"))
      << cluster.log(0);
}

}  // namespace
}  // namespace aspen::e2e
