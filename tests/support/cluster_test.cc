// The starter itself, with stand-ins for aspen-node. tests/e2e uses it with the real program.
#include "tests/support/cluster.h"

#include <gtest/gtest.h>

#include "tests/support/temporary_folder.h"

namespace aspen::support {
namespace {

TEST(ClusterStarter, BootstrapNamesTheLogsWhenANodeExits) {
  const TemporaryFolder folder;
  Cluster cluster({"false", folder.path()});
  const auto formed = cluster.bootstrap();
  ASSERT_FALSE(formed);
  EXPECT_EQ(formed.error(), "false does not start; its logs are under " + folder.path());
}

TEST(ClusterStarter, StartsFoundersInTheWrapperWithTheirOwnFlagsLast) {
  const TemporaryFolder folder;
  Cluster cluster(
      {.binary = "node", .directory = folder.path(), .flags = {"--all"}, .founders = 1});
  cluster.set_wrapper({"echo"});
  cluster.set_flags(0, {"--own"});
  cluster.start_all();
  EXPECT_EQ(cluster.node(1).pid, 0);
  ASSERT_EQ(cluster.wait_end(0, std::chrono::seconds(30)), 0);
  EXPECT_TRUE(cluster.log(0).starts_with("node --name=n1 ")) << cluster.log(0);
  EXPECT_TRUE(cluster.log(0).ends_with(" --all --own\n")) << cluster.log(0);
}

}  // namespace
}  // namespace aspen::support
