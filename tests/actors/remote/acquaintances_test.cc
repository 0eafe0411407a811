// Whatever a peer learned first, it ends up with the address that a node advertises.
#include "node/actors/remote/acquaintances.h"

#include <gtest/gtest.h>

namespace aspen::remote {
namespace {

class AdvertisedAddress : public testing::TestWithParam<int> {
 protected:
  static Acquaintance announcement(const std::string& name) {
    const std::string address = name + ":7000";
    return {node_id_of(address).value, name, address, {1, 1}, 1};
  }
  [[nodiscard]] PeerId peer() const { return {NodeId(node_.id), node_.incarnation}; }

  void restart_during_handshakes() {
    known_.welcome(peer(), node_.name, {});
    for (int i = 0; i < GetParam(); ++i) {
      ++node_.incarnation.low;
      known_.welcome(peer(), node_.name, {});
    }
  }
  void contact_under_alias() {
    known_.find_at(peer(), {node_.id, node_.name, "alias:7000", node_.incarnation}, {});
  }
  void miss_for_long() {
    EXPECT_TRUE(
        known_.review(Instant() + std::chrono::minutes(1), std::chrono::seconds(3)).empty());
    EXPECT_TRUE(known_.account_of(peer().id).doubted);
  }
  void expect_announcement_accepted_once() {
    EXPECT_EQ(known_.hear(node_, {}), Acquaintances::Heard::news);
    EXPECT_EQ(known_.account_of(peer().id).address, node_.address);
    EXPECT_EQ(known_.hear(node_, {}), Acquaintances::Heard::known);
  }

 private:
  Acquaintance node_ = announcement("b");
  Acquaintances known_{announcement("a"), {}, Meeting::transitive, 3};
};

INSTANTIATE_TEST_SUITE_P(Restarts, AdvertisedAddress, testing::Range(0, 4));

TEST_P(AdvertisedAddress, IsLearned) {
  restart_during_handshakes();
  expect_announcement_accepted_once();
}

TEST_P(AdvertisedAddress, IsLearnedFromASuspectedNode) {
  restart_during_handshakes();
  miss_for_long();
  expect_announcement_accepted_once();
}

TEST_P(AdvertisedAddress, ReplacesAnEarlierAndALaterAlias) {
  contact_under_alias();
  restart_during_handshakes();
  expect_announcement_accepted_once();
  contact_under_alias();
  expect_announcement_accepted_once();
}

}  // namespace
}  // namespace aspen::remote
