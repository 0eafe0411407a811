// The installed header gives the names of every release.
#include <gtest/gtest.h>

#include <type_traits>

#include "node/net/quic_node/include/aspen/quic.h"
#include "node/net/ractor_node/include/aspen/ractor.h"
#include "node/net/tcp_node/include/aspen/remote.h"
#include "node/net/tls_node/include/aspen/tls.h"
#include "node/remote/include/aspen/remote_sim.h"

namespace aspen {
namespace {

TEST(PublicHeader, TheOldNamespaceNamesTheSameClasses) {
  EXPECT_TRUE((std::is_same_v<adapter::TcpNode, TcpNode>));
  EXPECT_TRUE((std::is_same_v<adapter::TcpNodeOptions, TcpNodeOptions>));
}

}  // namespace
}  // namespace aspen
