// The installed header gives the names of every release.
#include <gtest/gtest.h>

#include <type_traits>

#include "node/actors/include/aspen/quic.h"
#include "node/actors/include/aspen/ractor.h"
#include "node/actors/include/aspen/remote.h"
#include "node/actors/include/aspen/remote_sim.h"
#include "node/actors/include/aspen/scatter_gather.h"
#include "node/actors/include/aspen/tls.h"
#include "node/actors/include/aspen/topic.h"

namespace aspen {
namespace {

TEST(PublicHeader, TheOldNamespaceNamesTheSameClasses) {
  EXPECT_TRUE((std::is_same_v<adapter::TcpNode, TcpNode>));
  EXPECT_TRUE((std::is_same_v<adapter::TcpNodeOptions, TcpNodeOptions>));
}

TEST(PublicHeader, BothNamesOfAnOptionSetIt) {
  NodeOptions options{
      .name = "a", .discovery = DiscoveryMode::direct, .failure_timeout = Duration(7)};
  EXPECT_EQ(options.meeting, Meeting::direct);
  EXPECT_EQ(options.silence_max, Duration(7));
}

TEST(PublicHeader, ATopicIsAnOutput) {
  EXPECT_TRUE((std::is_same_v<Topic<int>, Output<int>>));
}

}  // namespace
}  // namespace aspen
