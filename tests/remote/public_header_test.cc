// The installed header gives the names of every release.
#include <gtest/gtest.h>

#include <type_traits>

#include "node/net/tcp_node/include/aspen/remote.h"

namespace aspen {
namespace {

TEST(PublicHeader, TheOldNamespaceNamesTheSameClasses) {
  EXPECT_TRUE((std::is_same_v<adapter::TcpNode, TcpNode>));
  EXPECT_TRUE((std::is_same_v<adapter::TcpNodeOptions, TcpNodeOptions>));
}

}  // namespace
}  // namespace aspen
