// What the members announce, on three nodes.
#include "node/replica/members/peer_formats.h"

#include <gtest/gtest.h>

#include "node/replica/errors.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

class AnnouncedFormats : public ::testing::Test {
 protected:
  AnnouncedFormats() { cluster.init(); }

  void link_all(std::uint8_t format) {
    for (const auto& node : cluster.nodes) {
      for (const auto& other : cluster.nodes) {
        if (node == other) continue;
        told(node->raft.tell(PeerLinkChanged{other->identity.identity->self, true, format}));
      }
    }
    cluster.run_for(std::chrono::milliseconds(20));
  }
  // A command of format 10.
  Result<CommandReply> fence_all_keys(std::size_t at) {
    const kv::FenceRequest fence{{"", auth::Fence::State::restoring, auth::operator_import_token}};
    const SimNode::Answer answer = cluster.at(at).ask_to(fence, std::chrono::seconds(10));
    EXPECT_TRUE(cluster.run_until([&] { return answer->has_value(); }));
    return std::move(**answer);
  }

  SimCluster cluster{3};
};

TEST_F(AnnouncedFormats, AMemberThatLinksBeforeTheLogIsOpenCounts) {
  for (const auto& node : cluster.nodes) node->crash();
  for (const auto& node : cluster.nodes) node->start();
  link_all(announced_format);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }));
  EXPECT_TRUE(fence_all_keys(cluster.leader().value()).has_value());
}

TEST_F(AnnouncedFormats, AMemberOfTheOldestFormatKeepsANewerCommandOutOfTheLog) {
  link_all(oldest_peer_format);
  for (std::size_t at = 0; at < cluster.nodes.size(); ++at)
    EXPECT_EQ(fence_all_keys(at).error(), error_older_member);
  link_all(announced_format);
  EXPECT_TRUE(fence_all_keys(0).has_value());
}

}  // namespace
}  // namespace aspen::replica
